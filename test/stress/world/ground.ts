import { createHash } from 'node:crypto';
import { Chance } from '../soak/random.ts';
import { Story } from './story.ts';
import { Time } from './time.ts';

/** What every part of the model stands on: time, chance and the story. */
export class Ground {
  readonly time = new Time();
  readonly story = new Story(this.time);
  readonly chance: Chance;

  constructor(seed: number) {
    this.chance = new Chance(seed);
  }

  between(least: number, most: number): number {
    return least + this.chance.next() * (most - least);
  }
}

/** Eight hexadecimal digits without a leading zero, as IDs of members have none. */
export const idOf = (text: string): string => `1${createHash('sha256').update(text).digest('hex').slice(0, 7)}`;

/**
 * Tells merged objects from the follower's small ones by the random part of their keys: `ffff`, a generation, and three
 * random digits. A small object that gets such digits by chance loses nothing: an object replaces others only if its
 * revisions include theirs.
 */
import { randomInt } from 'node:crypto';
import type { ChangeName } from '../../../archives/changes/change-keys.ts';

const mark = 'ffff';

/**
 * If a merged object is damaged, one of the next generation replaces it. A store that damages them all gets no more
 * than these.
 */
export const LAST_GENERATION = 3;

export const isMerged = ({ random }: Pick<ChangeName, 'random'>): boolean => random.startsWith(mark);

export const readGeneration = ({ random }: Pick<ChangeName, 'random'>): number =>
  Number.parseInt(random.charAt(mark.length), 16);

export const drawMergedRandom = (generation: number): string =>
  `${mark}${generation.toString(16)}${randomInt(0x1000).toString(16).padStart(3, '0')}`;

/** The browser runs this too. */
import { counted } from '../resources/words/units.ts';

export const describeMissing = (keys: number): string =>
  `after the put-backs so far, ${counted(keys, 'key')} ${keys === 1 ? 'is' : 'are'} still missing`;

/** The browser draws this finding in its own way, and does not load the entries. */
export const KEYS_DROPPED_FINDING = 'KeysDropped';

/** The browser runs this too. */
import { counted } from '../resources/words/units.ts';

export const describeMissing = (keys: number): string =>
  `after the put-backs so far, ${counted(keys, 'key')} ${keys === 1 ? 'is' : 'are'} still missing`;

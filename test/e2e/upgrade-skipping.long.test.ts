/** An upgrade that skips a release. */
import { beforeInterim } from './released.ts';
import { testUpgrade } from './upgrading.ts';

testUpgrade(beforeInterim);

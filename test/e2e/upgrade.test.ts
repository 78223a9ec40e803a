/** The upgrade from the last release. */
import { released } from './released.ts';
import { testUpgrade } from './upgrading.ts';

testUpgrade(released);

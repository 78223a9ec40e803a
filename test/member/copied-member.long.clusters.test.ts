/**
 * Backups that 0.7.0 made start members of 0.7.0, which do not say which process they are.
 *
 * @needs history
 */
import { test } from '@jest/globals';
import { expectCopiesHarmless } from './copied-member.ts';
import { programAt } from './first-release.ts';
import { programIn } from './members.ts';

test('copies that run 0.7.0 cost no write and no election, and take no place of a member that restarts', async () =>
  expectCopiesHarmless(programIn(await programAt('1bf85c52'))));

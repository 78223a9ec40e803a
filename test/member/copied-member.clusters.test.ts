import { test } from '@jest/globals';
import { expectCopiesHarmless } from './copied-member.ts';

test('copies of all members cost no write and no election, and take no place of a member that restarts', () =>
  expectCopiesHarmless());

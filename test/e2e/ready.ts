/** Runs before each end-to-end test file. It waits for the node that `setup.ts` starts, installs the operator, and reads its log afterwards. */
import { basename } from 'node:path';
import { afterAll, beforeAll, expect } from '@jest/globals';
import { nothingWasRefused, withOperator } from './operator.ts';
import { findNode } from './setup.ts';

/** They begin with a Kubernetes without Raftsman. */
const installByThemselves = [
  'oldest-kubernetes.long.test.ts',
  'readme.test.ts',
  'release.long.test.ts',
  'upgrade.test.ts',
  'upgrade-restores.long.test.ts',
  'upgrade-skipping.long.test.ts',
  'company.long.test.ts',
];

await findNode();
if (!installByThemselves.includes(basename(expect.getState().testPath!))) beforeAll(withOperator);
afterAll(nothingWasRefused);

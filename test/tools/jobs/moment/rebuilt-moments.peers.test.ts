import { test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { rebuildRandomHistory, startMember } from './rebuilt-moments.ts';

test.each(['Embedded', versions.etcd] as const)(
  'a random history of %s is rebuilt from a snapshot and archived changes, and members of both engines begin with it',
  async (kind) => {
    await using member = await startMember(kind);
    await rebuildRandomHistory(member, { seed: 20261228, steps: 240, moments: 2 });
  },
);

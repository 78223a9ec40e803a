/** An etcd without a majority may not tell who its members are. So the operator has only their claims to go by. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { partsFor, versions } from '../../../hack/kubernetes/parts.ts';
import { takePrograms } from '../../../hack/kubernetes/programs.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import { chosenRelease } from '../../../hack/kubernetes/ready.ts';
import { runWithoutIPv4 } from '../ipv6/surroundings.ts';

test('an etcd that is created again with other replicas has all its data, also beside disks of removed members', async () => {
  // Members of etcd find each other by name only in that network, and nothing can be downloaded from there.
  await takePrograms(chosenRelease(), partsFor['control-plane'], toStderr());
  await etcdTools(versions.etcd);
  const { code, output } = await runWithoutIPv4(join(import.meta.dirname, 'kept-disks-story.ts'));
  const names = ['fewer', 'more', 'asleep', 'removed-fewer', 'removed-more'];
  expect({ code, output }).toEqual({ code: 0, output: names.map((name) => `${name}: early late new\n`).join('') });
});

/** Tests a Kubernetes without IPv4. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { etcdTools, tool } from '../../../hack/kubernetes/go-build.ts';
import { partsFor } from '../../../hack/kubernetes/parts.ts';
import { takePrograms } from '../../../hack/kubernetes/programs.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import { chosenRelease } from '../../../hack/kubernetes/ready.ts';
import { runWithoutIPv4 } from './surroundings.ts';

test('clusters of both engines start, are saved and restored where there is only IPv6', async () => {
  // All programs must be there before, since the network without IPv4 has no way to the internet.
  await takePrograms(chosenRelease(), partsFor['control-plane'], toStderr());
  await Promise.all([etcdTools('3.6.18'), tool('versitygw')]);
  const { code, output } = await runWithoutIPv4(join(import.meta.dirname, 'story.ts'));
  expect({ code, output }).toEqual({ code: 0, output: 'Embedded: 30 keys\nEtcd: 30 keys\n' });
});

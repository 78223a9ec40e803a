/**
 * Without TLS the operator signs in with a password, and that needs a majority. So a survivor may refuse to tell its
 * status.
 */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { partsFor, versions } from '../../../../hack/kubernetes/parts.ts';
import { takePrograms } from '../../../../hack/kubernetes/programs.ts';
import { toStderr } from '../../../../hack/kubernetes/progress.ts';
import { chosenRelease } from '../../../../hack/kubernetes/ready.ts';
import { runWithoutIPv4 } from '../../ipv6/surroundings.ts';

test('clusters of both engines with users and without TLS take writes after a recovery', async () => {
  // Members of etcd find each other by name only in that network, and nothing can be downloaded from there.
  await takePrograms(chosenRelease(), partsFor['control-plane'], toStderr());
  await etcdTools(versions.etcd);
  const { code, output } = await runWithoutIPv4(join(import.meta.dirname, 'without-tls-story.ts'));
  expect({ code, output }).toEqual({ code: 0, output: 'embedded: kept\netcd: kept\n' });
});

/**
 * Kubernetes is rolled back to before a cluster of one grew to three. The member that is left waits for two that no
 * longer exist.
 */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { partsFor, versions } from '../../../../hack/kubernetes/parts.ts';
import { takePrograms } from '../../../../hack/kubernetes/programs.ts';
import { toStderr } from '../../../../hack/kubernetes/progress.ts';
import { chosenRelease } from '../../../../hack/kubernetes/ready.ts';
import { runWithoutIPv4 } from '../../ipv6/surroundings.ts';

test.each(['keeps running', 'restarts'])(
  'clusters of both engines come back with all data, grow again and are saved, if the first member %s',
  async (first) => {
    // Members of etcd find each other by name only in that network, and nothing can be downloaded from there.
    await takePrograms(chosenRelease(), partsFor['control-plane'], toStderr());
    await etcdTools(versions.etcd);
    const { code, output } = await runWithoutIPv4(join(import.meta.dirname, 'rolled-back-story.ts'), first);
    expect({ code, output }).toEqual({ code: 0, output: 'embedded: 21 keys\netcd: 21 keys\n' });
  },
);

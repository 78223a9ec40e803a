/**
 * The author of a restore or a store may not read the Secrets in a Job's variables. A Job repeats keys in its errors,
 * and sends them to the store.
 */

import { expect, test } from '@jest/globals';
import { parseRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { Job } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { readRequest } from '../../../../src/operator/resources/jobs/job-state.ts';
import { storeEnvironment } from '../../../../src/operator/resources/stores/store-access.ts';
import { ownerOf, settings, storeOf } from '../objects.ts';

const variables: Readonly<Record<string, string>> = { SECRET: 'revealed', RAFTSMAN_NAMESPACE: 'default' };

/** As the kubelet treats arguments and values of variables. */
const expand = (text: string) =>
  text.replaceAll(/\$\$|\$\((\w+)\)/g, (whole, name?: string) =>
    name === undefined ? '$' : (variables[name] ?? whole),
  );

const texts = ['$(SECRET)', 'a/$$(SECRET)', '$$$(SECRET)', 'a$$b', 'a$b$', '$(RAFTSMAN_NAMESPACE)'];

test.each(texts)('a Job gets the key %j as it is', (text) => {
  const job = jobManifest({
    name: 'n-verify',
    namespace: 'default',
    owner: ownerOf('RaftRestore', 'n'),
    cluster: 'c',
    component: 'restore',
    labels: {},
    request: { verb: 'verify', key: text },
    store: storeOf('s', true, { s3: { bucket: 'snaps' } }).spec,
    settings,
  }) as unknown as Live<Job>;
  const [, ...args] = job.spec.template!.spec!.containers[0]!.args!.map(expand);
  const request = { verb: 'verify', key: text };
  expect([parseRequest(args), readRequest(job, 'verify')]).toEqual([request, request]);
});

test.each(texts)("a pod gets the store's prefix %j as it is", (prefix) => {
  for (const archives of ['AnyNamespace', 'OwnNamespace']) {
    const { spec } = storeOf('s', true, { s3: { bucket: 'snaps', prefix }, archives });
    const { value } = storeEnvironment(spec).find(({ name }) => name === 'RAFTSMAN_STORE')!;
    const { s3, namespace } = JSON.parse(expand(value!));
    expect([s3.prefix, namespace]).toEqual([prefix, archives === 'OwnNamespace' ? 'default' : undefined]);
  }
});

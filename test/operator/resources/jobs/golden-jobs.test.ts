/** The Job of each verb. All have a store on a volume, whose mount shows whether the verb may write. */

import { test } from '@jest/globals';
import type { Verb } from '../../../../src/archives/contract/job-requests.ts';
import { type JobInput, jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { expectGolden } from '../golden.ts';
import { clusterOf, namespace, ownerOf, settings, storeOf } from '../objects.ts';
import { requests } from './requests.ts';

const onVolume = (claimName: string) => storeOf('s', true, { volume: { claimName } }).spec;
const cluster = clusterOf('c', { tls: { mode: 'Managed' } });
const external = { engine: 'Vault', endpoints: ['https://vault:8200'], login: { kubernetesRole: 'backup' } };
const vault = { ...cluster, spec: { external } } as JobInput['speaksWith'];
const server = { image: 'vault:test', programs: ['vault', 'bao'], unsealSecretName: 'keys', resources: undefined };

/** What the Jobs of each verb have besides a store. */
const variants: Record<Verb, readonly Partial<JobInput>[]> = {
  save: [{ speaksWith: cluster }],
  copy: [{ source: onVolume('first') }],
  verify: [{}, { request: { ...requests.verify, note: 'proof' } }],
  find: [{}],
  survey: [{}],
  moment: [{}, { store: undefined, storeName: undefined, speaksWith: cluster }],
  'put-back': [{ speaksWith: cluster }],
  fetch: [{}],
  serve: [{}],
  delete: [{}],
  note: [{}],
  check: [{}],
  compare: [{ speaksWith: vault }],
  send: [{ speaksWith: vault }],
  try: [{ server }],
  follow: [{}],
};

test.each(Object.keys(variants) as Verb[])('%s', (verb) => {
  const usual: JobInput = {
    name: `n-${verb}`,
    namespace,
    owner: ownerOf('RaftSnapshot', 'n'),
    cluster: 'c',
    component: 'snapshot',
    labels: {},
    request: requests[verb],
    store: onVolume('archives'),
    storeName: 's',
    worksFor: cluster.spec,
    settings,
  };
  expectGolden(
    `jobs/${verb}.yaml`,
    variants[verb].map((variant) => jobManifest({ ...usual, ...variant })),
  );
});

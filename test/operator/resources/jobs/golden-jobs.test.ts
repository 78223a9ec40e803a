/** The Job of each verb. All have a store on a volume, whose mount shows whether the verb may write. */
import { test } from '@jest/globals';
import { type JobInput, jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { expectGolden } from '../golden.ts';
import { clusterOf, namespace, ownerOf, settings, storeOf } from '../objects.ts';

const onVolume = (claimName: string) => storeOf('s', true, { volume: { claimName } }).spec;
const cluster = clusterOf('c', { tls: { mode: 'Managed' } });
const external = { engine: 'Vault', endpoints: ['https://vault:8200'], login: { kubernetesRole: 'backup' } };
const vault = { ...cluster, spec: { external } } as JobInput['speaksWith'];
const server = { image: 'vault:test', programs: ['vault', 'bao'], unsealSecretName: 'keys', resources: undefined };

/** What the Jobs of each verb have besides a store and a key. */
const variants: Record<JobInput['verb'], readonly Partial<JobInput>[]> = {
  save: [{ speaksWith: cluster }],
  copy: [{ source: onVolume('first') }],
  verify: [{}, { args: ['--key=a.snap', '--note=proof'] }],
  find: [{ args: ['--newest', '--prefix=default/c/'] }],
  survey: [{ args: ['--prefix=default/c/'] }],
  moment: [
    { args: ['--revision=7'] },
    { args: ['--revision=7'], store: undefined, storeName: undefined, speaksWith: cluster },
  ],
  'put-back': [{ args: ['--key=a.snap', '--selection={"keys":{"prefix":"/shop/"}}'], speaksWith: cluster }],
  fetch: [{}],
  serve: [{ args: ['--key=a.snap', '--access-dir=/access'] }],
  delete: [{}],
  note: [{}],
  check: [{ args: [] }],
  compare: [{ speaksWith: vault }],
  send: [{ speaksWith: vault }],
  try: [{ server }],
  follow: [{ args: ['--spool=/spool'] }],
};

test.each(Object.keys(variants) as JobInput['verb'][])('%s', (verb) => {
  const usual: JobInput = {
    name: `n-${verb}`,
    namespace,
    owner: ownerOf('RaftSnapshot', 'n'),
    cluster: 'c',
    component: 'snapshot',
    labels: {},
    verb,
    args: ['--key=a.snap'],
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

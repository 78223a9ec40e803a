import { afterEach, expect, test } from '@jest/globals';
import { openStore } from '../../../../src/archives/stores/open-store.ts';
import type { Environment, StoreSpec } from '../../../../src/archives/stores/store.ts';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import { addTrial, lookAt } from '../../../../src/operator/backups/store/store-look.ts';
import { closeStandIns, refuses, serve, serveUploads } from '../../../archives/stores/s3/s3-stand-in.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { newFolder } from '../../../setup/folder.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { meta, storeOf } from '../../resources/objects.ts';

afterEach(closeStandIns);

const encoded = Buffer.from('in-tests').toString('base64');
const secret = { metadata: meta('cred'), data: { AWS_ACCESS_KEY_ID: encoded, AWS_SECRET_ACCESS_KEY: encoded } };

/** The operator's finding for a bucket whose server answers a listing, or no request at all, within the deadline. */
async function findingOf(lists: boolean) {
  const clock = manualClock();
  const { endpoint } = await serveUploads(({ query }) =>
    lists && query.has('list-type') ? undefined : () => void clock.advance(10_000),
  );
  const deps = {
    ...fakeDependencies({ clock, client: { find: async () => secret } }),
    openStore: async (spec: StoreSpec, environment: Environment) => openStore(spec, { environment }),
  };
  const credentialsSecret = {
    name: 'cred',
    accessKeyIdKey: 'AWS_ACCESS_KEY_ID',
    secretAccessKeyKey: 'AWS_SECRET_ACCESS_KEY',
  };
  const store = storeOf('s', null, { s3: { bucket: 'snaps', endpoint, forcePathStyle: true, credentialsSecret } });
  return lookAt(deps, store, 'Any', new AbortController().signal);
}

test('a bucket that lists in time is ready, however slowly its server answers about rights', async () => {
  expect(await findingOf(true)).toMatchObject({ kind: 'ready', location: 's3://snaps' });
});

test('a bucket without an answer in time is unreachable', async () => {
  expect(await findingOf(false)).toMatchObject({ kind: 'refused', code: 'STORE_UNREACHABLE' });
});

test.each([
  ['Saves', undefined],
  ['LargeSaves', 'LargeSaves'],
  ['Unfinished', 'Unfinished'],
] as const)('at a server that works again, a routine check turns the fault %s into %s', async (fault, after) => {
  const deps = {
    ...fakeDependencies({ client: { find: async () => secret } }),
    openStore: async () => new VolumeStore(newFolder()),
  };
  const store = storeOf('s', null, { s3: { bucket: 'snaps', credentialsSecret: { name: 'cred' } } });
  const finding = { kind: 'ready', location: 's3://snaps', notes: [], trial: { id: '1', fault } } as const;
  const found = await addTrial(deps, store, 'Any', new AbortController().signal, { finding, id: '1' });
  expect(found).toMatchObject({ trial: after ? { fault: after } : { lists: true } });
});

test.each([
  ['InvalidTokenId', 'AWS_SESSION_TOKEN', undefined, true],
  ['InvalidAccessKeyId', 'AWS_SESSION_TOKEN', undefined, true],
  ['AccessDenied', 'AWS_SESSION_TOKEN', 'AWS_SESSION_TOKEN', false],
  ['AccessDenied', 'note', undefined, false],
])(
  'after %s, with %s in the Secret and sessionTokenKey %s, the cure is to name the token: %s',
  async (code, entry, sessionTokenKey, isCure) => {
    const endpoint = await serve(refuses(403, code));
    const deps = {
      ...fakeDependencies({
        client: { find: async () => ({ ...secret, data: { ...secret.data, [entry]: encoded } }) },
      }),
      openStore: async (spec: StoreSpec, environment: Environment) => openStore(spec, { environment }),
    };
    const credentialsSecret = { name: 'cred', sessionTokenKey };
    const store = storeOf('s', null, { s3: { bucket: 'snaps', endpoint, forcePathStyle: true, credentialsSecret } });
    const finding = await lookAt(deps, store, 'Any', new AbortController().signal);
    const { message } = finding as { message: string };
    expect(finding).toMatchObject({ kind: 'refused', code: 'STORE_ACCESS_DENIED' });
    expect(message.includes('set spec.s3.credentialsSecret.sessionTokenKey to AWS_SESSION_TOKEN')).toBe(isCure);
    if (isCure) expect(message).not.toContain('s3:ListBucket');
  },
);

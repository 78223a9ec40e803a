/** RaftSnapshotStores with a real API server, and with servers on loopback that imitate buckets, good and bad ones. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { factsText } from '../../../src/archives/stores/archive-facts.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { jobs, type Pod, persistentVolumeClaims, pods, secrets } from '../../../src/kube/kinds.ts';
import { controllerOf } from '../../../src/kube/objects.ts';
import { checkName } from '../../../src/operator/backups/store/store-check.ts';
import { CHECK } from '../../../src/operator/resources/labels.ts';
import { isReadable } from '../../../src/operator/resources/stores/store-readiness.ts';
import { mountDisk } from '../../setup/mounts.ts';
import { until } from '../../setup/until.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
const buckets: Server[] = [];
beforeAll(async () => {
  server = await plane('controllers-store');
});
afterAll(async () => {
  for (const bucket of buckets) {
    bucket.closeAllConnections();
    bucket.close();
  }
  await server?.stop();
});

async function serve(answer: RequestListener): Promise<string> {
  const bucket = createServer(answer).listen(0, '127.0.0.1');
  buckets.push(bucket);
  await once(bucket, 'listening');
  return `http://127.0.0.1:${(bucket.address() as { port: number }).port}`;
}

const onlyLists: RequestListener = (_, response) => response.end('<ListBucketResult></ListBucketResult>');

/** An empty bucket. It allows no deletion, so that a trial writes nothing. */
const listing: RequestListener = (request, response) => {
  if (request.url?.includes('list-type=')) onlyLists(request, response);
  else response.writeHead(request.method === 'DELETE' ? 403 : 404).end();
};

async function createSecret({ client, namespace }: Ground, name: string, data: Readonly<Record<string, string>>) {
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace },
    stringData: data,
  } as never);
}

const aws = { AWS_ACCESS_KEY_ID: 'in-tests', AWS_SECRET_ACCESS_KEY: 'in-tests' };
const bucketAt = (endpoint: string, secret: object = { name: 'keys' }) => ({
  s3: { bucket: 'snaps', endpoint, forcePathStyle: true, credentialsSecret: secret },
});
const readyOf = async (ground: Ground, name: string) =>
  findCondition((await ground.get(kinds.store, name))?.status?.conditions, 'Ready');

/** A clock on which waits of a second and more never end. So every reconcile was caused by a watch. */
const patient = {
  ...systemClock,
  after: (milliseconds: number, wake: () => void) =>
    milliseconds < 1_000 ? systemClock.after(milliseconds, wake) : () => {},
};

describe('a store with earlier archives', () => {
  test('always shows its contents, and creates RaftSnapshots for them, once and again for Owned', () =>
    server.on('filled', async (ground) => {
      const { client, namespace, node } = ground;
      await createClaim(ground, 'archives');
      const folder = join(node.disk('archives'), namespace, 'lost');
      mkdirSync(folder, { recursive: true });
      for (const name of ['nightly-29400870', 'by-hand']) {
        const path = join(folder, `${name}-0badcafe.snap`);
        // The first bytes of an archive that is compressed by zstd.
        writeFileSync(path, Buffer.from('28b52ffd000000000000', 'hex'));
        utimesSync(path, new Date(), new Date('2026-01-01T00:00:00Z'));
      }
      const facts = factsText({ sizeBytes: 10, revision: 41, keys: 7, engine: 'Etcd' });
      writeFileSync(join(folder, 'nightly-29400870-0badcafe.json'), facts);
      const back = async () => {
        const { items } = await client.listAll(kinds.snapshot, { namespace });
        return items.map(({ metadata }) => metadata.name).sort();
      };

      await ground.create(kinds.store, 'archives', { volume: { claimName: 'archives' } });
      const store = await ground.until(kinds.store, 'archives', (one) => one?.status?.earlierArchives === 'Returned');
      expect(store?.status?.archives).toMatchObject({ count: 2, bytes: 20 });
      expect(await back()).toEqual(['by-hand', 'nightly-29400870']);
      const nightly = await ground.condition(kinds.snapshot, 'nightly-29400870', 'Complete', { status: 'True' });
      expect(nightly.status).toMatchObject({ revision: 41, keys: 7, completionTime: '2025-11-25T06:30:00Z' });
      expect(nightly.metadata.labels).toEqual({ 'raftsman.dev/policy': 'nightly' });

      // Its archive may belong to a living cluster elsewhere.
      await client.patch(
        kinds.snapshot,
        { namespace, name: 'nightly-29400870' },
        { metadata: { annotations: { 'raftsman.dev/expired': 'true' } } },
      );
      await ground.until(kinds.snapshot, 'nightly-29400870', (one) => one === undefined);
      expect(readdirSync(folder)).toContain('nightly-29400870-0badcafe.snap');
      await client.patch(kinds.store, { namespace, name: 'archives' }, { spec: { earlierArchives: 'Owned' } });
      await ground.condition(kinds.snapshot, 'nightly-29400870', 'Complete', { status: 'True' });
      await ground.until(kinds.store, 'archives', (one) => one?.status?.earlierArchives === 'Returned');
      await client.patch(
        kinds.snapshot,
        { namespace, name: 'by-hand' },
        { metadata: { annotations: { 'raftsman.dev/expired': 'true' } } },
      );
      await ground.until(kinds.snapshot, 'by-hand', (one) => one === undefined);
      expect(readdirSync(folder)).not.toContain('by-hand-0badcafe.snap');
      // A check that ran beside the deletion may still have counted the archive.
      const check = checkName((await ground.get(kinds.store, 'archives'))!, '');
      await ground.until(jobs, check, (job) => job === undefined);
      // The operator has updated the number itself, since the next count is hours away.
      await ground.until(kinds.store, 'archives', (one) => one?.status?.archives?.count === 1);
      await client.patch(kinds.store, { namespace, name: 'archives' }, { spec: { earlierArchives: 'Kept' } });
      await ground.until(kinds.store, 'archives', (one) => one?.status?.earlierSearch?.owned === undefined);
      await client.delete(kinds.snapshot, { namespace, name: 'nightly-29400870' });
      await ground.until(kinds.snapshot, 'nightly-29400870', (one) => one === undefined);
      await ground.stopOperator();
      await ground.startOperator();
      await ground.create(kinds.store, 'other', { volume: { claimName: 'none' } });
      await ground.condition(kinds.store, 'other', 'Ready', { reason: 'ClaimNotFound' });
      expect(await back()).toEqual([]);
    }));
});

describe('a store', () => {
  test('without an answer delays no other, however many there are', () =>
    server.on('silent', async (ground) => {
      await createSecret(ground, 'keys', aws);
      let asked = 0;
      const silence = await serve(() => {
        asked += 1;
      });
      const silent = Array.from({ length: 12 }, (_, at) => `silent-${at}`);
      for (const name of silent) await ground.create(kinds.store, name, bucketAt(silence));
      await until(async () => asked >= silent.length);
      await ground.create(kinds.store, 'good', bucketAt(await serve(listing)));
      await ground.condition(kinds.store, 'good', 'Ready', { status: 'True' });
      const verdicts = await Promise.all(silent.map((name) => readyOf(ground, name)));
      expect(verdicts.filter((verdict) => verdict !== undefined)).toEqual([]);
      const { status } = await ground.condition(kinds.store, 'silent-0', 'Ready', { status: 'False' });
      expect(findCondition(status?.conditions, 'Ready')).toMatchObject({
        reason: 'Unreachable',
        message: expect.stringContaining('does not answer within 10 s'),
      });
    }));

  test('is checked as soon as its Secret is created, changed or deleted', () =>
    server.on(
      'named',
      async (ground) => {
        const { client, namespace } = ground;
        const endpoint = await serve((request, response) => {
          if (request.headers.authorization?.includes('Credential=in-tests/')) listing(request, response);
          else response.writeHead(403).end('<Error><Code>InvalidAccessKeyId</Code></Error>');
        });
        await ground.create(kinds.store, 'bucket', bucketAt(endpoint));
        await ground.condition(kinds.store, 'bucket', 'Ready', { reason: 'SecretNotFound' });
        expect(await readyOf(ground, 'bucket')).toMatchObject({
          status: 'False',
          message: expect.stringContaining('"keys"'),
        });
        await createSecret(ground, 'keys', { ...aws, AWS_ACCESS_KEY_ID: 'wrong' });
        await ground.condition(kinds.store, 'bucket', 'Ready', { reason: 'AccessDenied' });
        await client.patch(secrets, { namespace, name: 'keys' }, { stringData: aws });
        const { status } = await ground.condition(kinds.store, 'bucket', 'Ready', { status: 'True' });
        expect(findCondition(status?.conditions, 'Ready')?.message).toContain('is plain http');
        await client.delete(secrets, { namespace, name: 'keys' });
        await ground.condition(kinds.store, 'bucket', 'Ready', { reason: 'SecretNotFound' });
      },
      { operator: { clock: patient } },
    ));

  test('that can be listed, but would fail every snapshot, is not ready until its server works', () =>
    server.on('trial', async (ground) => {
      const { client, namespace } = ground;
      await createSecret(ground, 'keys', aws);
      let answer = onlyLists;
      await ground.create(kinds.store, 'bucket', bucketAt(await serve((...call) => answer(...call))));
      const { status } = await ground.condition(kinds.store, 'bucket', 'Ready', { reason: 'TrialFailed' });
      expect(status?.trial).toMatchObject({ fault: 'Saves' });
      answer = listing;
      await client.patch(kinds.store, { namespace, name: 'bucket' }, { metadata: { annotations: { [CHECK]: 'now' } } });
      await ground.condition(kinds.store, 'bucket', 'Ready', { status: 'True' });
    }));

  test('whose bucket is missing names it', () =>
    server.on('no-bucket', async (ground) => {
      await createSecret(ground, 'keys', aws);
      const endpoint = await serve((_, response) =>
        response.writeHead(404).end('<Error><Code>NoSuchBucket</Code></Error>'),
      );
      await ground.create(kinds.store, 'bucket', bucketAt(endpoint));
      const { status } = await ground.condition(kinds.store, 'bucket', 'Ready', { status: 'False' });
      expect(findCondition(status?.conditions, 'Ready')?.message).toContain('Create the bucket "snaps"');
    }));

  test('that did not work is checked again when a snapshot needs it', () =>
    server.on(
      'awaited',
      async (ground) => {
        await createSecret(ground, 'keys', aws);
        let well = false;
        const endpoint = await serve((request, response) =>
          well ? listing(request, response) : response.end('<html>Sign in</html>'),
        );
        await ground.create(kinds.store, 'archives', bucketAt(endpoint));
        await ground.condition(kinds.store, 'archives', 'Ready', { reason: 'WrongServer' });
        well = true;
        await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
        await ground.condition(kinds.store, 'archives', 'Ready', { status: 'True' });
      },
      { operator: { clock: patient } },
    ));

  test('that is new, and has only archives of other namespaces, names these', () =>
    server.on('elsewhere', async (ground) => {
      await createSecret(ground, 'keys', aws);
      const key = '<Key>payments/demo/first-0badcafe.snap</Key><Size>9</Size>';
      const held = `<Contents>${key}<LastModified>2026-01-01T00:00:00Z</LastModified></Contents>`;
      const endpoint = await serve(({ url = '' }, response) => {
        const isWhole = !new URL(url, 'http://bucket').searchParams.get('prefix');
        response.end(`<ListBucketResult>${isWhole ? held : ''}</ListBucketResult>`);
      });
      await ground.create(kinds.store, 'bucket', bucketAt(endpoint));
      await until(async () => (await ground.events('bucket')).includes('ArchivesElsewhere'));
      const store = await ground.until(kinds.store, 'bucket', (one) => one?.status?.earlierArchives === 'Returned');
      expect(store?.status?.archives).toEqual({ count: 0, bytes: 0, size: '0 bytes' });
    }));

  test('gets no keys of a Secret for another purpose, and no disk of a member', () =>
    server.on('refused', async (ground) => {
      const { client, namespace } = ground;
      let asked = 0;
      const endpoint = await serve((request, response) => {
        asked += 1;
        listing(request, response);
      });
      await client.create(secrets, {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'login', namespace },
        type: 'kubernetes.io/basic-auth',
        stringData: { username: 'admin', password: 'secret' },
      } as never);
      const login = { name: 'login', accessKeyIdKey: 'password', secretAccessKeyKey: 'username' };
      await ground.create(kinds.store, 'thief', bucketAt(endpoint, login));
      const { status } = await ground.condition(kinds.store, 'thief', 'Ready', { reason: 'SecretRefused' });
      const line = `kubectl label secret login --namespace ${namespace} raftsman.dev/store-credentials=true`;
      expect(findCondition(status?.conditions, 'Ready')?.message).toContain(line);
      expect(asked).toBe(0);
      await createClaim(ground, 'disk');
      const labels = { 'raftsman.dev/cluster': 'c' };
      await client.patch(persistentVolumeClaims, { namespace, name: 'disk' }, { metadata: { labels } });
      await ground.create(kinds.store, 'mistyped', { volume: { claimName: 'disk' } });
      await ground.condition(kinds.store, 'mistyped', 'Ready', { reason: 'DiskOfMember' });
    }));

  test('on a volume is ready once a Job could write there; a full one can still be read, and recovers', () =>
    server.on('volume', async (ground) => {
      const { client, namespace, node } = ground;
      await ground.create(kinds.store, 'archives', { volume: { claimName: 'archives', path: 'ours' } });
      await ground.condition(kinds.store, 'archives', 'Ready', { reason: 'ClaimNotFound' });
      const disk = node.disk('archives');
      mountDisk(disk, '1m');
      try {
        mkdirSync(join(disk, 'ours'));
        writeFileSync(join(disk, 'ours', 'old.snap'), Buffer.alloc(1024 * 1024));
        await createClaim(ground, 'archives');
        const full = await ground.condition(kinds.store, 'archives', 'Ready', { reason: 'Full' });
        const said = findCondition(full.status?.conditions, 'Ready');
        expect(said?.message).toContain('PersistentVolumeClaim "archives" is full: ask for more');
        expect(readdirSync(join(disk, 'ours'))).toEqual(['old.snap']);
        expect(isReadable(full)).toBe(true);
        rmSync(join(disk, 'ours', 'old.snap'));
        // A snapshot that needs the store leads to another check.
        await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
        await ground.condition(kinds.store, 'archives', 'Ready', { status: 'True' });
        expect(readdirSync(join(disk, 'ours'))).toEqual([]);
        await until(async () => (await client.listAll(jobs, { namespace })).items.length === 0);
      } finally {
        execFileSync('umount', ['--lazy', disk]);
      }
    }));

  test('without credentials is checked by a Job, under the identity that will do the work', () =>
    server.on('identity', async (ground) => {
      const { client, namespace } = ground;
      let asked = 0;
      const endpoint = await serve((request, response) => {
        asked += 1;
        listing(request, response);
      });
      // The pod must not run here. The test writes its result in place of the kubelet.
      ground.node.badImages.add('raftsman:test');
      await ground.create(kinds.store, 'own', { s3: { bucket: 'snaps', endpoint, forcePathStyle: true } });
      const waiting = await ground.condition(kinds.store, 'own', 'Ready', { status: 'Unknown' });
      expect(findCondition(waiting.status?.conditions, 'Ready')?.status).toBe('Unknown');
      // The pod of an earlier check outlives its Job until the garbage collector gets to it.
      const waitingPod = async () =>
        (await client.listAll<Pod>(pods, { namespace })).items.find(
          (pod) =>
            controllerOf(pod)?.name.startsWith('store-check-') && pod.status?.containerStatuses?.[0]?.state?.waiting,
        );
      const end = async (message: object, exitCode: number) => {
        const pod = await until('the pod of the check to wait for its image', waitingPod);
        const [status] = pod.status!.containerStatuses!;
        const terminated = { exitCode, message: JSON.stringify(message), reason: 'Ended' };
        await client.patch(
          pods,
          { namespace, name: pod.metadata.name },
          {
            status: {
              phase: exitCode === 0 ? 'Succeeded' : 'Failed',
              containerStatuses: [{ ...status, state: { terminated } }],
            },
          },
          { subresource: 'status' },
        );
      };
      await end({ error: { code: 'STORE_ACCESS_DENIED', message: 'it may not list', permanent: false } }, 1);
      const denied = await ground.condition(kinds.store, 'own', 'Ready', { status: 'False' });
      expect(findCondition(denied.status?.conditions, 'Ready')).toMatchObject({
        reason: 'AccessDenied',
        message: expect.stringMatching(/^it may not list .*The next check is within 60 seconds/),
      });
      const checks = async () => (await client.listAll(jobs, { namespace })).items.length;
      await until(async () => (await checks()) === 0);
      // A changed spec is checked at once.
      await client.patch(kinds.store, { namespace, name: 'own' }, { spec: { s3: { prefix: 'a' } } });
      await until(async () => (await checks()) === 1);
      // A check that runs may have looked before a user asks for one, so another follows.
      await client.patch(kinds.store, { namespace, name: 'own' }, { metadata: { annotations: { [CHECK]: 'now' } } });
      await end({ key: '' }, 0);
      await ground.condition(kinds.store, 'own', 'Ready', { status: 'True' });
      await end({ key: '' }, 0);
      await until(async () => (await checks()) === 0);
      expect(asked).toBe(0);
    }));
});

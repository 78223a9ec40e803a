/** External clusters of each version and kind: what the operator observes, and what it can do with them. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { issue } from '../../../hack/kubernetes/certificates.ts';
import { oldestEtcd } from '../../../hack/kubernetes/parts.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { pods, services, statefulSets } from '../../../src/kube/kinds.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { SecuredEtcd, type SecuredOptions } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { TestCluster } from '../../member/members.ts';
import { until } from '../../setup/until.ts';
import { dataAt, everythingOf, put } from '../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { seriesOf } from '../start/metrics/caches.ts';
import { credentials } from './external/credentials.ts';
import { sharedAddress } from './external/shared-address.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('external');
});
afterAll(async () => {
  await server?.stop();
});

const defragment = { freeRatioPercent: 0, minReclaimBytes: 0 };
const complete = { status: 'True', reason: 'Succeeded' };

async function beside(options: SecuredOptions, work: (etcd: SecuredEtcd) => Promise<void>): Promise<void> {
  const etcd = await SecuredEtcd.start({ count: 3, ...options });
  try {
    await work(etcd);
  } finally {
    await etcd.close();
  }
}

const ready = (ground: Ground) => ground.condition(kinds.cluster, 'theirs', 'Ready', { status: 'True' });

/** Writes 61 revisions, of which a few keys stay. */
async function fill({ url, tls }: Endpoint): Promise<void> {
  const client = patientClient({ endpoints: [url], tls });
  for (let at = 0; at < 61; at++) await put(client, at % 20 === 0 ? `stays-${at}` : 'again', 'v'.repeat(50_000));
  client.close();
}

test.concurrent('etcd 3.4, without TLS and users: saved by schedule, and restored; Prometheus learns of a member that is down', () => {
  let url = '';
  const listening = (at: string) => {
    url = at;
  };
  return beside({ version: oldestEtcd, isSecure: false }, (etcd) =>
    server.on(
      'oldest',
      async (ground) => {
        await etcd.ctl('', 'put', 'key', 'value');
        await ground.create(kinds.cluster, 'theirs', { external: { endpoints: etcd.urls } });
        const { status } = await ready(ground);
        expect(status).toMatchObject({ membersReady: '3/3', version: oldestEtcd, revision: 2, size: 3 });
        expect(status!.members!.map(({ name }) => name)).toEqual(['m0', 'm1', 'm2']);
        expect(['m0', 'm1', 'm2']).toContain(status!.leader);
        expect(status!.alarms ?? []).toEqual([]);

        await volumeStore(ground);
        ground.clock.toTheMinute();
        await ground.create(kinds.policy, 'p', { clusterName: 'theirs', storeName: 'archives', schedule: '* * * * *' });
        const saved = await ground.until(kinds.cluster, 'theirs', (one) => one?.status?.lastSnapshot !== undefined);
        await ground.create(kinds.restore, 'r', {
          source: { snapshotName: saved!.status!.lastSnapshot!.name },
          target: { newCluster: { name: 'ours', spec: { ...small, replicas: 1, engine: { type: 'Etcd' } } } },
        });

        const down = status!.members!.find(({ name }) => name !== status!.leader)!.name;
        await etcd.kill(down);
        const metric = async (name: string, more = '') => {
          const text = await (await fetch(`${url}/metrics`)).text();
          return seriesOf(text).get(`${name}{namespace="${ground.namespace}",raftcluster="theirs"${more}}`);
        };
        await until(async () => (await metric('raftsman_member_ready', `,member="${down}"`)) === 0);
        expect(await metric('raftsman_cluster_members_ready')).toBe(2);
        expect(await metric('raftsman_cluster_members_wanted')).toBe(3);
        expect(await metric('raftsman_cluster_available')).toBe(1);
        etcd.start(down);
        await until(async () => (await metric('raftsman_member_ready', `,member="${down}"`)) === 1);
        await ground.condition(kinds.restore, 'r', 'Complete', complete);
        expect(await everythingOf(ground, 'ours-0')).toMatchObject({ key: 'value @2' });
      },
      { operator: { httpAddress: '127.0.0.1:0', listening } },
    ),
  );
});

test.concurrent('etcd 3.6 with certificates and users is observed, saved, compacted and restored elsewhere, and is not changed', () =>
  beside({}, (etcd) =>
    server.on('theirs', async (ground) => {
      await etcd.enableByHand();
      const asRoot = (...args: string[]) => etcd.ctl('anybody', '--user=root:secret', ...args);
      const { client, namespace } = ground;
      const { certificate, key } = issue(etcd.authority, { commonName: 'backup', hosts: [] });
      const files = { 'ca.crt': etcd.authority.certificate, 'tls.crt': certificate, 'tls.key': key };
      await credentials(ground, 'etcd', { ...files, username: 'root', password: 'secret\n' });
      await ground.create(kinds.cluster, 'theirs', { external: { endpoints: etcd.urls, secretNames: ['etcd'] } });
      expect((await ready(ground)).status).toMatchObject({ membersReady: '3/3' });

      for (const n of [1, 2, 3]) await asRoot('put', 'key', `value ${n}`);
      await volumeStore(ground);
      const order = { clusterName: 'theirs', storeName: 'archives' };
      const verification = { mode: 'Restore', expect: [{ key: 'key' }, { prefix: '' }] };
      await createSettledPolicy(ground, 'p', { ...order, schedule: '@yearly', verification });
      await ground.create(kinds.snapshot, 'n', order, { labels: { [POLICY]: 'p' } });
      await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
      await ground.create(kinds.compaction, 'k', { clusterName: 'theirs', keepRevisions: 1, defragment });
      const compacted = await ground.condition(kinds.compaction, 'k', 'Complete', complete);
      expect(compacted.status?.members).toHaveLength(3);
      await expect(asRoot('get', 'key', '--rev=2')).rejects.toThrow(/compacted/);

      // The users are restored as well. With its own certificate the operator is one of them.
      const spec = { storage: small.storage, replicas: 1, engine: { type: 'Etcd' } };
      await ground.create(kinds.restore, 'r', {
        source: { snapshotName: 'n' },
        target: { newCluster: { name: 'ours', spec } },
      });
      await ground.condition(kinds.restore, 'r', 'Complete', complete);
      // Meanwhile a temporary cluster with these users has proven the archive.
      await ground.condition(kinds.snapshot, 'n', 'Verified', { status: 'True', reason: 'Restored' });

      // The operator created none of it, and none is deleted with the RaftCluster.
      const list = await asRoot('member', 'list');
      for (const kind of [statefulSets, services, pods]) {
        const { items } = await client.listAll(kind as never, { namespace });
        expect(items.filter(({ metadata }) => metadata.name.startsWith('theirs'))).toEqual([]);
      }
      await client.delete(kinds.cluster, { namespace, name: 'theirs' });
      expect(await asRoot('member', 'list')).toBe(list);
      expect(await asRoot('get', 'key', '--print-value-only')).toBe('value 3\n');
    }),
  ));

test.concurrent('etcd 3.5 with certificates: compacted and defragmented, and every member keeps its data', () =>
  beside({ version: '3.5.37' }, (etcd) =>
    server.on('compacted', async (ground) => {
      const endpoints = etcd.as('anybody');
      await fill(endpoints[0]!);
      const { ca, cert, key } = endpoints[0]!.tls!;
      await credentials(ground, 'etcd', { 'ca.crt': `${ca}`, 'tls.crt': `${cert}`, 'tls.key': `${key}` });
      await ground.create(kinds.cluster, 'theirs', { external: { endpoints: etcd.urls, secretNames: ['etcd'] } });
      await ready(ground);
      const before = await Promise.all(endpoints.map(dataAt));
      await ground.create(kinds.compaction, 'k', { clusterName: 'theirs', keepRevisions: 1, defragment });
      const { status } = await ground.condition(kinds.compaction, 'k', 'Complete', complete);
      expect(status!.members!.map(({ result }) => result)).toEqual(['Defragmented', 'Defragmented', 'Defragmented']);
      expect(status!.reclaimedBytes).toBeGreaterThan(1_000_000);
      expect(await Promise.all(endpoints.map(dataAt))).toEqual(before);
    }),
  ));

test.concurrent('etcd 3.7 with passwords, full: its alarm is shown, and a compaction ends it', () =>
  beside({ version: '3.7.5', isSecure: false, count: 1, flags: ['--quota-backend-bytes=4194304'] }, (etcd) =>
    server.on('full', async (ground) => {
      await etcd.enableByHand();
      const user = { name: 'root', password: 'secret' };
      const client = patientClient({ endpoints: etcd.urls, user });
      await expect(
        (async () => {
          for (;;) await put(client, 'again', 'v'.repeat(500_000));
        })(),
      ).rejects.toThrow(/space exceeded/);
      await credentials(ground, 'root', { username: 'root\r\n', password: 'secret\r\n' });
      await ground.create(kinds.cluster, 'theirs', { external: { endpoints: etcd.urls, secretNames: ['root'] } });
      const { status } = await ready(ground);
      expect(status).toMatchObject({ version: '3.7.5', alarms: [{ member: 'm0', type: 'NoSpace' }] });
      await ground.create(kinds.compaction, 'k', {
        clusterName: 'theirs',
        keepRevisions: 1,
        defragment,
        disarm: true,
      });
      await ground.condition(kinds.compaction, 'k', 'Complete', complete);
      await ground.until(kinds.cluster, 'theirs', (one) => one?.status?.alarms === undefined);
      await put(client, 'again', 'more');
      client.close();
    }),
  ));

test.concurrent('etcd 3.6 with one known address: saved while that member is down; without a quorum the status says so, and the snapshot waits', () =>
  beside({ isSecure: false, isFound: true }, (etcd) =>
    server.on('down', async (ground) => {
      await etcd.ctl('', 'put', 'key', 'value');
      const [first] = etcd.urls;
      await ground.create(kinds.cluster, 'theirs', { external: { endpoints: [first] } });
      expect((await ready(ground)).status).toMatchObject({ membersReady: '3/3', size: 3 });
      await etcd.kill('m0');
      const degraded = await ground.condition(kinds.cluster, 'theirs', 'Degraded', { status: 'True' });
      expect(degraded.status).toMatchObject({ membersReady: '2/3' });
      await volumeStore(ground);
      const take = { clusterName: 'theirs', storeName: 'archives' };
      await ground.create(kinds.snapshot, 'meanwhile', take);
      await ground.condition(kinds.snapshot, 'meanwhile', 'Complete', complete);

      await etcd.kill('m1');
      const lost = await ground.condition(kinds.cluster, 'theirs', 'Available', { status: 'False' });
      expect(JSON.stringify(lost.status)).toContain('none knows a leader');
      await ground.create(kinds.snapshot, 'later', take);
      const waits = await ground.condition(kinds.snapshot, 'later', 'Complete', { reason: 'ClusterNotReady' });
      expect(JSON.stringify(waits.status)).toContain('none knows a leader');
      etcd.start('m1');
      await ground.condition(kinds.snapshot, 'later', 'Complete', complete);
    }),
  ));

test.concurrent('nodes of Raftsman without an operator, behind one address that leads to another of them each time', async () => {
  const nodes = await TestCluster.create(3);
  const shared = await sharedAddress(nodes.members.map(({ clientUrl }) => clientUrl));
  try {
    await nodes.start();
    const endpoints = nodes.members.map(({ clientUrl: url }) => ({ url }));
    await fill(endpoints[0]!);
    await server.on('by-hand', async (ground) => {
      await ground.create(kinds.cluster, 'theirs', { external: { engine: 'Embedded', endpoints: [shared.url] } });
      // A connection leads to one of them, so only that one is known to serve.
      expect((await ready(ground)).status).toMatchObject({ membersReady: '1/3', size: 3, revision: 62 });
      await volumeStore(ground);
      await ground.create(kinds.snapshot, 'n', { clusterName: 'theirs', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'n', 'Complete', complete);
      const before = await Promise.all(endpoints.map(dataAt));
      await ground.create(kinds.compaction, 'k', { clusterName: 'theirs', keepRevisions: 1 });
      const run = await ground.condition(kinds.compaction, 'k', 'Complete', complete);
      expect(run.status!.compactedRevision).toBe(61);
      expect(await Promise.all(endpoints.map(dataAt))).toEqual(before);
      expect(shared.led.every((times) => times > 0)).toBe(true);
    });
  } finally {
    await shared.close();
    await nodes.end();
  }
});

test.concurrent('etcd 3.4 near its quota: a policy that only defragments leaves the history, and frees what a client compacts', () =>
  beside({ version: oldestEtcd, isSecure: false, count: 1, flags: ['--quota-backend-bytes=5000000'] }, (etcd) =>
    server.on('near', async (ground) => {
      const endpoint = { url: etcd.urls[0]! };
      await ground.create(kinds.cluster, 'theirs', { external: { endpoints: etcd.urls } });
      expect((await ready(ground)).status?.quotaBytes).toBe(5_000_000);
      const spec = { clusterName: 'theirs', schedule: '0 0 29 2 *', defragment: {}, nearQuota: { percent: 50 } };
      await ground.create(kinds.compactionPolicy, 'p', spec);
      await fill(endpoint);
      const usage = `kubectl raftsman usage theirs -n ${ground.namespace}`;
      await ground.until(kinds.cluster, 'theirs', (one) => one?.status?.health?.command === usage);
      expect(await etcd.ctl('', 'get', 'stays-0', '--rev=2', '--keys-only')).toContain('stays-0');

      await etcd.ctl('', 'compact', '--physical', '62');
      // etcd counts free space only after further writes.
      await until(async () => {
        await etcd.ctl('', 'put', 'small', 'value');
        return JSON.parse(await etcd.ctl('', 'endpoint', 'status', '-w', 'json'))[0].Status.dbSize < 1_000_000;
      });
      await ground.condition(kinds.compactionPolicy, 'p', 'Degraded', { status: 'False' });
      expect(await etcd.ctl('', 'get', 'again', '--print-value-only')).toBe(`${'v'.repeat(50_000)}\n`);
    }),
  ));

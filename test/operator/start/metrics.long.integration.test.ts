/**
 * The metrics that a running operator serves to Prometheus for a real cluster, and whether the alerts and the dashboard
 * use only these.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../../src/api/meta.ts';
import { jobs } from '../../../src/kube/kinds.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put } from '../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { seriesOf } from './metrics/caches.ts';
import { promtool } from './metrics/promtool.ts';

const monitoring = resolve(import.meta.dirname, '../../../charts/raftsman/files/monitoring');

let server: Plane;
beforeAll(async () => {
  server = await plane('metrics');
});
afterAll(async () => {
  await server?.stop();
});

/** At least one object for everything that is measured, including failures. */
async function life(ground: Ground): Promise<void> {
  const engine = { quotaBytes: 16 * 1024 ** 2 };
  await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, engine });
  // This cluster is there for the metrics of certificates.
  await ground.create(kinds.cluster, 't', { storage: small.storage, replicas: 1 });
  const [, broken] = await Promise.all([
    volumeStore(ground),
    volumeStore(ground, 'broken'),
    volumeStore(ground, 'second'),
  ]);
  writeFileSync(join(broken, ground.namespace), 'a file where the folder of the archives has to be');
  await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
  const due = { clusterName: 'c', schedule: '0 0 1 1 *' };
  await createSettledPolicy(ground, 'p', {
    ...due,
    storeName: 'archives',
    verification: { schedule: due.schedule },
    copies: [{ storeName: 'second' }],
  });
  await ground.create(kinds.policy, 'followed', { ...due, clusterName: 't', storeName: 'second', changes: {} });
  await ground.create(kinds.compactionPolicy, 'p', { ...due, keepRevisions: 1 });
  const labels = { [POLICY]: 'p' };
  await ground.create(kinds.snapshot, 'good', { clusterName: 'c', storeName: 'archives' }, { labels });
  await ground.create(kinds.compaction, 'good', { clusterName: 'c', keepRevisions: 1 }, { labels });
  await ground.condition(kinds.snapshot, 'good', 'Complete', { status: 'True' });
  await ground.create(kinds.snapshot, 'bad', { clusterName: 'c', storeName: 'broken' }, { labels });
  // As after a downgrade of the operator: Kubernetes still records the owner of a field that the kind no longer has.
  const fieldsV1 = { 'f:spec': { 'f:later': {} } };
  const managed = { manager: 'kubectl', operation: 'Update', apiVersion, fieldsType: 'FieldsV1', fieldsV1 };
  const metadata = { managedFields: [managed] };
  await ground.client.patch(kinds.compactionPolicy, { namespace: ground.namespace, name: 'p' }, { metadata });
  // Refused at once, since no member would hold the data.
  await ground.create(kinds.restore, 'r', {
    source: { snapshotName: 'good' },
    target: { newCluster: { name: 'd', spec: { ...small, replicas: 0 } } },
  });
  const client = clientOf(ground, 'c', 1);
  const mebibyte = 'x'.repeat(1024 ** 2);
  await expect(
    (async () => {
      for (let i = 0; i < 20; i++) await put(client, `key-${i}`, mebibyte);
    })(),
  ).rejects.toThrow(/space/);
  client.close();
  // Kubernetes would go on trying for half a minute, with the same failure.
  await ground.until(jobs, 'bad-save', (one) => (one?.status?.failed ?? 0) > 0);
  const job = { namespace: ground.namespace, name: 'bad-save' };
  await ground.client.patch(jobs, job, { spec: { activeDeadlineSeconds: 1 } });
  await ground.condition(kinds.snapshot, 'bad', 'Complete', { reason: 'Failed' });
}

/** Steady growth, which gives a time when the cluster is full. */
async function grow(ground: Ground): Promise<void> {
  const periodMs = 300_000;
  await ground.create(kinds.cluster, 'g', { ...small, replicas: 1, engine: { quotaBytes: 20_000_000 } });
  await ground.create(kinds.compactionPolicy, 'g', {
    clusterName: 'g',
    schedule: '0 0 1 1 *',
    keepRevisions: 1,
    nearQuota: {},
  });
  await ground.condition(kinds.cluster, 'g', 'Ready', { status: 'True' });
  const client = clientOf(ground, 'g', 1);
  for (let step = 1; step <= 6; step++) {
    ground.clock.aheadMs += 1.5 * periodMs - (ground.clock.now() % periodMs);
    await put(client, `key-${step}`, 'v'.repeat(500_000));
    await ground.until(kinds.cluster, 'g', (one) => (one?.status?.revision ?? 0) > step);
  }
  client.close();
}

/** A mass deletion between two snapshots. */
async function dropKeys(ground: Ground): Promise<void> {
  const spec = { clusterName: 'g', storeName: 'archives' };
  await createSettledPolicy(ground, 'holds', { ...spec, schedule: '0 0 1 1 *' });
  const take = async (name: string) => {
    await ground.create(kinds.snapshot, name, spec, { labels: { [POLICY]: 'holds' } });
    await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  };
  const client = clientOf(ground, 'g', 1);
  await Promise.all(Array.from({ length: 200 }, (_, at) => put(client, `many-${at}`, 'v')));
  await take('full');
  await client.deleteRange({ key: Buffer.from('many-'), rangeEnd: Buffer.from('many.') });
  client.close();
  await take('emptied');
  await ground.until(kinds.policy, 'holds', (one) => one?.status?.keyDrops !== undefined);
}

const namesIn = (file: string) => new Set(readFileSync(join(monitoring, file), 'utf8').match(/\braftsman_\w+/g));

test('alerts and dashboard use only metrics that an operator or a member serves, under names that Prometheus approves of', async () => {
  let url = '';
  const listening = (at: string) => {
    url = at;
  };
  const check = await promtool();
  await server.on(
    'life',
    async (ground) => {
      await life(ground);
      const scrape = async () => (await fetch(`${url}/metrics`)).text();
      const of = (object: string) => `{namespace="${ground.namespace}",${object}}`;
      const policy = of('raftcluster="c",policy="p"');
      await until(async () => {
        const series = seriesOf(await scrape());
        expect(series.get(`raftsman_snapshot_policy_consecutive_failures${policy}`)).toBe(1);
        expect(series.get(`raftsman_cluster_alarm${of('raftcluster="c",member="c-0",type="NoSpace"')}`)).toBe(1);
        expect(series.get(`raftsman_restore_succeeded${of('raftcluster="d"')}`)).toBe(0);
        expect(series.get(`raftsman_cluster_certificates_ready${of('raftcluster="t"')}`)).toBe(1);
        expect(series.get(`raftsman_snapshot_policy_copied${policy}`)).toBe(1);
        expect(series.get(`raftsman_spec_not_known${of('kind="RaftCompactionPolicy",name="p"')}`)).toBe(1);
        expect(series.get(`raftsman_changes_gaps${of('raftcluster="t",policy="followed"')}`)).toBe(0);
        return true;
      });
      await grow(ground);
      await dropKeys(ground);
      const text = await until(() =>
        scrape().then((all) => /^raftsman_snapshot_policy_keys_before_drop/m.test(all) && all),
      );
      const series = seriesOf(text);
      expect(series.get(`raftsman_snapshot_policy_last_success_size_bytes${policy}`)).toBeGreaterThan(100);
      expect(series.get(`raftsman_cluster_members_ready${of('raftcluster="c"')}`)).toBe(1);

      const ofMember = seriesOf(await (await fetch(`${ground.node.endpoint('g-0')}/metrics`)).text());
      const served = new Set([...series.keys(), ...ofMember.keys()].map((each) => each.split('{')[0]));
      const unserved = (file: string) => [...namesIn(file)].filter((name) => !served.has(name));
      // This operator can read its namespace. watched-namespaces.integration.test.ts gets that metric from one that
      // cannot.
      expect(unserved('alerts.yaml')).toEqual(['raftsman_namespace_unreadable']);
      expect(unserved('dashboard.json')).toEqual([]);

      const ours = text.split('\n').filter((line) => /^(# \w+ )?raftsman_/.test(line));
      expect(check({}, ['check', 'metrics'], `${ours.join('\n')}\n`)).toEqual({ ok: true, said: '' });

      await ground.client.delete(kinds.policy, { namespace: ground.namespace, name: 'p' });
      await until(async () => !(await scrape()).includes(`raftsman_snapshot_policy_ready${policy}`));
    },
    { operator: { httpAddress: '127.0.0.1:0', listening } },
  );
});

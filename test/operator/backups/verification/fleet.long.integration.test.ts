/**
 * One policy proves the archives of twenty clusters, and an alert reports the one that was damaged in the bucket. API
 * server, S3 server, operator, Jobs, archives and Prometheus' evaluation of rules are real. One member serves for all
 * twenty clusters, and processes replace pods.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { type Condition, findCondition, isTrue } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { secrets } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { type S3Server, startS3 } from '../../../archives/stores/s3/versitygw.ts';
import { TestCluster } from '../../../member/members.ts';
import { until } from '../../../setup/until.ts';
import { put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane } from '../../resources/plane.ts';
import { seriesOf } from '../../start/metrics/caches.ts';
import { type Promtool, promtool } from '../../start/metrics/promtool.ts';

let server: Plane;
let s3: S3Server;
let members: TestCluster;
let check: Promtool;
beforeAll(async () => {
  const started = await Promise.all([plane('proof-fleet'), startS3(), TestCluster.create(1), promtool()]);
  [server, s3, members, check] = started;
  await members.start();
});
afterAll(async () => {
  await members?.end();
  await s3?.close();
  await server?.stop();
});

const clusters = Array.from({ length: 20 }, (_, at) => `c${String(at).padStart(2, '0')}`);
const spoilt = 'c07';
const hourMs = 3_600_000;
/** At least an hour from now, so that no run is due by itself. */
const first = (Math.floor(Date.now() / hourMs) + 2) * hourMs;
const cron = (...hours: number[]) => `0 ${hours.map((one) => new Date(first + one * hourMs).getUTCHours())} * * *`;
const rules = readFileSync(
  resolve(import.meta.dirname, '../../../../charts/raftsman/files/monitoring/alerts.yaml'),
  'utf8',
);

async function storeIn({ client, create, condition, namespace }: Ground): Promise<void> {
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: 'bucket' },
    stringData: {
      AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    },
  } as never);
  const place = { bucket: s3.bucket, endpoint: s3.endpoint, region: 'us-east-1', forcePathStyle: true };
  await create(kinds.store, 'archives', { s3: { ...place, credentialsSecret: { name: 'bucket' } } });
  await condition(kinds.store, 'archives', 'Ready', { status: 'True' });
}

/** Changes the archive behind the operator's back, as a failing disk or a person could. */
async function spoil(Key: string): Promise<void> {
  const client = new S3Client({
    endpoint: s3.endpoint,
    credentials: s3.credentials,
    region: 'us-east-1',
    forcePathStyle: true,
  });
  try {
    const { Body } = await client.send(new GetObjectCommand({ Bucket: s3.bucket, Key }));
    const bytes = await Body!.transformToByteArray();
    bytes[Math.floor(bytes.length / 2)]! ^= 1;
    await client.send(new PutObjectCommand({ Bucket: s3.bucket, Key, Body: bytes }));
  } finally {
    client.destroy();
  }
}

/**
 * The clusters with an alert for a damaged archive, when the operator has served the first metrics for a minute and the
 * second for three.
 */
function alerts(before: Map<string, number>, after: Map<string, number>, expected: Record<number, string[]>) {
  const series = [...new Set([...before.keys(), ...after.keys()])];
  const of = (served: Map<string, number>, one: string) => served.get(one) ?? '_';
  const tests = {
    rule_files: ['alerts.yaml'],
    evaluation_interval: '1m',
    tests: [
      {
        interval: '1m',
        input_series: series
          .filter((one) => one.startsWith('raftsman_snapshot_policy_'))
          .map((one) => {
            const [first, then] = [of(before, one), of(after, one)];
            return { series: one, values: [first, first, then, then, then].join(' ') };
          }),
        promql_expr_test: Object.entries(expected).map(([minute, names]) => ({
          expr: 'count by (raftcluster) (ALERTS{alertname="RaftArchiveDamaged",alertstate="firing"})',
          eval_time: `${minute}m`,
          exp_samples: names.map((name) => ({ labels: `{raftcluster="${name}"}`, value: 1 })),
        })),
      },
    ],
  };
  return check({ 'alerts.yaml': rules, 'tests.yaml': stringify(tests) }, ['test', 'rules', 'tests.yaml']);
}

test('the archives of twenty clusters are proven; one is damaged in the bucket, and only its cluster has an alert', () => {
  let url = '';
  const listening = (at: string) => {
    url = at;
  };
  const scrape = async () => seriesOf(await (await fetch(`${url}/metrics`)).text());
  return server.on(
    'proof-fleet',
    async (ground) => {
      const { client, namespace } = ground;
      const [member] = members.members;
      await put(member!.client, 'key', 'value');
      await storeIn(ground);
      const labels = { team: 'shop' };
      const external = { engine: 'Embedded', endpoints: [member!.clientUrl] };
      for (const name of clusters) await ground.create(kinds.cluster, name, { external }, { labels });
      const policy = { clusterSelector: { matchLabels: labels }, storeName: 'archives', schedule: '0 0 29 2 *' };
      const verification = { schedule: cron(1, 2) };
      await ground.create(kinds.policy, 'nightly', { ...policy, verification });
      const snapshots = async () => (await client.listAll(kinds.snapshot, { namespace })).items;
      const parts = async () =>
        (await client.listAll(kinds.policy, { namespace, labelSelector: 'raftsman.dev/fleet=nightly' })).items;
      await until(async () => {
        const known = (await parts()).filter(({ status }) => status?.verification?.lastScheduleTime !== undefined);
        return known.length === clusters.length;
      });

      /**
       * Sets the clock to a later hour. The change makes the policies look again, since their timers do not notice the
       * new time.
       */
      const become = async (hour: number) => {
        ground.clock.aheadMs = first + hour * hourMs + 1_000 - Date.now();
        const spec = { verification: { timeoutMinutes: 61 + hour } };
        await client.patch(kinds.policy, { namespace, name: 'nightly' }, { spec });
      };
      const saidOf = async (wanted: (verified: Condition | undefined, one: Live<RaftSnapshot>) => boolean) => {
        const all = await snapshots();
        const found = all.filter((one) => wanted(findCondition(one.status?.conditions, 'Verified'), one));
        return found.map(({ spec }) => spec.clusterName).sort();
      };
      const isComplete = (_: unknown, { status }: Live<RaftSnapshot>) => isTrue(status?.conditions, 'Complete');
      await until(async () => (await saidOf(isComplete)).length === clusters.length);
      expect(await saidOf(isComplete)).toEqual(clusters);

      await become(1);
      await until(async () => (await saidOf((one) => one?.status === 'True')).length === clusters.length);
      const before = await scrape();

      const all = await snapshots();
      await spoil(all.find(({ spec }) => spec.clusterName === spoilt)!.status!.key!);
      await become(2);
      const again = timestamp(new Date(ground.clock.now()));
      const isProven = (_: unknown, { status }: Live<RaftSnapshot>) => (status?.verification?.time ?? '') >= again;
      await until(async () => (await saidOf(isProven)).length === clusters.length - 1);
      await until(async () => (await saidOf((one) => one?.status === 'False')).length > 0);
      expect(await saidOf((one) => one?.status === 'False')).toEqual([spoilt]);
      expect(
        await saidOf((one) =>
          /^archive "\S+" in RaftSnapshotStore "archives" cannot be restored: .+\(ARCHIVE_\w+\)$/.test(
            one?.message ?? '',
          ),
        ),
      ).toEqual([spoilt]);
      const after = await scrape();
      expect(alerts(before, after, { 1: [], 4: [spoilt] })).toMatchObject({ ok: true });
    },
    { operator: { httpAddress: '127.0.0.1:0', listening } },
  );
});

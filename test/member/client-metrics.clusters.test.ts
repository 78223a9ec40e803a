/** Checks the metrics that etcd's published alerts and dashboard use, on members with some load. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { until } from '../setup/until.ts';
import { bytes, TestCluster } from './members.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.create(3, ['--metrics=extensive']).then((made) => made.start());
});
afterAll(() => cluster?.end());

test('a leader counts calls, and measures how fast and whether it reaches the others', async () => {
  const leader = await cluster.leader();
  for (let n = 0; n < 5; n++) await leader.client.put({ key: bytes('k'), value: bytes(`${n}`) });
  const put = '{grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"';
  expect(await leader.metricReaches(`grpc_server_started_total${put}}`, 5)).toBe(5);
  expect(await leader.metricReaches(`grpc_server_handled_total${put},grpc_code="OK"}`, 5)).toBe(5);
  expect(await leader.metricReaches(`grpc_server_handling_seconds_count${put}}`, 5)).toBe(5);
  await leader.metricReaches('etcd_disk_backend_commit_duration_seconds_count', 1);
  const told = async (pattern: RegExp): Promise<number> =>
    [...(await leader.http('/metrics')).text.matchAll(pattern)].filter(([, count]) => Number(count) > 0).length;
  const trips = /^etcd_network_peer_round_trip_time_seconds_count\{To="[0-9a-f]+"\} (.*)$/gm;
  await until('answers to heartbeats of both others', async () => (await told(trips)) === 2);
  expect(await told(/^etcd_network_peer_sent_bytes_total\{To="[0-9a-f]+"\} (.*)$/gm)).toBe(2);
  expect(await told(/^etcd_network_peer_received_bytes_total\{From="[0-9a-f]+"\} (.*)$/gm)).toBe(2);
  const [gone] = await cluster.followers();
  await gone!.stop('SIGKILL');
  const lost = /^etcd_network_peer_sent_failures_total\{To="[0-9a-f]+"\} (.*)$/gm;
  await until('messages that were lost', async () => (await told(lost)) > 0);
});

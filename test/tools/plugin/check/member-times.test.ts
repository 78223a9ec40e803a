import { expect, test } from '@jest/globals';
import { countSamples } from '../../../../src/tools/plugin/check/histograms.ts';
import { watchMember } from '../../../../src/tools/plugin/check/member-times.ts';

/** Watches, in virtual time, a member that has many quick syncs behind it. */
async function watch(syncMs: number, more: (ms: number) => string[] = () => []) {
  let ms = 0;
  const read = async () =>
    [
      'process_start_time_seconds 1.7e+09',
      'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 15000',
      `etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} ${15_000 + Math.floor(ms / syncMs)}`,
      ...more(ms),
    ].join('\n');
  const times = await watchMember('c-0', read, async (waited) => {
    ms += waited;
  });
  return { ...times, ms };
}

test.each([
  [100, 1000, 10],
  [600, 5000, 8],
  [4000, 5000, 1],
])('with a sync every %i ms, it watches for %i ms and sees %i', async (syncMs, watched, seen) => {
  const { ms, newSyncs } = await watch(syncMs);
  expect([ms, countSamples(newSyncs)]).toEqual([watched, seen]);
});

test('writes count as waiting only if some waited from the start', async () => {
  expect(await watch(60_000, () => ['etcd_server_proposals_pending 2'])).toMatchObject({ hasWaitingWrites: true });
  expect(await watch(60_000, (ms) => [`etcd_server_proposals_pending ${ms}`])).toMatchObject({
    hasWaitingWrites: false,
  });
});

test('it tells new round trips and failures from old ones', async () => {
  const { unreached, newRoundTrips } = await watch(100, (ms) => [
    'etcd_network_peer_sent_failures_total{To="a"} 7',
    `etcd_network_peer_sent_failures_total{To="b"} ${7 + ms}`,
    'etcd_network_active_peers{Local="f",Remote="a"} 1',
    'etcd_network_active_peers{Local="f",Remote="c"} 0',
    `etcd_network_peer_round_trip_time_seconds_bucket{To="a",le="+Inf"} ${500 + ms / 100}`,
  ]);
  expect([unreached, countSamples(newRoundTrips.get('a')!)]).toEqual([['b', 'c'], 10]);
});

/** The rule near the quota, for a cluster to which nothing happens but `burstDeeds`. */
import { isTrue } from '../../../../src/api/conditions.ts';
import {
  raftCompaction,
  raftCompactionPolicy,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../../src/api/kinds.ts';
import { BEFORE_COMPACTION, INTERIM } from '../../../../src/operator/resources/labels.ts';
import { RETENTION_FLAG } from '../members/members.ts';
import { bytesInUse, compacting, type State, takesWrites } from '../members/state.ts';
import { hasEnded } from '../records.ts';
import type { Bursts } from '../scene.ts';
import { MINUTE, SECOND } from '../time.ts';
import { CLUSTER, STORE, type World } from '../world.ts';

const MAX_OUTAGE_MS = 2 * MINUTE;
const DEFAULT_KEPT_SECONDS = 300;
/** With more, the alarm would be back at once. */
const FITTING_SHARE = 0.9;
const PRESSED_SHARE = 0.95;
/** The operator knows the members from polls. */
const POLL_MS = 5 * SECOND;

/** The newest revision up to which the operator may compact. 0: it must keep all. */
function findOldestKept(world: World, { policy }: Bursts, { history, revision }: State): number {
  if (policy?.keepRevisions !== undefined) return Math.max(0, revision - policy.keepRevisions);
  const hasFlag = world.cluster()?.spec.engine.flags?.[RETENTION_FLAG] !== undefined;
  const seconds = policy?.nearQuota?.keepSeconds ?? (hasFlag ? undefined : DEFAULT_KEPT_SECONDS);
  if (seconds === undefined) return 0;
  let then = history;
  while (then.previous && then.at > world.time.now() - seconds * SECOND) then = then.previous;
  return then.revision;
}

/** Their schedules never come during a run. */
export function addBurstPolicies({ api }: World, { policy, hasSnapshots }: Bursts): void {
  const [metadata, spec] = [{ name: 'bursts' }, { clusterName: CLUSTER, schedule: '0 0 29 2 *' }];
  if (policy) api.create(raftCompactionPolicy, { metadata, spec: { ...spec, defragment: {}, ...policy } });
  if (hasSnapshots) api.create(raftSnapshotPolicy, { metadata, spec: { ...spec, storeName: STORE } });
}

export function checkBursts(world: World, bursts: Bursts): void {
  checkOutages(world, bursts);
  world.memberLink.compactionListeners.push((state, revision) => {
    const oldest = findOldestKept(world, bursts, state);
    if (revision > oldest) world.story.fail('history-lost', 'the rule keeps it', `${revision} is after ${oldest}`);
  });
  if (bursts.hasSnapshots) checkSaving(world);
}

function checkOutages(world: World, bursts: Bursts): void {
  const { members, time, story } = world;
  let excusedAt = 0;
  const look = (): void => {
    time.after(SECOND, look);
    const { data, quotaBytes = 0 } = members.leaders()[0] ?? {};
    if (!data) return;
    const { state } = data;
    const kept = () => compacting(Math.max(state.compacted, findOldestKept(world, bursts, state)))(state);
    if (takesWrites(state) || bytesInUse(kept()) > FITTING_SHARE * quotaBytes) excusedAt = time.monotonic();
    if (!takesWrites(state)) story.reached.add('RaftCluster Full');
    if (time.monotonic() - excusedAt > MAX_OUTAGE_MS) story.fail('stays-full');
  };
  look();
}

function checkSaving({ api, bucket, members, memberLink, story, time }: World): void {
  /** When the operator last had a reason not to wait. */
  let excusedAt = Number.NEGATIVE_INFINITY;
  const look = (): void => {
    time.after(SECOND / 2, look);
    const isPressed = members
      .all()
      .some(
        ({ data: { state }, quotaBytes }) => !takesWrites(state) || bytesInUse(state) >= PRESSED_SHARE * quotaBytes,
      );
    const isReady = [api.find(raftSnapshotStore, STORE), ...api.all(raftSnapshotPolicy)].every((one) =>
      isTrue(one?.status?.conditions, 'Ready'),
    );
    if (isPressed || !isReady) excusedAt = time.now();
  };
  look();
  const savedAt: number[] = [];
  api.on(raftSnapshot, ({ type, object }) => {
    if (type === 'ADDED' && object.metadata.annotations?.[INTERIM] === BEFORE_COMPACTION) savedAt.push(time.now());
  });
  memberLink.compactionListeners.push((state, revision) => {
    const run = api.all(raftCompaction).find((one) => one.spec.urgentBecause !== undefined && !hasEnded(one));
    const createdAt = Date.parse(run?.metadata.creationTimestamp ?? '');
    if (!run || revision <= 1 || !takesWrites(state) || excusedAt >= createdAt - POLL_MS) return;
    // Revisions that are written while the snapshot runs may be in no archive.
    const isSaved = bucket.everSaved.some(
      (archive) => archive.state.revision >= revision || Date.parse(archive.result.createdAt!) >= createdAt,
    );
    const earlier = savedAt.filter((at) => at < createdAt);
    const pauseMs = Math.max(MINUTE, earlier.at(-1)! - earlier[0]!);
    const isPaused = createdAt < earlier.at(-1)! + pauseMs + POLL_MS;
    if (isSaved) story.reached.add('RaftCompaction SavedFirst');
    else if (!isPaused) story.fail('history-lost', 'no snapshot has saved it', run.metadata.name);
  });
}

/** How the hold after a drop in the number of keys is recorded on a snapshot, and what people are told of it. Pure. */
import { Check } from 'typebox/schema';
import { HOLD_DAYS, type KeyDrop, keyDrop } from '../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { timestamp } from '../../api/timestamp.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { ACCEPT_KEY_DROP, CLUSTER } from './labels.ts';

/** On snapshots and their copies: the drop as JSON, or `ended`. Unlike a field, an annotation outlasts older CRDs. */
const HOLD = 'raftsman.dev/hold';
const ENDED = 'ended';
/** The type of a policy's condition, which it has only while a drop is reported. */
export const KEYS_DROPPED = 'KeysDropped';
export const HOLD_OVERRIDDEN = 'HoldOverridden';

const schema = keyDrop('');

/** A snapshot that was found in a store has only that store's note. */
export function readHold({ metadata, status }: RaftSnapshot): KeyDrop | undefined {
  const text = metadata.annotations?.[HOLD];
  if (text === undefined) return status?.heldFor;
  try {
    const drop: unknown = JSON.parse(text);
    if (!Check(schema, drop)) return undefined;
    // Kubernetes would drop a later version's fields from the status, which would then never match.
    return Object.fromEntries(Object.entries(drop).filter(([name]) => name in schema.properties)) as KeyDrop;
  } catch {
    return undefined;
  }
}

export const hasHoldEnded = ({ metadata }: RaftSnapshot): boolean => metadata.annotations?.[HOLD] === ENDED;

/** Begins or ends a hold. An operator that does not know `spec.held` keeps the snapshot because of that field. */
export const buildHoldPatch = (drop: KeyDrop | undefined) => ({
  metadata: { annotations: { [HOLD]: drop ? JSON.stringify(drop) : ENDED } },
  spec: { held: drop ? true : null },
});

export const endOfHold = ({ time }: KeyDrop): Date => new Date(Date.parse(time) + HOLD_DAYS * DAY_MS);

/** The oldest first. */
export const listReportedDrops = ({ status }: RaftSnapshotPolicy): readonly KeyDrop[] =>
  (status?.keyDrops ?? []).filter(({ byRestore }) => !byRestore);

/** Whether this is the snapshot from before the drop, or one of its copies. */
export const isBeforeDrop = (snapshot: RaftSnapshot, { snapshotName }: KeyDrop): boolean =>
  snapshot.metadata.deletionTimestamp === undefined &&
  [snapshot.metadata.name, snapshot.spec.copyOf, readHold(snapshot)?.snapshotName].includes(snapshotName);

/** Undefined if the policy reports no drop. `snapshots`: those of its cluster, with their copies. */
export function describeKeyDrops(policy: RaftSnapshotPolicy, snapshots: readonly RaftSnapshot[]) {
  const drops = listReportedDrops(policy);
  const newest = drops.at(-1);
  if (newest === undefined) return undefined;
  const { name, namespace = 'default' } = policy.metadata;
  const { snapshotName, keysBefore, keysAfter, time } = newest;
  const isOverridden = snapshots.length > 0 && !snapshots.some((one) => isBeforeDrop(one, newest));
  const fate = isOverridden
    ? 'It was deleted by maxAgeDays, by maxTotalSize or by hand'
    : `It is held until ${timestamp(endOfHold(newest))}${describeLimits(policy)}`;
  const earlier = drops.slice(0, -1).map((one) => `${one.snapshotName} (${one.keysBefore} to ${one.keysAfter})`);
  const more = earlier.length === 0 ? '' : `. Held for earlier drops: ${earlier.join(', ')}`;
  return {
    isOverridden,
    message: `RaftSnapshot "${snapshotName}" has ${keysBefore} keys, and the next had ${keysAfter}. ${fate}${more}`,
    diffCommand: formatDiff(policy, newest, snapshots),
    acceptCommand: `kubectl annotate raftsnapshotpolicy ${name} -n ${namespace} ${ACCEPT_KEY_DROP}=${time} --overwrite`,
  };
}

function describeLimits({ spec }: RaftSnapshotPolicy): string {
  const limits = (['maxAgeDays', 'maxTotalSize'] as const).filter((limit) =>
    [spec, ...(spec.copies ?? [])].some(({ retention }) => retention?.[limit] !== undefined),
  );
  return limits.length === 0 ? '' : `, unless ${limits.join(' or ')} deletes it earlier`;
}

function formatDiff({ metadata, spec }: RaftSnapshotPolicy, drop: KeyDrop, snapshots: readonly RaftSnapshot[]): string {
  const { namespace = 'default' } = metadata;
  // Vault, Nomad and Consul have no revisions, but their snapshots count the entries of each kind.
  if (drop.revision === undefined)
    return `kubectl get raftsnapshots -n ${namespace} -l ${CLUSTER}=${spec.clusterName} -o custom-columns=NAME:.metadata.name,KINDS:.status.kinds`;
  const taken = snapshots.filter((one) => one.spec.storeName === spec.storeName);
  const before = taken.find((one) => isBeforeDrop(one, drop))?.status;
  const later = taken.flatMap(({ status }) =>
    status?.revision && (status.completionTime ?? '') >= drop.time ? status : [],
  );
  // Revisions of two histories cannot be compared, so this lists what the held archive has.
  if (before && later.some(({ clusterId }) => clusterId !== before.clusterId))
    return `raftsman archive get --store store.yaml --key ${before.key} --prefix ''`;
  const until = later.length === 0 ? '' : ` --until ${Math.min(...later.map(({ revision }) => revision!))}`;
  return `raftsman archive diff --store store.yaml --cluster ${namespace}/${spec.clusterName} --since ${drop.revision}${until}`;
}

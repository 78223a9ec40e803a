/** Complete snapshots, and the marks that their store's controller gives them. */

import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { Presence } from '../../../src/archives/stores/archive-presence.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { RunPatch } from '../../../src/operator/backups/policy/policy-types.ts';
import { planMarks } from '../../../src/operator/backups/store/archive-marks.ts';
import { planKeyMarks, planKeyStatus } from '../../../src/operator/backups/store/key-marks.ts';
import { provenBad } from '../../../src/operator/backups/verification/verification-status.ts';
import { condition, formedStatus, now, snapshotOf, storeOf } from './objects.ts';

export const hoursAgo = (hours: number): string => timestamp(new Date(now.getTime() - hours * 3_600_000));

/** A snapshot of policy `p`, taken `hours` ago. */
export function backup(name: string, hours: number, { spec = {}, status = {}, metadata = {} } = {}) {
  const time = hoursAgo(hours);
  return snapshotOf(
    name,
    spec,
    {
      conditions: [condition('Complete', 'True', 'Succeeded')],
      startTime: time,
      completionTime: time,
      key: `default/c/${name}-0badcafe.snap`,
      clusterId: formedStatus.clusterId,
      ...status,
    },
    { creationTimestamp: time, labels: { 'raftsman.dev/policy': 'p' }, ...metadata },
  );
}

export const copyOf = ({ metadata: { name } }: RaftSnapshot, hours: number) =>
  backup(`${name}-far`, hours, {
    spec: { storeName: 'far', copyOf: name },
    metadata: { labels: { 'raftsman.dev/copied-by': 'p' } },
  });

export function marked(snapshot: Live<RaftSnapshot>, presence: Presence): Live<RaftSnapshot> {
  const [mark] = planMarks(storeOf(), [snapshot], { keys: [snapshot.status!.key!], presence: [presence] }, now);
  return mark ? { ...snapshot, status: mark.status } : snapshot;
}

export const encrypted = { volume: { claimName: 'archives' }, encryption: { secretName: 'keys' } };

/**
 * The store and its snapshots after a trial of the Secret's entries. `lacking`: the key that each named snapshot lacks.
 */
export function afterKeyTrial(
  snapshots: readonly Live<RaftSnapshot>[],
  lacking: Readonly<Record<string, string | null>>,
  { entries = ['k'] as string[] | null, store = storeOf('s', true, encrypted), isFirst = false } = {},
) {
  const older = { ...store, metadata: { ...store.metadata, creationTimestamp: hoursAgo(1000) } };
  const known = isFirst ? older : { ...store, status: { triedKeys: { version: 'before' }, ...store.status } };
  const archives = snapshots.map(({ status }) => status!.key!);
  const results = snapshots.map(({ metadata: { name } }) => (name in lacking ? lacking[name]! : true));
  const tried = { version: 'now', entries: entries ?? undefined, archives, results };
  const marks = planKeyMarks(known, snapshots, tried, now);
  const after = snapshots.map((one) => ({
    ...one,
    status: marks.find(({ snapshot }) => snapshot === one)?.status ?? one.status,
  }));
  const actions = planKeyStatus(known, after, tried, now);
  const status = actions.find((one) => one.kind === 'status')?.status ?? known.status;
  return { snapshots: after, store: { ...known, status }, marks, actions };
}

export const withoutKey = (snapshot: Live<RaftSnapshot>): Live<RaftSnapshot> =>
  afterKeyTrial([snapshot], { [snapshot.metadata.name]: 'k' }).snapshots[0]!;

/** After a verification that has failed for this reason. */
export function refuted(snapshot: Live<RaftSnapshot>, reason = 'ArchiveDamaged'): Live<RaftSnapshot> {
  return { ...snapshot, status: provenBad(snapshot, reason, reason, now) };
}

export function patched(snapshot: Live<RaftSnapshot>, patch: RunPatch): Live<RaftSnapshot> {
  const annotations = { ...snapshot.metadata.annotations, ...patch.metadata.annotations };
  const spec = Object.fromEntries(
    Object.entries({ ...snapshot.spec, ...patch.spec }).filter(([, one]) => one !== null),
  );
  const labels = { ...snapshot.metadata.labels, ...patch.metadata.labels };
  return { ...snapshot, metadata: { ...snapshot.metadata, annotations, labels }, spec: spec as RaftSnapshot['spec'] };
}

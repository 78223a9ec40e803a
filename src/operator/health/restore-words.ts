/** What the screens and events say of a restore that has ended. */
import type { AnyCluster } from '../../api/cluster.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../api/restore.ts';
import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';
import { takenAt } from '../resources/backups/cluster-backups.ts';
import { RESTORE_UID } from '../resources/labels.ts';
import { counted } from '../resources/words/units.ts';
import type { Run } from './run-state.ts';
import { formatUtc } from './time-words.ts';

/** So long after a restore in place, the screens repeat what its result advises. */
const RECENT_MS = 15 * MINUTE_MS;

/** Without its RaftRestore, the time of the data may be unknown, and their revision has to do. */
export function describeRestore(
  { metadata, status }: AnyCluster,
  runs: readonly Run[],
  now: number,
): string | undefined {
  const { pastRestores, restoredFrom, autoRestore, firstStart, formed } = status ?? {};
  const last = pastRestores?.at(-1);
  const source = last ?? restoredFrom;
  if (source === undefined || !formed) return undefined;
  const uid = last?.uid ?? autoRestore?.from?.restoreUid ?? metadata.annotations?.[RESTORE_UID];
  const restore = runs.filter((run) => run.kind === 'RaftRestore').find((run) => run.metadata.uid === uid);
  const automatic = last === undefined && firstStart?.taken ? firstStart : undefined;
  const time = last?.time ?? restore?.status?.completionTime ?? automatic?.time ?? metadata.creationTimestamp ?? '';
  const dataTime = (restore && findDataTime(restore, runs)) ?? automatic?.taken?.time;
  const data = dataTime ? formatUtc(dataTime) : source.revision && `revision ${source.revision}`;
  const chosen = automatic?.taken ? `, which autoRestore chose in store ${automatic.taken.storeName}` : '';
  const advice = last && now - Date.parse(time) < RECENT_MS ? '. Restart applications that cache data' : '';
  const renewed = now - Date.parse(time) < DAY_MS ? describeRenewed(restore?.status?.renewed) : [];
  return [
    `restored at ${formatUtc(time)}${data ? ` with the data of ${data}${chosen}` : ''}${advice}`,
    ...renewed,
  ].join('. ');
}

export function describeRenewed({ ca, users }: RaftRestoreStatus['renewed'] = { ca: false, users: 0 }): string[] {
  return [
    ...(ca ? ['Its CA is new, so all clients need their new certificates'] : []),
    ...(users > 0
      ? [`The users of ${counted(users, 'RaftClient')} are new, so applications must read those Secrets again`]
      : []),
  ];
}

/**
 * What a restore of all data has brought back. An undo, or a restore from the members' own history, counts no keys:
 * `after` is the cluster as it is now. Undefined if neither keys nor time are known.
 */
export function describeRestoredData(
  restore: RaftRestore,
  runs: readonly Run[],
  after: Pick<AnyCluster, 'status'> & { readonly keys?: number | undefined } = {},
  keys = restore.status?.restored?.keys,
): string | undefined {
  const undone = after.status?.pastRestores?.findLast(({ name }) => name === restore.spec.source.undoOf);
  const time = undone?.time ?? findDataTime(restore, runs);
  if (keys !== undefined) return `Restored ${counted(keys, 'key')}${time ? `, as of ${formatUtc(time)}` : ''}.`;
  const sentences = [
    ...(time ? [`Restored the data of ${formatUtc(time)}.`] : []),
    ...(after.keys === undefined ? [] : [`The cluster has ${counted(after.keys, 'key')} now.`]),
  ];
  return sentences.join(' ') || undefined;
}

/** The one time that screens give for the data of a restore. For the last moment, no write before it is missing. */
export function findDataTime({ spec, status }: RaftRestore, runs: readonly Run[]): string | undefined {
  const key = status?.archive?.key;
  const time = status?.moment?.time;
  if (spec.source.moment || key === undefined) return time ?? spec.source.moment?.time;
  const snapshot = runs.filter((run) => run.kind === 'RaftSnapshot').find((snapshot) => snapshot.status?.key === key);
  const taken = snapshot && takenAt(snapshot);
  return time ?? (taken ? new Date(taken).toISOString() : undefined);
}

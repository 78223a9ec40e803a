/** Where a restore of keys or objects looks next, after a source has lacked what it asks for. */
import type { PutBack } from '../../../api/put-back.ts';
import { type MomentSpec, otherNamespaceOf } from '../../../api/restore.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { isSound } from '../../resources/backups/restorable.ts';
import { isLasting, TAKEN_AT } from '../../resources/labels.ts';
import type { RestoreFacts } from '../restore-status.ts';
import { nextSource } from '../source/named-archive.ts';
import type { PutBackContext } from './put-back-types.ts';

/** Each takes a Job that reads a whole archive. */
const MAX_SNAPSHOTS = 7;

/** Any other failure ends the search. Above all, no snapshot stands in for a choice between two histories. */
const LACKS_OBJECTS = ['ARCHIVE_MOMENT_MISSING', 'ARCHIVE_OBJECT_MISSING', 'PUT_BACK_NOTHING_SELECTED'];

export interface NextPlace {
  readonly message: string;
  readonly changes: Partial<PutBack>;
  readonly facts?: RestoreFacts;
}

/** The order: the members, what they keep aside, the store, and for objects the snapshots from before the moment. */
export function findNextPlace(
  context: PutBackContext,
  { readsAside, olderSnapshot }: PutBack,
  {
    code = '',
    message,
    isOfStore,
  }: { readonly code?: string | undefined; readonly message: string; readonly isOfStore: boolean },
): NextPlace | undefined {
  const { spec, status } = context.restore;
  const { moment } = spec.source;
  if (spec.target.objects ? !LACKS_OBJECTS.includes(code) : code !== 'ARCHIVE_MOMENT_MISSING') return undefined;
  // The RaftSnapshots in this namespace are not those of a cluster in another.
  const isOpen = spec.target.objects && moment && !moment.last && otherNamespaceOf(context.restore) === undefined;
  const snapshots = isOpen ? listGood(context.snapshots ?? [], moment) : [];
  if (!isOfStore) {
    const changesStoreName =
      context.changesStoreName ?? (isOpen ? (snapshots[0]?.archive.storeName ?? context.usualStoreName) : undefined);
    const turn = nextSource({ ...context, changesStoreName }, readsAside ? 'keptAside' : 'members', message);
    if (turn !== 'keptAside') return turn && { ...turn, changes: { readsAside: false } };
    return { message: 'the moment is looked for in the data that a member keeps aside', changes: { readsAside: true } };
  }
  const tried = olderSnapshot?.tried ?? 0;
  // A moment that a plan has found is never replaced by another one.
  if (!isOpen || status?.moment || tried >= MAX_SNAPSHOTS) return undefined;
  // The time of a deletion is not known, so each snapshot may be older than it.
  const next = snapshots.find(
    (snapshot) =>
      (olderSnapshot === undefined || newestFirst(olderSnapshot, snapshot) < 0) &&
      Date.parse(snapshot.time) <= Date.parse(moment.time ?? snapshot.time) &&
      snapshot.revision <= (moment.revision ?? snapshot.revision),
  );
  return (
    next && {
      message: `the objects are looked for in RaftSnapshot "${next.name}" of ${next.time}`,
      changes: { olderSnapshot: { name: next.name, time: next.time, tried: tried + 1 } },
      facts: { archive: next.archive },
    }
  );
}

type Dated = { readonly name: string; readonly time: string };
const newestFirst = (a: Dated, b: Dated) => Date.parse(b.time) - Date.parse(a.time) || b.name.localeCompare(a.name);

/** The newest first. A copy counts only in place of its original. */
function listGood(all: readonly RaftSnapshot[], { storeName, clusterId }: MomentSpec) {
  const good = all
    .filter((snapshot) => isLasting(snapshot) && isSound(snapshot))
    .filter(
      ({ spec, status }) =>
        spec.storeName === (storeName ?? spec.storeName) && status?.clusterId === (clusterId ?? status?.clusterId),
    );
  const names = new Set(good.map(({ metadata }) => metadata.name));
  return good
    .flatMap(
      ({ metadata: { name, annotations }, spec, status: { key, checksum, revision = 0, completionTime } = {} }) => {
        const taken = Date.parse(annotations?.[TAKEN_AT] ?? '') || Date.parse(completionTime ?? '');
        if (key === undefined || !taken || names.has(spec.copyOf ?? '')) return [];
        return [
          { name, time: timestamp(new Date(taken)), revision, archive: { storeName: spec.storeName, key, checksum } },
        ];
      },
    )
    .sort(newestFirst);
}

/** Decides when a store looks for the archives from before its creation. */
import {
  locationOf,
  MAX_EARLIER_CHANGES,
  placeOf,
  type RaftSnapshotStore,
  type RaftSnapshotStoreStatus,
} from '../../../api/store.ts';
import { FIND_ARCHIVES } from '../../resources/labels.ts';
import { hashOf } from '../../runtime/manifests.ts';

type SearchStatus = Pick<RaftSnapshotStoreStatus, 'earlierArchives' | 'earlierSearch' | 'earlierChanges'>;

/** Whether no operator has checked the store yet: the API server fills in generation 0. */
export const isNewStore = ({ status }: RaftSnapshotStore): boolean =>
  status?.conditions === undefined && (status?.observedGeneration ?? 0) === 0;

function describeSearch(store: RaftSnapshotStore) {
  const { metadata, spec } = store;
  const { endpoint, account } = spec[placeOf(spec)] as { readonly endpoint?: string; readonly account?: string };
  const request = metadata.annotations?.[FIND_ARCHIVES];
  return {
    place: hashOf([locationOf(store), endpoint ?? '', account ?? '']),
    request: request === undefined ? undefined : hashOf(request),
    owned: spec.earlierArchives === 'Owned' || undefined,
  };
}

/** The status for the present spec. A new store searches, because its archives may be all that is left of a cluster. */
export function planSearch(store: RaftSnapshotStore): SearchStatus {
  const wanted = describeSearch(store);
  // An upgrade alone starts no search: with Owned, retention would delete what it finds.
  const { earlierArchives, earlierSearch: last = { ...wanted, request: undefined } } = store.status ?? {};
  const isRequested =
    (wanted.request !== undefined && wanted.request !== last.request) || (wanted.owned && !last.owned);
  const hasMoved = wanted.place !== last.place;
  if (!isNewStore(store) && !isRequested && !hasMoved)
    return { earlierArchives, earlierSearch: { ...last, ...wanted } };
  // The user has said Owned of the archives in the former place.
  const moved = (hasMoved && !isRequested && wanted.owned) || undefined;
  return { earlierArchives: 'Awaited', earlierSearch: { ...wanted, moved }, earlierChanges: undefined };
}

/**
 * The status after some archives have got their RaftSnapshots. `left`: how many older ones the next Job has to report.
 */
export function advanceSearch(
  { status }: RaftSnapshotStore,
  changes: NonNullable<SearchStatus['earlierChanges']>,
  left: number | undefined,
): SearchStatus {
  const byName = new Map([...(status?.earlierChanges ?? []), ...changes].map((folder) => [folder.clusterName, folder]));
  const earlierSearch = { ...status!.earlierSearch!, left };
  return {
    earlierArchives: left ? 'Awaited' : 'Returned',
    earlierSearch,
    ...(byName.size > 0 && { earlierChanges: [...byName.values()].slice(-MAX_EARLIER_CHANGES) }),
  };
}

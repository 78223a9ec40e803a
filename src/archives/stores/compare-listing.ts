/**
 * Compares the listing of a namespace's archives with what Kubernetes knows of them. It makes no request, so the
 * operator and a Job come to the same result. Its memory does not grow with the listing.
 */
import { HOUR_MS } from '../../base/time-units.ts';
import { type ExpectedArchive, type Presence, readPresence } from './archive-presence.ts';
import type { StoredObject } from './store.ts';
import { type StoredArchive, surveyListing } from './survey-archives.ts';
import { UnrecordedArchives } from './unrecorded-archives.ts';

/**
 * How many earlier archives are returned at most: of one cluster, and of all clusters together. Each cluster gets at
 * least one.
 */
const MAX_OF_EACH = 500;
const MAX_OF_ALL = 2000;
/** Each costs a request later. */
const MAX_RECENT = 2000;
/** How far the clock of a store may be behind. */
const SKEW_MS = HOUR_MS;

export interface RecentQuestion {
  /** The UID of the RaftSnapshotStore. */
  readonly store: string;
  /** Only archives whose RaftSnapshots were created at this time or later. */
  readonly since: Date;
}

/** What the RaftSnapshots, the ledger and the status of the search tell before a store is listed. */
export interface StoreQuestion {
  readonly namespace: string;
  readonly expected: readonly ExpectedArchive[];
  /** The keys of archives that are being written or deleted. Their RaftSnapshots will tell when that is done. */
  readonly busy?: readonly string[];
  /** Asks for the archives that were taken before this time. */
  readonly before?: Date | undefined;
  /** Asks for the sums of the archives that are not expected. */
  readonly storeCreatedAt?: Date | undefined;
  /** Asks for those of them that this RaftSnapshotStore has got recently. */
  readonly recent?: RecentQuestion | undefined;
}

export async function compareListing(listing: AsyncIterable<StoredObject>, question: StoreQuestion) {
  const { before, storeCreatedAt, recent } = question;
  const expected = new Map(question.expected.map((archive) => [archive.key, archive]));
  const busy = new Set(question.busy);
  const listed = new Map<string, Presence>();
  /** Only their facts tell whose they are. */
  const maybeRecent: StoredArchive[] = [];
  const unrecorded = storeCreatedAt && new UnrecordedArchives(storeCreatedAt);
  const isEarlier = ({ takenAt }: StoredArchive) => before !== undefined && takenAt < before;
  const mayBeRecent = ({ modifiedAt, takenAt }: StoredArchive) =>
    recent && (modifiedAt ?? takenAt).getTime() >= recent.since.getTime() - SKEW_MS && maybeRecent.length < MAX_RECENT;
  const { count, bytes, pages, newest } = await surveyListing(listing, {
    only(stored) {
      const archive = expected.get(stored.key);
      if (archive) listed.set(stored.key, readPresence(stored, archive));
      if (busy.has(stored.key)) return false;
      if (!archive && mayBeRecent(stored)) maybeRecent.push(stored);
      else if (!archive) unrecorded?.add(stored);
      return true;
    },
    max: before === undefined ? 1 : MAX_OF_EACH,
    // Later archives are one group, of which only the newest is needed.
    group: (stored) => (isEarlier(stored) ? stored.cluster : ''),
  });
  const sums = { count, bytes, pages, newest: newest.at(-1)?.takenAt };
  return { sums, listed, earlier: chooseNewest(newest.filter(isEarlier)), maybeRecent, unrecorded };
}

function chooseNewest(found: readonly StoredArchive[]): StoredArchive[] {
  const clusters = Map.groupBy(found, ({ cluster }) => cluster);
  const share = Math.max(1, Math.floor(MAX_OF_ALL / Math.max(1, clusters.size)));
  const kept = new Set([...clusters.values()].flatMap((archives) => archives.slice(-share)));
  return found.filter((stored) => kept.has(stored));
}

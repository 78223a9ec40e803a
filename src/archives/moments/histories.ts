/**
 * Sorts what a store has under one cluster's name into histories. A restore, a recovery and a cluster that is created
 * again each begin another one. Times and revisions count only within their history.
 */
import { revisionStep } from '../../base/lineage.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import type { KubernetesTraits } from '../kubernetes/kubernetes-traits.ts';
import type { Descent } from '../stores/archive-facts.ts';
import type { HistoryOrigin } from '../stores/history-origins.ts';

/** An archive, and the newest revision in it. */
export interface Candidate extends RevisionTime {
  readonly key: string;
  readonly clusterId: string | undefined;
  readonly keys?: number | undefined;
  /** The first revision that it can be taken back to, if the facts beside it tell that. */
  readonly oldest?: number | undefined;
  /** As the facts beside it say. */
  readonly givenUpBy?: string | undefined;
  readonly descent?: Descent | undefined;
  readonly kubernetesId?: string | undefined;
  /** Of Raft's log. */
  readonly index?: number | undefined;
  readonly isCold?: boolean | undefined;
  /**
   * As its notes say. It still tells of its history, but is a restore's last resort, and no moment is offered on it.
   */
  readonly isDamaged?: true;
  /** Snapshots just before it may have been skipped: see `PastOptions.focus`. */
  readonly isSample?: true | undefined;
}

/** A folder of changes that has objects. */
export interface Folder {
  readonly folder: string;
  readonly clusterId: string;
  /** The revision before its first change. */
  readonly after: number;
  /** The time and the last revision of its first object. That may be a whole hour's. */
  readonly opening: RevisionTime;
  /** Those of its last object. Listed only if the name has several histories, and only behind the last snapshot. */
  readonly end?: RevisionTime & { readonly hasChanges: boolean };
}

export interface ClusterHistory {
  /** What users name it by: the cluster's ID, and a number if an etcd has begun again under that ID. */
  readonly id: string;
  /** The newest first. */
  readonly snapshots: readonly Candidate[];
  readonly folder: Folder | undefined;
  readonly origin: HistoryOrigin | undefined;
  /** The earliest and the latest that the store knows of it. */
  readonly first: RevisionTime;
  readonly last: RevisionTime;
  /** Only `readExaminedPast` looks for these, and only where they may end a doubt. */
  readonly kubernetes?: KubernetesTraits | undefined;
  /** The code of the error that kept it from that. */
  readonly whyUnread?: string;
}

/** A restore raises the revision by at least this much above all that the replaced data had. */
export const RAISED_BY = revisionStep / 2;

/** No client has written to it. */
export const isBlank = ({ last }: ClusterHistory): boolean => last.revision <= 1;

/** Snapshots that are taken within this time may have their revisions in either order. */
const TOGETHER_MS = 60_000;

export const idOfFolder = (folder: string): string => folder.split('/').at(-2)!;

export const clusterIdIn = ({ id }: Pick<ClusterHistory, 'id'>): string => id.split('-')[0]!;

/** The one that ended last comes first. The folders of one ID must be in the order of their numbers. */
export function groupHistories(
  snapshots: readonly Candidate[],
  folders: readonly Folder[],
  origins: ReadonlyMap<string, HistoryOrigin>,
): ClusterHistory[] {
  const oldestFirst = snapshots.toReversed();
  const found = new Map<string, ClusterHistory>();
  const add = (id: string, own: readonly Candidate[], folder?: Folder) =>
    found.set(id, toHistory(id, own.toReversed(), folder, origins.get(id)));
  for (const clusterId of new Set([...snapshots, ...folders].map((archive) => archive.clusterId))) {
    const own = folders.filter((folder) => folder.clusterId === clusterId);
    const taken = oldestFirst.filter((archive) => archive.clusterId === clusterId);
    const places = taken.map((archive) => findPlace(archive, own, origins));
    for (const place of new Set([...own.keys(), ...places])) {
      const folder = own[place];
      const placed = taken.filter((_, at) => places[at] === place);
      // Between two folders, the etcd was restored after any of these.
      const runs = place > 0 && !folder ? placed.map((archive) => [archive]) : splitWhereRevisionsFall(placed);
      const followed = folder && findFollowed(runs, folder);
      if (folder) add(idOfFolder(folder.folder), followed ?? [], folder);
      for (const run of runs.filter((other) => other !== followed)) {
        const stamp = new Date(run[0]!.time).toISOString().replaceAll(/\D/g, '').slice(0, 14);
        add(`${clusterId ?? 'unknown'}${own.length === 0 && run === runs[0] ? '' : `-${stamp}`}`, run);
      }
    }
  }
  for (const id of origins.keys()) if (!found.has(id)) add(id, []);
  return [...found.values()].sort((a, b) => b.last.time - a.last.time || b.first.time - a.first.time);
}

/**
 * The position of a snapshot's folder among those of its ID. Half a step less than a folder's if it was taken while no
 * pod followed: the etcd may have been restored before that or after it, so neither folder builds on the snapshot.
 */
function findPlace(
  { time, revision }: Candidate,
  folders: readonly Folder[],
  origins: ReadonlyMap<string, HistoryOrigin>,
): number {
  const place = folders.findIndex(({ end, opening }, at) => at === folders.length - 1 || time <= (end ?? opening).time);
  if (place < 0) return 0;
  const { folder, opening } = folders[place]!;
  const origin = origins.get(idOfFolder(folder));
  if (!idOfFolder(folder).includes('-')) return place;
  // A stored snapshot may name no origin. Its records are then compared with the changes.
  const isOwn = origin ? time >= Date.parse(origin.time) : time >= opening.time || revision <= opening.revision;
  return isOwn ? place : place - 0.5;
}

/** Without archived changes, only a falling revision shows that an etcd has begun again under its ID. */
function splitWhereRevisionsFall(oldestFirst: readonly Candidate[]): Candidate[][] {
  const runs: Candidate[][] = [];
  for (const [at, entry] of oldestFirst.entries()) {
    const before = oldestFirst[at - 1];
    const later =
      before && (oldestFirst.find(({ time }) => time > before.time + TOGETHER_MS) ?? (entry.revision <= 1 && entry));
    if (before === undefined || (later && Math.max(entry.revision, later.revision) < before.revision))
      runs.push([entry]);
    else runs.at(-1)!.push(entry);
  }
  return runs;
}

/** The run that was under way when the folder began. */
function findFollowed(runs: readonly Candidate[][], { opening }: Folder): Candidate[] | undefined {
  const at = Math.max(
    0,
    runs.findLastIndex(([first]) => first!.time <= opening.time),
  );
  const hasEnded = runs[at]?.some(({ time, revision }) => time <= opening.time && revision > opening.revision);
  return (hasEnded && runs[at + 1]) || runs[at];
}

function toHistory(
  id: string,
  snapshots: readonly Candidate[],
  folder: Folder | undefined,
  origin: HistoryOrigin | undefined,
): ClusterHistory {
  const points: RevisionTime[] = [
    ...snapshots.flatMap((snapshot) => [
      snapshot,
      { time: snapshot.time, revision: snapshot.oldest ?? snapshot.revision },
    ]),
    ...(folder ? [folder.opening, folder.end ?? folder.opening] : []),
    ...(origin ? [{ time: Date.parse(origin.time), revision: origin.revision }] : []),
  ];
  const [first, last] = [Math.min, Math.max].map((pick) => ({
    time: pick(...points.map(({ time }) => time)),
    revision: Math.max(1, pick(...points.map(({ revision }) => revision))),
  }));
  return { id, snapshots, folder, origin, first: first!, last: last! };
}

/**
 * What people are shown of Raftsman's objects, by the page and by `kubectl raftsman`. This is also the JSON of both.
 * Times are RFC 3339.
 */

import type { ClientList } from '../../api/client.ts';
import type { KeyDrop } from '../../api/key-drop.ts';
import type { ArchiveState } from '../resources/backups/restorable.ts';
import type { Finding, Place, Step, Weight } from './finding.ts';
import { fromNow } from './time-words.ts';

export type State = Exclude<Group, 'KeysGone'>;

/** `Warning` is the value in JSON. */
export const describeState = (state: State): string => (state === 'Warning' ? 'Needs you' : state);

/** HEALTH does not change, since the deletion may be intended. A healthy cluster has no other summary. */
export const lacksKeys = ({ state, summary }: Pick<ClusterRow, 'state' | 'summary'>): boolean =>
  state === 'Healthy' && summary !== undefined;

/** The groups of a list, the one that matters most first. */
export const groups = ['Down', 'Warning', 'KeysGone', 'Changing', 'Healthy', 'Hibernated'] as const;
export type Group = (typeof groups)[number];

export const findGroup = (row: Pick<ClusterRow, 'state' | 'summary'>): Group =>
  lacksKeys(row) ? 'KeysGone' : row.state;

/** A retention may keep ten thousand. */
export const MAX_SNAPSHOTS = 500;

export interface Named {
  readonly namespace: string;
  readonly name: string;
}

/** Something that is wrong. */
export interface ShownTrouble {
  /** Whether clients are refused because of it. */
  readonly isOutage: boolean;
  readonly title: string;
  readonly message: string;
  /** What to type next. It is made of names alone, never of a message, which may contain anything. */
  readonly command: string;
  /** A screen shows it whole, also below another trouble: its command alone would do harm, or tell nothing. */
  readonly needsWords?: boolean;
  /** The other commands of `steps`, if the user has to choose one. */
  readonly choices?: readonly string[];
  /** A cure of several commands. A screen that has room for them leaves `command` out. */
  readonly steps?: readonly Step[];
  /** The other object that it is about, as Kind/name. */
  readonly about?: string;
  /** The stores whose message it includes. */
  readonly stores?: readonly string[];
}

/** A finding with its weight. */
export type ShownFinding = Omit<Finding, 'weight' | 'tells' | 'follows' | 'brief'> &
  Pick<Weight, 'health' | 'place' | 'check'>;

/** The findings that a screen shows in one place. */
export const findingsAt = ({ findings }: Pick<ClusterDetails, 'findings'>, wanted: Place): ShownFinding[] =>
  findings.filter(({ place, isRepeat }) => place === wanted && !isRepeat);

/** The revisions between these two cannot be restored. */
export interface GapRow {
  readonly afterRevision: number;
  readonly nextRevision: number;
  readonly from?: string;
  readonly until?: string;
}

export type RestoreCommands = Pick<SnapshotRow, 'restoreCommand' | 'putBackCommands'>;

export interface TimeSpan {
  readonly from: string;
  readonly until: string;
}

/** How far a policy has archived the changes of its cluster. */
export interface ChangesRow {
  readonly policy: string;
  readonly store: string;
  /** Why no changes are archived, if that is intended. */
  readonly pause?: string;
  /** The writes of this last time may not be in the store. Absent during a pause, and until archiving has begun. */
  readonly atRiskSeconds?: number;
  /** The time of that figure, if it is not of now. */
  readonly reportedAt?: string;
  /** When the cluster lost its majority. No write was possible since, so `atRiskSeconds` ends there. */
  readonly stoppedAt?: string;
  /** No operator keeps the figures up to date. */
  readonly isStale?: boolean;
  /** The newest changes are in the store, but have no snapshot to build on. They count as at risk. */
  readonly needsSnapshot?: boolean;
  /** More at risk than this needs a person. */
  readonly limitSeconds: number;
  readonly archivedRevision?: number;
  readonly safeUntil?: string;
  /** Absent until there is a snapshot that the changes build on. */
  readonly anyMomentSince?: string;
  /** The periods from before the last restore or recovery, the oldest first. */
  readonly earlier?: readonly TimeSpan[];
  readonly gapCount?: number;
  /** The newest few, the newest first. */
  readonly gaps: readonly GapRow[];
  /** The newest few periods that can be restored only by revision, the oldest first. */
  readonly undated?: readonly TimeSpan[];
}

export interface ClusterRow extends Named {
  readonly state: State;
  /** Why it is not healthy, in a few words. */
  readonly summary?: string;
  /** What to type next, if it needs a person. */
  readonly command?: string;
  readonly engine: string;
  readonly isExternal: boolean;
  /** Such as `3/3`. */
  readonly members?: string;
  readonly leader?: string;
  readonly sizeBytes?: number;
  readonly lastSnapshot?: string;
  /** Said beside its time, such as `from before the restore`. */
  readonly lastSnapshotNote?: string;
  readonly nextSnapshot?: string;
  /** Absent: no policy that the reader may see archives its changes. */
  readonly changes?: ChangesRow;
}

export interface MemberRow {
  readonly name: string;
  readonly role?: string;
  readonly state: string;
  readonly isReady: boolean;
  readonly message?: string;
  /** What keeps its pod from running, such as `Unschedulable`. */
  readonly obstacle?: string;
  /** A majority has other data. */
  readonly differs?: boolean;
  readonly node?: string;
  /** This and `lag` are known only to the operator that asks the members. */
  readonly sizeBytes?: number;
  readonly lag?: number;
}

export const describeMember = ({ obstacle, state, differs }: MemberRow): string =>
  `${obstacle ?? state}${differs ? ', data differ' : ''}`;

/** How far something is that runs once. */
export type RunOutcome = 'Running' | 'Succeeded' | 'Failed';

export interface SnapshotRow extends Named {
  readonly outcome: RunOutcome;
  /** It has not ended, and does no work now. */
  readonly isWaiting: boolean;
  /** The command that brings its data back, if it is good. */
  readonly restoreCommand?: string;
  /** The commands that bring back only some of its objects or keys. */
  readonly putBackCommands?: readonly string[];
  /** When it ended, or else when it was created. */
  readonly time: string;
  readonly store: string;
  /** Why it has failed, or what it does now. */
  readonly message?: string;
  readonly revision?: number;
  readonly keys?: number;
  readonly sizeBytes?: number;
  /** The rules of the retention that keep it. */
  readonly keptFor: readonly string[];
  /** The restore that took writes out of the cluster that this snapshot has. */
  readonly givenUpBy?: string;
  /** It is of an earlier cluster with this name, which the present one does not continue. */
  readonly isOfLostHistory?: boolean;
  readonly verified?: { readonly outcome: RunOutcome; readonly mode?: string; readonly time?: string };
  /** The state of its own archive, once it is complete. */
  readonly archive?: ArchiveState;
  /** The stores from which it can be restored now. */
  readonly restoresFrom: readonly string[];
  readonly copies: readonly { readonly store: string; readonly outcome: RunOutcome; readonly archive?: ArchiveState }[];
}

/** The backups of an earlier cluster with this name, which the present one does not continue. */
export interface LostHistoryRow {
  readonly clusterId: string;
  readonly store: string;
  readonly message: string;
  /** It restores their last moment. */
  readonly command: string;
}

export type Fact = readonly [term: string, text: string];

/** A restore, recovery, compaction or snapshot. */
export interface RunRow extends Named {
  readonly kind: string;
  readonly cluster: string;
  readonly outcome: RunOutcome;
  /** The present step, or the result. */
  readonly step: string;
  readonly message: string;
  readonly percent?: number;
  /** When it ended, or else when it was created. */
  readonly time: string;
  /** The data that a restore was asked for. */
  readonly source?: string;
  /** Set if a restore puts back only a part, such as `29 objects`. It has no names. */
  readonly part?: string;
  /** What such a restore will write, while it waits for consent. */
  readonly plan?: readonly Fact[];
  /** The command that takes it back, once it has ended. */
  readonly undoCommand?: string;
  /** The end of `message` that tells the same as a manifest. */
  readonly undoWords?: string;
  /** It has not ended, and does no work now. */
  readonly isWaiting: boolean;
  /** Why it needs a person, such as `waits: volumes too small`. */
  readonly problem?: string;
  /** What that person has to type. */
  readonly command?: string;
  /** The stores that hold it up. */
  readonly stores?: readonly string[];
}

export const isAbout = ({ about }: Pick<Finding, 'about'>, run: RunRow): boolean => about === `${run.kind}/${run.name}`;

/** The runs that have not ended, without those that a trouble tells of. */
export const listOtherRuns = (cluster: ClusterDetails): RunRow[] =>
  cluster.runs.filter((run) => findingsAt(cluster, 'run').some((finding) => isAbout(finding, run)));

export interface PolicyRow extends Named {
  readonly kind: string;
  /** Absent: it selects clusters by their labels. */
  readonly cluster?: string;
  readonly schedule: string;
  readonly timeZone: string;
  readonly stores: readonly string[];
  /** What it keeps, in words. */
  readonly keeps: string;
  readonly isSuspended: boolean;
  readonly lastSuccess?: string;
  readonly next?: string;
  readonly problem?: string;
}

export interface StoreRow extends Named {
  readonly location: string;
  readonly isEncrypted: boolean;
  /** As the operator has counted them in the store itself. */
  readonly archives?: number;
  readonly bytes?: number;
  /** The part of `bytes` that archived changes take. */
  readonly changesBytes?: number;
  readonly newest?: string;
  readonly problem?: string;
}

/** Earlier data that the members keep on their volumes. */
export interface KeptAsideRow {
  /** Their folder on each volume, or the first of several. */
  readonly name: string;
  /** Such as `before RaftRestore oops`. */
  readonly what: string;
  /** `restore NAME undo` brings them back. */
  readonly isForUndo?: boolean;
  readonly revision?: number;
  /** On each volume. */
  readonly sizeBytes?: number;
  /** Absent: until a user confirms that they can go. */
  readonly until?: string;
}

/** The data that members keep, by what they are for. A title without any is left out. */
export const groupKeptAside = ({ keptAside }: ClusterDetails): { title: string; rows: KeptAsideRow[] }[] =>
  [
    { title: 'Kept for undo', rows: keptAside.filter(({ isForUndo }) => isForUndo) },
    { title: 'Kept aside', rows: keptAside.filter(({ isForUndo }) => !isForUndo) },
  ].filter(({ rows }) => rows.length > 0);

/**
 * What the screens show. While a cluster is down, a client that is Ready and a plan for tomorrow would read as good
 * news.
 */
export const trimIfDown = <T extends ClusterDetails>(cluster: T): T =>
  cluster.state === 'Down' ? { ...cluster, clients: undefined, upcoming: [] } : cluster;

const keptWords: Readonly<Record<string, string>> = {
  last: 'one of the newest',
  maxAgeDays: 'younger than maxAgeDays',
  held: 'last before keys vanished',
  proven: 'last verified',
  earlier: 'last of an earlier cluster',
  moments: 'base of archived changes',
  'in-use': 'in use',
  locked: 'locked by the store',
  undated: 'its time is in the future',
  missing: 'record of a loss',
  cold: 'not expired',
  outvoted: 'not expired',
  'dry-run': 'retention is a dry run',
};

/** Why the retention keeps a snapshot. `hourly` and its kin need no other words. */
export const describeKept = ({ keptFor }: SnapshotRow): string =>
  keptFor.map((rule) => keptWords[rule] ?? rule).join(', ');

/** Why no restore can use the archive, or chooses it. */
export const describeAbsence = ({ archive }: Pick<SnapshotRow, 'archive'>): string | undefined =>
  archive && absenceWords[archive];

const absenceWords: Readonly<Partial<Record<ArchiveState, string>>> = {
  Missing: 'missing',
  Cold: 'cold',
  Outvoted: 'outvoted',
  NoKey: 'without its key',
};

export interface RestoreTestRow {
  readonly lastPassed?: string;
  /** How long that test took. A stored status may lack it. */
  readonly seconds?: number;
  readonly next?: string;
  /** Without a schedule: the number of snapshots from one test to the next. */
  readonly every?: number;
}

/** The last test, and the next one. */
export function describeRestoreTest({ lastPassed, next, every }: RestoreTestRow, now: number): [string, string] {
  const byCount = every && (every === 1 ? 'after each snapshot' : `every ${every} snapshots`);
  return [
    lastPassed ? `passed ${fromNow(lastPassed, now)}` : 'not passed yet',
    next ? `next ${fromNow(next, now)}` : byCount ? `runs ${byCount}` : 'none scheduled',
  ];
}

export type DropRow = Pick<KeyDrop, 'snapshotName' | 'time' | 'keysAfter' | 'began'>;

export interface ClusterDetails extends ClusterRow {
  /** The RaftSnapshot of `lastSnapshot`. */
  readonly lastSnapshotName?: string;
  /** Present until the first of its members serves. `pods`: how many of them have one. */
  readonly unformed?: { readonly pods: number };
  readonly version?: string;
  /** The version in words, such as `OpenBao 2.6.2`. */
  readonly release?: string;
  readonly image?: string;
  /** Where clients connect. */
  readonly endpoints: readonly string[];
  /** The command for a shell with etcdctl. */
  readonly connectCommand?: string;
  /** The Secret with the certificate for clients. Absent without TLS. */
  readonly clientSecret?: string;
  /** Whether users are on, and where root's password is. Absent if the operator does not manage users. */
  readonly users?: string;
  /** Absent for an external cluster, and until the operator has turned users on or off. */
  readonly usersState?: 'on' | 'off' | 'not managed';
  /**
   * Present while root's Secret is missing or wrong. The commands, one after the other, give root the password of that
   * Secret.
   */
  readonly rootPassword?: { readonly message: string; readonly commands: readonly string[] };
  /** A RaftClient to begin with, as YAML. Absent for an external cluster. */
  readonly clientManifest?: string;
  /** What the cluster needs before it takes RaftClients. */
  readonly clientAdvice?: string;
  readonly clients?: ClientList;
  /**
   * Users whose connection has a certificate that ends within a week. That is no trouble: some issuers sign only for a
   * day.
   */
  readonly expiringUsers?: readonly string[];
  readonly revision?: number;
  readonly quotaBytes?: number;
  /** When the data reach the quota, if they grow steadily. */
  readonly fullTime?: string;
  /** All that is worth knowing. The screens leave out those that repeat another. */
  readonly findings: readonly ShownFinding[];
  /** Those of the findings that need a person. */
  readonly troubles: readonly ShownTrouble[];
  /** One for each policy that has seen most keys vanish. They do not change the state. */
  readonly keyDrops?: readonly {
    readonly message: string;
    /** The snapshot before the drop, and the time of the one after it. */
    readonly snapshotName: string;
    readonly time: string;
    readonly began?: KeyDrop['began'];
    /** Set after a put-back that has brought back only a part. */
    readonly missingKeys?: number | undefined;
    /** The end of `message`: what becomes of that snapshot. */
    readonly hold: string;
    readonly diffCommand: string;
    /** Whether that command lists the deletions, which tell the last values. */
    readonly listsChanges: boolean;
    readonly acceptCommand: string;
    /** The way back for a user who may not run `diffCommand`. */
    readonly withoutList?: string | undefined;
    /** All commands, each with the words that introduce it. */
    readonly steps: readonly Step[];
  }[];
  /** All drops whose snapshots are held, also if their keys are back. The oldest first. */
  readonly drops?: readonly DropRow[];
  /**
   * Known only to the active operator, and only if a policy takes snapshots. `changes`: its last large steps, the
   * oldest first.
   */
  readonly keyCount?: {
    readonly keys: number;
    readonly changes: readonly { readonly time: string; readonly keys: number; readonly revision: number }[];
  };
  /** When the last restore was, and which data it gave. */
  readonly restored?: string;
  /** Which data the operator has started it with, and where it looked. */
  readonly firstStart?: string;
  /** The part of `firstStart` that `restored` does not tell. */
  readonly startNote?: string;
  /** One message for each store in which another cluster has written under this name. */
  readonly otherWriters?: readonly string[];
  readonly lostHistories: readonly LostHistoryRow[];
  /** What the operator is doing to the members, or why it does nothing. */
  readonly notes: readonly string[];
  /** Set if at least half of the members share a node, whose loss stops writes. */
  readonly crowding?: string;
  readonly memberRows: readonly MemberRow[];
  /** Those that have not ended. */
  readonly runs: readonly RunRow[];
  /** The last few restores that have ended, the newest first. */
  readonly restores: readonly RunRow[];
  /** Absent: none has passed, and no policy asks for one. */
  readonly restoreTest?: RestoreTestRow;
  /** The newest first. */
  readonly snapshots: readonly SnapshotRow[];
  /** How many there are, with those that `snapshots` leaves out. */
  readonly snapshotCount: number;
  /** The time of the oldest data that a snapshot or archived changes can restore, without lost histories. */
  readonly oldestBackup?: string;
  /** Absent if no policy of this cluster has one. Of several, it is one that is not sent. */
  readonly heartbeat?: { readonly isSent: boolean; readonly reason?: string; readonly message: string };
  /** The times that archived changes can restore, with both ends. */
  readonly restorableSpans?: readonly TimeSpan[];
  /** The commands for such a time, with the word TIME in its place. */
  readonly momentCommands?: RestoreCommands;
  /** The newest first. */
  readonly keptAside: readonly KeptAsideRow[];
  /** The soonest first. */
  readonly upcoming: readonly { readonly time: string; readonly what: string }[];
  readonly policies: readonly PolicyRow[];
  readonly stores: readonly StoreRow[];
}

import { parseFields } from './parse-json.ts';
/**
 * A lineage is the history that a member's data are of. Each cluster begins with lineage 1. The number grows by one
 * whenever other data take the place of a cluster's data, and no number is used twice. Members of two lineages have
 * different ids, so they never exchange an entry.
 */

/** Which history the members' data are of, and where a member with older data gets them. */
export interface Lineage {
  /** At least 2: a cluster of lineage 1 has no record. */
  readonly number: number;
  /**
   * The revision at which the new data begin. It is higher than any that clients have seen. A survivor may begin
   * higher: `survivorRevision`.
   */
  readonly revision?: number;
  /**
   * The index after which the log of an etcd begins: above every index of earlier lineages. etcd lets a call wait until
   * its log reaches the index in the caller's token, so a client that signed in before would wait instead of signing in
   * again. Absent: the log begins at its beginning.
   */
  readonly index?: number;
  /** The pods that begin it. Any other member joins them, as one without data does. */
  readonly members?: readonly string[];
  /** Absent: members of this lineage exist already, and all others join them. */
  readonly origin?: LineageOrigin;
  /**
   * Each member ends all leases in its new data before it serves. It deletes their keys after `revision`, at which the
   * data are compared. It goes into the ids: see `beginnersTokenOf`.
   */
  readonly endsLeases?: boolean;
  /** The same for the leases of at most so many seconds, in one revision. It does not go into the ids. */
  readonly endsLeasesUpTo?: number;
  /** Exempts those that live with the same keys in the data that these replace. Members of 0.11.0 ignore it. */
  readonly sparesLeases?: boolean;
  /** Each member also marks the leases that had ended in the data that these replace (changed-leases.ts). */
  readonly marksEndedLeases?: boolean;
  /** The new data get the users and roles of the lineage before. A member that cannot read those does not begin. */
  readonly keepsUsers?: boolean;
  /** It goes into the ids, where the operator may have forgotten that the number was used before. */
  readonly salt?: string;
}

/** What the operator decides once for a restore. */
export type RestoreRules = Pick<
  Lineage,
  'endsLeases' | 'endsLeasesUpTo' | 'sparesLeases' | 'marksEndedLeases' | 'keepsUsers'
>;

/**
 * Only the rules, of a record that may come from anywhere. Their order is part of the stored hash of what members run.
 */
export function pickRules(record: { readonly [Rule in keyof RestoreRules]?: unknown }): RestoreRules {
  const { endsLeases, endsLeasesUpTo, sparesLeases, marksEndedLeases, keepsUsers } = record;
  return {
    ...(endsLeases === true && { endsLeases }),
    ...(isCount(endsLeasesUpTo, 1) && { endsLeasesUpTo }),
    ...(marksEndedLeases === true && { marksEndedLeases }),
    ...(keepsUsers === true && { keepsUsers }),
    ...(sparesLeases === true && { sparesLeases }),
  };
}

/** Leases of at most so many seconds end. Undefined: none does. */
export const leaseLimitOf = ({ endsLeases, endsLeasesUpTo }: RestoreRules = {}): number | undefined =>
  endsLeases ? Number.POSITIVE_INFINITY : endsLeasesUpTo;

export type LineageOrigin =
  /** The member's own data of lineage `aside`, as they were at revision `until`. */
  | { readonly aside: number; readonly until: number }
  /**
   * An archive, which is on the member's disk. `until`: its state at that revision; absent: all of it. `changes`: the
   * folder of the archived changes that lead from the archive to `until`.
   */
  | {
      readonly archive: { readonly key: string; readonly checksum?: string; readonly changes?: string };
      readonly until?: number;
    }
  /**
   * All that this member has, whether or not it was committed: a majority of its cluster is lost. `members` names it
   * alone.
   */
  | { readonly survivor: string }
  /**
   * The member's own data of lineage `untouched` as they are: with their ids, their log and their alarms. Nothing is
   * copied, so this needs no room and no store. Every member that has these data takes them, however late it starts:
   * `members` and `revision` are absent.
   */
  | { readonly untouched: number }
  /**
   * Nothing yet. Each of `members` says where its log ends, so that the operator can choose the survivor, and no member
   * starts.
   */
  | { readonly logEnd: true };

/** The variable that tells a member its cluster's lineage, as JSON. */
export const lineageVariable = 'RAFTSMAN_LINEAGE';
/** The variable with the number of the lineage that members may begin on empty disks. */
export const emptyBeginVariable = 'RAFTSMAN_EMPTY_BEGIN';
/** The variable that makes the members of a new cluster end all leases of its archive. */
export const endLeasesVariable = 'RAFTSMAN_RESTORE_END_LEASES';
/** The same for `Lineage.endsLeasesUpTo`. */
export const endLeasesUpToVariable = 'RAFTSMAN_RESTORE_END_LEASES_UP_TO';
/** The variable with the revision at which the members of a new cluster begin. */
export const firstRevisionVariable = 'RAFTSMAN_RESTORE_REVISION';
/**
 * No program reads this variable. It is part of the stored hash of what members run, so without it they would be
 * replaced.
 */
export const keepAsideVariable = 'RAFTSMAN_KEEP_ASIDE_UNTIL';
/** The variable that tells a member which data of older lineages it keeps: a `KeepAside` as JSON. */
export const keepAsideListVariable = 'RAFTSMAN_KEEP_ASIDE';

/**
 * A member deletes the data of each lineage below `below` that is not in `keep`. So a record that is out of date never
 * deletes data that were put aside after it was written.
 */
export interface KeepAside {
  readonly below: number;
  readonly keep: readonly number[];
}

/** Undefined if the text is no such record. */
export function keepAsideFrom(text: string): KeepAside | undefined {
  const { below, keep } = parseFields(text);
  const isList = Array.isArray(keep) && keep.every((each) => isCount(each, 1));
  return isCount(below, 0) && isList ? { below, keep } : undefined;
}

/**
 * The id that no member has, for the alarm `CORRUPT`: between two lineages it keeps clients from writing. Real damage
 * names a member. It is `shut` in ASCII, in hexadecimal.
 */
export const shutId = '73687574';

/**
 * Undefined if the text is no such record, or one that this version does not understand. Fields that it does not know
 * do not matter.
 */
export function lineageFrom(text: string): Lineage | undefined {
  const record = parseFields(text);
  const { number, revision, index, members, origin } = record;
  if (!isCount(number, 2) || !isOptional(revision, isRevision) || !isOptional(members, areNames)) return undefined;
  if (!isOptional(index, isRevision)) return undefined;
  if (origin === undefined) return { number, revision, index, members };
  const from = originFrom(origin);
  return (
    from && {
      number,
      revision,
      index,
      members,
      origin: from,
      ...pickRules(record),
      ...(isText(record['salt']) && { salt: record['salt'] }),
    }
  );
}

function originFrom(value: unknown): LineageOrigin | undefined {
  const { aside, until, archive, survivor, untouched, logEnd } = fieldsOf(value);
  if (isText(survivor)) return { survivor };
  if (logEnd === true) return { logEnd };
  if (isCount(untouched, 1)) return { untouched };
  if (isCount(aside, 1)) return isRevision(until) ? { aside, until } : undefined;
  const { key, checksum, changes } = fieldsOf(archive);
  if (!isText(key) || !isOptional(checksum, isText) || !isOptional(until, isRevision)) return undefined;
  if (changes === undefined) return { archive: { key, checksum }, until };
  return isText(changes) && until !== undefined ? { archive: { key, checksum, changes }, until } : undefined;
}

/** What a member says about its data when it ends at its start. */
export type LastWords =
  /**
   * The last entry of its log, in which nothing is damaged. The best survivor has the highest lineage, then term, then
   * index.
   */
  | { readonly logEnd: { readonly lineage: number; readonly term: number; readonly index: number } }
  /** `at`: the byte of the file at which the damage begins, where that is known. */
  | { readonly damage: { readonly file: string; readonly at?: number; readonly why: string } }
  /** It has data of an older lineage, which it keeps on its disk and does not use. `revision`: their last one. */
  | { readonly old: { readonly lineage: number; readonly revision: number } };

/** A sentence for people. `parseLastWords` reads it, also that of other versions: it must not change. */
export function formatLastWords(words: LastWords): string {
  if ('logEnd' in words) {
    const { lineage, term, index } = words.logEnd;
    return `LOG_ENDS: the last entry of lineage ${lineage} has term ${term} and index ${index}`;
  }
  if ('old' in words)
    return `The data of lineage ${words.old.lineage} end at revision ${words.old.revision} and stay on the disk`;
  const { file, at, why } = words.damage;
  return `LOG_DAMAGED: ${file} is damaged${at === undefined ? '' : ` at byte ${at}`}: ${why}`;
}

/** What the end of a container's log says. Undefined if it is nothing of this kind. */
export function parseLastWords(log: string | undefined): LastWords | undefined {
  const last = log?.trimEnd().split('\n').at(-1) ?? '';
  const end = /^(?:raftsman node: )?LOG_ENDS: the last entry of lineage (\d+) has term (\d+) and index (\d+)$/.exec(
    last,
  );
  if (end) return { logEnd: { lineage: Number(end[1]), term: Number(end[2]), index: Number(end[3]) } };
  const damage = /^(?:raftsman node: )?LOG_DAMAGED: (.+?) is damaged(?: at byte (\d+))?: (.+)$/.exec(last);
  if (damage) {
    const [, file = '', at, why = ''] = damage;
    return { damage: { file, ...(at !== undefined && { at: Number(at) }), why } };
  }
  // Other words come before these: why the member ended.
  const old = /\bThe data of lineage (\d+) end at revision (\d+) and stay on the disk$/.exec(last);
  return old ? { old: { lineage: Number(old[1]), revision: Number(old[2]) } } : undefined;
}

/**
 * Why a member does not start. `parseLineageAhead` reads these words, also those of other versions: they must not
 * change.
 */
export const formatLineageAhead = (folder: string, found: number, wanted: number): string =>
  `the data in ${folder} are of lineage ${found}, and the cluster’s are said to be of lineage ${wanted}: nothing was changed. Its ConfigMap may come from a backup`;

/** The lineage of the member's data, if the end of its log says that they are later than its cluster's. */
export function parseLineageAhead(log: string | undefined): number | undefined {
  const last = log?.trimEnd().split('\n').at(-1) ?? '';
  const found = /^(?:raftsman node: )?LINEAGE_AHEAD: the data in \S+ are of lineage (\d{1,9}),/.exec(last);
  return found ? Number(found[1]) : undefined;
}

/** What a member did to short leases when it made its present data. */
export interface EndedLeases {
  /** How many keys it deleted with their leases. Absent: none. */
  readonly endedKeys?: number | undefined;
  /** A text that is equal on members that have spared the same leases (changed-leases.ts). Absent: none. */
  readonly spared?: string | undefined;
}

/** Only those fields, of a record that may come from anywhere. */
export const pickEnded = ({ endedKeys, spared }: { readonly [Field in keyof EndedLeases]?: unknown }): EndedLeases => ({
  ...(isCount(endedKeys, 1) && { endedKeys }),
  ...(isText(spared) && { spared }),
});

/** What a member's volume holds. Sizes are the bytes that files take on the volume. */
export interface VolumeReport extends EndedLeases {
  readonly freeBytes: number;
  /** The size of the present data. */
  readonly presentBytes: number;
  /** The data of earlier lineages, one entry for each. */
  readonly aside: readonly { readonly lineage: number; readonly bytes: number }[];
  /** Present if the users of the present data come from the member's own earlier data. */
  readonly begunWith?: BegunWith;
  /** How many keys and older versions the present data have. Only a member that runs tells it. */
  readonly versions?: number;
  /** How much of its heap the data may take. Only a member that runs tells it. */
  readonly maxHeapBytes?: number;
  /** How much of that a key takes whose name is as long as the present ones. */
  readonly heapBytesPerKey?: number;
  /** While the member hashes its keys: how far it is, from 0 to 1. */
  readonly hashedShare?: number;
}

/**
 * The users that a member's data had before the member first ran on them. Members that begin a lineage together must
 * agree in this.
 */
export interface BegunWith {
  /** The lineage that began. */
  readonly lineage: number;
  /** It grows with each change of a user or a role. */
  readonly authRevision: number;
  readonly usersOn: boolean;
  /**
   * A checksum of what else can change in an etcd while clients are kept out: its version, a downgrade, and the time
   * that leases have left.
   */
  readonly rest?: number;
}

export const isSameBeginning = (beginning: BegunWith, other: BegunWith): boolean =>
  compareBeginnings(beginning, other) === 0 && beginning.rest === other.rest;

/**
 * Above 0 if `beginning` has the later users. Turning users on does not raise the auth revision; turning them off does.
 */
export const compareBeginnings = (beginning: BegunWith, other: BegunWith): number =>
  beginning.authRevision - other.authRevision || Number(beginning.usersOn) - Number(other.usersOn);

const volumeLabel = 'VOLUME: ';
/** A termination message holds 4096 bytes. */
const MAX_ASIDE = 64;

/**
 * One line, which `volumeReportIn` reads. It goes before any last words, since `parseLastWords` reads the last line.
 */
export const describeVolume = (report: VolumeReport): string =>
  volumeLabel + JSON.stringify({ ...report, aside: report.aside.slice(-MAX_ASIDE) });

/** The report in a container's termination message. Undefined if there is none that this version understands. */
export function volumeReportIn(message: string | undefined): VolumeReport | undefined {
  const line = message?.split('\n').findLast((each) => each.startsWith(volumeLabel));
  return line === undefined ? undefined : volumeReportFrom(line.slice(volumeLabel.length));
}

/** Reads a report as JSON. Fields that this version does not know do not matter. */
export function volumeReportFrom(text: string): VolumeReport | undefined {
  const { freeBytes, presentBytes, aside: listed, begunWith: begun, ...more } = parseFields(text);
  const { versions, maxHeapBytes, heapBytesPerKey, hashedShare } = more;
  if (!isCount(freeBytes, 0) || !isCount(presentBytes, 0) || !Array.isArray(listed)) return undefined;
  const aside = listed
    .map(fieldsOf)
    .flatMap(({ lineage, bytes }) => (isCount(lineage, 1) && isCount(bytes, 0) ? [{ lineage, bytes }] : []));
  if (aside.length < listed.length) return undefined;
  const report = {
    freeBytes,
    presentBytes,
    aside,
    ...pickEnded(more),
    ...(isCount(versions, 0) && { versions }),
    ...(isCount(maxHeapBytes, 1) && isCount(heapBytesPerKey, 1) && { maxHeapBytes, heapBytesPerKey }),
    ...(typeof hashedShare === 'number' && { hashedShare }),
  };
  if (begun === undefined) return report;
  const begunWith = begunWithFrom(begun);
  return begunWith && { ...report, begunWith };
}

export function begunWithFrom(value: unknown): BegunWith | undefined {
  const { lineage, authRevision, usersOn, rest } = fieldsOf(value);
  const isWhole = isCount(lineage, 2) && isCount(authRevision, 0) && typeof usersOn === 'boolean';
  return isWhole ? { lineage, authRevision, usersOn, ...(isCount(rest, 0) && { rest }) } : undefined;
}

/**
 * The lineage that a member's environment names; undefined: the first. Throws if this version does not understand it.
 */
export function wantedLineage(environment: Readonly<Record<string, string | undefined>>): Lineage | undefined {
  const text = environment[lineageVariable];
  if (text === undefined) return undefined;
  const lineage = lineageFrom(text);
  if (lineage === undefined) throw new Error(`${lineageVariable} is no lineage that this version understands: ${text}`);
  return lineage;
}

/** The record as a member takes it. One that this version does not understand deletes nothing. */
export const keepAsideIn = (text = ''): KeepAside | undefined =>
  text === '' ? undefined : (keepAsideFrom(text) ?? { below: 0, keep: [] });

/** The file on a member's disk into which an init container fetches an archive. */
export const fetchedArchive = 'restore.tar.gz';

/** The cluster token of members of this lineage. It gives them other ids than those of earlier lineages. */
export const tokenOf = (token: string, lineage: Pick<Lineage, 'number'> | undefined): string =>
  lineage === undefined ? token : `${token}/${lineage.number}`;

/**
 * The token from which a member that begins a lineage derives its ids, which are stored. A member that has kept the
 * leases has keys that the others have deleted, and no hash at the first revision shows that. With other ids it never
 * becomes their peer.
 */
export const beginnersTokenOf = (token: string, { endsLeases, salt }: Lineage): string =>
  [token, ...(salt === undefined ? [] : [salt]), ...(endsLeases ? ['without-leases'] : [])].join('/');

/** Undoes `tokenOf`. */
export const firstTokenOf = (token: string, lineage: Pick<Lineage, 'number'> | undefined): string =>
  lineage === undefined ? token : token.replace(new RegExp(`/${lineage.number}$`), '');

const fieldsOf = (value: unknown) =>
  (typeof value === 'object' && value !== null ? value : {}) as Readonly<Record<string, unknown>>;
const isCount = (value: unknown, min: number): value is number =>
  Number.isSafeInteger(value) && (value as number) >= min;
const isRevision = (value: unknown): value is number => isCount(value, 1);
const isText = (value: unknown): value is string => typeof value === 'string' && value !== '';
const areNames = (value: unknown): value is string[] => Array.isArray(value) && value.every(isText);
const isOptional = <T>(value: unknown, is: (value: unknown) => value is T): value is T | undefined =>
  value === undefined || is(value);

/**
 * A restore raises the revision by this much: more than the old cluster can have written since the archive was taken.
 * So a client that watched the old cluster never takes one of its revisions for one of the new cluster. All engines
 * with watches use the same number.
 */
export const revisionStep = 1_000_000_000;

/**
 * The revision of restored data, where clients know revisions up to `seen`. A client that watches from a higher
 * revision than the cluster has would wait without a word. So the revision is raised by as many steps as it takes to be
 * half a step above `seen`.
 */
export function raisedAbove(revision: number, seen: number): number {
  const steps = Math.ceil((seen + revisionStep / 2 - revision) / revisionStep);
  return revision + Math.max(1, steps) * revisionStep;
}

/** No etcd writes as many entries. With this rate, indexes stay exact numbers for centuries. */
const ENTRIES_PER_MS = 100;

/**
 * The index at which the log of a restored etcd begins at this time: above that of every earlier cluster (see
 * `Lineage.index`). No archive can tell that index. Its cluster may have been restored again since, and so may the
 * archive.
 */
export const indexAt = (timeMs: number): number => Math.floor(timeMs) * ENTRIES_PER_MS;

/** The variable that tells the members of a new cluster that index. */
export const firstIndexVariable = 'RAFTSMAN_FIRST_INDEX';

/**
 * The index for a lineage that begins at `revision`, where the log before it has reached `seen`. It is the revision
 * wherever that is high enough, as in the stored lineages that name no index.
 */
export function raisedIndex(revision: number, seen: number | undefined, nowMs: number): number {
  const least = seen === undefined ? undefined : seen + 1000 * ENTRIES_PER_MS;
  return least !== undefined && least < revision ? revision : Math.max(revision, least ?? 0, indexAt(nowMs));
}

/**
 * The revision at which a survivor begins whose whole log leads to revision `own`. The operator has raised the last
 * revision that it knew of to `raised`. No status tells it of entries that are not committed, so the survivor adds the
 * revisions that these have made.
 */
export function survivorRevision(raised: number, own: number): number {
  const more = (((own - raised) % revisionStep) + revisionStep) % revisionStep;
  return more < revisionStep / 2 ? raised + more : raised;
}

/** Why a member makes no new data out of its old ones. `parseAlarmVerdict` reads these words. */
export const notShutWords = 'its member ended before the cluster was shut';

/** Why a member does not go back to earlier data. `parseAlarmVerdict` reads these words. */
export const formatDisarmed = (lineage: number): string =>
  `a client has ended the alarm of lineage ${lineage}, and may have written`;

/** What a member has found out about the alarm in its data, if it does not start because of that. */
export type AlarmVerdict =
  /** It makes no new data out of its old ones, since those may lack writes. */
  | { readonly kind: 'notShut'; readonly keptLineage?: undefined }
  /** It does not leave its present data, since a client may have written to them. */
  | { readonly kind: 'disarmed'; readonly keptLineage: number };

/** Reads a pod's last message, also that of other versions. Undefined if the member has ended for another reason. */
export function parseAlarmVerdict(message = ''): AlarmVerdict | undefined {
  const found = /a client has ended the alarm of lineage (\d+),/.exec(message);
  if (found) return { kind: 'disarmed', keptLineage: Number(found[1]) };
  return message.includes(notShutWords) ? { kind: 'notShut' } : undefined;
}

import { isObject } from '../../base/is-object.ts';
import { inHex } from '../format/checksum.ts';
import { type EtcdStateFacts, parseStateFacts } from '../format/etcd-state-facts.ts';
import type { KindCount, Seal } from '../format/types.ts';
import type { PackedContents } from '../stores/packed-archives.ts';
import type { TrialResult } from '../stores/store-trial.ts';
import type { FoundBackups } from './found-backups.ts';

/**
 * What a job tells the operator: `JobProgress` over HTTP while it runs (`GET /progress`), a `JobOutcome` as JSON in the
 * container's termination message when it ends.
 */

/** The kubelet keeps no more of a termination message. */
export const terminationMessageLimit = 4096;

export type Phase =
  | 'Starting'
  | 'Hashing'
  | 'Saving'
  | 'Copying'
  | 'Checking'
  | 'Verifying'
  | 'Fetching'
  | 'Sending'
  | 'Deleting'
  | 'Planning'
  | 'Writing'
  | 'Done';

/** `{"phase":"Saving","bytes":1048576,"totalBytes":4194304,"percent":25}` */
export interface JobProgress {
  readonly phase: Phase;
  /** Bytes of state handled so far (save), of the archive (copy, verify, fetch). While put-back writes: keys. */
  readonly bytes: number;
  /** Absent while unknown. */
  readonly totalBytes?: number;
  /** Whole number, 0 to 100; 100 only when the job is done. Absent while the total is unknown. */
  readonly percent?: number;
}

/**
 * The result of save, copy, verify, find and fetch. `delete` and `note` return `{"key":"…"}` alone, `check` an empty
 * key. `revision`, `keys`, `hash`, `engine`, `engineVersion` and `clusterId` are absent for an archive that was not
 * taken by Raftsman, converted ones included. Of these, an archive of Vault, Nomad or Consul has what can be known, and
 * `keys` counts its entries.
 */
export interface ArchiveResult extends EtcdStateFacts, Partial<MomentFacts> {
  /** For a restore: why the data may be wrong, although the archive is whole. */
  readonly warnings?: readonly string[];
  readonly key: string;
  readonly index: number;
  readonly term: number;
  /** Compressed bytes. */
  readonly sizeBytes: number;
  /** SHA-256 over the compressed bytes. A Job writes `sha-256=` and base64; `parseOutcome` turns that into hex. */
  readonly checksum: string;
  readonly engine?: string;
  readonly engineVersion?: string;
  readonly clusterId?: string;
  /** The cluster's name at the time of the snapshot. */
  readonly cluster?: string;
  /**
   * Bytes of the state, which each member's disk and quota must hold. With `changes`, members compact it, and the quota
   * has to hold only `dbSizeInUse`. A stored result may lack it.
   */
  readonly stateBytes?: number;
  /** When the snapshot was taken. RFC 3339, UTC. */
  readonly createdAt?: string;
  /** For an archive that was just written: its member holds the objects of a Kubernetes. */
  readonly isKubernetes?: boolean;
  /** As in `ArchiveFacts`. */
  readonly kubernetesId?: string | undefined;
  /** For an archive that was just written and locked. */
  readonly lockedUntil?: string | undefined;
  /**
   * For a file of etcd's own tools or of other operators: whether it has the checksum that `etcdctl snapshot save`
   * adds.
   */
  readonly sealed?: boolean;
  /** For an archive of Vault, Nomad or Consul. */
  readonly kinds?: KindCount[];
  readonly seal?: Seal;
  /** For `compare` and `try`. */
  readonly comparison?: ProductComparison;
  /** For `--highest-of`. Absent if the credentials may not list. */
  readonly highestRevision?: number;
  /** For `verify --rebuild`. */
  readonly rebuilt?: Rebuilt;
  /** For `moment` and `fetch`, if the moment lies behind this archive. */
  readonly changes?: AppliedChanges;
  /** For `find --newest`, if archived changes go on behind this archive. */
  readonly changesReach?: ChangesReach;
}

/** The archived changes that lead from an archive to a moment. Users and roles are those of the archive. */
export interface AppliedChanges {
  /** In the archive's store. A later Job gets it as `--changes`, together with the revision. */
  readonly folder: string;
  /** Of changes of keys. */
  readonly count: number;
}

/** How far archived changes go behind an archive without a gap, as their names tell. */
export interface ChangesReach {
  readonly folder: string;
  readonly revision: number;
  /** The cluster had no later revision at this time. RFC 3339, UTC. */
  readonly safeUntil: string;
}

/** An archive beside the state that the snapshot before it and the archived changes give. */
export interface Rebuilt {
  /** `Missing`: the changes have a gap. `Damaged`: an object that has the missing ones cannot be used. */
  readonly verdict: 'Equal' | 'Different' | 'Damaged' | 'Missing' | 'NoBase' | 'NoChanges';
  /** The key of the snapshot before it. */
  readonly base?: string;
  /** Of the changes that were applied. */
  readonly count?: number;
  /** What differs, or what is missing. */
  readonly detail?: string;
}

/**
 * An archive beside the data that servers of Vault, Nomad or Consul have. Only entries that users have stored count.
 */
export interface ProductComparison {
  /** Those of the archive, and how many of them the servers lack or have with another value. */
  readonly entries: number;
  readonly missing: number;
  /** Those of the servers that the archive lacks or has with another value. */
  readonly newer: number;
  /** The kinds of the missing ones. */
  readonly missingKinds?: readonly string[];
  /** Raftsman could read only the first part of the entries. */
  readonly isPartial?: boolean;
  /** Of the servers. */
  readonly version?: string | undefined;
  /** The archive has another cluster ID or, without one, none of these servers. */
  readonly isOfAnother?: boolean;
  /** Other keys may have sealed the archive than those of this Vault. */
  readonly hasOtherKeys?: boolean;
  readonly needsForce?: boolean;
  /** What unseals this Vault now. */
  readonly presentSeal?: Seal | undefined;
  readonly keyring?: KeyringComparison;
  /** Before a restore: what the token lacks for it. */
  readonly lack?: string;
  /** After a restore: whether the data of before are gone, and which servers have not caught up. */
  readonly isApplied?: boolean;
  readonly behind?: readonly string[];
  /** After a restore: false if the entries could be as they are without it. */
  readonly isProven?: boolean;
  /** For `try`: how many entries have each of the names that were asked for, and whether Vault was unsealed. */
  readonly counts?: readonly number[];
  readonly isUnsealed?: boolean;
}

/** The root keys in an archive of Nomad. */
export interface KeyringComparison {
  /** The `keyring` blocks that unwrap them, in words, and those with which the servers have wrapped no key. */
  readonly kms?: string;
  readonly lackedKms?: string;
  /** The archive has only their IDs, and whether the servers know none of these. */
  readonly isInKeystore?: boolean;
  readonly lacksKeystore?: boolean;
  /** After a restore: what the servers say about them. */
  readonly answer?: 'Usable' | 'Unusable' | 'Unknown';
}

/** The code of a `send` that failed before any server had a byte of the archive. */
export const NOT_SENT = 'ARCHIVE_NOT_SENT';

/**
 * Data at a revision. For `moment`, this is the revision that was found; otherwise it is that of the archive, and the
 * rest is absent.
 */
export interface MomentFacts {
  readonly revision: number;
  readonly keys: number;
  readonly hash: string;
  /** What `EngineProfile.raisedHash` takes. */
  readonly recordsHash: number;
  /**
   * By when the revision was certainly reached. For `--last` in a store, the time up to which no write is missing. RFC
   * 3339, UTC.
   */
  readonly reachedAt?: string;
  /** The revisions that could have been chosen. */
  readonly oldestRevision: number;
  readonly newestRevision: number;
  /** How many changes of keys follow the revision in the same history. A stored result may lack it. */
  readonly newerChanges?: number;
  /** For `find --newest` and `moment`: which archives were skipped, and what to know about the choice. */
  readonly notes?: readonly string[];
}

/** The result of `moment` with running members. The key is empty. */
export interface MomentResult extends MomentFacts {
  readonly key: string;
  /** The earlier lineage whose data have the moment. Absent: the members' present one. */
  readonly lineage?: number;
  /** For etcd: the most bytes that the restored file takes. Absent: as many as the file that it is made of. */
  readonly stateBytes?: number;
}

/**
 * The result of `put-back`. It has counts, and neither names nor values. The key is empty if the source is the members'
 * history.
 */
export interface PutBackResult {
  readonly key: string;
  /** Of the archive, as in `ArchiveResult`. */
  readonly checksum?: string;
  /** As in `ArchiveResult`. */
  readonly changes?: AppliedChanges;
  /** As in `MomentResult`. */
  readonly lineage?: number;
  /** What to know about the choice of the moment. */
  readonly notes?: readonly string[];
  readonly putBack: PutBackFacts;
}

export interface PutBackFacts {
  /** The moment. A later Job gets it as `--revision`, so that it reads the same data. */
  readonly revision: number;
  /** By when the revision was certainly reached. RFC 3339, UTC. */
  readonly reachedAt?: string;
  /**
   * The live revision at which the plan was made. It is newer than `--base` if that was compacted. An undo needs it.
   */
  readonly base: number;
  /**
   * A later Job gets `until` as `deletedUntilRevision` and `readUntil` as `--until`, so that it selects the same
   * deletions.
   */
  readonly period?: { readonly until: number; readonly readUntil: number };
  /** The revision of the first deletion that is left out as `DeletedBefore`. */
  readonly deletedBefore?: number;
  /** The hash of the plan. */
  readonly acknowledge: string;
  /** One transaction holds all changes. */
  readonly isAtomic: boolean;
  /**
   * The kinds of keys are `Created`, `Overwritten` and `Deleted`. If there are too many kinds, the rarest count as
   * `Other`.
   */
  readonly comesBack: readonly { readonly kind: string; readonly count: number }[];
  readonly leftOut: readonly { readonly reason: string; readonly kind?: string; readonly count: number }[];
  readonly warnings: readonly { readonly reason: string; readonly count: number }[];
  /** Set if the cluster does not tell its quota. */
  readonly unknownQuota?: { readonly neededBytes: number; readonly usedBytes?: number | undefined } | undefined;
  /** Absent if the Job has only planned, or if its plan has another hash than the acknowledged one. */
  readonly written?: WrittenCounts;
}

export interface WrittenCounts {
  readonly count: number;
  /** They had the wanted value already, such as from an earlier attempt. */
  readonly alreadyThere: number;
  /** A client has changed them since `base`, so they were left alone. */
  readonly keptNewer: number;
  /** All writes have this revision or an older one. */
  readonly lastRevision: number;
  /** What the check found 10 s later. */
  readonly goneAgain: number;
  readonly changedByOthers: number;
}

export interface DeleteResult {
  readonly key: string;
  /** For `check`: what will not work although the store does. For `find --newest`: why no archive was chosen. */
  readonly notes?: readonly string[];
  /** For `check`. */
  readonly contents?: PackedContents;
  /** Set by `check --archives`: what `packPresence` gives. */
  readonly presence?: string;
  /** Set by `check --try-keys`: what `packKeyTrial` gives. */
  readonly keyTrial?: string;
  /** With `keyTrial`: why there is no key for new archives. Without it, the Job fails for that. */
  readonly lacksKey?: string;
  /** For `check --trial`. */
  readonly trial?: TrialResult;
  /** For `survey`. */
  readonly backups?: FoundBackups;
}

/** `{"error":{"code":"ARCHIVE_TRUNCATED","message":"…","permanent":true}}` */
export interface JobFailure {
  readonly error: {
    readonly code: string;
    readonly message: string;
    /** A retry is pointless: exit status 3. */
    readonly permanent: boolean;
  };
}

export type JobOutcome = ArchiveResult | MomentResult | PutBackResult | DeleteResult | JobFailure;

/** Exit statuses. 2 is for wrong usage, as everywhere. */
export const exitStatus = { done: 0, failed: 1, usage: 2, permanent: 3 } as const;

/**
 * An outcome as a termination message stores it. With archived changes, the checksum is only that of their base, and is
 * named so.
 */
export function toWritten(outcome: JobOutcome): object {
  if (!isArchiveResult(outcome) || outcome.changes === undefined) return outcome;
  const { checksum: baseChecksum, ...rest } = outcome;
  return { ...rest, baseChecksum };
}

/**
 * Reads a termination message; undefined if no Job of Raftsman has written it (an OOM kill leaves the end of the log,
 * or nothing).
 */
export function parseOutcome(message: string | undefined): JobOutcome | undefined {
  const value = parseObject(message);
  if (value === undefined) return undefined;
  const error = value['error'];
  if (typeof error === 'object' && error !== null) {
    const { code, message: text, permanent } = error as Record<string, unknown>;
    if (typeof code !== 'string' || typeof text !== 'string') return undefined;
    return { error: { code, message: text, permanent: permanent === true } };
  }
  const key = value['key'];
  if (typeof key !== 'string') return undefined;
  if ('putBack' in value) return parsePutBack(key, value);
  const checksum = value['changes' in value ? 'baseChecksum' : 'checksum'];
  if (checksum === undefined) {
    const { contents, trial, backups } = value;
    const moment = momentIn(value);
    if (moment.recordsHash !== undefined)
      return { key, ...(moment as MomentFacts), ...pickNumbers(value, ['lineage', 'stateBytes']), ...notesIn(value) };
    return {
      key,
      ...notesIn(value),
      ...(contents === undefined ? {} : { contents: contents as PackedContents }),
      ...pickStrings(value, ['presence', 'keyTrial', 'lacksKey']),
      ...(trial === undefined ? {} : { trial: trial as TrialResult }),
      ...(isObject(backups) && { backups: backups as FoundBackups }),
    };
  }
  const { index, term, sizeBytes } = value;
  if (typeof index !== 'number' || typeof term !== 'number' || typeof sizeBytes !== 'number') return undefined;
  if (typeof checksum !== 'string') return undefined;
  return {
    key,
    index,
    term,
    sizeBytes,
    checksum: inHex(checksum),
    ...momentIn(value),
    ...pickNumbers(value, ['stateBytes', 'dbSizeInUse', 'compactedRevision', 'leasedKeys', 'highestRevision']),
    ...pickStrings(value, [
      'engine',
      'engineVersion',
      'clusterId',
      'cluster',
      'memberId',
      'createdAt',
      'storageVersion',
      'lockedUntil',
      'kubernetesId',
    ]),
    ...parseStateFacts(value),
    ...notesIn(value),
    ...(Array.isArray(value['warnings']) && { warnings: value['warnings'].map(String) }),
    ...changesIn(value),
    ...(value['changesReach'] !== undefined && { changesReach: value['changesReach'] as ChangesReach }),
    ...(value['isKubernetes'] === true && { isKubernetes: true }),
    ...(typeof value['sealed'] === 'boolean' ? { sealed: value['sealed'] } : {}),
    ...(Array.isArray(value['kinds']) && { kinds: value['kinds'] as KindCount[] }),
    ...(value['seal'] !== undefined && { seal: value['seal'] as Seal }),
    ...(value['rebuilt'] !== undefined && { rebuilt: value['rebuilt'] as Rebuilt }),
    ...(value['comparison'] !== undefined && { comparison: value['comparison'] as ProductComparison }),
  };
}

function parsePutBack(key: string, value: Record<string, unknown>): PutBackResult | undefined {
  const facts = (value['putBack'] ?? {}) as Partial<PutBackFacts>;
  const { revision, base, acknowledge, comesBack, leftOut, warnings } = facts;
  if (typeof revision !== 'number' || typeof base !== 'number' || typeof acknowledge !== 'string') return undefined;
  if (![comesBack, leftOut, warnings].every(Array.isArray)) return undefined;
  const { checksum } = pickStrings(value, ['checksum']);
  return {
    key,
    ...(checksum !== undefined && { checksum: inHex(checksum) }),
    ...pickNumbers(value, ['lineage']),
    ...notesIn(value),
    ...changesIn(value),
    putBack: facts as PutBackFacts,
  };
}

/** Reads an answer of `/progress`; undefined when it is none. */
export function parseProgress(body: string): JobProgress | undefined {
  const value = parseObject(body);
  if (value === undefined || typeof value['phase'] !== 'string' || typeof value['bytes'] !== 'number') return undefined;
  return {
    phase: value['phase'] as Phase,
    bytes: value['bytes'],
    ...pickNumbers(value, ['totalBytes', 'percent']),
  };
}

export function isFailure(outcome: JobOutcome): outcome is JobFailure {
  return 'error' in outcome;
}

export function isArchiveResult(outcome: JobOutcome): outcome is ArchiveResult {
  return 'checksum' in outcome && !isPutBackResult(outcome);
}

export function isPutBackResult(outcome: JobOutcome): outcome is PutBackResult {
  return 'putBack' in outcome;
}

const momentIn = (value: Record<string, unknown>) => ({
  ...pickNumbers(value, ['revision', 'keys', 'recordsHash', 'oldestRevision', 'newestRevision', 'newerChanges']),
  ...pickStrings(value, ['hash', 'reachedAt']),
});

const changesIn = ({ changes }: Record<string, unknown>): Pick<ArchiveResult, 'changes'> =>
  changes === undefined ? {} : { changes: changes as AppliedChanges };

function notesIn({ notes }: Record<string, unknown>): Pick<DeleteResult, 'notes'> {
  return Array.isArray(notes) ? { notes: notes.filter((note) => typeof note === 'string') } : {};
}

function parseObject(text: string | undefined): Record<string, unknown> | undefined {
  if (text === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function pickNumbers<K extends string>(value: Record<string, unknown>, keys: readonly K[]): { [P in K]?: number } {
  const picked: { [P in K]?: number } = {};
  for (const key of keys) if (typeof value[key] === 'number') picked[key] = value[key];
  return picked;
}

function pickStrings<K extends string>(value: Record<string, unknown>, keys: readonly K[]): { [P in K]?: string } {
  const picked: { [P in K]?: string } = {};
  for (const key of keys) if (typeof value[key] === 'string') picked[key] = value[key];
  return picked;
}

/** What each verb of `raftsman job` reports, and how the operator reads it. */
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { isObject } from '../../base/is-object.ts';
import { parseJson } from '../../base/parse-json.ts';
import { inHex } from '../format/checksum.ts';
import type { KindCount, Seal } from '../format/types.ts';
import type { PackedContents } from '../stores/packed-archives.ts';
import type { TrialResult } from '../stores/store-trial.ts';
import type { FoundBackups } from './found-backups.ts';
import type { Verb } from './job-requests.ts';
import { flag, list, passedOn, shape, text } from './shapes.ts';

/** Any number counts: a Job's work must not be lost for a fraction in an estimate. */
const count = Type.Number();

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

/** The answer to `GET /progress`. */
const progress = shape(
  {
    phase: Type.Unsafe<Phase>(text),
    /** Bytes of state handled so far (save), of the archive (copy, verify, fetch). While put-back writes: keys. */
    bytes: count,
  },
  {
    totalBytes: count,
    /** Whole number, 0 to 100; 100 only when the job is done. Absent while the total is unknown. */
    percent: count,
  },
);
export type JobProgress = Type.Static<typeof progress>;

/** `permanent`: a retry is pointless. */
const failure = shape({ error: shape({ code: text, message: text, permanent: flag }) });
export type JobFailure = Type.Static<typeof failure>;

/** Which archives were skipped, what to know about a choice, or what will not work. */
const notes = list(text);

/**
 * The archived changes that lead from an archive to a moment: their folder in its store, and how many keys they change.
 * Users and roles are those of the archive.
 */
const changes = shape({ folder: text, count });
export type AppliedChanges = Type.Static<typeof changes>;

/** How far archived changes go behind an archive without a gap. The cluster had no later revision at `safeUntil`. */
const changesReach = shape({ folder: text, revision: count, safeUntil: text });
export type ChangesReach = Type.Static<typeof changesReach>;

/** An archive beside the state that the snapshot before it and the archived changes give. */
const rebuilt = shape(
  /** `Missing`: the changes have a gap. `Damaged`: an object that has the missing ones cannot be used. */
  { verdict: Type.Enum(['Equal', 'Different', 'Damaged', 'Missing', 'NoBase', 'NoChanges']) },
  {
    /** The key of the snapshot before it. */
    base: text,
    /** Of the changes that were applied. */
    count,
    /** What differs, or what is missing. */
    detail: text,
  },
);
export type Rebuilt = Type.Static<typeof rebuilt>;

/** The root keys in an archive of Nomad. */
const keyring = shape(
  {},
  {
    /** The `keyring` blocks that unwrap them, in words, and those with which the servers have wrapped no key. */
    kms: text,
    lackedKms: text,
    /** The archive has only their IDs, and whether the servers know none of these. */
    isInKeystore: flag,
    lacksKeystore: flag,
    /** After a restore: what the servers say about them. */
    answer: Type.Enum(['Usable', 'Unusable', 'Unknown']),
  },
);
export type KeyringComparison = Type.Static<typeof keyring>;

/**
 * An archive beside the data that servers of Vault, Nomad or Consul have. Only entries that users have stored count.
 */
const comparison = shape(
  {
    /** Those of the archive, and how many of them the servers lack or have with another value. */
    entries: count,
    missing: count,
    /** Those of the servers that the archive lacks or has with another value. */
    newer: count,
  },
  {
    missingKinds: list(text),
    /** Raftsman could read only the first part of the entries. */
    isPartial: flag,
    /** Of the servers. */
    version: text,
    /** The archive has another cluster ID or, without one, none of these servers. */
    isOfAnother: flag,
    /** Other keys may have sealed the archive than those of this Vault. */
    hasOtherKeys: flag,
    needsForce: flag,
    /** What unseals this Vault now. */
    presentSeal: passedOn<Seal>(),
    keyring,
    /** Before a restore: what the token lacks for it. */
    lack: text,
    /** After a restore: whether the data of before are gone, and which servers have not caught up. */
    isApplied: flag,
    behind: list(text),
    /** After a restore: false if the entries could be as they are without it. */
    isProven: flag,
    /** For `try`: how many entries have each of the names that were asked for, and whether Vault was unsealed. */
    counts: list(count),
    isUnsealed: flag,
  },
);
export type ProductComparison = Type.Static<typeof comparison>;

/** Data at a revision: the one that `moment` has found, or that of an archive. */
const data = {
  revision: count,
  keys: count,
  hash: text,
  /** What `EngineProfile.raisedHash` takes. */
  recordsHash: count,
  /** The revisions that could have been chosen. */
  oldestRevision: count,
  newestRevision: count,
};

const aboutData = {
  /** By when the revision was certainly reached. For the last moment in a store, up to when no write is missing. */
  reachedAt: text,
  /** How many changes of keys follow the revision in the same history. */
  newerChanges: count,
  /**
   * Bytes of the state, which each member's disk and quota must hold. With `changes`, members compact it, and the quota
   * has to hold only `dbSizeInUse`. For etcd's own past: the most bytes that the restored file takes.
   */
  stateBytes: count,
  notes,
};

/**
 * An archive that Raftsman has not taken tells nothing of its data, and neither does a converted one. One of Vault,
 * Nomad or Consul has what can be known, and `keys` counts its entries. Times are RFC 3339, UTC.
 */
const archive = shape(
  {
    key: text,
    index: count,
    term: count,
    /** Compressed bytes. */
    sizeBytes: count,
    /** SHA-256 over these. A Job writes `sha-256=` and Base64, and `parseResult` turns that into hex. */
    checksum: text,
  },
  {
    ...data,
    ...aboutData,
    engine: text,
    engineVersion: text,
    clusterId: text,
    /** The cluster's name at the time of the snapshot. */
    cluster: text,
    createdAt: text,
    // As in `EtcdStateFacts`:
    users: shape({ enabled: flag, root: list(text) }),
    alarms: list(shape({ type: Type.Enum(['NoSpace', 'Corrupt']), memberId: text })),
    storageVersion: text,
    dbSizeInUse: count,
    memberId: text,
    leasedKeys: count,
    compactedRevision: count,
    /** For a restore: why the data may be wrong, although the archive is whole. */
    warnings: list(text),
    /** For an archive that was just written: its member holds the objects of a Kubernetes. */
    isKubernetes: flag,
    /** As in `ArchiveFacts`. */
    kubernetesId: text,
    /** For an archive that was just written and locked. */
    lockedUntil: text,
    /** For a file of other tools: whether it has the checksum that `etcdctl snapshot save` adds. */
    sealed: flag,
    /** For an archive of Vault, Nomad or Consul. */
    kinds: Type.Array(passedOn<KindCount>()),
    seal: passedOn<Seal>(),
    comparison,
    /** Absent if the credentials may not list. */
    highestRevision: count,
    rebuilt,
    /** If the moment lies behind this archive. */
    changes,
    changesReach,
  },
);
export type ArchiveResult = Type.Static<typeof archive>;

/** Nothing was read. The key is empty if there is no such archive, and `notes` may say why. */
const noArchive = shape({ key: text }, { notes });
export type NoArchive = Type.Static<typeof noArchive>;

/** `lineage`: the earlier one whose data have the moment, if the members' present one lacks it. */
const inMembers = shape(data, { ...aboutData, lineage: count });
export type MomentResult = Type.Static<typeof inMembers>;

const written = shape({
  count,
  /** They had the wanted value already, such as from an earlier attempt. */
  alreadyThere: count,
  /** A client has changed them since `base`, so they were left alone. */
  keptNewer: count,
  /** All writes have this revision or an older one. */
  lastRevision: count,
  /** What the check found 10 s later. */
  goneAgain: count,
  changedByOthers: count,
});
export type WrittenCounts = Type.Static<typeof written>;

/** It has counts, and neither names nor values. */
const putBackFacts = shape(
  {
    /** The moment. A later Job gets it, so that it reads the same data. */
    revision: count,
    /** The live revision at which the plan was made. It is newer than the acknowledged one if that was compacted. */
    base: count,
    /** The hash of the plan. */
    acknowledge: text,
    /** One transaction holds all changes. */
    isAtomic: flag,
    /** The kinds of keys are `Created`, `Overwritten` and `Deleted`. Of too many kinds, the rarest count as `Other`. */
    comesBack: list(shape({ kind: text, count })),
    leftOut: list(shape({ reason: text, count }, { kind: text })),
    warnings: list(shape({ reason: text, count })),
  },
  {
    /** By when the revision was certainly reached. */
    reachedAt: text,
    /** A later Job gets these, so that it selects the same deletions. */
    period: shape({ until: count, readUntil: count }),
    /** The revision of the first deletion that is left out as `DeletedBefore`. */
    deletedBefore: count,
    /** Set if the cluster does not tell its quota. */
    unknownQuota: shape({ neededBytes: count }, { usedBytes: count }),
    /** Absent if the Job has only planned, or if its plan has another hash than the acknowledged one. */
    written,
  },
);
export type PutBackFacts = Type.Static<typeof putBackFacts>;

/** The key is empty if the source is the members' history. */
const putBack = shape({ key: text, putBack: putBackFacts }, { checksum: text, changes, lineage: count, notes });
export type PutBackResult = Type.Static<typeof putBack>;

const surveyed = shape({ backups: passedOn<FoundBackups>() });

const checked = shape(
  {},
  {
    notes,
    contents: passedOn<PackedContents>(),
    /** From `packPresence`. */
    presence: text,
    /** From `packKeyTrial`. */
    keyTrial: text,
    /** With `keyTrial`: why there is no key for new archives. Without it, the Job fails for that. */
    lacksKey: text,
    trial: passedOn<TrialResult>(),
  },
);

/** The first schema that fits counts. A verb without one runs until it is stopped. */
const results = {
  save: [archive],
  copy: [archive],
  verify: [archive],
  find: [archive, noArchive],
  survey: [surveyed],
  moment: [archive, inMembers],
  'put-back': [putBack],
  fetch: [archive, noArchive],
  serve: [],
  delete: [noArchive],
  note: [noArchive],
  check: [checked],
  compare: [archive],
  send: [archive],
  try: [archive],
  follow: [],
} as const satisfies Record<Verb, readonly Type.TObject[]>;

type StaticOfEach<Schema> = Schema extends Type.TSchema ? Type.Static<Schema> : never;
export type JobResult<Chosen extends Verb = Verb> = StaticOfEach<(typeof results)[Chosen][number]>;

/** Undefined if the message is no result of this verb. A field that does not fit its schema is left out. */
export function parseResult<Chosen extends Verb>(verb: Chosen, message?: string): JobResult<Chosen> | undefined {
  const value = parseJson(message);
  if (!isObject(value) || 'error' in value) return undefined;
  const checksum = value['baseChecksum'] ?? value['checksum'];
  const fields = Object.entries({ ...value, ...(typeof checksum === 'string' && { checksum: inHex(checksum) }) });
  for (const schema of results[verb] as readonly Type.TObject[]) {
    const { properties } = schema;
    const fitting = fields.filter(
      ([name, field]) => Object.hasOwn(properties, name) && Check(properties[name]!, field),
    );
    const result = Object.fromEntries(fitting);
    if (Check(schema, result)) return result as JobResult<Chosen>;
  }
  return undefined;
}

/** Undefined if no Job of Raftsman has written the message. An OOM kill leaves the end of the log, or nothing. */
export const parseFailure = (message?: string): JobFailure['error'] | undefined => parse(failure, message)?.error;

export const parseProgress = (body: string): JobProgress | undefined => parse(progress, body);

function parse<Schema extends Type.TSchema>(schema: Schema, json?: string): Type.Static<Schema> | undefined {
  const value = parseJson(json);
  return Check(schema, value) ? (value as Type.Static<Schema>) : undefined;
}

/** RaftSnapshot: one archived snapshot of a cluster. Runs once; its record stays. */

import * as Type from 'typebox';
import { archiveKey, checksum } from './archive.ts';
import { conditions } from './conditions.ts';
import { keyDrop } from './key-drop.ts';
import type { Resource } from './meta.ts';
import { choice, count, flag, immutable, integer, listOf, nameOf, rules, text, time, withUnit } from './schema.ts';
import { snapshotVerification } from './verification.ts';

/** Longest name of a RaftSnapshot or RaftRestore: leaves eleven characters for what is appended to name its Jobs. */
export const maxRunName = 52;

/**
 * The type of a snapshot's condition: what its store last said of the archive. A snapshot has it only while the archive
 * is missing or cold, or while the store refuses to tell.
 */
export const STORED = 'Stored';
/** The type of a condition that a snapshot has only while no encryption key opens its archive. Its store has it too. */
export const DECRYPTS = 'Decrypts';
/** The type of a condition that only snapshots have whose data may differ from those of most members. */
export const OUTVOTED = 'Outvoted';

const another = 'create another RaftSnapshot instead';

export const deletionPolicy = (path: string, byDefault: 'Retain' | 'Delete', description: string, advice?: string) =>
  choice(['Retain', 'Delete'], description, {
    default: byDefault,
    ...(advice === undefined ? {} : rules(immutable(path, advice))),
  });

/** `what`: which archives. */
export const lockDays = (what: string, more: object = {}) =>
  Type.Optional(
    integer(
      `How long the store locks ${what}, in days from the start of its snapshot. Until then it cannot be deleted or replaced, whatever credentials are used. The bucket must have Object Lock or its equivalent. Default: no lock.`,
      { minimum: 1, maximum: 36_500, ...more },
    ),
  );

export const snapshotSpec = Type.Object(
  {
    clusterName: nameOf('The RaftCluster to take the snapshot of, in this namespace.', {
      maxLength: 63,
      ...rules(immutable('spec.clusterName', another)),
    }),
    storeName: nameOf('The RaftSnapshotStore for the snapshot, in this namespace.', {
      maxLength: 63,
      ...rules(immutable('spec.storeName', another)),
    }),
    deletionPolicy: deletionPolicy(
      'spec.deletionPolicy',
      'Retain',
      "What happens to the archive when this RaftSnapshot is deleted. Retain: it stays in the store. Delete: it is deleted too. But the archive of a policy's snapshot is deleted only if retention or you set the annotation raftsman.dev/expired.",
      another,
    ),
    copyOf: Type.Optional(
      nameOf(
        'A RaftSnapshot to copy, of the same cluster, in this namespace and in another store. Its archive is copied, and no member is involved. Default: a new snapshot is taken.',
        { maxLength: 63, ...rules(immutable('spec.copyOf', another)) },
      ),
    ),
    lockDays: lockDays('the archive', rules(immutable('spec.lockDays', another))),
    held: Type.Optional(
      flag(
        'Whether retention holds this snapshot after a drop in the number of keys. The operator sets and removes it.',
      ),
    ),
  },
  {
    description: 'What to take a snapshot of, and where to store it. Immutable, except for held.',
    ...rules(
      ...['copyOf', 'lockDays'].map(
        (field) =>
          ({
            rule: `has(self.${field}) == has(oldSelf.${field})`,
            message: `spec.${field} is immutable: ${another}`,
            reason: 'FieldValueForbidden',
            fieldPath: `.${field}`,
          }) as const,
      ),
    ),
  },
);

export const progress = Type.Optional(
  Type.Object(
    {
      percent: integer('The progress, in percent.', { minimum: 0, maximum: 100 }),
      bytes: count('The work so far, in bytes. It can exceed the size of the data, which are read more than once.'),
      totalBytes: Type.Optional(count('The total work in bytes, once it is known.')),
    },
    { description: 'The progress of the transfer.' },
  ),
);

/** What an archive holds, as found by the Job that wrote or verified it. */
export const archiveFacts = {
  index: Type.Optional(count('The Raft index of the last log entry in the archive.')),
  term: Type.Optional(count('The Raft term of that entry.')),
  revision: Type.Optional(count('The revision of the data in the archive.')),
  keys: Type.Optional(count('The number of keys in the archive. For Vault, Nomad and Consul: of entries.')),
  hash: Type.Optional(text('The hash of the data at that revision, as the engine computes it.', 128)),
  checksum: Type.Optional(checksum('The SHA-256 checksum of the archive file, in hex, as sha256sum prints it.')),
  engine: Type.Optional(text('The engine that the data come from.', 63)),
  engineVersion: Type.Optional(text('The version of that engine.', 64)),
  clusterId: Type.Optional(text('The ID of the Raft cluster that the data come from, in hex.', 64)),
  kinds: Type.Optional(
    listOf(
      Type.Object(
        {
          kind: text('The kind of the entries, such as logical for the secrets of Vault.', 64),
          entries: count('The number of these entries.'),
          bytes: count('Their size, in bytes.'),
        },
        { description: 'The entries of one kind.' },
      ),
      { description: 'What an archive of Vault, Nomad or Consul holds, the largest kind first.', maxItems: 32 },
    ),
  ),
};

export const snapshotStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    startTime: Type.Optional(time('The time when the Job started.')),
    completionTime: Type.Optional(time('The time when the snapshot ended, whether it succeeded or not.')),
    progress,
    key: Type.Optional(archiveKey("The key of the archive in the store, without the store's prefix.")),
    sizeBytes: Type.Optional(count('The size of the archive, in bytes.')),
    size: withUnit('sizeBytes'),
    ...archiveFacts,
    leasedKeys: Type.Optional(
      count('How many of the keys have a lease. Empty if none has, or the archive does not tell.'),
    ),
    kubernetes: Type.Optional(
      Type.Boolean({ description: 'True if the Job that took the snapshot has found the data of a Kubernetes.' }),
    ),
    kubernetesId: Type.Optional(
      text(
        'Which Kubernetes the data are of: the uid of its namespace kube-system, or a hash if that is encrypted. Empty if it has no Deployment. Snapshots with the same value continue one another.',
        64,
      ),
    ),
    heldFor: Type.Optional(
      keyDrop('The drop in the number of keys for which this snapshot is held, as noted in the store.'),
    ),
    keptFor: Type.Optional(
      text(
        'Why its policy keeps this snapshot, such as "last,daily". last, hourly, daily, weekly, monthly, yearly and maxAgeDays are fields of the retention. moments: archived changes build on it. interim: it keeps the restores of a busy cluster short, or shows a drop in the number of keys. held: most keys were gone in the next one. proven: it was the last one to be verified. earlier: it is the last one of an earlier cluster with the same name. in-use: it is being restored or copied. locked: the store has locked it. undated: its time is in the future. missing: its archive is lost, and it stays until you delete it. cold: its archive is in cold storage, and has not expired. outvoted: it comes from a member whose data differ, and has not expired. dry-run: only retention.dryRun keeps it.',
        128,
      ),
    ),
    givenUpBy: Type.Optional(
      text(
        'The RaftRestore that took writes out of the cluster that this archive has. spec.source.newest passes over such an archive.',
        253,
      ),
    ),
    memberId: Type.Optional(text('The ID of the embedded member that has sent the data, in hex.', 64)),
    outvoted: Type.Optional(
      flag(
        'Whether the store has a note that the archive comes from a member whose data differ. Restores then skip it, unless they name it.',
      ),
    ),
    damaged: Type.Optional(
      flag(
        'Whether the store has a note that a verification could not restore the archive. No offered moment then builds on it.',
      ),
    ),
    lackingKeyId: Type.Optional(
      text('The encryption key that the archive names, while no entry of the Secret opens it.', 253),
    ),
    kept: Type.Optional(
      flag(
        'Whether the store has a note that a user keeps the archive. It then stays even if a restore of Kubernetes loses the annotation raftsman.dev/keep-archive.',
      ),
    ),
    lockedUntil: Type.Optional(
      time('The time until which the archive is locked: it cannot be deleted or replaced before.'),
    ),
    failureCode: Type.Optional(text('The reason for the failure, as one word for programs, such as STORE_FULL.', 63)),
    verification: Type.Optional(snapshotVerification),
  },
  { description: 'The progress and result of the snapshot, and what is in the archive.' },
);

type RaftSnapshotSpec = Type.Static<typeof snapshotSpec>;
export type RaftSnapshotStatus = Type.Static<typeof snapshotStatus>;
export type RaftSnapshot = Resource<'RaftSnapshot', RaftSnapshotSpec, RaftSnapshotStatus>;

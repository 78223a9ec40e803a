/** RaftSnapshotStore: where archives are stored. */
import * as Type from 'typebox';
import { conditions } from './conditions.ts';
import { type InheritedMetadata, inheritedMetadata } from './inherited-metadata.ts';
import type { Resource } from './meta.ts';
import { type PodTemplate, podTemplate } from './pod.ts';
import { choice, count, exactlyOne, flag, keyOfData, listOf, nameOf, text, time, withUnit } from './schema.ts';
import { azure } from './store-azure.ts';
import { path } from './store-fields.ts';
import { gcs } from './store-gcs.ts';
import { s3 } from './store-s3.ts';

export type { AzureSpec } from './store-azure.ts';
export type { GcsSpec } from './store-gcs.ts';
export type { S3Spec } from './store-s3.ts';

const volume = Type.Object(
  {
    claimName: nameOf('The PersistentVolumeClaim for the archives, in this namespace.'),
    path: Type.Optional(path('The folder in the volume, such as raftsman/prod. Default: the root of the volume.')),
  },
  { description: 'A volume in this Kubernetes cluster.' },
);

/** The kinds of place where archives can be stored. */
export const places = { volume, s3, azure, gcs };

const archives = choice(
  ['AnyNamespace', 'OwnNamespace'],
  'Which archives can be restored from this store, if several namespaces share a bucket or volume. AnyNamespace: all. OwnNamespace: only archives that were taken in this namespace. Their keys begin with its name.',
  { default: 'AnyNamespace' },
);

const compression = Type.Optional(
  choice(
    ['Gzip', 'Zstd'],
    "The compression of new archives. Gzip: HashiCorp's programs can read them too. Zstd: faster. Existing archives can be restored either way. Default: Zstd, but Gzip for Vault, Nomad and Consul.",
  ),
);

const encryption = Type.Optional(
  Type.Object(
    {
      secretName: nameOf(
        'The Secret with the encryption keys, in this namespace. Each entry is one key: its name is the ID of the key, and its value is 32 bytes, raw or in Base64 or hex.',
      ),
      keyId: Type.Optional(
        Type.String({
          description:
            'The ID of the key for new archives. Existing archives still open with their own key. Default: the only key in the Secret.',
          minLength: 1,
          maxLength: 253,
          ...keyOfData,
        }),
      ),
    },
    {
      description:
        'Encryption of archives before they are uploaded. An archive whose key is lost cannot be restored: save the Secret outside this Kubernetes cluster. Default: no encryption.',
    },
  ),
);

type EncryptionSpec = NonNullable<Type.Static<typeof encryption>>;

const earlierArchives = Type.Optional(
  choice(
    ['Kept', 'Owned', 'Ignored'],
    'What to do with archives of this namespace that are older than this RaftSnapshotStore, for example after the loss of a Kubernetes cluster. Kept: the newest 500 of each cluster, and 2,000 in all, get a RaftSnapshot again. Their archives are never deleted, because the old Kubernetes cluster may still need them. Archived changes from that time stay too. Owned: as Kept, but retention and the annotation raftsman.dev/expired delete such archives, and changes expire by keepDays. Choose this if the old Kubernetes cluster is gone for good. It does not cover a bucket or prefix that you set later. Ignored: they get no RaftSnapshots. Default: Kept.',
  ),
);

const readOnly = Type.Optional(
  flag(
    'If true, Raftsman neither writes nor deletes in this store, and policies that would write to it rest. Restores work as usual. Jobs that have begun finish, except the one for changes. Use it to rehearse a rebuild with the backups of production. Default: false.',
  ),
);

const place = exactlyOne('spec', places, {
  description: `Where archives are stored: exactly one of ${Object.keys(places).join(', ')}.`,
});

const pods = podTemplate(
  'Extra settings for the pods of Jobs that use this store, such as resources or a ServiceAccount with a cloud identity. These are merged with podTemplate of the RaftCluster: maps are merged, lists are replaced. A Job that restores a moment unpacks the data in /tmp, on the disk of its node: mount a volume there if that is too small. The pod of a copy gets the settings of both stores, and those of the second win.',
);

export const storeSpec = Type.Unsafe<
  Type.Static<typeof place> & {
    readonly archives: Type.Static<typeof archives>;
    readonly compression?: Type.Static<typeof compression>;
    readonly encryption?: EncryptionSpec;
    readonly earlierArchives?: Type.Static<typeof earlierArchives>;
    readonly readOnly?: boolean;
    readonly podTemplate?: PodTemplate;
    readonly inheritedMetadata?: InheritedMetadata;
  }
>({
  ...place,
  properties: {
    ...(place as unknown as Type.TObject).properties,
    archives,
    compression,
    encryption,
    earlierArchives,
    readOnly,
    podTemplate: pods,
    inheritedMetadata: inheritedMetadata('this store, such as Jobs, snapshots and restore tests'),
  },
});

export const MAX_EARLIER_CHANGES = 1000;

const earlierChanges = Type.Object(
  {
    clusterName: text('The name of the cluster.', 253),
    revision: count('The newest revision that can be restored.'),
    safeUntil: Type.Optional(time('All writes until this time are in the store.')),
  },
  { description: 'How far the archived changes of a cluster go.' },
);

const trial = Type.Object(
  {
    id: text('A hash of the spec and the credentials that were tried.', 64),
    lists: Type.Optional(flag('Whether a list has the objects that were just written.')),
    ranges: Type.Optional(
      flag('Whether the server sends a part of an object, so that a broken download can continue.'),
    ),
    writeOnce: Type.Optional(flag('Whether the server refuses to replace an object that must be new.')),
    keepsVersions: Type.Optional(flag('True if a bucket of S3 keeps deleted objects as versions.')),
    fault: Type.Optional(
      choice(
        ['Saves', 'LargeSaves', 'Unfinished'],
        'Saves: a request that every snapshot needs has failed. LargeSaves: an upload in parts has failed. Unfinished: that upload was too slow, or broke off.',
      ),
    ),
    message: Type.Optional(
      text('The error behind the fault, or why the trial has no result, such as a missing right.', 1024),
    ),
  },
  {
    description:
      'How the server behaved with three test objects, after the last change of the store or its Secrets. Absent for a volume.',
  },
);

const earlierSearch = Type.Object(
  {
    place: text('A hash of the place. Another place is searched again.', 64),
    request: Type.Optional(text('A hash of the annotation raftsman.dev/find-archives.', 64)),
    owned: Type.Optional(flag('Whether spec.earlierArchives was Owned.')),
    moved: Type.Optional(flag('The place has changed after Owned was set, so the archives that were found are kept.')),
    left: Type.Optional(count('The number of archives that further Jobs have yet to report.')),
  },
  { description: 'The last search for archives that are older than this RaftSnapshotStore.' },
);

/** The result of a Job has little room. */
export const MAX_UNRECORDED = 20;

const unrecorded = Type.Object(
  {
    clusterName: text('The name of the cluster.', 253),
    earlier: count('The number of those that are older than this RaftSnapshotStore. No retention deletes them.'),
    newer: Type.Optional(
      count('The number of the others, such as those whose RaftSnapshots you have deleted. No retention deletes them.'),
    ),
    otherWriter: Type.Optional(
      Type.Object(
        { clusterId: text('The ID of that cluster.', 64), time: time('The time of its newest snapshot.') },
        { description: 'Another cluster with this name that has written here while this one existed.' },
      ),
    ),
  },
  { description: "The archives under one cluster's name that have no RaftSnapshot." },
);

export const MAX_SEEN = 256;
export const MAX_UNCHECKED_ARCHIVES = 2000;

const records = Type.Object(
  {
    since: time('The list has every RaftSnapshot that was created at this time or later.'),
    seen: Type.Optional(
      listOf(
        Type.Object(
          { id: text('The eight digits that end the key of its archive.', 8), time: time('When it was created.') },
          { description: 'A RaftSnapshot.' },
        ),
        { description: 'The recent RaftSnapshots of this store, including deleted ones.', maxItems: MAX_SEEN },
      ),
    ),
    doubted: Type.Optional(
      listOf(text('The first eight digits of its UID.', 8), {
        description: 'The RaftSnapshots that a restore has brought back, and whose archives have not been seen since.',
        maxItems: MAX_UNCHECKED_ARCHIVES,
      }),
    ),
  },
  { description: 'The list by which the operator notices that RaftSnapshots were restored to an earlier time.' },
);
export type RecordLedger = Type.Static<typeof records>;

export const MAX_KEY_ENTRIES = 100;

const triedKeys = Type.Object(
  {
    version: text('A hash of the name and the version of the Secret.', 64),
    entries: Type.Optional(
      listOf(text('The name of an entry.', 253), {
        description: `The first ${MAX_KEY_ENTRIES} entries of the Secret. Absent if it does not exist.`,
        maxItems: MAX_KEY_ENTRIES,
      }),
    ),
    untilTime: Type.Optional(
      time('The archives of RaftSnapshots that were complete at this time are not read again for this version.'),
    ),
  },
  { description: 'The encryption keys that were last tried on the archives.' },
);

export type StoreTrial = Type.Static<typeof trial>;

export const storeStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    reachedGeneration: Type.Optional(
      count(
        'The metadata.generation that had reached its bucket or claim before the store failed. If that place is then not found, its archives count as missing.',
      ),
    ),
    accessMode: Type.Optional(
      choice(
        ['ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod'],
        'For a volume: which pods can mount its claim together. ReadWriteMany: all. ReadWriteOnce: those of one node. ReadWriteOncePod: only one.',
      ),
    ),
    trial: Type.Optional(trial),
    triedKeys: Type.Optional(triedKeys),
    archives: Type.Optional(
      Type.Object(
        {
          count: count('The number of archives.'),
          bytes: count('The total size of the archives and the archived changes, in bytes.'),
          changesBytes: Type.Optional(
            count(
              'The part of that size that archived changes take. It is updated when it is off by 5 % and by 64 KiB.',
            ),
          ),
          size: withUnit('bytes'),
          changesSize: withUnit('changesBytes'),
          newestTime: Type.Optional(time('The time when the newest archive was taken.')),
        },
        {
          description:
            'The archives of this namespace in the store. Archives that other programs write or delete are noticed at the next count.',
        },
      ),
    ),
    earlierArchives: Type.Optional(
      choice(
        ['Awaited', 'Returned'],
        'Whether archives that are older than this RaftSnapshotStore got their RaftSnapshots back. Awaited: not yet. Returned: yes. Empty: they get none.',
      ),
    ),
    earlierSearch: Type.Optional(earlierSearch),
    records: Type.Optional(records),
    unrecorded: Type.Optional(
      listOf(unrecorded, {
        description: `Archives without a RaftSnapshot, as of the last count, for up to ${MAX_UNRECORDED} clusters.`,
        maxItems: MAX_UNRECORDED,
        keys: ['clusterName'],
      }),
    ),
    earlierChanges: Type.Optional(
      listOf(earlierChanges, {
        description:
          'The clusters whose archived changes go on after their newest earlier archive, as found when this RaftSnapshotStore was new. A RaftRestore with spec.source.moment.last restores them.',
        maxItems: MAX_EARLIER_CHANGES,
        keys: ['clusterName'],
      }),
    ),
  },
  { description: 'The last known state of the store.' },
);

export type RaftSnapshotStoreSpec = Type.Static<typeof storeSpec>;
export type RaftSnapshotStoreStatus = Type.Static<typeof storeStatus>;
export type AccessMode = NonNullable<RaftSnapshotStoreStatus['accessMode']>;
export type RaftSnapshotStore = Resource<'RaftSnapshotStore', RaftSnapshotStoreSpec, RaftSnapshotStoreStatus>;

export type PlaceKind = keyof typeof places;

/**
 * Calls the case for the kind of place that a store names. Each kind has a case: when a kind is added, the type checker
 * names all code that must know it.
 */
export function byPlace<Spec extends { readonly [Kind in PlaceKind]?: unknown }, T>(
  spec: Spec,
  cases: { readonly [Kind in PlaceKind]: (place: NonNullable<Spec[Kind]>) => T },
): T {
  const kind = placeOf(spec);
  return (cases[kind] as (place: unknown) => T)(spec[kind]);
}

export function placeOf(spec: { readonly [Kind in PlaceKind]?: unknown }): PlaceKind {
  const kind = (Object.keys(places) as PlaceKind[]).find((place) => spec[place] !== undefined);
  if (kind === undefined) throw new Error(`a store has one of ${Object.keys(places).join(', ')}`);
  return kind;
}

export function locationOf({ spec }: RaftSnapshotStore): string {
  const within = (path: string | undefined) => (path === undefined ? '' : `/${path}`);
  return byPlace(spec, {
    volume: ({ claimName, path }) => `volume ${claimName}${within(path)}`,
    s3: ({ bucket, prefix }) => `s3://${bucket}${within(prefix)}`,
    azure: ({ container, prefix }) => `azure://${container}${within(prefix)}`,
    gcs: ({ bucket, prefix }) => `gs://${bucket}${within(prefix)}`,
  });
}

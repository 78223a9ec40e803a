/** The nouns of the portable archive: a compressed tar of `meta.json`, `state.bin` and `SHA256SUMS` (NS-01). */

import type { RevisionTimes } from '../../base/revision-times.ts';
import type { EtcdStateFacts } from './etcd-state-facts.ts';

export type Suffrage = 'voter' | 'nonvoter' | 'staging';

export interface ArchiveServer {
  readonly suffrage: Suffrage;
  readonly id: string;
  readonly address: string;
}

/** Metadata that only Raftsman writes. Archives of other programs have none. */
export type ArchiveFacts = TakenFacts | ConvertedFacts;

/** Facts about a snapshot of a member, whether Raftsman or another program saved it. */
export interface TakenFacts extends EtcdStateFacts {
  /** The engine in whose form `state.bin` is, such as `Embedded`. */
  readonly engine: string;
  readonly engineVersion: string;
  readonly clusterId: string;
  /** Name of the cluster, if the writer knew it. */
  readonly cluster: string;
  readonly revision: number;
  readonly keys: number;
  /** Opaque, compared for equality only. */
  readonly hash: string;
  /** RFC 3339, UTC. Empty if unknown. */
  readonly createdAt: string;
  /** What it was converted from, such as `etcd snapshot, gzip`. Absent if Raftsman took it from a member. */
  readonly takenFrom?: string;
  /** Only in an object of changes. Its fields depend on its `version`: see `archives/changes`. */
  readonly changes?: unknown;
}

/** Facts about a converted snapshot of another program, of which no more is known. */
interface ConvertedFacts {
  /** `Goraft`, `Vault`, `Consul`, `Nomad`, or `HashicorpRaft` where the application cannot be told. */
  readonly engine: string;
  /** The form it was found in, such as `goraft snapshot file`. */
  readonly convertedFrom: string;
  /** RFC 3339, UTC. */
  readonly convertedAt: string;
}

/**
 * `meta.json`: HashiCorp's snapshot metadata (HR-01, HR-04). Index, term and configuration index are uint64 in the
 * file, hence bigint: a double would silently change them above 2^53.
 */
export interface ArchiveMeta {
  /** Of the metadata only (HR-01). 1 is written, 0 and 1 are read. */
  readonly version: number;
  /** Opaque (HR-02). */
  readonly id: string;
  readonly index: bigint;
  readonly term: bigint;
  /** Deprecated in the format and still filled in (HR-04). Derived from the configuration when left out. */
  readonly peers?: Uint8Array;
  readonly configuration: { readonly servers: readonly ArchiveServer[] };
  readonly configurationIndex: bigint;
  /** Bytes of `state.bin`. */
  readonly size: number;
  readonly raftsman?: ArchiveFacts;
  /**
   * When the revisions of the state were reached, as far as that is known. Left out of a `meta.json` that has no room
   * for it.
   */
  readonly times?: RevisionTimes;
}

/** Of one archive as written or as verified. */
export interface ArchiveSummary {
  readonly meta: ArchiveMeta;
  /** Compressed bytes. */
  readonly sizeBytes: number;
  /** `sha-256=` and the base64 of SHA-256 over the compressed bytes (NS-05). */
  readonly checksum: string;
  /** Present if the file is a snapshot but no archive. Then `meta` was derived from its content. */
  readonly foreign?: ForeignForm;
  /** Present if the state is one of Vault, Nomad or Consul. */
  readonly contents?: Contents;
  /** It has `SHA256SUMS.sealed`, which Vault writes last. */
  readonly hasSealedSums?: true;
}

/** Servers that write archives of this format themselves. OpenBao counts as Vault. */
export type Product = 'Vault' | 'Nomad' | 'Consul';

/** What the state of a product holds, without names and secrets. */
export interface Contents {
  readonly product: Product;
  /** The largest first. Absent if the entries are in a form that this version does not know. */
  readonly kinds?: readonly KindCount[];
  /** Vault has encrypted it. Consul has one only with its service mesh. */
  readonly clusterId?: string | undefined;
  /** The newest version that has run with these data. Only Vault records it. */
  readonly version?: string;
  readonly seal?: Seal;
  readonly keyring?: Keyring;
}

/** An entry in the state of a product. It is valid only until the next one is read. */
export interface ProductEntry {
  /** As the product's own command to inspect a snapshot names it. It never has a name that users chose. */
  readonly kind: string;
  /** The key of Consul, the job or variable of Nomad, or the path in Vault's storage. */
  name(): string | undefined;
  /**
   * What users have stored in it: equal before a snapshot and after its restore. Undefined for entries that servers
   * change or delete by themselves, such as leases and the states of nodes.
   */
  lasting(): Stored | undefined;
  /** What it says about the whole state. `known`: what the entries before it have said. */
  facts?(known: StateFacts): StateFacts;
}

export interface Stored {
  readonly parts: readonly Uint8Array[];
  /**
   * Only users write it, and each write gives it another index or ciphertext. So only a restore brings it back as it
   * was.
   */
  readonly isStamped: boolean;
}

export type StateFacts = Pick<Contents, 'clusterId' | 'version' | 'seal' | 'keyring'>;

/** How one product writes its state. */
export interface EntryForm {
  /** Where the first entry begins. Undefined if more bytes are needed. */
  firstEntry(bytes: Buffer): number | undefined;
  /**
   * The entry at `at`, and where it ends. Undefined if more bytes are needed. Throws a RangeError if the bytes are no
   * entry.
   */
  entryAt(bytes: Buffer, at: number): { readonly entry: ProductEntry; readonly end: number } | undefined;
}

export interface KindCount {
  readonly kind: string;
  readonly entries: number;
  readonly bytes: number;
}

/** What unseals a Vault with these data. */
export interface Seal {
  /** `shamir` for unseal keys, or the type of an auto-unseal, such as `awskms`. */
  readonly type?: string;
  /** How many unseal keys there are, and how many of them it takes. */
  readonly shares?: number;
  readonly threshold?: number;
  /** A hash of the encrypted root key. If two states have the same, the same keys unseal both. */
  readonly rootKey?: string;
}

/** The root keys with which Nomad encrypts variables and signs the identities of workloads. */
export interface Keyring {
  /** The IDs of those that servers need. */
  readonly keyIds: readonly string[];
  /** The `keyring` blocks that servers need to unwrap them, such as `awskms` or `transit.NAME`. */
  readonly kms: readonly string[];
  /** The state lacks the active key: Nomad before 1.9 keeps keys in the folder `keystore` of each server. */
  readonly isInKeystore: boolean;
}

interface ForeignForm {
  /** For people, such as `etcd snapshot, gzip`. */
  readonly form: string;
  /** Whether it ends with the checksum that `etcdctl snapshot save` appends, and that checksum is right. */
  readonly sealed: boolean;
}

/** Progress of reading or writing. `stateBytes` of `stateTotal` is absent until `meta.json` has been seen. */
export interface ArchiveProgress {
  /** Compressed bytes read or written so far. */
  readonly bytes: number;
  /** Bytes of `state.bin` read or written so far. */
  readonly stateBytes: number;
  readonly stateTotal?: number;
}

export type ArchiveErrorCode =
  /** Reading the source failed; the cause is the source's error (NS-13). Not the archive's fault. */
  | 'ARCHIVE_READ_FAILED'
  /** Neither gzip nor zstd. */
  | 'ARCHIVE_NOT_GZIP'
  /** gzip without a tar inside. */
  | 'ARCHIVE_NOT_TAR'
  /** Ends too early (NS-10). */
  | 'ARCHIVE_TRUNCATED'
  /** Damaged gzip data, header or checksum. */
  | 'ARCHIVE_GZIP_CORRUPT'
  /** Damaged zstd data. */
  | 'ARCHIVE_ZSTD_CORRUPT'
  /** Damaged encrypted data. */
  | 'ARCHIVE_ENCRYPTION_CORRUPT'
  /** The key that the archive needs does not exist. */
  | 'ARCHIVE_KEY_MISSING'
  /** The archive was encrypted with another key of the same name. */
  | 'ARCHIVE_KEY_WRONG'
  /** Not a valid key, or not a valid name for one. */
  | 'ARCHIVE_KEY_INVALID'
  /** Damaged tar header. */
  | 'ARCHIVE_TAR_CORRUPT'
  /** Bytes after the end of the tar or of the gzip stream (NS-09). */
  | 'ARCHIVE_TRAILING_BYTES'
  /** A file that does not belong in an archive (NS-17). */
  | 'ARCHIVE_UNEXPECTED_FILE'
  | 'ARCHIVE_DUPLICATE_FILE'
  | 'ARCHIVE_FILE_MISSING'
  /** `meta.json` or `SHA256SUMS` is at or above its cap (NS-22, D19). */
  | 'ARCHIVE_FILE_TOO_LARGE'
  | 'ARCHIVE_META_INVALID'
  /** `meta.json` is of a version that is not known (NS-21). */
  | 'ARCHIVE_VERSION_UNSUPPORTED'
  | 'ARCHIVE_SUMS_INVALID'
  /** A hash in `SHA256SUMS` is missing, differs, or belongs to no file (NS-19). */
  | 'ARCHIVE_HASH_MISMATCH'
  /** A raised revision would have more than 15 digits. */
  | 'ARCHIVE_REVISION_TOO_HIGH'
  /** The size of `state.bin` is not the one in `meta.json` (NS-15, D19). */
  | 'ARCHIVE_SIZE_MISMATCH'
  /** The checksums of an object of changes are right, but its content is not what Raftsman writes. */
  | 'ARCHIVE_CHANGES_INVALID'
  /** Not the archive that was verified before, or whose checksum was given. */
  | 'ARCHIVE_CHANGED'
  /** A good archive, but its history does not contain the requested moment. */
  | 'ARCHIVE_MOMENT_MISSING'
  /** The store has several histories under a cluster's name, and more than one fits. */
  | 'ARCHIVE_HISTORY_AMBIGUOUS'
  /** A good archive, but it holds no Kubernetes, or none below the prefix that the user named. */
  | 'ARCHIVE_KUBERNETES_MISSING'
  | 'ARCHIVE_KUBERNETES_AMBIGUOUS'
  | 'ARCHIVE_OBJECT_MISSING'
  | 'ARCHIVE_OBJECT_AMBIGUOUS'
  | 'ARCHIVE_OBJECT_NOT_CLEANABLE'
  /** The EncryptionConfiguration of a Kubernetes, not the key of an archive. */
  | 'ARCHIVE_ENCRYPTION_CONFIG_INVALID'
  /** A good archive, but the requested engine cannot use its state. */
  | 'ARCHIVE_FOREIGN'
  /** Conversion: the source is of no known kind, or not of the kind that the user named. */
  | 'ARCHIVE_SOURCE_UNKNOWN'
  /** Conversion: a folder without a snapshot, or without a good one. */
  | 'ARCHIVE_SOURCE_EMPTY'
  /** Conversion: the source is not what a program of its kind writes. */
  | 'ARCHIVE_SOURCE_INVALID';

/** An archive that cannot be written or must not be used. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code: ArchiveErrorCode;
  /** Where the error was noticed. Absent if it concerns no particular place. */
  readonly place: ArchivePlace | undefined;
  constructor(code: ArchiveErrorCode, message: string, options: { place?: ArchivePlace; cause?: unknown } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.place = options.place;
  }
}

/** A byte of the compressed archive, or one of the tar inside it. */
export interface ArchivePlace {
  readonly layer: 'encryption' | 'gzip' | 'zstd' | 'tar';
  readonly offset: number;
}

export interface VerifyOptions {
  /**
   * Receives `meta.json` as soon as it has been read; in our archives, that is before the state. Tentative, like the
   * state.
   */
  readonly onMeta?: (meta: ArchiveMeta) => void;
  /**
   * Receives the bytes of `state.bin` as they come. They are tentative: the archive is good only when the call
   * resolves. Awaited, so that a slow sink holds the reader back.
   */
  readonly onState?: (chunk: Uint8Array) => void | Promise<void>;
  /** Receives the entries of a state of Vault, Nomad or Consul. Tentative, like the state. */
  readonly onEntry?: (entry: ProductEntry) => void;
  /** Returns the SHA-256 of the state at its end. For callers that hash it anyway, so that it is not computed twice. */
  readonly stateHash?: () => Uint8Array;
  /** False: the checksum of the compressed bytes is not computed, and is empty in the result. Default true. */
  readonly checksum?: boolean;
  /** Receives the decrypted archive as it arrives. Tentative and awaited, like the state. */
  readonly onPlain?: (chunk: Uint8Array) => void | Promise<void>;
  readonly onProgress?: (progress: ArchiveProgress) => void;
  /**
   * False: the files in the archive are not hashed. For callers that compare the checksum of the whole archive with one
   * that they know from an earlier verification. Default true.
   */
  readonly digest?: boolean;
  /** For archives that are encrypted. */
  readonly keys?: Keys;
  readonly signal?: AbortSignal;
}

/** A key that archives are encrypted with: 32 bytes. */
export interface ArchiveKey {
  readonly id: string;
  readonly key: Uint8Array;
}

/** A place that has such keys. */
export interface Keys {
  /** For people, such as `Secret backup-keys`. */
  readonly place: string;
  /** Present if they come from a Secret in Kubernetes. */
  readonly secretName?: string;
  /** The keys by their ids. Undefined if the place does not exist. Called only when a key is needed. */
  held(): Promise<ReadonlyMap<string, Uint8Array> | undefined>;
  /** There is one key, which fits any id. */
  readonly isAny?: boolean;
}

/**
 * How the tar of an archive is compressed: `Gzip`, which HashiCorp's programs read as well, or `Zstd`, which takes less
 * time.
 */
export const compressions = ['Gzip', 'Zstd'] as const;
export type Compression = (typeof compressions)[number];

/** How an archive is packed. */
export interface Packing {
  /** Default: `Zstd` for etcd's keys, and `Gzip` for other data. */
  readonly compression?: Compression;
  /** The key that encrypts it. Default: not encrypted. */
  readonly key?: ArchiveKey;
}

export interface WriteOptions extends Packing {
  /** Returns the SHA-256 of the state at its end. For callers that know it, so that it is not computed twice. */
  readonly stateHash?: () => Uint8Array;
  /** One time for all entries (NS-14), in whole seconds in the file. */
  readonly modifiedAt: Date;
  /** `meta.json` must have fewer bytes than this. Default 8192, the limit of HashiCorp's module for archives. */
  readonly metaLimit?: number;
  readonly onProgress?: (progress: ArchiveProgress) => void;
  readonly signal?: AbortSignal;
}

/** An archive being written: `chunks` are its compressed bytes, to be consumed once. */
export interface ArchiveWriting {
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Throws until `chunks` has been consumed to its end. */
  summary(): ArchiveSummary;
}

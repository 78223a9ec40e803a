/** Turns the result of a check into the condition of a RaftSnapshotStore, and says when to check again. */

import {
  type ConditionStatus,
  type Explanation,
  findCondition,
  setCondition,
  setUnfinished,
} from '../../../api/conditions.ts';
import {
  type AccessMode,
  placeOf,
  type RaftSnapshotStore,
  type RaftSnapshotStoreStatus,
  type StoreTrial,
} from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { isNoteAboutReading } from '../../../archives/stores/credential-rights.ts';
import type { KeyTrial } from '../../../archives/stores/key-trial.ts';
import type { Contents } from '../../../archives/stores/namespace-contents.ts';
import { backoffMs } from '../../../base/backoff.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { Live } from '../../../kube/objects.ts';
import { spanWords } from '../../health/time-words.ts';
import { findWrongUnits } from '../../resources/pods/wrong-units.ts';
import {
  asChecked,
  isReadable,
  NOT_CHECKED,
  SAVED_SECRETS,
  SPEC_NOT_KNOWN,
  TRIAL_FAILED,
  whyUnprotected,
  withSecretName,
} from '../../resources/stores/store-readiness.ts';
import { describeFault, describeVersions, withFullStoreCure } from '../../resources/stores/trial-words.ts';
import { formatSize } from '../../resources/words/units.ts';
import { inShort, note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import type { Sightings } from './archive-marks.ts';
import { planSearch } from './earlier-search.ts';
import type { SecretVerdict } from './store-credentials.ts';

/** Distinguishes a volume from another one, and from itself before it grew. */
export interface Volume {
  readonly uid: string;
  readonly size: string | undefined;
  readonly accessMode: AccessMode;
}

/** What a store holds. */
export type Sums = Pick<Contents, 'count' | 'bytes' | 'changesBytes' | 'newest'>;

export interface TriedKeys extends KeyTrial {
  /** Of the Secret. */
  readonly version: string;
  /** The keys of the archives. */
  readonly archives: readonly string[];
  /** When the Job was created. On the wall clock. */
  readonly lookedAt?: number;
  /** As in the store's status. */
  readonly untilTime?: string | undefined;
}

/** The archives on which a Job is to try a version of the encryption keys. */
export type KeyQuestion = Pick<TriedKeys, 'version' | 'archives'>;

/** The result of a check. */
export type StoreFinding =
  /** `notes`: warnings for the owner of a store that works. */
  | {
      readonly kind: 'ready';
      readonly location: string;
      readonly notes: readonly string[];
      readonly volume?: Volume;
      /** Set if this check has tried how the server behaves. */
      readonly trial?: StoreTrial | undefined;
      readonly sightings?: Sightings | undefined;
      readonly triedKeys?: TriedKeys | undefined;
      /** The count began no earlier than this. On the wall clock. */
      readonly lookedAt?: number | undefined;
      /** What the store holds, if it has been counted. */
      readonly contents?: Omit<Contents, 'pages'> & {
        /** Other namespaces with archives in the store, if this one has none. */
        readonly elsewhere?: readonly string[];
      };
    }
  | { readonly kind: 'claimMissing'; readonly claim: string; readonly isDeleted?: true }
  | { readonly kind: 'claimLost'; readonly claim: string }
  | { readonly kind: 'memberDisk'; readonly claim: string; readonly cluster: string }
  | { readonly kind: 'secretMissing'; readonly secret: string }
  | Extract<SecretVerdict, { readonly kind: 'secretKeyMissing' }>
  /** `remedy`: the command that allows the use of the Secret, if there is one. */
  | { readonly kind: 'secretRefused'; readonly secret: string; readonly why: string; readonly remedy?: string }
  /** The Job has no result yet. `stuck`: something keeps it from checking. */
  | { readonly kind: 'checking'; readonly message: string; readonly stuck?: boolean }
  /** The Job could not check the store, so nothing is known of it. */
  | { readonly kind: 'unseen'; readonly message: string }
  /** The store itself refuses. `code`: that of a StoreError. */
  | {
      readonly kind: 'refused';
      readonly code: string;
      readonly message: string;
      /** Without a key for new archives, the other keys can still be tried on this volume. */
      readonly volume?: Volume | undefined;
      readonly triedKeys?: TriedKeys | undefined;
    };

export type ReadyFinding = Extract<StoreFinding, { readonly kind: 'ready' }>;

export type StoreAction =
  | { readonly kind: 'status'; readonly status: RaftSnapshotStoreStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

/** How often a store is checked, in milliseconds. After each failure, the interval doubles from `first` on. */
export interface CheckPace {
  readonly working: number;
  readonly first: number;
  /** The longest interval while a snapshot or a restore waits for the store. */
  readonly awaited: number;
}

/** Policies take no snapshots until a check has shown that their store is back. */
const SLOWEST_MS = 300_000;
/** For checks by the operator itself. */
export const ownPace: CheckPace = { working: 300_000, first: 1_000, awaited: 120_000 };
/** For checks by a Job, each of which needs a pod. */
export const jobPace: CheckPace = { working: 21_600_000, first: 60_000, awaited: SLOWEST_MS };

/** How many checks in a row have left the store not ready, this one included. */
export const countFailures = (finding: StoreFinding, before = 0): number =>
  finding.kind === 'ready' && finding.trial?.fault !== 'Saves' ? 0 : before + 1;

export function nextLookMs(pace: CheckPace, failures: number, awaited: boolean): number {
  if (failures === 0) return pace.working;
  return backoffMs(pace.first, awaited ? pace.awaited : SLOWEST_MS, failures - 1);
}

/** From this pause on, the message names it. A time would grow old during a check, and where it is quoted. */
const WORTH_TELLING_MS = 60_000;

export function planStore(
  store: Live<RaftSnapshotStore>,
  finding: StoreFinding,
  /** The pause before the next check. */
  afterMs: number,
  now: Date,
): readonly StoreAction[] {
  const unprotected = finding.kind === 'ready' ? whyUnprotected(store) : undefined;
  const generation = store.metadata.generation;
  const { trial: earlier, reachedGeneration: _, ...untried } = store.status ?? {};
  // Another spec may name another server.
  const kept = store.status?.observedGeneration === generation ? earlier : undefined;
  const trial = (finding.kind === 'ready' && finding.trial) || kept;
  const found = unprotected ? no(SPEC_NOT_KNOWN, unprotected) : verdict(finding, store, trial);
  const { status, reason } = found;
  const message =
    status === 'False' && afterMs >= WORTH_TELLING_MS
      ? `${found.message.replace(/\.$/, '')}. The next check is within ${spanWords(afterMs)}, or as soon as the store or what it names changes`
      : found.message;
  const before = findCondition(store.status?.conditions, 'Ready');
  const cause = { reason, message: inShort(message) };
  const ready = { type: 'Ready', status, ...cause, observedGeneration: generation };
  const type = unprotected || isRefused(finding) ? 'Stalled' : 'Reconciling';
  const contents = finding.kind === 'ready' ? finding.contents : undefined;
  const wanted = keepReached(store, {
    ...untried,
    ...planSearch(store),
    ...(trial && { trial }),
    ...(contents ? { archives: archivesOf(contents, store) } : {}),
    observedGeneration: generation,
    conditions: setUnfinished(
      setCondition(store.status?.conditions, ready, now),
      status === 'True' ? undefined : { type, ...cause },
      generation,
      now,
    ) as NonNullable<RaftSnapshotStoreStatus['conditions']>,
  });
  const actions: StoreAction[] = [];
  if (!same(store.status, wanted)) actions.push({ kind: 'status', status: wanted });
  if (status !== 'Unknown' && (before?.status !== status || before.reason !== reason)) {
    const event =
      status === 'True'
        ? note('StoreReady', 'CheckStore', found.message)
        : warning('StoreUnavailable', 'CheckStore', found.message);
    actions.push({ kind: 'event', event });
  }
  return actions;
}

/** Changes grow all the time, also those of a cluster at rest. A smaller difference is not worth a write. */
const WORTH_WRITING = { share: 0.05, bytes: 64 * 1024 };

export function archivesOf(sums: Sums, { status }: RaftSnapshotStore): RaftSnapshotStoreStatus['archives'] {
  const shown = status?.archives?.changesBytes ?? 0;
  const { count, bytes, newest, changesBytes: found = shown } = sums;
  const isNear = Math.abs(found - shown) < Math.max(WORTH_WRITING.bytes, shown * WORTH_WRITING.share);
  const changesBytes = isNear && found > 0 && shown > 0 ? shown : found;
  return {
    count,
    bytes: bytes + changesBytes,
    size: formatSize(bytes + changesBytes),
    ...(changesBytes > 0 && { changesBytes, changesSize: formatSize(changesBytes) }),
    ...(newest ? { newestTime: timestamp(newest) } : {}),
  };
}

/** Whether the bucket or the volume is known not to exist, and so has no archive. */
export const isPlaceGone = (finding: StoreFinding): boolean =>
  finding.kind === 'claimMissing' ||
  finding.kind === 'claimLost' ||
  (finding.kind === 'refused' && finding.code === 'STORE_BUCKET_MISSING');

/** Whether this spec has ever led to its bucket or claim. Otherwise one that is not found may only be mistyped. */
export function hasReachedPlace(store: RaftSnapshotStore): boolean {
  const { metadata, spec, status } = store;
  if (status?.reachedGeneration !== undefined && status.reachedGeneration === metadata.generation) return true;
  // The operator finds a claim before it starts the Job. Only the Job finds a bucket.
  const isUnseen = spec.volume === undefined && findCondition(status?.conditions, 'Ready')?.reason === NOT_CHECKED;
  return !isUnseen && isReadable(asChecked(store));
}

/** Records that the place was reached, once the condition `Ready` no longer shows it. */
function keepReached(store: Live<RaftSnapshotStore>, status: RaftSnapshotStoreStatus): RaftSnapshotStoreStatus {
  const isHidden = hasReachedPlace(store) && !hasReachedPlace({ ...store, status });
  return isHidden ? { ...status, reachedGeneration: store.metadata.generation } : status;
}

const reasons: Readonly<Record<string, string>> = {
  STORE_BUCKET_MISSING: 'BucketNotFound',
  STORE_FOLDER_MISSING: 'FolderNotFound',
  STORE_FOLDER_TAKEN: 'FolderTaken',
  STORE_NOT_WRITABLE: 'NotWritable',
  STORE_ACCESS_DENIED: 'AccessDenied',
  STORE_UNREACHABLE: 'Unreachable',
  STORE_FULL: 'Full',
  STORE_ANSWER_INVALID: 'WrongServer',
  STORE_REDIRECTED: 'Redirected',
  STORE_SPEC_INVALID: 'InvalidSpec',
  STORE_KEY_ABSENT: 'EncryptionKeyNotFound',
};

/** Faults that can pass: a server may come back, retention makes room, and a Secret may still be created. */
const passing: ReadonlySet<string> = new Set(['STORE_UNREACHABLE', 'STORE_FULL', 'STORE_KEY_ABSENT']);

/** Whether a user must change something. A missing object may still be created. */
function isRefused(finding: StoreFinding): boolean {
  switch (finding.kind) {
    case 'ready':
    case 'checking':
    case 'unseen':
    case 'claimMissing':
    case 'secretMissing':
    case 'secretKeyMissing':
      return false;
    case 'refused':
      return finding.code in reasons && !passing.has(finding.code);
    default:
      return true;
  }
}

type Verdict = { readonly status: ConditionStatus } & Explanation;

function judgeReached({ location, notes }: ReadyFinding, trial: Partial<StoreTrial> = {}): Verdict {
  const fault = describeFault(trial);
  if (trial.fault === 'Saves') return no(TRIAL_FAILED, `${location}: ${fault}. Snapshots and restores try it anyway`);
  const hasRead = trial.ranges !== undefined;
  const standing = notes.filter((note) => !(hasRead && isNoteAboutReading(note)));
  const sentences = [`${location} can be used`, fault, ...standing, describeVersions(trial)];
  return { status: 'True', reason: 'Reachable', message: sentences.filter(Boolean).join('. ') };
}

function judgeReadOnly({ location, notes }: ReadyFinding): Verdict {
  const sentences = [`${location} can be read. With spec.readOnly, nothing is written or deleted there`, ...notes];
  return { status: 'True', reason: 'ReadOnly', message: sentences.join('. ') };
}

function verdict(finding: StoreFinding, store: RaftSnapshotStore, trial: StoreTrial | undefined): Verdict {
  const { spec } = store;
  const field = `spec.${placeOf(spec)}`;
  const units = findWrongUnits(spec.podTemplate);
  if (units?.isFatal) return no('WrongUnit', units.message);
  switch (finding.kind) {
    case 'ready': {
      const noted = units ? { ...finding, notes: [units.message, ...finding.notes] } : finding;
      return spec.readOnly ? judgeReadOnly(noted) : judgeReached(noted, trial);
    }
    case 'checking':
      return { status: 'Unknown', reason: finding.stuck ? NOT_CHECKED : 'Checking', message: finding.message };
    case 'unseen':
      return no(NOT_CHECKED, `${finding.message}. Snapshots and restores try it anyway`);
    case 'memberDisk':
      return no(
        'DiskOfMember',
        `spec.volume.claimName: PersistentVolumeClaim "${finding.claim}" is the disk of a member of RaftCluster "${finding.cluster}", which archives would fill: name a claim of the store's own`,
      );
    case 'secretRefused':
      return no(
        'SecretRefused',
        `${field}.credentialsSecret: the keys of Secret "${finding.secret}" are not sent to the store: ${finding.why}. ${
          finding.remedy === undefined
            ? 'Put the credentials of the store into a Secret of their own'
            : `If they are the credentials of the store: ${finding.remedy}`
        }`,
      );
    case 'claimMissing':
      return no(
        'ClaimNotFound',
        `spec.volume.claimName: PersistentVolumeClaim "${finding.claim}" ${
          finding.isDeleted
            ? 'is being deleted. To keep its archives, set persistentVolumeReclaimPolicy: Retain on its PersistentVolume now. Create the claim again once it is gone'
            : 'does not exist: create it'
        }, and the store becomes ready by itself`,
      );
    case 'claimLost':
      return no(
        'ClaimLost',
        `spec.volume.claimName: PersistentVolumeClaim "${finding.claim}" has lost its volume: restore the volume or name another claim`,
      );
    case 'secretMissing':
      return no(
        'SecretNotFound',
        `${field}.credentialsSecret.name: Secret "${finding.secret}" does not exist. Put it back from ${SAVED_SECRETS}, or create it. The store then becomes ready by itself`,
      );
    case 'secretKeyMissing':
      return no(
        'SecretKeyNotFound',
        `${field}.credentialsSecret: Secret "${finding.secret}" ${
          finding.field !== undefined
            ? `has no key ${finding.keys[0]}: add it, or name the one that it has in ${field}.credentialsSecret.${finding.field}`
            : `has none of the keys ${finding.keys.join(', ')}: add one of them`
        }`,
      );
    case 'refused':
      return no(
        reasons[finding.code] ?? 'CheckFailed',
        withFullStoreCure(withSecretName(store, finding.message), finding.code, {
          namespace: store.metadata.namespace,
          trial,
        }),
      );
  }
}

function no(reason: string, message: string) {
  return { status: 'False' as const, reason, message };
}

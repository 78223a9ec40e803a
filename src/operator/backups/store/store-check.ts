/**
 * Stores that a Job checks. A store without credentials is used with the identity of its Jobs' pods, which the operator
 * does not have and must not lend. Volumes are checked by a Job because the operator cannot mount them.
 */

import { createHash } from 'node:crypto';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, StoreTrial } from '../../../api/store.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import type { JobResult } from '../../../archives/contract/job-result.ts';
import type { RecentQuestion } from '../../../archives/stores/compare-listing.ts';
import {
  packBusy,
  packChoice,
  packKeys,
  packSizes,
  unpackChoice,
  unpacked,
  unpackKeys,
  unpackKeyTrial,
  unpackPresence,
} from '../../../archives/stores/packed-archives.ts';
import type { Job } from '../../../kube/kinds.ts';
import { controllerOf, type Key, type KubeObject, keyOf, type Live, ownedBy } from '../../../kube/objects.ts';
import type { JobManifest, JobSpec } from '../../../kube/shapes.ts';
import { jobManifest } from '../../resources/jobs/job-manifest.ts';
import { type JobState, readRequest } from '../../resources/jobs/job-state.ts';
import { FIND_ARCHIVES } from '../../resources/labels.ts';
import type { PodSettings } from '../../resources/pods/restricted.ts';
import type { Sightings } from './archive-marks.ts';
import { planSearch } from './earlier-search.ts';
import type { KeyQuestion, StoreFinding } from './store-plan.ts';
import { askStore } from './store-question.ts';

/** Time to pull the image, to find a node, and for the store to answer. */
const DEADLINE_SECONDS = 600;
/** The operator deletes the Job once it has read the result. This is for a Job whose result is never read. */
const KEEP_SECONDS = 3600;

const NAME_PREFIX = 'store-check-';

/** Raise it when the trial makes new requests, so that the results of earlier releases do not count. */
const TRIAL_EDITION = 2;

/**
 * Changes with the spec, with a request for a search, and with `versions`, which are those of the objects that the
 * store names.
 */
export function hashStore({ metadata, spec }: Live<RaftSnapshotStore>, versions: string): string {
  return createHash('sha256')
    .update(
      `${TRIAL_EDITION} ${metadata.uid} ${JSON.stringify(spec)}${versions}${metadata.annotations?.[FIND_ARCHIVES] ?? ''}`,
    )
    .digest('hex')
    .slice(0, 16);
}

/** Another spec is checked by another Job, and so are other certificates. `trust`: their version. */
export const checkName = (store: Live<RaftSnapshotStore>, trust: string): string =>
  NAME_PREFIX + hashStore(store, trust);

const hashIn = (name: string) => name.slice(NAME_PREFIX.length);

/** Whether a recorded trial still counts. A fault may have been fixed at the server, without a change of the store. */
export const isSettled = (trial: StoreTrial | undefined, id: string): boolean =>
  trial?.id === id && trial.fault === undefined;

/** Whether the Job of this name must also try how the server behaves. A volume has no server, and a trial writes. */
export const needsTrial = ({ spec, status }: RaftSnapshotStore, name: string): boolean =>
  spec.volume === undefined && !spec.readOnly && !isSettled(status?.trial, hashIn(name));

/** `snapshots`: those of this store. `keyQuestion`: set if the Job is to try the encryption keys. */
export function checkJob(
  store: Live<RaftSnapshotStore>,
  name: string,
  settings: PodSettings,
  snapshots: readonly Live<RaftSnapshot>[] = [],
  recent?: RecentQuestion,
  keyQuestion?: KeyQuestion,
): JobManifest {
  const { namespace, expected, busy = [], before } = askStore(store, snapshots, recent);
  const sizes = new Map(expected.map(({ key, sizeBytes }) => [key, sizeBytes]));
  const keys = [...sizes.keys()];
  const left = before && planSearch(store).earlierSearch?.left;
  const packed = packKeys(keys);
  const asked = unpackKeys(packed);
  // Only a Job that knows all records can tell which archives have none.
  const knowsAll = asked.length === keys.length;
  const unread = new Set(keyQuestion?.archives);
  const manifest = jobManifest({
    name,
    namespace: store.metadata.namespace ?? 'default',
    owner: ownedBy(store),
    cluster: '',
    component: 'snapshot',
    labels: {},
    request: {
      verb: 'check',
      prefix: `${namespace}/`,
      earlier: before && { than: before.toISOString(), oldest: left || undefined },
      ...(keys.length > 0 && { archives: packed, sizes: packSizes(asked.map((key) => sizes.get(key))) }),
      busy: busy.length === 0 ? undefined : packBusy(busy),
      ...(knowsAll && {
        createdAt: store.metadata.creationTimestamp,
        recent: recent && { store: recent.store, since: recent.since.toISOString() },
      }),
      trial: needsTrial(store, name) ? hashIn(name) : undefined,
      tryKeys: keyQuestion && { version: keyQuestion.version, tried: packChoice(asked, (key) => !unread.has(key)) },
    },
    store: store.spec,
    storeName: store.metadata.name,
    settings,
  });
  const limits: Partial<JobSpec> = {
    backoffLimit: 0,
    activeDeadlineSeconds: DEADLINE_SECONDS,
    ttlSecondsAfterFinished: KEEP_SECONDS,
  };
  return { ...manifest, spec: { ...manifest.spec, ...limits } };
}

/** The store that a Job checks. */
export function checkedStore(job: Live<KubeObject>): readonly Key[] {
  const owner = controllerOf(job);
  return owner?.kind === 'RaftSnapshotStore'
    ? [keyOf({ namespace: job.metadata.namespace ?? '', name: owner.name })]
    : [];
}

/** What the Job has found or, while it runs, what it waits for. Undefined if its result cannot be understood. */
export function readCheck(job: Live<Job>, state: JobState, location: string): StoreFinding | undefined {
  const { metadata } = job;
  const name = `Job "${metadata.name}"`;
  switch (state.kind) {
    case 'succeeded': {
      const request = readRequest(job, 'check');
      if (!request) return undefined;
      const { keyTrial, lacksKey, notes = [], trial, presence, contents } = state.result as JobResult<'check'>;
      // The request tells which archives the Job has looked for: the snapshots may be others by now.
      const keys = unpackKeys(request.archives ?? '');
      const lookedAt = Date.parse(metadata.creationTimestamp);
      const tried = readTriedKeys(keys, request, keyTrial);
      const triedKeys = tried && { ...tried, lookedAt };
      if (lacksKey !== undefined) return { kind: 'refused', code: 'STORE_KEY_ABSENT', message: lacksKey, triedKeys };
      return {
        kind: 'ready',
        triedKeys,
        location,
        notes,
        trial: trial && { ...trial, id: hashIn(metadata.name) },
        sightings: presence === undefined ? undefined : readSightings(keys, presence),
        contents: unpacked(contents),
        lookedAt,
      };
    }
    case 'lost':
      return { kind: 'ready', location, notes: [] };
    case 'failed':
      if (!state.code.startsWith('STORE_'))
        return { kind: 'unseen', message: `${name} could not check ${location}: ${state.message}` };
      return {
        kind: 'refused',
        code: state.code,
        message: `${state.message} (found by ${name}, which has the identity of this namespace's pods)`,
      };
    case 'starting':
      return {
        kind: 'checking',
        message: `${name} is about to check ${location}: ${state.obstacle ?? 'its pod starts'}`,
        stuck: state.obstacle !== undefined,
      };
    default:
      return { kind: 'checking', message: `${name} is checking ${location}` };
  }
}

function readSightings(keys: readonly string[], packed: string): Sightings | undefined {
  const presence = unpackPresence(packed);
  return keys.length === presence.length ? { keys, presence } : undefined;
}

function readTriedKeys(all: readonly string[], { tryKeys }: RequestOf<'check'>, packed = '') {
  const trial = unpackKeyTrial(packed);
  if (!trial || !tryKeys) return undefined;
  const skipped = unpackChoice(all, tryKeys.tried ?? '');
  return {
    version: tryKeys.version,
    entries: trial.entries,
    archives: all.filter((key) => !skipped.has(key)),
    results: trial.results.filter((_, at) => !skipped.has(all[at] ?? '')),
  };
}

/**
 * An object that runs once never runs again, even if its status is lost. The API server drops the status of objects
 * that are created again: from a backup, from saved YAML or in another Kubernetes cluster. So the end of the run is
 * kept in an annotation as well.
 */

import { Check } from 'typebox/schema';
import { type Condition, findCondition, setRun } from '../../../api/conditions.ts';
import { kinds } from '../../../api/kinds.ts';
import type { RunStatus } from '../../../api/scheduled.ts';
import { isObject } from '../../../base/is-object.ts';
import { parseJson } from '../../../base/parse-json.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { type KubeObject, keyOf, type Live, type ResourceType, refOf } from '../../../kube/objects.ts';
import type { Latest } from '../../runtime/latest.ts';
import { same } from '../../runtime/manifests.ts';
import { writeStatus } from '../../runtime/writes.ts';
import { BROUGHT_BACK, POLICY, SCHEDULED_AT } from '../labels.ts';

/** On records that have ended: the order that was carried out, and its final status, as JSON. */
export const OUTCOME = 'raftsman.dev/outcome';
/**
 * On runs of a policy: when the policy created them. If such an object is created again, this time is long before its
 * creation.
 */
export const MADE_AT = 'raftsman.dev/made-at';
/** An object that was created this soon after that time is certainly the original. */
const SAME_TIME_MS = 300_000;
/** An object that was created this much later is another one. In between it is unclear, since clocks may differ. */
const ANOTHER_TIME_MS = 2 * 3_600_000;
/** All annotations of an object together may take 256 KiB. */
const MAX_BYTES = 64 * 1024;

/** A RaftSnapshot, RaftRestore, RaftRecovery or RaftCompaction. */
export interface OnceRecord<S extends RunStatus = RunStatus> extends KubeObject {
  readonly spec: unknown;
  readonly status?: S;
}
type StatusOf<R extends OnceRecord> = NonNullable<R['status']>;

/** What is known of a record's run before anything else is checked. `write`: a status that still has to be written. */
export type RunPast<S> =
  /**
   * It has ended. If there is `write`, the spec has changed since, or the annotation is missing, or a condition that
   * only later versions write.
   */
  | { readonly kind: 'ended'; readonly write?: S }
  /** An earlier object of this name has ended: this one gets its status, and never runs. */
  | { readonly kind: 'returned'; readonly write: S };

/** Undefined: nothing proves that the record has run. A plan passes `write` to `writeRecord` and does nothing else. */
export function pastOf<R extends OnceRecord>(record: Live<R>): RunPast<StatusOf<R>> | undefined {
  const proven = provenOutcome(record);
  if (record.status?.completionTime === undefined) return proven && { kind: 'returned', write: proven };
  const status = withGeneration(record, withEnd(record.status));
  return { kind: 'ended', write: proven && same(status, record.status) ? undefined : status };
}

/** The status with all conditions of a run that has ended. Released versions wrote only `Complete`. */
function withEnd(status: RunStatus): RunStatus {
  const complete = findCondition(status.conditions, 'Complete');
  if (!complete) return status;
  const { type: _, lastTransitionTime, ...fields } = complete;
  const conditions = setRun(status.conditions, fields, true, new Date(lastTransitionTime));
  return { ...status, conditions: [...conditions] };
}

export const isInProgress = ({ status }: { readonly status?: Pick<RunStatus, 'startTime' | 'completionTime'> }) =>
  status?.startTime !== undefined && status.completionTime === undefined;

/**
 * Whether a snapshot or restore is reading data, so that these must stay. While Kubernetes refuses its Job it reads
 * nothing, and may wait for days.
 */
export function isReading({ metadata, status }: KubeObject & { readonly status?: RunStatus }): boolean {
  if (!isInProgress({ status }) || metadata.deletionTimestamp) return false;
  return findCondition(status?.conditions, 'Complete')?.reason !== 'JobRefused';
}

/** The final status that a record's annotation proves, as of the record's generation now. */
export function provenOutcome<R extends OnceRecord>(record: Live<R>): StatusOf<R> | undefined {
  const kept = readOutcome(record);
  if (!kept || !same(kept.order, orderOf(record))) return undefined;
  return withGeneration(record, withEnd(kept.status));
}

/** The end of a run holds for every later generation. Tools that wait take an older one for work in progress. */
function withGeneration<R extends OnceRecord>(record: Live<R>, status: RunStatus): StatusOf<R> {
  const observedGeneration = record.metadata.generation;
  if (observedGeneration === undefined) return status as StatusOf<R>;
  const conditions = status.conditions?.map((condition): Condition => ({ ...condition, observedGeneration }));
  return { ...status, observedGeneration, conditions } as StatusOf<R>;
}

/**
 * Why a record that has not begun, and proves nothing, may have run before its object was created again; undefined if
 * nothing suggests it. If it has the outcome of another order, a user has copied that record to make a new one.
 */
export function mayHaveRun(record: Live<OnceRecord>): string | undefined {
  if (record.status?.startTime !== undefined || readOutcome(record)) return undefined;
  const { labels, annotations } = record.metadata;
  if (annotations?.[OUTCOME] !== undefined) return `its annotation ${OUTCOME} cannot be read`;
  const backup = labels?.[BROUGHT_BACK];
  if (backup !== undefined) return `its label ${BROUGHT_BACK} says that it was restored from a backup (${backup})`;
  if (isAsMade(record) === false) return 'it was created again after its policy had created it';
  return undefined;
}

/**
 * Whether this is the very object that a policy created, and not a copy that was created later. Undefined: no policy
 * created it, or it is unclear.
 */
export function isAsMade({ metadata }: Live<OnceRecord>): boolean | undefined {
  const { labels, annotations, creationTimestamp } = metadata;
  // Released versions wrote only the scheduled time. A run that makes up for a missed one is created later than that.
  const made = Date.parse(annotations?.[MADE_AT] ?? annotations?.[SCHEDULED_AT] ?? '');
  if (labels?.[POLICY] === undefined || Number.isNaN(made)) return undefined;
  const laterMs = Date.parse(creationTimestamp) - made;
  if (laterMs < SAME_TIME_MS) return true;
  return laterMs > ANOTHER_TIME_MS ? false : undefined;
}

/**
 * The only function that writes the status of a record. The end of its run goes into the annotation first. If the
 * operator is stopped between the two writes, it finds the end there.
 */
export async function writeRecord<R extends OnceRecord>(
  client: KubeClient,
  type: ResourceType<R>,
  latest: Latest<R>,
  record: Live<R>,
  status: StatusOf<R>,
): Promise<Live<R>> {
  let current = record;
  const { deletionTimestamp, resourceVersion } = record.metadata;
  if (status.completionTime !== undefined && deletionTimestamp === undefined && !provenOutcome(record)) {
    const metadata = { resourceVersion, annotations: { [OUTCOME]: outcomeOf(record, status) } };
    current = await client.patch<R>(type, refOf(keyOf(record)), { metadata });
    latest.wrote(current);
    if (same(status, current.status)) return current;
  }
  return writeStatus(client, type, latest, current, status);
}

/** The annotation's value. */
export function outcomeOf(record: OnceRecord, status: RunStatus): string {
  const order = orderOf(record);
  for (let max = 4096; ; max = Math.floor(max / 2)) {
    const text = JSON.stringify({ ...order, status }, (field, value: unknown) =>
      (field === 'message' || field === 'history') && typeof value === 'string' ? value.slice(0, max) : value,
    );
    if (Buffer.byteLength(text) <= MAX_BYTES || max === 0) return text;
  }
}

interface Order {
  readonly kind: string;
  readonly name: string;
  /** What the order is about, where from and where to. If any of that differs, it is another order of the same name. */
  readonly about: Readonly<Record<string, unknown>>;
}

interface Outcome {
  readonly order: Order;
  readonly status: RunStatus;
}

/** Only names, and not the whole spec: later versions add defaults to that. */
function orderOf({ kind, metadata, spec }: OnceRecord): Order {
  const { clusterName, storeName, copyOf, source, target } = spec as {
    readonly clusterName?: string;
    readonly storeName?: string;
    readonly copyOf?: string;
    readonly source?: {
      snapshotName?: string;
      archive?: { storeName: string; key: string };
      newest?: object;
      moment?: object;
      undoOf?: string;
    };
    readonly target?: { newCluster?: { name: string }; cluster?: { name: string }; keys?: object; objects?: object };
  };
  const { snapshotName, archive, newest, moment } = source ?? {};
  const about = {
    clusterName,
    storeName: storeName ?? archive?.storeName,
    snapshotName,
    copyOf,
    key: archive?.key,
    newest,
    moment,
    newCluster: (target?.cluster ?? target?.keys ?? target?.objects) ? undefined : target?.newCluster?.name,
    cluster: target?.cluster?.name,
    keys: target?.keys,
    objects: target?.objects,
    undoOf: source?.undoOf,
  };
  return { kind, name: metadata.name, about };
}

/** Undefined unless the annotation is a complete, final status of this kind: users can write anything there. */
function readOutcome({ kind, metadata }: OnceRecord): Outcome | undefined {
  const text = metadata.annotations?.[OUTCOME];
  const value = parseJson(text);
  if (!isObject(value)) return undefined;
  const { kind: itsKind, name, about, status } = value;
  const definition = kinds.find((other) => other.kind === kind);
  if (itsKind !== kind || typeof name !== 'string' || !isObject(about) || !definition) return undefined;
  if (!isObject(status) || !Check(definition.status, status)) return undefined;
  const run = status as RunStatus;
  if (run.completionTime === undefined || !findCondition(run.conditions, 'Complete')) return undefined;
  return { order: { kind, name, about }, status: run };
}

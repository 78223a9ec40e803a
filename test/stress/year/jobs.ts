/** Stands in for the controller of snapshots and its Jobs, which take no time here. */

import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { describeRecord } from '../../../src/operator/backups/snapshot/describe-record.ts';
import { deleteJob, noteJob, readNotes } from '../../../src/operator/backups/snapshot/snapshot-jobs.ts';
import { enterRecords, needsArchiveCheck } from '../../../src/operator/backups/store/record-ledger.ts';
import { isArchiveKept, keyOfArchive, ownsArchive } from '../../../src/operator/resources/backups/archive-ownership.ts';
import { isMarkedMissing } from '../../../src/operator/resources/backups/restorable.ts';
import { provenOutcome } from '../../../src/operator/resources/conditions/outcome.ts';
import { readRequest } from '../../../src/operator/resources/jobs/job-state.ts';
import { EXPIRED, INTERIM, POLICY } from '../../../src/operator/resources/labels.ts';
import { asDeletedIfExpired, losesArchive } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { isUsable } from '../../../src/operator/resources/stores/store-readiness.ts';
import { condition, settings } from '../../operator/resources/objects.ts';
import { noteCount } from './lost-data.ts';
import type { ModelStore } from './model-store.ts';
import { BYTES, type State, Violation } from './state.ts';

export function createRecord(state: State, manifest: RaftSnapshot): void {
  const metadata = { ...manifest.metadata, uid: state.makeId(), creationTimestamp: state.time };
  if (!state.records.has(metadata.name))
    state.records.set(metadata.name, { ...manifest, metadata } as Live<RaftSnapshot>);
}

export function deleteRecord({ records, time }: State, name: string): void {
  const one = records.get(name)!;
  records.set(name, { ...one, metadata: { ...one.metadata, deletionTimestamp: time } });
}

/** As retention does, or a user who marks it. */
export function expireRecord(state: State, name: string): void {
  const one = state.records.get(name)!;
  const annotations = { ...one.metadata.annotations, [EXPIRED]: state.time };
  state.records.set(
    name,
    asDeletedIfExpired({ ...one, metadata: { ...one.metadata, annotations } }, Date.parse(state.time)),
  );
}

/** Returns whether a record has changed. */
export function runJobs(state: State): boolean {
  keepLedgers(state);
  noteDamage(state);
  noteKept(state);
  const results = state.snapshots.map((one) =>
    one.metadata.deletionTimestamp ? remove(state, one) : !one.status?.completionTime && save(state, one),
  );
  return results.includes(true);
}

export function keepLedgers({ stores, snapshots, date }: State): void {
  for (const store of stores) {
    const own = snapshots.filter(({ spec }) => spec.storeName === store.name);
    const records = enterRecords(store.resource, own, date, store.comparedUntil);
    store.resource = { ...store.resource, status: { ...store.resource.status, records } };
  }
}

function noteKept({ home, snapshots, records }: State): void {
  for (const snapshot of snapshots.filter((one) => isArchiveKept(one) && !one.status?.kept)) {
    const archive = home.archives.find(({ key }) => key === snapshot.status?.key);
    const { kept } = readNotes(noteJob({ snapshot, settings } as never, home.resource) as never)!;
    if (archive) home.objects.set(archive.key, { ...archive, kept });
    records.set(snapshot.metadata.name, { ...snapshot, status: { ...snapshot.status, kept } });
  }
}

/** Writes what the real Job would be told to note. */
function noteDamage({ home, snapshots }: State): void {
  for (const one of home.archives.filter(({ isBroken, damaged }) => isBroken && !damaged)) {
    const snapshot = snapshots.find(({ status }) => status?.key === one.key);
    const job = snapshot && noteJob({ snapshot, settings } as never, home.resource);
    if (job) home.objects.set(one.key, { ...one, damaged: readNotes(job as never)!.damaged });
  }
}

function remove(state: State, record: Live<RaftSnapshot>): boolean {
  const { metadata, spec, status: { key = '' } = {} } = record;
  const store = state.findStore(spec.storeName);
  if (deletesArchive(store, record)) {
    if (state.kept.has(key) && store.objects.has(key)) throw new Violation(`kept: the operator deletes ${key}`);
    if (state.left.has(key)) throw new Violation(`left: deleting a RaftSnapshot deletes ${key}`);
    if (!store.delete(key, state.now)) return false;
  }
  state.tell(`${metadata.name} is deleted`);
  return state.records.delete(metadata.name);
}

function deletesArchive({ resource, archives }: ModelStore, snapshot: Live<RaftSnapshot>): boolean {
  if (!losesArchive(snapshot)) return false;
  if (isMarkedMissing(snapshot) || isArchiveKept(snapshot) || needsArchiveCheck(resource, snapshot)) return false;
  if (!ownsArchive(snapshot, resource)) return false;
  const isNoted = archives.some(({ key, kept }) => kept && key === snapshot.status?.key);
  return (
    !isNoted || readRequest(deleteJob({ snapshot, settings } as never, resource) as never, 'delete')!.alsoKept === true
  );
}

function save(state: State, record: Live<RaftSnapshot>): boolean {
  const { metadata, spec } = record;
  const status = provenOutcome(record);
  if (status) {
    state.records.set(metadata.name, { ...record, status });
    return true;
  }
  const { home, now, time } = state;
  const store = state.findStore(spec.storeName);
  if (!isUsable(store.resource) || (spec.copyOf && home.isAway)) return false;
  const descent = { since: state.createdAt, isRestored: state.restores > 0 };
  const source = spec.copyOf
    ? home.archives.find(
        ({ key, isCold, isBroken, lacksKey }) =>
          !isCold && !isBroken && !lacksKey && key === state.records.get(spec.copyOf!)?.status?.key,
      )
    : { clusterId: state.clusterId, revision: state.revision, takenAt: now, keys: state.keys, descent };
  const object = { key: keyOfArchive(record), sizeBytes: BYTES.archive };
  const lockedUntil = now + (spec.lockDays ?? 0) * DAY_MS;
  const note = {
    ...describeRecord({ snapshot: record, first: state.records.get(spec.copyOf ?? ''), settings }, store.resource),
    ...(spec.lockDays && { lockedUntil: timestamp(new Date(lockedUntil)) }),
  };
  const failureCode = source
    ? store.put({ ...source, ...object, record: note, kept: undefined, lockedUntil, modifiedAt: state.date })
    : 'STORE_KEY_MISSING';
  const outcome = failureCode
    ? { failureCode, conditions: [condition('Complete', 'False', 'Failed', failureCode)] }
    : {
        ...object,
        clusterId: source!.clusterId,
        revision: source!.revision,
        keys: source!.keys,
        ...(spec.lockDays && { lockedUntil: timestamp(new Date(lockedUntil)) }),
        conditions: [condition('Complete', 'True', 'Succeeded')],
      };
  state.records.set(metadata.name, { ...record, status: { startTime: time, completionTime: time, ...outcome } });
  if (!failureCode && metadata.labels?.[POLICY]) noteCount(state, metadata.name);
  const kind = metadata.annotations?.[INTERIM] ? ' (interim)' : '';
  state.tell(
    `${metadata.name}${kind} ${failureCode ? `fails with ${failureCode}` : `has revision ${source!.revision}`}`,
  );
  return true;
}

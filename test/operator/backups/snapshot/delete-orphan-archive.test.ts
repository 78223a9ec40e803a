/** In the operator's own namespace snapshots have no finalizer. Their archives are deleted afterwards. */

import { beforeEach, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import type { KubeObject, Live } from '../../../../src/kube/objects.ts';
import { Departed } from '../../../../src/operator/backups/snapshot/delete-orphan-archive.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import type { Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { ARCHIVE_FINALIZER } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { namespaceIsTerminating } from '../../../kube/terminating.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  clusterOf,
  formedStatus,
  jobOf,
  jobPod,
  now,
  ownerOf,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const key = 'default/c/n-uid-of-n.snap';
const home = { ...settings, operatorNamespace: 'default' };
const wanted = { deletionPolicy: 'Delete' };
const taken = (status = { key }, more = {}) => snapshotOf('n', wanted, status, more);

let departed: Departed;
let changed: (before: Live<RaftSnapshot> | undefined, after?: Live<RaftSnapshot>, isWitnessed?: boolean) => void;
let ending: Error | undefined;
let created: KubeObject[];
let refusal: Error | undefined;
let store: ReturnType<typeof storeOf> | undefined;
let pods: readonly Live[];
let copies: readonly Live[];

function deps(operatorNamespace = 'default'): Dependencies {
  const subscribe = (listener: typeof changed) => {
    changed = (before, after, isWitnessed = after === undefined) => listener(before, after, isWitnessed);
    return () => {};
  };
  return fakeDependencies({
    client: {
      create: async (_: unknown, object: KubeObject, options?: { dryRun?: boolean }) => {
        if (options?.dryRun) throw ending ?? new ApiError('POST', 422, { reason: 'Invalid' });
        if (refusal) throw refusal;
        created.push(object);
        return object;
      },
    },
    views: {
      snapshots: { byIndex: () => copies, get: () => undefined, cache: { subscribe } },
      stores: { get: () => store },
      pods: { byIndex: () => pods },
    },
    settings: { ...settings, operatorNamespace },
  });
}
const log = { info: () => {}, warn: () => {} } as never;
const tend = () => departed.tend('default/n', log);

beforeEach(() => {
  departed = new Departed(deps());
  created = [];
  refusal = undefined;
  ending = undefined;
  store = storeOf();
  pods = [];
  copies = [];
});

test('a snapshot there has no finalizer, and one of a released version loses its own', () => {
  const observed = { cluster: clusterOf('c', {}, formedStatus), store: storeOf(), jobs: [], pods: [], settings: home };
  const kinds = (snapshot: Live<RaftSnapshot>, more = {}) =>
    planSnapshot({ ...observed, snapshot, ...more }, now).actions.map(({ kind }) => kind);
  expect(kinds(snapshotOf('n', wanted))).toEqual(['status', 'createJob', 'event']);
  expect(kinds(snapshotOf('n', wanted), { settings })).toContain('addFinalizer');
  const old = snapshotOf('n', wanted, { key, completionTime: 'x' }, { finalizers: [ARCHIVE_FINALIZER] });
  expect(kinds(old)).toEqual(['status', 'removeFinalizer']);
  expect(kinds(old, { settings })).toEqual(['status']);
});

test('once it is deleted, one Job deletes its archive, and expires', async () => {
  changed(taken());
  await tend();
  await tend();
  expect(created).toHaveLength(1);
  expect(created[0]).toMatchObject({
    metadata: { name: 'n-delete', ownerReferences: [{ kind: 'RaftSnapshotStore' }] },
    spec: { ttlSecondsAfterFinished: 600 },
  });
  expect(findRequest(created)).toEqual({ verb: 'delete', key });
});

test.each([
  ['is still there', () => changed(taken(), taken())],
  ['keeps its archive', () => changed(snapshotOf('n', {}, { key }))],
  ['a policy has taken', () => changed(taken({ key }, { labels: { 'raftsman.dev/policy': 'p' } }))],
  ['did not write it', () => changed(taken({ key: 'default/c/n-01234567.snap' }))],
  ['is only missing from a list, as after a restore of Kubernetes', () => changed(taken(), undefined, false)],
  ['a user has marked', () => changed(taken({ key }, { annotations: { 'raftsman.dev/keep-archive': 'true' } }))],
  ['had a finalizer, which was handled', () => changed(taken({ key }, { finalizers: [ARCHIVE_FINALIZER] }))],
])('nothing is deleted for one that %s', async (_, happens) => {
  happens();
  await tend();
  expect(created).toEqual([]);
});

test.each([
  ['its namespace was ending', namespaceIsTerminating],
  [
    'its CRD was ending',
    new ApiError('POST', 405, { message: 'create not allowed while custom resource definition is terminating' }),
  ],
  ['its CRD was gone', new ApiError('POST', 404, { reason: 'NotFound' })],
  ['the Role was gone', new ApiError('POST', 403, { reason: 'Forbidden' })],
  ['Kubernetes did not answer', new Error('timeout')],
])('B4: nor if %s then, although all is there again now', async (_, answer) => {
  ending = answer;
  changed(taken());
  ending = undefined;
  await tend();
  expect(created).toEqual([]);
});

test('with a finalizer, the deletion waits for a clear answer, and a mark lets the archive stay', () => {
  const observed = { store: storeOf(), jobs: [], pods: [], settings };
  const held = { finalizers: [ARCHIVE_FINALIZER], deletionTimestamp: now.toISOString() };
  const kinds = (more: object, mayBeEnding?: string) =>
    planSnapshot({ ...observed, snapshot: taken({ key }, { ...held, ...more }), mayBeEnding }, now).actions.map(
      ({ kind }) => kind,
    );
  expect(kinds({})).toEqual(['createJob']);
  expect(kinds({}, 'no answer')).toEqual(['status', 'event']);
  expect(kinds({ annotations: { 'raftsman.dev/keep-archive': 'true' } })).toEqual(['removeFinalizer']);
});

test('nor in another namespace, where a user removed the finalizer', async () => {
  departed = new Departed(deps('raftsman'));
  changed(taken());
  await tend();
  expect(created).toEqual([]);
});

test('waits for a pod that still writes', async () => {
  changed(taken());
  pods = [jobPod(jobOf('n-save', ownerOf('RaftSnapshot', 'n')), { phase: 'Running' })];
  expect(await tend()).toEqual({ requeueAfterMs: 60_000 });
  pods = [];
  await tend();
  expect(created).toHaveLength(1);
});

test('and for a copy that still reads', async () => {
  const startTime = '2026-11-22T02:13:00Z';
  changed(taken());
  copies = [snapshotOf('copy', { copyOf: 'n' }, { startTime })];
  expect(await tend()).toEqual({ requeueAfterMs: 60_000 });
  copies = [snapshotOf('copy', { copyOf: 'n' }, { startTime, completionTime: startTime })];
  await tend();
  expect(created).toHaveLength(1);
});

test('when the store or the namespace is deleted too, the archive stays, and nothing is tried again', async () => {
  changed(taken());
  store = undefined;
  expect(await tend()).toEqual({});
  changed(taken());
  store = storeOf();
  refusal = new ApiError('POST jobs', 403, { reason: 'Forbidden', message: 'the namespace is being terminated' });
  expect(await tend()).toEqual({});
  refusal = undefined;
  expect(await tend()).toEqual({});
  expect(created).toEqual([]);
});

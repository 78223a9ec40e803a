import { expect, test } from '@jest/globals';
import type { Job, Pod } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { nameServer, needsServer, storeBehind } from '../../../src/operator/archive-server/archive-server.ts';
import {
  makeServerJob,
  makeServerPolicy,
  makeServerService,
} from '../../../src/operator/archive-server/server-objects.ts';
import { planServer } from '../../../src/operator/archive-server/server-plan.ts';
import { actOnServer } from '../../../src/operator/archive-server/server-writes.ts';
import { storeEnvironment, storeVolumes } from '../../../src/operator/resources/stores/store-access.ts';
import { fakeDependencies } from '../resources/fake-dependencies.ts';
import { expectGolden } from '../resources/golden.ts';
import {
  clusterOf,
  endedPod,
  failedJob,
  jobPod,
  meta,
  now,
  restoreOf,
  settings,
  storeOf,
} from '../resources/objects.ts';

const store = storeOf('s', true, {
  volume: { claimName: 'archives', path: 'raftsman' },
  encryption: { secretName: 'keys' },
});
const archive = { key: 'default/c/n.snap', changes: 'default.changes/c/cafe/', until: 40 };
const served = { owner: restoreOf({ snapshotName: 'n' }), cluster: clusterOf(), store, archive };
const server = { ...served, name: nameServer(served) };
const manifest = makeServerJob(server, settings);
const jobWith = (status: Job['status'] = {}, more: object = {}) =>
  ({ ...manifest, metadata: { ...manifest.metadata, ...meta(server.name, more) }, status }) as Live<Job>;
const job = jobWith();
const running = (ready: string) => jobPod(job, { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] });
const failure = (permanent: boolean) => JSON.stringify({ error: { code: 'X', message: 'no such file', permanent } });
const unplaced = jobPod(job, {
  phase: 'Pending',
  conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no room' }],
});

test('the objects of a server, and what members get in place of the claim', () => {
  const behind = storeBehind(server.name, store);
  const ofMembers = {
    env: [...storeEnvironment(behind, true), ...behind.podTemplate!.env!],
    volumes: storeVolumes(behind),
  };
  expectGolden('archive-server.yaml', [manifest, makeServerService(server), makeServerPolicy(server), ofMembers]);
  expect(manifest.spec.template.spec?.volumes?.flatMap(({ secret }) => secret?.secretName ?? [])).toEqual([
    server.name,
  ]);
});

test.each([
  [undefined, true],
  ['ReadWriteOnce', true],
  ['ReadWriteOncePod', true],
  ['ReadWriteMany', false],
] as const)('a claim that is %s needs a server: %s', (accessMode, isNeeded) => {
  expect(needsServer({ ...store, status: { accessMode } })).toBe(isNeeded);
  expect(needsServer({ ...storeOf(), status: { accessMode } })).toBe(false);
});

test.each<[string, readonly Live<Job>[], readonly Live<Pod>[], string[], RegExp | undefined]>([
  ['there is no Job', [], [], ['createServer'], /is starting$/],
  ['its port is not open yet', [job], [running('False')], ['createServer'], /is starting$/],
  ['it serves', [job], [running('True')], ['createServer'], undefined],
  [
    'only the pod of an earlier Job is ready',
    [jobWith({}, { uid: 'later' })],
    [running('True')],
    ['createServer'],
    /is starting$/,
  ],
  ['no node fits', [job], [unplaced], ['createServer'], /does not start: .*no room.*spec\.podTemplate/],
  ['its settings have changed since', [jobWith({}, { annotations: {} })], [unplaced], ['deleteServer'], /is starting$/],
  ['its deadline has passed', [jobWith(failedJob('DeadlineExceeded'))], [], ['deleteServer'], /is starting$/],
  ['it lacks the archive', [jobWith(failedJob())], [endedPod(job, failure(true), 3)], [], /has failed: no such file$/],
])('if %s', (_, jobs, pods, kinds, words) => {
  const { actions, wait } = planServer({ jobs, pods, settings }, server, now);
  expect(actions.map(({ kind }) => kind)).toEqual(kinds);
  expect(wait?.message).toEqual(words && expect.stringMatching(words));
});

test('a refusal of Kubernetes is quoted', () => {
  const { wait } = planServer({ jobs: [], pods: [], settings, refused: 'exceeded quota: services' }, server, now);
  expect(wait).toMatchObject({ isRefused: true, message: expect.stringContaining('exceeded quota: services') });
});

test('each server gets a token and a CA of its own, before its Job', async () => {
  const created: { kind: string; data?: Record<string, string> }[] = [];
  const create = async (_: unknown, object: { kind: string }) => created.push(object) && object;
  const fresh = () => fakeDependencies({ client: { create, find: async () => undefined } });
  const action = { kind: 'createServer', server, job: manifest } as const;
  for (let round = 0; round < 2; round++)
    await actOnServer(fresh(), server.owner, action, new AbortController().signal);
  expect(created.slice(0, 4).map(({ kind }) => kind)).toEqual(['Secret', 'Service', 'NetworkPolicy', 'Job']);
  const values = created.flatMap(({ data = {} }) => Object.values(data));
  expect(new Set(values).size).toBe(8);
});

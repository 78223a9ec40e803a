/**
 * Registers a third engine that resembles neither of the two others. The operator plans its clusters without any code
 * of its own for that engine.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, expect, test } from '@jest/globals';
import { engines, openEngine, type Registration } from '../../src/engines/register.ts';
import type { Manifest } from '../../src/kube/objects.ts';
import { saveJob } from '../../src/operator/backups/snapshot/snapshot-jobs.ts';
import type { ClusterObserved } from '../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../src/operator/clusters/managed/cluster-plan.ts';
import type { MemberViews } from '../../src/operator/clusters/managed/members/cluster-members.ts';
import { clientUrl } from '../../src/operator/resources/clients/client-urls.ts';
import { type Look, look, running } from '../operator/clusters/managed/scene.ts';
import { now, settings, snapshotOf, storeOf } from '../operator/resources/objects.ts';
import { tallyProfile } from './tally/profile.ts';
import { TallyEngine, type TallyMember } from './tally/tally.ts';

const registration: Registration = { profile: tallyProfile, open: () => new TallyEngine() };
Object.assign(engines, { Tally: registration });

const tally = (engine: object = {}) => ({ engine: { type: 'Tally', ...engine } });
const addressOf = (ordinal: number) => `c-${ordinal}.c-peers.default.svc:7002`;

const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) server.close();
});

/** Starts a member that serves. `asked` gets the members that it was asked to add. */
async function serve(ordinal: number, asked: string[] = []): Promise<string> {
  const member: TallyMember = {
    id: `${ordinal}a`,
    election: 'cafe',
    chair: '0a',
    round: 2,
    votes: 10,
    release: 'r12',
    voters: [0, 1, 2].map((each) => [`${each}a`, addressOf(each)]),
  };
  const server = createServer(async (request, response) => {
    const address = Buffer.concat(await request.toArray()).toString();
    if (request.method === 'POST') asked.push(address);
    const voters = request.method === 'POST' ? [...member.voters, ['3a', address]] : member.voters;
    response.end(JSON.stringify({ ...member, voters }));
  }).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Observes a cluster whose members answer by the calls of their engine. */
async function answering(given: Look): Promise<ClusterObserved> {
  const engine = openEngine('Tally');
  const views: MemberViews = new Map(
    await Promise.all(
      [0, 1, 2].map(async (ordinal) => {
        const status = await engine.status({ url: await serve(ordinal) });
        return [`c-${ordinal}`, { failures: 0, status }] as const;
      }),
    ),
  );
  return running({ ...given, views });
}

function planned(observed: ClusterObserved) {
  const { actions } = planCluster(observed, now);
  return {
    objects: actions.flatMap((action) => (action.kind === 'apply' ? [action.object] : [])),
    status: actions.find((action) => action.kind === 'status')?.status,
    step: actions.find((action) => action.kind === 'step')?.step,
  };
}

const numbersOf = (ports: readonly { readonly port: number }[] = []) => ports.map(({ port }) => port);

test('all objects for its clusters have its own ports and flags, and none of etcd', () => {
  const { objects } = planned(look({ spec: tally() }));
  const named = (kind: string, name: string) =>
    objects.find((object) => object.kind === kind && object.metadata.name === name) as Manifest & {
      readonly data: unknown;
      readonly spec: {
        readonly ports: { port: number }[];
        readonly ingress: { ports: { port: number }[] }[];
        readonly template: { readonly spec: { readonly containers: object[] } };
      };
    };
  expect(named('ConfigMap', 'c-config').data).toEqual({
    phase: 'founding',
    voters: [0, 1, 2].map(addressOf).join(' '),
    newcomers: '',
  });
  expect(numbersOf(named('Service', 'c-peers').spec.ports)).toEqual([7001, 7002, 7003]);
  expect(numbersOf(named('Service', 'c-client').spec.ports)).toEqual([7001]);
  expect(named('NetworkPolicy', 'c').spec.ingress.flatMap(({ ports }) => numbersOf(ports))).toEqual([7002, 7001, 7003]);
  expect(named('StatefulSet', 'c').spec.template.spec.containers).toMatchObject([
    {
      image: 'registry.example/tally:r12',
      args: ['-at=$(POD_NAME).c-peers.default.svc:7002', '-election=default-c-uid-of-c', '-plain'],
      ports: [{ containerPort: 7001 }, { containerPort: 7002 }, { containerPort: 7003 }],
    },
  ]);
  expect(JSON.stringify(objects)).not.toMatch(/etcd|initial-|embedded|23(79|80|81)/i);
});

test('its members are known by their answers, and a new one gets an address in their own form', async () => {
  const { status, step, objects } = planned(await answering({ spec: { ...tally(), replicas: 4 } }));
  expect(status).toMatchObject({ leader: 'c-0', version: 'r12', clusterId: 'cafe', term: 2 });
  expect(step).toMatchObject({ kind: 'addMember', member: 'c-3', peerUrl: `tally://${addressOf(3)}` });
  const data = { voters: [0, 1, 2, 3].map(addressOf).join(' '), newcomers: 'c-3' };
  expect(objects).toContainEqual(expect.objectContaining({ kind: 'ConfigMap', data: { phase: 'voting', ...data } }));
  const asked: string[] = [];
  const endpoint = { url: await serve(0, asked) };
  await openEngine('Tally').addMember([endpoint], { peerUrls: [`tally://${addressOf(3)}`], learner: true });
  expect(asked).toEqual([addressOf(3)]);
});

test('its own rules decide which version may follow which', async () => {
  const reasonOf = async (engine: object) => {
    const observed = await answering({ spec: tally() });
    const { cluster } = look({ spec: tally(engine), status: observed.cluster.status });
    const { status } = planned({ ...observed, cluster });
    return status?.conditions?.find(({ type }) => type === 'Progressing')?.message;
  };
  expect(await reasonOf({ version: 'r14' })).toContain(
    'Tally takes one release after the other: r12 becomes r13, and no r14',
  );
  expect(await reasonOf({ version: '3.6.1' })).toContain('"3.6.1" is no release: write it as r12');
  expect(await reasonOf({ version: 'r13' })).not.toContain('release');
  expect(await reasonOf({ image: 'mine/tally:r14' })).toContain('and no r14');
});

test('members without TLS are recognized by its own flag', () => {
  const observed = running({ spec: tally() });
  const { cluster } = look({ spec: { ...tally(), tls: { mode: 'Managed' } }, status: observed.cluster.status });
  const { status } = planned({ ...observed, cluster });
  expect(JSON.stringify(status)).toContain('PlainTextMembers');
});

test('the operator and Jobs reach its members at their own port', () => {
  const { cluster } = look({ spec: tally() });
  expect(clientUrl(cluster, '10.0.0.1')).toBe('http://10.0.0.1:7001');
  expect(clientUrl(cluster, 'fd00::1')).toBe('http://[fd00::1]:7001');
  const job = saveJob({ snapshot: snapshotOf(), cluster, jobs: [], pods: [], settings }, storeOf());
  expect(JSON.parse(job.spec.template.spec!.containers[0]!.args![2]!)).toMatchObject({
    endpoints: expect.arrayContaining(['http://c-0.c-peers.default.svc:7001']),
    engine: 'Tally',
  });
});

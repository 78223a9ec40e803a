/**
 * Whatever the operator cannot see, and whatever fails at the same time, it never takes down more members than the
 * quorum allows. Plans are made from what it sees, and their steps meet the members' present answers. Below that is the
 * real state of the members.
 */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RaftCluster } from '../../../../../src/api/cluster.ts';
import { findCondition } from '../../../../../src/api/conditions.ts';
import { EngineError } from '../../../../../src/base/engine-error.ts';
import type { Engine, MemberStatus } from '../../../../../src/engines/engine.ts';
import type { Pod } from '../../../../../src/kube/kinds.ts';
import { keyOf, type Live } from '../../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { type ClusterAction, planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import type { ClusterStep } from '../../../../../src/operator/clusters/managed/cluster-step.ts';
import type { MemberView } from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { performStep } from '../../../../../src/operator/clusters/managed/perform-step.ts';
import type { Dependencies } from '../../../../../src/operator/resources/dependencies.ts';
import { TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { SILENT_AFTER } from '../../../../../src/operator/runtime/polls.ts';
import { fakeDependencies } from '../../../resources/fake-dependencies.ts';
import { diskOf, formedStatus, listOf, memberPod, now, viewsOf } from '../../../resources/objects.ts';
import { running, token } from '../scene.ts';

type Sight = 'clear' | 'cut' | 'refused' | 'listRefused';

interface Modelled {
  readonly ordinal: number;
  /** The state of its process. A deleted pod comes back by itself, and then needs time to start. */
  life: 'up' | 'hung' | 'crashed' | 'gone' | 'starting';
  template: 'old' | 'wanted';
  /** Whether the operator gets an answer from it. */
  sight: Sight;
  /** Its node has died, and Kubernetes has not noticed, so its pod still seems ready. */
  stale: boolean;
  failures: number;
  last: MemberStatus | undefined;
}

const quorumOf = (voters: number) => Math.floor(voters / 2) + 1;

class Truth {
  readonly members: Modelled[];
  cluster: Live<RaftCluster>;
  milliseconds = now.getTime();
  leader: number | undefined = 0;
  readonly #scene: ClusterObserved;
  readonly #wanted: string;

  constructor(size: number) {
    this.members = Array.from({ length: size }, (_, ordinal) => ({
      ordinal,
      life: 'up',
      template: 'wanted',
      sight: 'clear',
      stale: false,
      failures: 0,
      last: undefined,
    }));
    this.#scene = running({ spec: { replicas: size }, status: { ...formedStatus, size } });
    this.cluster = this.#scene.cluster;
    this.#wanted = this.#scene.pods[0]!.metadata.annotations![TEMPLATE]!;
  }

  get up(): Modelled[] {
    return this.members.filter(({ life }) => life === 'up');
  }

  get writes(): boolean {
    return this.up.length >= quorumOf(this.members.length);
  }

  elect(): void {
    if (!this.writes) this.leader = undefined;
    else if (this.leader === undefined || this.members[this.leader]!.life !== 'up') this.leader = this.up[0]!.ordinal;
  }

  statusOf({ ordinal }: Modelled): MemberStatus {
    const { leaderId: _, ...status } = viewsOf('c', 0, this.members.length).get(`c-${ordinal}`)!.status!;
    const leads = this.leader === undefined ? {} : { leaderId: `${this.leader}a` };
    return { ...status, ...leads, members: listOf('c', this.members.length) };
  }

  /** The answer if the operator asks a member now. */
  ask(member: Modelled): MemberStatus {
    if (['crashed', 'gone', 'starting'].includes(member.life))
      throw new EngineError('ENGINE_UNAVAILABLE', 'nobody', { reason: 'refused' });
    if (member.life === 'hung' || member.sight === 'cut')
      throw new EngineError('ENGINE_UNAVAILABLE', 'no answer', { reason: 'timeout' });
    if (member.sight === 'refused') throw new EngineError('ENGINE_FORBIDDEN', 'user name not found');
    const status = this.statusOf(member);
    return member.sight === 'listRefused' ? { ...status, members: [], refusal: 'permission denied' } : status;
  }

  podOf({ ordinal, life, template, stale }: Modelled): Live<Pod>[] {
    if (life === 'gone') return [];
    // Kubernetes' readiness probe asks whether the member serves, which needs a leader.
    const ready = stale || (life === 'up' && this.writes);
    const pod = memberPod('c', ordinal, { ready, template: template === 'wanted' ? this.#wanted : 'old' });
    if (life !== 'crashed' || stale) return [pod];
    const container = { name: 'member', restartCount: 1, state: { waiting: { reason: 'CrashLoopBackOff' } } };
    return [{ ...pod, status: { ...pod.status, containerStatuses: [container] } } as Live<Pod>];
  }

  view(member: Modelled): [string, MemberView] {
    try {
      member.last = this.ask(member);
      member.failures = 0;
      return [`c-${member.ordinal}`, { status: member.last, failures: 0 }];
    } catch (error) {
      const { message, reason, code } = error as EngineError;
      member.failures += 1;
      const view = {
        ...(member.last ? { status: member.last } : {}),
        failures: member.failures,
        silentMs: member.failures * 10_000,
        error: message,
        ...(reason ? { reason } : {}),
        ...(code === 'ENGINE_FORBIDDEN' ? { refusal: message } : {}),
      };
      return [`c-${member.ordinal}`, view];
    }
  }

  /** The operator reconciles twice, so that a missing answer counts, and carries out its plan. */
  async act(): Promise<void> {
    let actions: readonly ClusterAction[] = [];
    for (let look = 0; look < SILENT_AFTER; look++) {
      const there = this.members.filter(({ life }) => life !== 'gone');
      const observed = {
        ...this.#scene,
        cluster: this.cluster,
        pods: this.members.flatMap((member) => this.podOf(member)),
        disks: this.members.map(({ ordinal }) => diskOf('c', ordinal, token, true)),
        views: new Map(there.map((member) => this.view(member))),
      };
      ({ actions } = planCluster(observed, new Date(this.milliseconds)));
      const status = actions.find((action) => action.kind === 'status')?.status;
      if (status) this.cluster = { ...this.cluster, status };
    }
    const step = actions.find((action) => action.kind === 'step')?.step;
    if (step) await performStep(this.#world(step), this.cluster, step, new AbortController().signal);
  }

  /** The operator takes a member down. */
  #takeDown(ordinal: number, step: ClusterStep): void {
    const member = this.members[ordinal]!;
    const wrote = this.writes;
    const was = member.life;
    const others = this.members.filter((one) => one !== member);
    member.life = 'gone';
    member.stale = false;
    // With two members one may go only while the other one serves.
    const spared = this.members.length < 3 ? others.every(({ life }) => life === 'up') : this.writes;
    if (wrote && !spared) throw new Error(`${JSON.stringify(step)} has cost the quorum: c-${ordinal} was ${was}`);
    this.elect();
  }

  #world(step: ClusterStep): Dependencies {
    const memberAt = (url: string) => this.members[Number(url.split('-').at(-1))]!;
    const pods = () => this.members.flatMap((member) => this.podOf(member));
    const engine: Partial<Engine> = {
      status: async ({ url }) => this.ask(memberAt(url)),
      members: async ([first]) => {
        const { members, refusal } = this.ask(memberAt(first!.url));
        if (refusal) throw new EngineError('ENGINE_FORBIDDEN', refusal);
        return [...members];
      },
      moveLeader: async (_, id) => {
        this.leader = Number.parseInt(id, 10);
      },
      removeMember: async (_, id) => this.#takeDown(Number.parseInt(id, 10), step),
    };
    return fakeDependencies({
      engine,
      certificates: { endpoint: (_: unknown, pod: Live<Pod>) => ({ url: pod.metadata.name }) },
      views: {
        pods: { byIndex: pods, get: (key: string) => pods().find((pod) => keyOf(pod) === key) },
        disks: { get: () => undefined },
      },
      client: {
        delete: async (_: unknown, { name }: { name: string }) => this.#takeDown(Number(name.split('-').at(-1)), step),
      },
    });
  }
}

type Move =
  | { readonly kind: 'life'; readonly member: number; readonly to: Modelled['life'] }
  | { readonly kind: 'sight'; readonly member: number; readonly to: Sight }
  | { readonly kind: 'sightOfAll'; readonly to: Sight }
  | { readonly kind: 'stale'; readonly member: number }
  | { readonly kind: 'template' }
  | { readonly kind: 'comeBack' }
  | { readonly kind: 'time'; readonly seconds: number };

const member = fc.nat({ max: 4 });
const sights = fc.constantFrom<Sight>('clear', 'cut', 'refused', 'listRefused');
const moves: fc.Arbitrary<Move[]> = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('life' as const), member, to: fc.constantFrom('up', 'hung', 'crashed', 'gone') }),
    fc.record({ kind: fc.constant('sight' as const), member, to: sights }),
    fc.record({ kind: fc.constant('sightOfAll' as const), to: sights }),
    fc.record({ kind: fc.constant('stale' as const), member }),
    fc.constant({ kind: 'template' as const }),
    fc.constant({ kind: 'comeBack' as const }),
    fc.record({ kind: fc.constant('time' as const), seconds: fc.constantFrom(20, 120) }),
  ) as fc.Arbitrary<Move>,
  { maxLength: 40, size: 'max' },
);

function make(truth: Truth, move: Move): void {
  const { members } = truth;
  const of = (at: number) => members[at % members.length]!;
  switch (move.kind) {
    case 'life':
      of(move.member).life = move.to;
      of(move.member).stale = false;
      break;
    case 'sight':
      of(move.member).sight = move.to;
      break;
    case 'sightOfAll':
      for (const each of members) each.sight = move.to;
      break;
    case 'stale':
      of(move.member).life = 'hung';
      of(move.member).stale = true;
      break;
    case 'template':
      for (const each of members) each.template = 'old';
      break;
    case 'comeBack':
      for (const each of members) {
        if (each.life === 'starting') each.life = 'up';
        if (each.life !== 'gone') continue;
        Object.assign(each, { life: 'starting', template: 'wanted', last: undefined, failures: 0 });
      }
      break;
    case 'time':
      truth.milliseconds += move.seconds * 1_000;
  }
  truth.elect();
}

describe('an operator that cannot see the members', () => {
  test('takes down no more members than the quorum bears, whatever else fails', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(1, 2, 3, 5), moves, async (size, happenings) => {
        const truth = new Truth(size);
        for (const move of happenings) {
          make(truth, move);
          await truth.act();
        }
      }),
      { seed: 20261217, numRuns: 120 },
    );
  });

  test.each<[string, Sight]>([
    ['because users were turned on', 'refused'],
    ['because it may not read the member list', 'listRefused'],
    ['because no member answers it', 'cut'],
  ])('%s replaces no member, raises no alarm, and names what is missing', async (_, sight) => {
    const truth = new Truth(3);
    await truth.act();
    make(truth, { kind: 'sightOfAll', to: sight });
    make(truth, { kind: 'template' });
    for (let round = 0; round < 10; round++) {
      make(truth, { kind: 'time', seconds: 20 });
      await truth.act();
    }
    expect(truth.members.map(({ life, template }) => `${life} ${template}`)).toEqual(Array(3).fill('up old'));
    const { conditions, membersReady } = truth.cluster.status!;
    expect(membersReady).toBe('3/3');
    for (const [type, status] of [
      ['Available', 'True'],
      ['Ready', 'True'],
      ['Degraded', 'False'],
      ['Progressing', 'False'],
    ] as const)
      expect(findCondition(conditions, type)).toMatchObject({ type, status });
    const said = findCondition(conditions, 'Progressing');
    expect(said?.reason).toBe(sight === 'cut' ? 'MembersUnseen' : 'AuthenticationRequired');
    expect(said?.message).toMatch(sight === 'cut' ? /NetworkPolicies/ : /operator is rejected/);

    // When the operator sees everything again, it continues where it was.
    make(truth, { kind: 'sightOfAll', to: 'clear' });
    for (let round = 0; round < 20; round++) {
      make(truth, { kind: 'comeBack' });
      await truth.act();
    }
    expect(truth.members.map(({ life, template }) => `${life} ${template}`)).toEqual(Array(3).fill('up wanted'));
  });

  test('a single member that is not seen is not replaced either', async () => {
    const truth = new Truth(1);
    await truth.act();
    make(truth, { kind: 'sightOfAll', to: 'refused' });
    make(truth, { kind: 'template' });
    make(truth, { kind: 'time', seconds: 120 });
    await truth.act();
    expect(truth.members[0]?.life).toBe('up');
  });

  test('a cluster that has really lost its quorum is reported', async () => {
    const truth = new Truth(3);
    await truth.act();
    make(truth, { kind: 'life', member: 0, to: 'crashed' });
    make(truth, { kind: 'life', member: 1, to: 'crashed' });
    await truth.act();
    expect(findCondition(truth.cluster.status?.conditions, 'Available')).toMatchObject({
      status: 'False',
      reason: 'QuorumLost',
    });
  });
});

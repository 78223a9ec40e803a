/** The controller of clusters without an API server. Its writes are kept, and members answer after a given time. */
import { setImmediate } from 'node:timers/promises';
import type { MemberState, RaftCluster } from '../../../../src/api/cluster.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { Engine, MemberStatus } from '../../../../src/engines/engine.ts';
import type { EventInput } from '../../../../src/kube/contract.ts';
import { type KubeObject, keyOf, type Live, type Manifest, type ObjectRef } from '../../../../src/kube/objects.ts';
import { clusterController } from '../../../../src/operator/clusters/managed/cluster-controller.ts';
import type { Dependencies } from '../../../../src/operator/resources/dependencies.ts';
import { TEMPLATE } from '../../../../src/operator/resources/labels.ts';
import { type ManualClock, manualClock } from '../../../base/manual-clock.ts';
import { contextOf, fakeDependencies } from '../../resources/fake-dependencies.ts';
import { clusterOf, diskOf, listOf, memberPod, namespace, view, viewsOf } from '../../resources/objects.ts';

const key = keyOf({ namespace, name: 'c' });
const ordinals = [0, 1, 2];
/** The steps in which the controller's time advances. */
const STEP_MS = 100;

export const urlOf = (ordinal: number) => `http://10.0.0.${ordinal + 1}:2379`;

export class ControllerWorld {
  readonly clock: ManualClock = manualClock();
  /** The time that each member takes for an answer, and how often it was asked, by address. */
  readonly takes = new Map<string, number>();
  readonly asked = new Map<string, number>();
  /** All writes and events, in order. */
  readonly writes: string[] = [];
  readonly told: string[] = [];
  /** The API server's errors for these writes. */
  readonly refuses = new Map<string, Error>();
  /** Objects for which the API server answers after all others. */
  readonly answeredLast = new Set<string>();
  cluster: Live<RaftCluster>;
  #woken = false;
  #reconcile: () => Promise<unknown>;
  readonly #applied = new Map<string, Live<KubeObject>>();
  readonly #formed: boolean;

  constructor(status: RaftCluster['status'], { formed = true } = {}) {
    this.cluster = clusterOf('c', {}, status);
    this.#formed = formed;
    this.#reconcile = this.startOperator();
  }

  /** Starts another process, without the memory of the last one. */
  startOperator(): () => Promise<unknown> {
    const { definition } = clusterController(this.#dependencies());
    this.#reconcile = () => {
      this.#woken = false;
      return definition.reconcile(key, contextOf(this));
    };
    return this.#reconcile;
  }

  reconcile(): Promise<unknown> {
    return this.#reconcile();
  }

  stateOf(member: string): MemberState | undefined {
    return this.cluster.status?.members?.find(({ name }) => name === member)?.state;
  }

  /** A new cluster creates no members until its policies have had time to come. */
  async awaitPolicies(): Promise<void> {
    await this.reconcile();
    await this.clock.advance(2_000);
  }

  /**
   * Lets time pass. The controller reconciles when there are new answers. Returns the milliseconds until `holds`, or
   * `maxMs`.
   */
  async until(holds: () => boolean, maxMs: number): Promise<number> {
    let passed = 0;
    while (!holds() && passed < maxMs) {
      await this.clock.advance(STEP_MS);
      passed += STEP_MS;
      if (this.#woken) await this.#reconcile();
    }
    return passed;
  }

  #pods() {
    const live = this.#applied.get('StatefulSet c') as unknown as
      | { spec: { template: { metadata: { annotations: Record<string, string> } } } }
      | undefined;
    const template = live?.spec.template.metadata.annotations[TEMPLATE];
    return template === undefined ? [] : ordinals.map((at) => memberPod('c', at, { template }));
  }

  /** The API server's objects: everything that was applied, with the cluster's own status. */
  #dependencies(): Dependencies {
    const write = (what: string) => {
      const refusal = this.refuses.get(what);
      if (refusal) throw refusal;
      this.writes.push(what);
    };
    const keep = async (_: unknown, object: Manifest) => {
      const { kind, metadata } = object;
      if (this.answeredLast.has(`${kind} ${metadata.name}`)) await setImmediate();
      write(`${kind} ${metadata.name}`);
      const live = { ...object, metadata: { ...metadata, uid: `uid-of-${kind}`, resourceVersion: '1' } };
      this.#applied.set(`${kind} ${metadata.name}`, live as Live<KubeObject>);
      return live;
    };
    const kept = (kind: string) => ({
      get: (of: string) => this.#applied.get(`${kind} ${of.split('/')[1]!}`),
      wrote: () => {},
    });
    const said = new Map(
      [...viewsOf('c', 0, 3, { members: listOf('c') }).values()].map(({ status }, at) => [at, status]),
    );
    const { clock, takes, asked } = this;
    const isMajority = () => ordinals.filter((at) => (takes.get(urlOf(at)) ?? 0) < 10_000).length > ordinals.length / 2;
    const told = (at: number): MemberStatus => {
      const { leaderId, ...leaderless } = said.get(at)!;
      return isMajority() ? said.get(at)! : leaderless;
    };
    const engine: Partial<Engine> = {
      status: ({ url }, { timeoutMs = 0 } = {}) =>
        new Promise<MemberStatus>((done, fail) => {
          asked.set(url, (asked.get(url) ?? 0) + 1);
          const after = takes.get(url) ?? 5;
          const late = () => fail(new EngineError('ENGINE_UNAVAILABLE', 'no answer', { reason: 'timeout' }));
          if (after > timeoutMs) clock.after(timeoutMs, late);
          else clock.after(after, () => done(told(Number(/\.(\d):/.exec(url)![1]) - 1)));
        }),
      members: async () => {
        if (!isMajority()) throw new EngineError('ENGINE_UNAVAILABLE', 'no leader', { reason: 'noLeader' });
        return listOf('c');
      },
    };
    const disks = ordinals.map((at) => diskOf('c', at, 'default-c-uid-of-c', this.#formed));
    return fakeDependencies({
      client: {
        find: async (type: KubeObject, { name }: ObjectRef) =>
          [this.cluster, ...disks].find(({ kind, metadata }) => kind === type.kind && metadata.name === name),
        listAll: async () => ({ items: [] }),
        apply: keep,
        patch: async (_: unknown, { name }: ObjectRef) => write(`patch ${name}`),
        replace: async (_: unknown, object: Live<RaftCluster>) => {
          write('status');
          this.cluster = object;
          return object;
        },
      },
      applier: { apply: keep },
      events: { record: (_: unknown, { reason }: EventInput) => this.told.push(reason) },
      manager: {
        enqueue: () => {
          this.#woken = true;
        },
      },
      clock,
      engine,
      views: {
        clusters: { ...view(), get: () => this.cluster },
        configMaps: kept('ConfigMap'),
        services: kept('Service'),
        disruptionBudgets: kept('PodDisruptionBudget'),
        networkPolicies: kept('NetworkPolicy'),
        statefulSets: kept('StatefulSet'),
        pods: { byIndex: () => this.#pods(), get: (of: string) => this.#pods().find((pod) => keyOf(pod) === of) },
        disks: {
          byIndex: () => disks,
          get: (of: string) => disks.find((disk) => keyOf(disk) === of),
        },
      },
    });
  }
}

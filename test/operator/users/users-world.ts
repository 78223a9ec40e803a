/** The controller of users with real members. The API server is replaced by a map of Secrets. */
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { type Endpoint, type Engine, OPERATOR_USER } from '../../../src/engines/engine.ts';
import type { Pod, Secret } from '../../../src/kube/kinds.ts';
import { keyOf, type Live } from '../../../src/kube/objects.ts';
import { UsersState } from '../../../src/operator/resources/clients/users-state.ts';
import type { Dependencies } from '../../../src/operator/resources/dependencies.ts';
import { LINEAGE, SET_PASSWORD } from '../../../src/operator/resources/labels.ts';
import { TlsStates } from '../../../src/operator/resources/tls/tls-state.ts';
import { encode } from '../../../src/operator/tls/authority.ts';
import { DeclaredUsers } from '../../../src/operator/users/clients/declared-users.ts';
import { usersController } from '../../../src/operator/users/users-controller.ts';
import { type ManualClock, manualClock } from '../../base/manual-clock.ts';
import { contextOf, fakeDependencies } from '../resources/fake-dependencies.ts';
import { clusterOf, formedStatus, memberPod, namespace } from '../resources/objects.ts';

const key = keyOf({ namespace, name: 'c' });

/** Real members that know users by their certificates. */
export interface Secured {
  readonly engine: Engine;
  as(commonName: string): Endpoint[];
}

export class UsersWorld {
  readonly clock: ManualClock = manualClock();
  users = new UsersState();
  certificates = new TlsStates();
  readonly secrets = new Map<string, Live<Secret>>();
  readonly events: string[] = [];
  /** The user in the operator's certificate. */
  name = OPERATOR_USER;
  cluster: Live<RaftCluster>;
  members: Secured;
  /** The RaftRestore or RaftRecovery that holds the lock. */
  #holder: object | undefined;
  /** The delay until the controller's next reconcile. */
  againMs: number | undefined;
  controller: ReturnType<typeof usersController>;

  constructor(members: Secured, spec: object) {
    this.members = members;
    this.cluster = clusterOf('c', spec, formedStatus);
    this.controller = this.#newController();
  }

  /** Changes the spec, like `kubectl apply`. */
  order(spec: object): void {
    const { metadata } = this.cluster;
    const generation = (metadata.generation ?? 1) + 1;
    this.cluster = { ...clusterOf('c', spec, formedStatus), metadata: { ...metadata, generation } };
  }

  /** Another operator takes over, which knows only what Kubernetes has. */
  restart(): void {
    this.users = new UsersState();
    this.certificates = new TlsStates();
    this.controller = this.#newController();
  }

  /** `wanted`: the lineage that the holder asks for. `lineage`: the one in the cluster's status and on its pods. */
  hold(
    kind: 'RaftRestore' | 'RaftRecovery',
    step: string,
    { wanted, lineage }: { wanted?: number; lineage?: number } = {},
  ): void {
    const replacement = { step, ...(wanted && { lineage: { number: wanted } }) };
    this.#holder = { kind, status: { replacement } };
    const operation = { type: 'Restore', holder: `${kind}/oops`, since: '2026-11-22T02:14:00Z' } as const;
    this.cluster = { ...this.cluster, status: { ...this.cluster.status, operation, lineage } };
  }

  release(): void {
    this.cluster = { ...this.cluster, status: { ...this.cluster.status, operation: undefined } };
  }

  put(name: string, password: string, isAnnotated = false): void {
    const data = { username: encode('root'), password: encode(password) };
    const annotations = isAnnotated ? { [SET_PASSWORD]: 'true' } : {};
    this.secrets.set(name, { metadata: { name, namespace, annotations }, data } as unknown as Live<Secret>);
  }

  /** Reconciles once, and returns the condition for users. */
  async look(): Promise<string | undefined> {
    this.againMs = (await this.controller.reconcile(key, contextOf(this))).requeueAfterMs;
    return this.users.of(this.cluster)?.reason;
  }

  /** The conditions that the controller of clusters writes, True or False from now on. */
  show(reasons: Record<string, string>): void {
    const lastTransitionTime = new Date(this.clock.now()).toISOString();
    const conditions = Object.entries(reasons).map(([type, reason]) => ({
      type,
      status: type === 'UsersReady' ? ('False' as const) : ('True' as const),
      reason,
      message: '',
      lastTransitionTime,
    }));
    this.cluster = { ...this.cluster, status: { ...formedStatus, conditions } };
  }

  get message(): string {
    return this.users.of(this.cluster)?.message ?? '';
  }

  #newController() {
    const deps = this.#dependencies();
    return usersController(deps, new DeclaredUsers(deps, () => {}), () => {});
  }

  #pod(): Live<Pod> {
    const pod = memberPod('c', 0);
    const annotations = { [LINEAGE]: String(this.cluster.status?.lineage ?? 1) };
    return { ...pod, metadata: { ...pod.metadata, annotations } };
  }

  /** The pod has no address of its own, and the operator's certificate changes with `name`. */
  #reachingMembers(): TlsStates {
    const { certificates } = this;
    const endpoint = () => ({ ...this.members.as(this.name)[0]!, user: certificates.rootOf(this.cluster) });
    if (this.cluster.spec.tls.mode === 'Disabled') return Object.assign(certificates, { endpoint });
    const of = () => ({ kind: 'on', credentials: { cert: Buffer.from(endpoint().tls!.cert!).toString() } });
    return Object.assign(certificates, { endpoint, of });
  }

  #dependencies(): Dependencies {
    const { secrets, events, clock, users } = this;
    const write = async (_: unknown, secret: Live<Secret>) => {
      secrets.set(secret.metadata.name, secret);
      return secret;
    };
    return fakeDependencies({
      client: {
        find: async (_: unknown, { name }: { name: string }) => secrets.get(name),
        create: write,
        replace: write,
      },
      events: { record: (_: unknown, { reason }: { reason: string }) => events.push(reason) },
      clock,
      users,
      engine: this.members.engine,
      certificates: this.#reachingMembers(),
      views: {
        clusters: { get: () => this.cluster },
        pods: { byIndex: () => [this.#pod()] },
        restores: { get: () => this.#holder },
        recoveries: { get: () => this.#holder },
      },
    });
  }
}

/**
 * Shared by the operator's integration tests: a control plane with our CRDs, the operator itself, and stand-in nodes.
 */
import { findCondition } from '../../../src/api/conditions.ts';
import {
  raftClient,
  raftCluster,
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../src/api/kinds.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { createLog, type Log } from '../../../src/base/log.ts';
import { createClient } from '../../../src/kube/client.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { type Event, events, namespaces, persistentVolumeClaims, services } from '../../../src/kube/kinds.ts';
import type { KubeObject, Live, ResourceType } from '../../../src/kube/objects.ts';
import type { LeaseTimings } from '../../../src/operator/runtime/responsibility.ts';
import { createOperator, type OperatorOptions } from '../../../src/operator/start/operator.ts';
import { installCrds } from '../../api/install-kinds.ts';
import { type ApiServer, apiServer, type Wanted } from '../../kube/api-server.ts';
import { calmElections } from '../../setup/elections.ts';
import { until } from '../../setup/until.ts';
import { type PodNetwork, type StandInNode, standInNode } from './stand-in-node.ts';

export const kinds = {
  cluster: raftCluster,
  store: raftSnapshotStore,
  snapshot: raftSnapshot,
  policy: raftSnapshotPolicy,
  restore: raftRestore,
  recovery: raftRecovery,
  compaction: raftCompaction,
  compactionPolicy: raftCompactionPolicy,
  client: raftClient,
};

export interface Plane extends ApiServer {
  /**
   * A namespace with an operator of its own that watches only this namespace, and a stand-in node that runs its pods.
   */
  ground(name: string, options?: GroundOptions): Promise<Ground>;
  /** Runs `work` on a ground that is stopped afterwards. */
  on(name: string, work: (ground: Ground) => Promise<void>, options?: GroundOptions): Promise<void>;
}

/** The times of leader election in tests. */
export const patience: LeaseTimings = {
  leaseDurationMs: 20_000,
  renewDeadlineMs: 18_000,
  retryPeriodMs: 500,
  lookMs: 1_000,
  settleMs: 2_000,
};

interface GroundOptions {
  /** Pods never run, and claims get no volume. */
  readonly withoutNode?: boolean;
  /**
   * The clock of the operator's node is wrong by this much. Without it, the operator takes `ground.clock` for the API
   * server's time.
   */
  readonly nodeAheadMs?: number;
  readonly podNetwork?: PodNetwork;
  /** Options that replace or complete the usual ones. */
  readonly operator?: Partial<OperatorOptions>;
}

export interface Ground {
  readonly namespace: string;
  readonly client: KubeClient;
  /** The operator's own client, which counts its requests. */
  readonly operatorClient: KubeClient;
  readonly node: StandInNode;
  /** The clock of this ground's operator alone. */
  readonly clock: ReturnType<typeof adjustableClock>;
  create<T extends KubeObject>(type: ResourceType<T>, name: string, spec: object, more?: object): Promise<Live<T>>;
  get<T extends KubeObject>(type: ResourceType<T>, name: string): Promise<Live<T> | undefined>;
  /** Waits until the object has this condition, and returns the object. */
  condition<T extends KubeObject>(
    type: ResourceType<T>,
    name: string,
    condition: string,
    wanted: { readonly status?: string; readonly reason?: string },
    milliseconds?: number,
  ): Promise<Live<T>>;
  /** Waits until `holds` is true for the object. */
  until<T extends KubeObject>(
    type: ResourceType<T>,
    name: string,
    holds: (object: Live<T> | undefined) => boolean,
    milliseconds?: number,
  ): Promise<Live<T> | undefined>;
  events(name: string): Promise<string[]>;
  /** Ends all operators, as a crash or an update does. */
  stopOperator(): Promise<void>;
  /** Called twice it starts two operators, which do not know each other. */
  startOperator(): Promise<void>;
  stop(): Promise<void>;
}

export async function plane(name: string, wanted?: Wanted): Promise<Plane> {
  // A new API server asks its client to try again, and that pause keeps no process alive outside of Jest.
  using _alive = setInterval(() => {}, 1_000);
  const server = await apiServer(name, wanted);
  if (!server.isShared) await installCrds(server.client);
  return {
    ...server,
    ground: (wanted, options) => ground(server, wanted, options),
    async on(wanted, work, options) {
      const made = await ground(server, wanted, options);
      try {
        await work(made);
      } finally {
        await made.stop();
      }
    },
  };
}

async function ground(server: ApiServer, name: string, options: GroundOptions = {}): Promise<Ground> {
  const namespace = await server.namespace(name);
  // Every pod of every test must pass Pod Security's strictest level.
  await server.client.patch(
    namespaces,
    { name: namespace },
    {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    },
  );
  const { client } = server;
  const clock = adjustableClock();
  clock.aheadMs = options.nodeAheadMs ?? 0;
  const operatorClient = createClient(server.connection, options.nodeAheadMs ? { clock } : {});
  const node = standInNode(client, namespace, options.podNetwork);
  if (options.withoutNode) await node.stop();
  const log: Log = createLog({
    level: process.env['RAFTSMAN_TEST_LOG'] ? 'debug' : 'error',
    format: 'text',
  }).with({ namespace });
  const operators: { stop: AbortController; done: Promise<void> }[] = [];

  const startOperator = async (): Promise<void> => {
    const stop = new AbortController();
    const made = await createOperator({
      client: operatorClient,
      log,
      namespace,
      settings: { image: 'raftsman:test', imagePullPolicy: 'Never' },
      clock,
      fetchProgress: node.fetchProgress,
      ...options.operator,
    });
    operators.push({ stop, done: made.start(stop.signal) });
  };
  const stopOperator = async (): Promise<void> => {
    for (const { stop } of operators) stop.abort();
    await Promise.all(operators.splice(0).map(({ done }) => done));
  };
  await startOperator();

  const get = <T extends KubeObject>(type: ResourceType<T>, wanted: string) =>
    client.find<T>(type, { namespace, name: wanted });
  const untilObject: Ground['until'] = async (type, wanted, holds, milliseconds) => {
    let last: Live | undefined;
    await until(
      async () => {
        last = (await get(type, wanted)) as Live | undefined;
        return holds(last as never);
      },
      {
        withinMs: milliseconds,
        seen: () =>
          `${type.kind} ${wanted} is ${JSON.stringify((last as { status?: unknown } | undefined)?.status ?? null)}`,
      },
    );
    return last as never;
  };
  return {
    namespace,
    client,
    operatorClient,
    node,
    clock,
    get,
    until: untilObject,
    startOperator,
    create: (type, wanted, spec, more = {}) =>
      client.create(type, {
        apiVersion,
        kind: type.kind,
        metadata: { name: wanted, namespace, ...more },
        spec: calm(type, spec),
      } as unknown as never),
    async condition(type, wanted, condition, { status, reason }, milliseconds) {
      const found = await untilObject(
        type,
        wanted,
        (object) => {
          const { status: is } = (object ?? {}) as { status?: { conditions?: [] } };
          const seen = findCondition(is?.conditions, condition);
          return (
            seen !== undefined &&
            (status === undefined || seen.status === status) &&
            (reason === undefined || seen.reason === reason)
          );
        },
        milliseconds,
      );
      return found!;
    },
    async events(wanted) {
      const { items } = await client.listAll<Event>(events, { namespace });
      return items.filter(({ regarding }) => regarding?.name === wanted).map(({ reason }) => reason ?? '');
    },
    stopOperator,
    async stop() {
      await stopOperator();
      await node.stop();
      operatorClient.close();
      if (server.isShared) await freeAddresses(client, namespace);
    },
  };
}

/** Namespaces stay, and the shared API server has only 254 addresses for Services. */
async function freeAddresses(client: KubeClient, namespace: string): Promise<void> {
  const { items } = await client.listAll(services, { namespace });
  await Promise.all(items.map(({ metadata: { name } }) => client.delete(services, { namespace, name })));
}

/** A store on a volume of the stand-in node, with real archives in a real folder. */
export async function volumeStore(on: Ground, name = 'archives', accessMode?: string): Promise<string> {
  await createClaim(on, name, accessMode);
  await on.create(kinds.store, name, { volume: { claimName: name } });
  await on.condition(kinds.store, name, 'Ready', { status: 'True' });
  return on.node.disk(name);
}

/** A policy that takes no first snapshot, for a test that decides itself which snapshots exist. */
export async function createSettledPolicy(
  on: Ground,
  name: string,
  spec: { readonly clusterName: string; readonly storeName: string; readonly [field: string]: unknown },
): Promise<void> {
  const ref = { namespace: on.namespace, name };
  await on.create(kinds.policy, name, { ...spec, suspend: true });
  const status = { firstSnapshotFor: `${spec.clusterName}/${spec.storeName}` };
  await on.client.patch(kinds.policy, ref, { status }, { subresource: 'status' });
  await on.client.patch(kinds.policy, ref, { spec: { suspend: false } });
}

export async function createClaim(
  { client, namespace }: Pick<Ground, 'client' | 'namespace'>,
  name: string,
  accessMode = 'ReadWriteMany',
): Promise<void> {
  await client.create(persistentVolumeClaims, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace },
    spec: { accessModes: [accessMode], resources: { requests: { storage: '1Gi' } } },
  } as never);
}

/** An operator's wall clock. The test sets it forward instead of waiting. */
export function adjustableClock() {
  const clock = {
    ...systemClock,
    aheadMs: 0,
    now: () => Date.now() + clock.aheadMs,
    /** Sets the clock to two seconds before a full minute. */
    toTheMinute() {
      clock.aheadMs += (118_000 - (clock.now() % 60_000)) % 60_000;
    },
  };
  return clock;
}

/** Without TLS, since certificates have their own test. */
export const small = { storage: { size: '64Mi' }, tls: { mode: 'Disabled' } };

interface ClusterSpec {
  readonly engine?: { readonly embedded?: object; readonly etcd?: object };
}

/** The spec with `calmElections` for the members that it describes, unless it names other times. */
function calm(type: ResourceType<KubeObject>, spec: object): object {
  const ofCluster = ({ engine, ...rest }: ClusterSpec): ClusterSpec => ({
    ...rest,
    engine: {
      ...engine,
      embedded: { ...calmElections, ...engine?.embedded },
      etcd: { ...calmElections, ...engine?.etcd },
    },
  });
  if (type.kind === kinds.cluster.kind) return 'external' in spec ? spec : ofCluster(spec);
  const { target } = spec as { target?: { newCluster?: { spec?: ClusterSpec } } };
  if (target?.newCluster?.spec === undefined) return spec;
  return {
    ...spec,
    target: { ...target, newCluster: { ...target.newCluster, spec: ofCluster(target.newCluster.spec) } },
  };
}

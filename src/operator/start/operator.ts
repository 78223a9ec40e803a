/** The operator: every controller over one manager. */

import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { Gauge } from '@prometheus-io/client';
import type { EngineType } from '../../api/cluster.ts';
import { createLog, type Log } from '../../base/log.ts';
import { collectLess, doWithoutLastCompiler, spareMemoryAtRest } from '../../base/release-memory.ts';
import { version } from '../../base/version.ts';
import type { Engine } from '../../engines/engine.ts';
import { openEngine } from '../../engines/register.ts';
import { connect } from '../../kube/api-connection.ts';
import { createApplier } from '../../kube/apply.ts';
import { createClient } from '../../kube/client.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { createRecorder } from '../../kube/event-recorder.ts';
import { secrets } from '../../kube/kinds.ts';
import { type Key, type KubeObject, keyOf } from '../../kube/objects.ts';
import { COMPACTION_POLICY_CONTROLLER, compactionPolicyController } from '../backups/policy/compaction-policy.ts';
import { fleetPolicyController } from '../backups/policy/fleet-controller.ts';
import { KeyCounter } from '../backups/policy/key-counter.ts';
import { POLICY_CONTROLLER, snapshotPolicyController } from '../backups/policy/snapshot-policy.ts';
import { snapshotController } from '../backups/snapshot/snapshot-controller.ts';
import { storeController } from '../backups/store/store-controller.ts';
import type { StoreSecrets } from '../backups/store/store-credentials.ts';
import { leftoversController } from '../backups/verification/leftovers-controller.ts';
import { verificationController } from '../backups/verification/verification-controller.ts';
import { changesController } from '../changes/changes-controller.ts';
import { comparisonController } from '../clusters/comparison/comparison-controller.ts';
import { EXTERNAL_CONTROLLER, externalController, externalMembers } from '../clusters/external/external-controller.ts';
import { CLUSTER_CONTROLLER, clusterController } from '../clusters/managed/cluster-controller.ts';
import { SETTLE_MS } from '../clusters/managed/updates/operator-update.ts';
import { compactionController } from '../compaction/compaction-controller.ts';
import { DEFAULT_COMPACTION_CONTROLLER, defaultCompactionController } from '../compaction/default-compaction.ts';
import { SpaceObserver, watchQuotas } from '../compaction/near-quota-observe.ts';
import { openRevisionMemory, RevisionSampler } from '../compaction/revision-sampler.ts';
import { heartbeatController } from '../heartbeat/heartbeat-controller.ts';
import { UsersState } from '../resources/clients/users-state.ts';
import { UnknownFieldsReporter } from '../resources/conditions/unknown-fields-reporter.ts';
import { createViews, type Dependencies } from '../resources/dependencies.ts';
import { ExternalPolls } from '../resources/external-members/external-polls.ts';
import { KeyCounts } from '../resources/key-drops/key-counts.ts';
import { MANAGED_BY } from '../resources/labels.ts';
import type { PodSettings } from '../resources/pods/restricted.ts';
import { ArchivedChanges } from '../resources/stores/archived-changes.ts';
import { TlsStates } from '../resources/tls/tls-state.ts';
import { recoveryController } from '../restores/recovery/recovery-controller.ts';
import { restoreController } from '../restores/restore-controller.ts';
import { severalIn } from '../runtime/cache.ts';
import { createManager, type StartedManager } from '../runtime/manager.ts';
import { NamespaceGate } from '../runtime/namespace-gate.ts';
import { plainGet, RefusedAnswer } from '../runtime/plain-get.ts';
import { measureProcess } from '../runtime/process-metrics.ts';
import { createResponsibility, type LeaseTimings } from '../runtime/responsibility.ts';
import type { ControllerDefinition, LeaderOptions } from '../runtime/runtime-types.ts';
import { type WallClock, wallClock, withServerTime } from '../runtime/wall-clock.ts';
import { describeUnreadable } from '../runtime/watched-namespaces.ts';
import { tlsController } from '../tls/tls-controller.ts';
import { CLIENT_CONTROLLER, clientController } from '../users/clients/client-controller.ts';
import { DeclaredUsers } from '../users/clients/declared-users.ts';
import { USERS_CONTROLLER, usersController } from '../users/users-controller.ts';
import { openPage, type PageSettings, type WebPage } from '../web-ui/web-ui.ts';
import { inheritanceController, withInheritance } from './inheriting.ts';
import { type MetricsSource, registerMetrics } from './metrics/metrics.ts';
import {
  CLUSTERS_AT_ONCE,
  DEFAULT_LEASE,
  type Environment,
  type OperatorFlags,
  OperatorUsageError,
  operatorUsage,
  ownDomain,
  parseOperatorFlags,
} from './operator-flags.ts';
import { readAccountUid } from './own-account.ts';

export interface OperatorOptions {
  readonly client: KubeClient;
  readonly log: Log;
  readonly settings: PodSettings;
  /** Only these namespaces, separated by commas; all if absent. */
  readonly namespace?: string;
  /** How many objects of each kind are reconciled at the same time. */
  readonly workers?: number;
  /** How many clusters replace members at the same time for an update of the operator. */
  readonly clustersAtOnce?: number;
  /** How long clusters that cannot write during an update let others begin first; for tests. */
  readonly settleMs?: number;
  /**
   * The Lease by which the pods of this installation agree on a leader. Without it this process acts, even if others do
   * as well.
   */
  readonly leader?: LeaderOptions;
  /** How installations wait for each other; for tests. */
  readonly patience?: LeaseTimings;
  /** Health and metrics, `host:port`. */
  readonly httpAddress?: string;
  readonly listening?: (url: string) => void;
  /** Serves the page at that address too. */
  readonly page?: PageSettings;
  readonly clock?: WallClock;
  /** Chance from 0 up to 1, for the pauses between tries; for tests. */
  readonly random?: () => number;
  /** Opens the engine that calls members of this type; for tests. */
  readonly engine?: (type: EngineType) => Engine;
  /** Which Secrets a RaftSnapshotStore may use if it names their keys itself. Default: any. */
  readonly storeSecrets?: StoreSecrets;
  readonly openStore?: Dependencies['openStore'];
  readonly fetchProgress?: Dependencies['fetchProgress'];
}

export interface Operator {
  readonly manager: StartedManager;
  /** Resolves once `signal` has aborted and all is drained; rejects when leadership was lost. */
  start(signal: AbortSignal): Promise<void>;
}

export async function createOperator(options: OperatorOptions): Promise<Operator> {
  const { log, random, engine: open = openEngine, namespace, workers = 4 } = options;
  const clock = withServerTime(options.clock ?? wallClock, options.client);
  const { operator = 'raftsman' } = options.settings;
  const others = () =>
    (responsibility?.elsewhere() ?? []).map(([where, acts]) => ({ where: where || 'all namespaces', acts }));
  const manager = createManager({
    client: options.client,
    log,
    clock,
    random,
    remarks: (): string[] => [
      ...others().map(({ where, acts }) => `${acts} manages ${where}; this operator changes nothing there`),
      ...manager.namespaces.refused.map(describeUnreadable),
    ],
    leader: options.leader && { ...options.leader, labels: leaseLabels },
    httpAddress: options.httpAddress,
    listening: options.listening,
    routes: options.page && ((server, settings) => page!.routes(server, settings)),
  });
  const events = createRecorder({
    client: options.client,
    log,
    clock,
    instance: options.leader?.identity ?? `raftsman-${process.pid}`,
  });
  const responsibility =
    options.leader === undefined
      ? undefined
      : createResponsibility({
          client: manager.client,
          log,
          clock,
          operator,
          labels: leaseLabels,
          namespaces: namespace?.split(','),
          isReadable: manager.namespaces.isReadable,
          patience: options.patience,
          changed: (where) => gate?.changed(where),
        });
  const { isReadable } = manager.namespaces;
  const acts = (where: string) => isReadable(where) && (responsibility?.acts(where) ?? true);
  const gate =
    responsibility || severalIn(namespace)
      ? new NamespaceGate({
          manager,
          responsibility: { acts, other: (where) => responsibility?.other(where) },
          events,
          operator,
          telling: CLUSTER_CONTROLLER,
        })
      : undefined;
  // In all namespaces, since a RaftClient may be in another one than its cluster.
  manager.namespaces.subscribe(() => gate?.changed(undefined));
  const client = responsibility ? manager.client.fenced(responsibility.guard) : manager.client;
  new Gauge({
    name: 'raftsman_managed_elsewhere',
    help: '1 for each namespace (and `all namespaces`) where another operator acts instead of this one.',
    labelNames: ['where', 'operator'],
    registers: [manager.metrics],
    collect() {
      this.reset();
      for (const { where, acts } of others()) this.set({ where, operator: acts }, 1);
    },
  });
  new Gauge({
    name: 'raftsman_namespace_unreadable',
    help: "1 for each of several watched namespaces that is gone, or lacks the operator's Role.",
    labelNames: ['where'],
    registers: [manager.metrics],
    collect() {
      this.reset();
      for (const where of manager.namespaces.refused) this.set({ where }, 1);
    },
  });
  const engines = new Map<EngineType, Engine>();
  const engineOf = (type: EngineType): Engine => {
    const known = engines.get(type) ?? open(type);
    engines.set(type, known);
    return known;
  };
  const views = createViews(manager, clock, namespace);
  const deps: Dependencies = {
    client: withInheritance(client, views),
    applier: createApplier(client),
    events,
    manager,
    clock,
    settings: options.settings,
    views,
    certificates: new TlsStates(),
    users: new UsersState(),
    changes: new ArchivedChanges(clock),
    keys: new KeyCounts(),
    external: new ExternalPolls(
      {
        clock,
        // Secrets without the label are looked for as well, so that a message can say what they lack.
        secret: async (ref, signal) => views.credentials.get(keyOf(ref)) ?? client.find(secrets, ref, { signal }),
        status: (engine, endpoint, options) => engineOf(engine).status(endpoint, options),
        quota: async (engine, endpoint, signal) => engineOf(engine).readQuota?.(endpoint, signal),
        user: async (endpoint, options) => engineOf('Etcd').users?.rolesOf(endpoint, options),
      },
      (key) => manager.enqueue(EXTERNAL_CONTROLLER, key),
    ),
    manages: (where) =>
      (namespace?.split(',').includes(where) ?? true) &&
      isReadable(where) &&
      responsibility?.other(where) === undefined,
    isReadable,
    engine: engineOf,
    // The S3 SDK takes tens of megabytes, so it is loaded with the first store.
    openStore:
      options.openStore ??
      (async (spec, environment, authorities) => {
        const { openStore } = await import('../../archives/stores/open-store.ts');
        return openStore(spec, { environment, authorities });
      }),
    fetchProgress: options.fetchProgress ?? readAnswer,
    workers,
    clustersAtOnce: options.clustersAtOnce ?? CLUSTERS_AT_ONCE,
    settleMs: options.settleMs ?? SETTLE_MS,
    namespace,
  };
  const clusters = clusterController(deps);
  const certificates = tlsController(deps, (key) => {
    for (const controller of [CLUSTER_CONTROLLER, USERS_CONTROLLER]) manager.enqueue(controller, key);
    for (const raftClient of views.clients.cache.byIndex('cluster', key))
      manager.enqueue(CLIENT_CONTROLLER, keyOf(raftClient));
  });
  const stores = storeController(deps, { secrets: options.storeSecrets });
  const revisions = openRevisionMemory(deps);
  const snapshots = snapshotController(deps, stores.recheck, revisions);
  const restores = restoreController(deps, revisions);
  const recoveries = recoveryController(deps, clusters);
  const verification = verificationController(deps);
  const changes = changesController(deps);
  const comparisons = comparisonController(deps);
  const reporter = new UnknownFieldsReporter(manager, events);
  const add = <T extends KubeObject>(definition: ControllerDefinition<T>): void => {
    const reporting = reporter.keep(definition);
    manager.add(gate?.keep(reporting) ?? reporting);
  };
  add(clusters.definition);
  add(externalController(deps));
  const declared = new DeclaredUsers(deps, (key) => manager.enqueue(CLIENT_CONTROLLER, key));
  add(clientController(deps, declared));
  add(usersController(deps, declared, (key) => manager.enqueue(CLUSTER_CONTROLLER, key)));
  add(certificates.definition);
  add(stores.definition);
  add(snapshots.definition);
  add(snapshotPolicyController(deps));
  add(fleetPolicyController(deps));
  add(heartbeatController(deps));
  add(changes.definition);
  add(restores.definition);
  add(recoveries.definition);
  add(verification.definition);
  add(leftoversController(deps));
  add(inheritanceController(deps));
  add(comparisons.definition);
  const known: MetricsSource = {
    views,
    acts: (where) => manager.leading && acts(where),
    members: (key) => (views.external.get(key) ? externalMembers(deps, key) : clusters.members(key)),
    archived: (key) => deps.changes.inStores(key),
    clock,
  };
  add(compactionController(deps, revisions, known.members));
  const space = new SpaceObserver(deps, known, revisions);
  add(compactionPolicyController(deps, (policy) => space.forPolicy(policy)));
  add(defaultCompactionController(deps, (cluster) => space.forDefault(cluster)));
  const wakeGuard = {
    cluster: (key: Key) => manager.enqueue(DEFAULT_COMPACTION_CONTROLLER, key),
    policy: (key: Key) => manager.enqueue(COMPACTION_POLICY_CONTROLLER, key),
  };
  manager.run('quotas', (signal) => watchQuotas(deps, known, wakeGuard, signal));
  registerMetrics(manager.metrics, known);
  manager.run('revisions', (signal) => new RevisionSampler(deps, revisions, known, log).run(signal));
  const wakePolicy = (key: Key) => manager.enqueue(POLICY_CONTROLLER, key);
  manager.run('keys', (signal) => new KeyCounter(deps, known, wakePolicy, log).run(signal));
  const page: WebPage | undefined =
    options.page && openPage({ ...options.page, ...known, keys: deps.keys, manager, clock, log });
  if (responsibility) manager.run('responsibility', responsibility.run);
  return {
    manager,
    async start(signal) {
      const ended = new AbortController();
      try {
        await Promise.all([manager.start(signal).finally(() => ended.abort()), page?.keepSamples(ended.signal)]);
      } finally {
        for (const closable of [
          clusters,
          deps.external,
          certificates,
          stores,
          snapshots,
          restores,
          recoveries,
          verification,
          comparisons,
          changes,
        ])
          closable.close();
        for (const engine of engines.values()) engine.close();
        await events.flush();
      }
    },
  };
}

/** On every Lease of an operator, so that other operators recognize it. */
const leaseLabels = { [MANAGED_BY]: 'raftsman', 'app.kubernetes.io/version': version.replace(/[^\w.-]/g, '_') };

/**
 * The size of the heap with some hundred clusters. It may be collected at once: an operator can well pause for a tenth
 * of a second.
 */
const largestHeapBytes = 64 << 20;
/** The operator asks all members at the same moment. For a thousand of them, that is a quarter of a second of work. */
const lookEveryMs = 10_000;

/** Runs until SIGTERM or SIGINT. Exit status: 0 stopped, 1 failed or no longer leading, 2 wrong usage. */
export async function runOperator(argv: readonly string[], env: Environment = process.env): Promise<number> {
  let given: OperatorFlags | 'help';
  try {
    given = parseOperatorFlags(argv, env);
  } catch (error) {
    if (!(error instanceof OperatorUsageError)) throw error;
    process.stderr.write(`raftsman operator: ${error.message} (raftsman operator --help lists the flags)\n`);
    return 2;
  }
  if (given === 'help') {
    process.stdout.write(operatorUsage);
    return 0;
  }
  const log = createLog({ level: given.logLevel, format: given.logFormat }).with({ component: 'operator' });
  doWithoutLastCompiler();
  // Lists of objects and connections to members also take many buffers.
  collectLess();
  // When V8 looks for garbage at rest, it walks the heap twice. The second time finds next to nothing here.
  setFlagsFromString('--memory-reducer-gc-count=1');
  spareMemoryAtRest({ largestHeapBytes, withIdleCode: true, lookEveryMs });
  const stop = new AbortController();
  const end = () => stop.abort();
  process.once('SIGTERM', end);
  process.once('SIGINT', end);
  // The operator's timers do not keep the process alive. This one does while the operator runs.
  const alive = setInterval(() => {}, 2 ** 30);
  try {
    const connection = await connect({ env });
    const client = createClient(connection);
    const namespace = env['POD_NAMESPACE'] || client.namespace;
    const identity = `${env['POD_NAME'] || hostname()}-${randomBytes(4).toString('hex')}`;
    const installation = `${namespace}/${given.name ?? 'raftsman'}`;
    const accountUid = await readAccountUid(client, log);
    const operator = await createOperator({
      client,
      log,
      settings: { clusterDomain: ownDomain(), ...given.settings, operator: installation, accountUid },
      workers: given.workers,
      clustersAtOnce: given.clustersAtOnce,
      storeSecrets: given.storeSecrets,
      namespace: given.namespace,
      leader: given.elect ? { namespace, name: given.lease ?? DEFAULT_LEASE, identity } : undefined,
      httpAddress: given.httpAddress,
      page: given.page && { ...given.page, connection },
      listening: (url) => log.info('serving health and metrics', { url }),
    });
    measureProcess(operator.manager.metrics);
    log.info('operator starts', {
      version,
      operator: installation,
      image: given.settings.image,
      namespace: given.namespace ?? '(all)',
      identity: given.elect ? identity : '(no election)',
    });
    await operator.start(stop.signal);
    client.close();
    log.info('operator stopped');
    return 0;
  } catch (error) {
    log.error('operator ends', { error });
    return 1;
  } finally {
    clearInterval(alive);
    process.off('SIGTERM', end);
    process.off('SIGINT', end);
  }
}

/** A Job's progress takes some hundred bytes. An answer longer than this is ignored. */
const MAX_BYTES = 4096;

/**
 * The body of one GET to a pod. Users may have created the pod, so its answer is not trusted: it has to be small,
 * direct and soon. Rejects as soon as the answer exceeds `maxBytes` or redirects, or when `signal` aborts.
 */
export async function readAnswer(url: string, signal: AbortSignal, maxBytes = MAX_BYTES): Promise<string> {
  const { status, text } = await plainGet(new URL(url), { signal, maxBytes }).catch((error: unknown) => {
    throw error instanceof RefusedAnswer ? new Error(`${url} ${error.message}`) : error;
  });
  if (status < 200 || status >= 300) throw new Error(`${url} answers ${status}`);
  return text;
}

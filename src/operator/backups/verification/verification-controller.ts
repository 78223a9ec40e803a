import { isTrue } from '../../../api/conditions.ts';
import { raftCluster, raftRestore, raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { countKeys } from '../../../engines/count-keys.ts';
import { jobs, pods } from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import {
  anyCluster,
  byLabel,
  type Dependencies,
  isProving,
  PROVING,
  selections,
} from '../../resources/dependencies.ts';
import { OwnedJobs } from '../../resources/jobs/owned-jobs.ts';
import { isMember, POLICY, VERIFIED_SNAPSHOT } from '../../resources/labels.ts';
import { verificationName } from '../../resources/names.ts';
import { changesUse } from '../../resources/stores/store-readiness.ts';
import { isOrphan } from '../../runtime/adoption.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { Polls } from '../../runtime/polls.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../../runtime/runtime-types.ts';
import { createOnce, deleteCascading, writeStatus } from '../../runtime/writes.ts';
import { listInTheWay } from './leftovers.ts';
import { observeNamesakes } from './leftovers-controller.ts';
import { chooseDisk } from './verification-disk.ts';
import { wantedKeys } from './verification-outcome.ts';
import { planVerification } from './verification-plan.ts';
import type { Counts, VerificationObserved } from './verification-types.ts';

const VERIFICATION_CONTROLLER = 'proof';

/** How many archives are verified at the same time, whatever policies ask for. */
const AT_ONCE = 3;

/** Counting millions of keys takes a member a moment. */
const COUNT = { timeoutMs: 60_000, againMs: 10_000 } as const;

export interface VerificationController {
  readonly definition: ControllerDefinition<RaftSnapshot>;
  close(): void;
}

export function verificationController(deps: Dependencies): VerificationController {
  const { client, views } = deps;
  const own = new OwnedJobs<RaftSnapshot>(deps, {
    controller: VERIFICATION_CONTROLLER,
    index: 'proof',
    names: [verificationName],
    isDone: ({ status }) => status?.verification?.running === undefined,
  });
  const places = new Places(AT_ONCE, (key) => isProving(views.snapshots.get(key)).length > 0);

  const counting = new Polls<readonly number[]>({
    clock: deps.clock,
    everyMs: ({ failures }) => (failures > 0 ? COUNT.againMs : undefined),
    timeoutMs: COUNT.timeoutMs,
    concurrency: AT_ONCE,
    wake: (key) => deps.manager.enqueue(VERIFICATION_CONTROLLER, key),
  });

  /** Counts the expected keys in the restored cluster, once its data have been compared. */
  function countsOf(
    key: Key,
    { restore, target, policy }: Pick<VerificationObserved, 'restore' | 'target' | 'policy'>,
  ): Counts {
    const expected = policy?.spec.verification?.expect ?? [];
    const isThere =
      target?.metadata.labels?.[VERIFIED_SNAPSHOT] !== undefined && isTrue(restore?.status?.conditions, 'Complete');
    const members = isThere ? views.pods.byIndex('cluster', keyOf(target)).filter(isMember) : [];
    const endpoint = members.flatMap((pod) => deps.certificates.endpoint(target!, pod) ?? [])[0];
    const wanted = wantedKeys(expected);
    const ask = (signal: AbortSignal) => countKeys(endpoint!, wanted, { signal, timeoutMs: COUNT.timeoutMs });
    const of = `${endpoint?.url} ${JSON.stringify(wanted)}`;
    counting.ask(key, endpoint && wanted.length > 0 ? [{ id: 'count', of, ask }] : []);
    const { value, error } = counting.answers(key).get('count') ?? {};
    return { ...(value ? { value } : {}), ...(error === undefined ? {} : { error: messageOf(error) }) };
  }

  /**
   * A test's restore that has come back from a backup without its owner cannot continue, and holds the name that the
   * next one needs.
   */
  async function deleteLeftRestore(key: Key, signal: AbortSignal): Promise<void> {
    const { namespace, name } = refOf(key);
    const ref = { namespace, name: verificationName(name) };
    const restore = views.restores.get(keyOf(ref));
    if (restore && isOrphan(restore, { [VERIFIED_SNAPSHOT]: name }))
      await deleteCascading(client, raftRestore, ref, restore.metadata.uid, signal);
  }

  function observe(snapshot: Live<RaftSnapshot>): VerificationObserved {
    const { metadata, spec } = snapshot;
    const key = keyOf(snapshot);
    const policyName = metadata.labels?.[POLICY];
    const policy = policyName === undefined ? undefined : views.policies.get(keyBeside(snapshot, policyName));
    const restore = views.restores.get(keyBeside(snapshot, verificationName(metadata.name)));
    const target = views.clusters.get(keyBeside(snapshot, verificationName(metadata.name)));
    const proving = views.snapshots.cache.byIndex('proof', PROVING).map(keyOf);
    return {
      ...own.of(snapshot),
      snapshot,
      policy,
      restore,
      target,
      leftovers: listInTheWay(observeNamesakes(views, keyBeside(snapshot, verificationName(metadata.name)))),
      counts: countsOf(key, { restore, target, policy }),
      cluster: anyCluster(views, keyBeside(snapshot, spec.clusterName)),
      store: views.stores.get(keyBeside(snapshot, spec.storeName)),
      full: !places.isFree(key, snapshot.status?.verification?.running?.since, proving),
    };
  }

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    try {
      return await prove(key, context);
    } finally {
      const next = places.next();
      if (next !== undefined) deps.manager.enqueue(VERIFICATION_CONTROLLER, next);
    }
  }

  async function prove(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const { now, signal } = context;
    await deleteLeftRestore(key, signal);
    const snapshot = views.snapshots.get(key);
    if (!snapshot) {
      counting.ask(key, []);
      own.forget(key);
      places.isFree(key, undefined, []);
      return {};
    }
    const observed = observe(snapshot);
    return own.carryOut(snapshot, planVerification(observed, new Date(now)), context, async (action, current) => {
      switch (action.kind) {
        case 'status':
          return writeStatus(client, raftSnapshot, views.snapshots, current, action.status);
        case 'createRestore': {
          const restore = await chooseDisk(client, observed, action.restore, signal);
          await createOnce(client, raftRestore, views.restores, current, restore);
          return current;
        }
        case 'deleteRestore': {
          // Kubernetes deletes the restore's cluster with it.
          const { namespace } = refOf(key);
          await deleteCascading(client, raftRestore, { namespace, name: action.name }, action.uid, signal);
          return current;
        }
      }
    });
  }

  return {
    definition: {
      name: VERIFICATION_CONTROLLER,
      kind: raftSnapshot,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps),
      // One at a time: otherwise two verifications could take the last slot.
      workers: 1,
      reconcile,
    },
    close: () => {
      own.close();
      counting.close();
    },
  };
}

function watchesOf({ namespace, views }: Dependencies): Watch[] {
  const { own, managed } = selections(namespace);
  return [
    { kind: jobs, selector: managed, keys: byLabel(VERIFIED_SNAPSHOT) },
    { kind: pods, selector: managed, keys: byLabel(VERIFIED_SNAPSHOT) },
    watch({ kind: raftRestore, selector: own, keys: byLabel(VERIFIED_SNAPSHOT) }),
    watch({
      kind: raftCluster,
      selector: own,
      keys: byLabel(VERIFIED_SNAPSHOT),
      changed: (before, after) => before.metadata.deletionTimestamp !== after.metadata.deletionTimestamp,
    }),
    watch({
      // A verification that cannot run ends once its policy no longer asks for it.
      kind: raftSnapshotPolicy,
      selector: own,
      keys: (policy) =>
        views.snapshots.cache
          .byIndex('policy', keyOf(policy))
          .filter(({ status }) => status?.verification?.running?.failure !== undefined)
          .map(keyOf),
      changed: (before, after) => before.spec.verification?.mode !== after.spec.verification?.mode,
    }),
    watch({
      kind: raftSnapshotStore,
      selector: own,
      keys: (store) =>
        views.snapshots.cache
          .byIndex('store', keyOf(store))
          .filter(({ status }) => status?.verification?.running !== undefined)
          .map(keyOf),
      changed: changesUse,
    }),
  ];
}

/** Limits how many archives are verified at the same time. A waiting verification is woken when a slot is free. */
export class Places {
  readonly #max: number;
  readonly #isProving: (key: Key) => boolean;
  /** Snapshots whose verification has a slot, even if no watch has shown it yet. */
  readonly #taken = new Set<Key>();
  readonly #waiting = new Map<Key, string>();

  constructor(max: number, isProving: (key: Key) => boolean) {
    this.#max = max;
    this.#isProving = isProving;
  }

  /**
   * Whether there is a slot for `key`. `since`: when its verification was wanted, if one is. `proving`: those that the
   * watch shows.
   */
  isFree(key: Key, since: string | undefined, proving: readonly Key[]): boolean {
    for (const running of proving) this.#taken.add(running);
    this.#taken.delete(key);
    const free = this.#hasFreePlace();
    this.#waiting.delete(key);
    if (since === undefined) return free;
    // A verification that does not use its slot loses it at the next look.
    if (free) this.#taken.add(key);
    else this.#waiting.set(key, since);
    return free;
  }

  /** The snapshot that has waited longest, if a slot is free. */
  next(): Key | undefined {
    if (this.#waiting.size === 0 || !this.#hasFreePlace()) return undefined;
    return [...this.#waiting].reduce((first, waiter) => (waiter[1] < first[1] ? waiter : first))[0];
  }

  #hasFreePlace(): boolean {
    for (const taken of this.#taken) if (!this.#isProving(taken)) this.#taken.delete(taken);
    return this.#taken.size < this.#max;
  }
}

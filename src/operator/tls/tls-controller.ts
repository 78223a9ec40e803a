/**
 * Manages the certificates of RaftClusters: issues and renews them, or checks those that users or cert-manager provide.
 */
import { awaitsData, type RaftCluster } from '../../api/cluster.ts';
import { raftCluster } from '../../api/kinds.ts';
import { pods, type Secret, secrets } from '../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../kube/objects.ts';
import { byLabel, type Dependencies, selections } from '../resources/dependencies.ts';
import { CLUSTER, isMember } from '../resources/labels.ts';
import { secretNames } from '../resources/tls/certificates.ts';
import type { TlsState } from '../resources/tls/tls-state.ts';
import type { Latest } from '../runtime/latest.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  type Watch,
  watch,
} from '../runtime/runtime-types.ts';
import { acceptancePolls } from './acceptance-polls.ts';
import { issuer, type OwnSecrets } from './issue-certificates.ts';
import { FollowedSecrets, observeTls, type TlsMemory } from './tls-observe.ts';
import { buildTlsRecord, CALM_MS, type On, recordedState, stateOf } from './tls-report.ts';

const TLS_CONTROLLER = 'tls';

export interface TlsController {
  readonly definition: ControllerDefinition<RaftCluster>;
  close(): void;
}

/** `wake` is called with a cluster when its certificates, or the report on them, have changed. */
export function tlsController(deps: Dependencies, wake: (key: Key) => void): TlsController {
  const acceptance = acceptancePolls(deps, TLS_CONTROLLER);
  const memory: TlsMemory = {
    issuer: issuer(deps, acceptance),
    applied: new Map(),
    followed: new FollowedSecrets(deps, (key) => deps.manager.enqueue(TLS_CONTROLLER, key)),
  };
  const delay = new TrustDelay();
  const rest = new Rest(deps.views.secrets);

  async function reconcile(key: Key, context: ReconcileContext): Promise<ReconcileResult> {
    const cluster = deps.views.clusters.get(key);
    if (!cluster || cluster.metadata.deletionTimestamp !== undefined || cluster.spec.tls.mode === 'Disabled') {
      acceptance.forget(key);
      memory.issuer.forget(key);
      memory.applied.delete(key);
      delay.forget(key);
      rest.end(key);
      deps.certificates.forget(key);
      return {};
    }
    // A certificate must be valid by both clocks: the operator's own connections go by that of its machine.
    const now = new Date(context.now + Math.min(0, deps.client.aheadMs));
    const facts = rest.factsOf(cluster);
    const restMs = rest.leftMs(key, facts, now);
    if (restMs !== undefined) return { requeueAfterMs: restMs };
    const before = deps.certificates.of(cluster);
    const { clusterDomain } = deps.settings;
    const recorded = before ? undefined : recordedState(cluster, rest.secretsOf(cluster), clusterDomain, now);
    if (recorded) {
      deps.certificates.set(cluster, recorded);
      wake(key);
      return { requeueAfterMs: rest.begin(cluster, facts, now, Date.parse(recorded.checked.until)) };
    }
    const { found, recheckMs, calm } = await observeTls(deps, memory, cluster, now, context.signal);
    const { state, waitMs } = delay.current(key, before, stateOf(found, before, now), deps.clock.monotonic());
    const isCalm = calm !== undefined && state.report.reason === 'Valid' && waitMs === Number.POSITIVE_INFINITY;
    const checked = isCalm ? buildTlsRecord(cluster, calm, state, clusterDomain, now) : undefined;
    if (deps.certificates.set(cluster, { ...state, checked })) wake(key);
    // Whatever has changed since causes a reconcile of its own.
    if (isCalm && rest.factsOf(cluster) === facts)
      return { requeueAfterMs: rest.begin(cluster, facts, now, calm.dueAt) };
    return { requeueAfterMs: Math.min(recheckMs, waitMs) };
  }

  return {
    definition: {
      name: TLS_CONTROLLER,
      kind: raftCluster,
      selector: selections(deps.namespace).own,
      watches: watchesOf(deps),
      changed: concernsCertificates,
      workers: deps.workers,
      reconcile,
    },
    close: () => acceptance.close(),
  };
}

function watchesOf({ certificates, namespace, views }: Dependencies): Watch[] {
  const { managed } = selections(namespace);
  const changesCa = (key: Key): boolean => {
    const cluster = views.clusters.get(key);
    const state = cluster && certificates.of(cluster);
    return state?.kind === 'on' && state.report.reason === 'ReplacingCA';
  };
  return [
    watch({ kind: secrets, selector: managed, keys: byLabel(CLUSTER) }),
    // While CAs are replaced, members have to prove what they have, and new or moved pods are asked. At other times
    // pods do not matter.
    watch({
      kind: pods,
      selector: managed,
      keys: (pod) => (isMember(pod) ? byLabel(CLUSTER)(pod).filter(changesCa) : []),
    }),
  ];
}

/** An annotation decides nothing here, but people set one to have the operator look again. */
function concernsCertificates(before: Live<RaftCluster>, after: Live<RaftCluster>): boolean {
  const all = (cluster: Live<RaftCluster>) => factsFor(cluster) + JSON.stringify(cluster.metadata.annotations);
  return all(before) !== all(after);
}

/**
 * The status changes with every step of the members. Only the size matters for the names in certificates, and the first
 * start for the seed.
 */
function factsFor(cluster: Live<RaftCluster>): string {
  const { metadata, status } = cluster;
  const start = [awaitsData(cluster), status?.formed];
  return [metadata.uid, metadata.generation, metadata.deletionTimestamp, status?.size, ...start].join();
}

interface Resting {
  readonly facts: string;
  /** In milliseconds since 1970. */
  readonly from: number;
  readonly until: number;
}

/**
 * Clusters in whose Secrets nothing is left to do until a certificate is due or something changes. Until then, the
 * operator need not look at the certificates, and does not keep them and their keys: they are a third of what it would
 * keep of a cluster.
 */
export class Rest {
  readonly #secrets: Latest<Secret>;
  readonly #resting = new Map<Key, Resting>();

  constructor(secrets: Latest<Secret>) {
    this.#secrets = secrets;
  }

  /** All that decides what is to do, except the time. */
  factsOf(cluster: Live<RaftCluster>): string {
    const versions = secretKeysOf(cluster).map((key) => this.#secrets.get(key)?.metadata.resourceVersion);
    return `${factsFor(cluster)} ${versions.join()}`;
  }

  secretsOf(cluster: Live<RaftCluster>): OwnSecrets {
    const existing = Object.entries(secretNames).map(([what, nameOf]) => {
      return [what, this.#secrets.get(keyBeside(cluster, nameOf(cluster.metadata.name)))] as const;
    });
    return Object.fromEntries(existing.filter(([, secret]) => secret !== undefined));
  }

  /** How long the cluster still rests; undefined: it has to be looked at. */
  leftMs(key: Key, facts: string, now: Date): number | undefined {
    const resting = this.#resting.get(key);
    const time = now.getTime();
    if (resting?.facts !== facts || time < resting.from || time >= resting.until) return undefined;
    return Math.min(CALM_MS, resting.until - time);
  }

  /** Returns how long the operator need not look. `until`: in milliseconds since 1970. */
  begin(cluster: Live<RaftCluster>, facts: string, now: Date, until: number): number {
    this.#resting.set(keyOf(cluster), { facts, from: now.getTime(), until });
    for (const key of secretKeysOf(cluster)) this.#secrets.cache.shrink(key, ({ data: _, ...rest }) => rest);
    return Math.min(CALM_MS, until - now.getTime());
  }

  end(key: Key): void {
    this.#resting.delete(key);
  }
}

function secretKeysOf(cluster: Live<RaftCluster>): readonly Key[] {
  return Object.values(secretNames).map((nameOf) => keyBeside(cluster, nameOf(cluster.metadata.name)));
}

/**
 * Nodes learn of a changed Secret within this time. A member that restarts for the change must not read the old Secret.
 */
const SETTLE_MS = 10_000;

/** Delays a change of the trusted CAs until nodes have it, too. Only then does it count for members' pods. */
export class TrustDelay {
  /** When a change was first seen, on the monotonic clock. */
  readonly #changes = new Map<Key, { readonly trust: string; readonly at: number }>();

  /**
   * The state that counts now, and for how long. `now`: on the monotonic clock. `before`: the state that counted so
   * far.
   */
  current(
    key: Key,
    before: TlsState | undefined,
    state: On,
    now: number,
  ): { readonly state: On; readonly waitMs: number } {
    const atOnce = { state, waitMs: Number.POSITIVE_INFINITY };
    const old = before?.kind === 'on' ? before.trust : undefined;
    if (state.trust === undefined || old === undefined || state.trust === old) {
      this.#changes.delete(key);
      return atOnce;
    }
    const seen = this.#changes.get(key);
    const at = seen?.trust === state.trust ? seen.at : now;
    this.#changes.set(key, { trust: state.trust, at });
    const waitMs = at + SETTLE_MS - now;
    return waitMs <= 0 ? atOnce : { state: { ...state, trust: old }, waitMs };
  }

  forget(key: Key): void {
    this.#changes.delete(key);
  }
}

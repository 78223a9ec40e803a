/**
 * `raftsman uninstall`: the chart runs it before an operator is removed. No operator deletes archives afterwards, so no
 * object may wait for that any more. And another operator can take over without waiting for Leases to expire.
 */

import pMap from 'p-map';
import { raftSnapshot } from '../../api/kinds.ts';
import { EVERYWHERE_LEASE, NAMESPACE_LEASE } from '../../api/operator-leases.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { type Clock, pause, systemClock } from '../../base/clock.ts';
import { createLog, type Log } from '../../base/log.ts';
import { connect } from '../../kube/api-connection.ts';
import { createClient } from '../../kube/client.ts';
import type { KubeClient } from '../../kube/contract.ts';
import { isConflict, isNotFound } from '../../kube/errors.ts';
import { hasFinalizer, removeFinalizer } from '../../kube/finalizers.ts';
import { type Lease, leases } from '../../kube/kinds.ts';
import { microTime } from '../../kube/micro-time.ts';
import type { Live, ObjectRef } from '../../kube/objects.ts';
import { ARCHIVE_FINALIZER } from '../resources/stores/expired-snapshots.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { PATIENCE } from '../runtime/responsibility.ts';
import { DEFAULT_LEASE, OperatorUsageError, parseOperatorFlags } from './operator-flags.ts';

const usage = `usage: raftsman uninstall [flags]       release what an operator holds, before it is removed

The chart runs this before it uninstalls the operator. Give it the flags of that operator (raftsman operator --help). It removes
the finalizer raftsman.dev/archive from RaftSnapshots, so that namespaces can be deleted; archives stay in their stores. Another
operator can take over at once. It ends after at most a minute, and always with status 0, so that it never blocks the uninstallation.
`;

const DEADLINE_MS = 60_000;
/** The holder that is written into the Lease of the operator's pods: none of them leads any more. */
const HOLDER = 'uninstall';
/**
 * How long pods of the operator that still run stand by. They do so even once the Lease is deleted, because they have
 * seen it. If the uninstallation was broken off, one of them goes on after that. Pods of a new installation have not
 * seen the Lease.
 */
const STAND_BY_SECONDS = 60;
/** After this long a leader that lost its Lease no longer writes. */
const LEADER_MS = 15_000;
/** After this long every operator that stands by has seen that a Lease was given back. */
const SEEN_MS = PATIENCE.lookMs * 1.5;
/** How many snapshots are released at the same time. */
const AT_A_TIME = 16;

export interface UninstallOptions {
  readonly client: KubeClient;
  readonly log: Log;
  /** Where the operator runs, and the Lease by which its pods agree. */
  readonly lease: Required<ObjectRef>;
  /** `namespace/name` of the installation. */
  readonly operator: string;
  readonly namespaces?: readonly string[];
  readonly clock?: Clock;
  readonly signal: AbortSignal;
  /** For tests: how long a leader may go on after it lost its Lease. */
  readonly leaderMs?: number;
}

/**
 * Stops the operator, releases its snapshots, gives back its namespaces, and deletes its Leases. Returns how many
 * snapshots were held.
 */
export async function letGo(options: UninstallOptions): Promise<number> {
  const { client, log, lease, operator, clock = systemClock, signal, leaderMs = LEADER_MS } = options;
  // An operator that still runs would add the finalizer again. So the pod that leads loses the Lease, and no other pod
  // gets it.
  const led = await edit(client, lease, {
    holderIdentity: HOLDER,
    leaseDurationSeconds: STAND_BY_SECONDS,
    renewTime: microTime(clock.now()),
  });
  if (led?.spec?.holderIdentity) await pause(clock, leaderMs, signal);
  const { namespaces, ownLeases } = await findOwn(options);
  let freed = 0;
  for (const namespace of namespaces) freed += await releaseAll(client, namespace);
  log.info('removed the finalizer from snapshots', { freed });
  for (const ref of ownLeases) await edit(client, ref, { holderIdentity: '' }, operator);
  await pause(clock, SEEN_MS, signal);
  await remove(client, lease, HOLDER);
  for (const ref of ownLeases) await remove(client, ref, '');
  return freed;
}

/**
 * Removes Raftsman's finalizer from all snapshots, of one namespace or of all. Resolves to the number that had it.
 * Archives stay where they are. Stop the operator first: while it runs, it adds the finalizer to snapshots that it
 * begins.
 */
export async function releaseAll(client: KubeClient, namespace?: string): Promise<number> {
  const remaining = await client
    .listAll<RaftSnapshot>(raftSnapshot, namespace === undefined ? {} : { namespace })
    .then(({ items }) => items.filter((snapshot) => hasFinalizer(snapshot, ARCHIVE_FINALIZER)))
    .catch((error: unknown) => {
      // The CRD is already deleted, and its objects with it.
      if (isNotFound(error)) return [];
      throw error;
    });
  await pMap(remaining, (snapshot) => removeFinalizer(client, raftSnapshot, snapshot, ARCHIVE_FINALIZER), {
    concurrency: AT_A_TIME,
  });
  return remaining.length;
}

/** Deletes a Lease, unless it has another holder by now. */
async function remove(client: KubeClient, ref: ObjectRef, holder: string): Promise<void> {
  const there = await client.find(leases, ref);
  if (there === undefined || (there.spec?.holderIdentity ?? '') !== holder) return;
  const { uid, resourceVersion } = there.metadata;
  try {
    await client.delete(leases, ref, { preconditions: { uid, resourceVersion } });
  } catch (error) {
    // A role that people wrote themselves may not grant this. The Lease then stays, and does no harm.
    if (!isConflict(error) && !isApiRefusal(error)) throw error;
  }
}

/** The namespaces with snapshots that no other operator manages, and the Leases that this operator may hold. */
async function findOwn({ client, log, operator, namespaces: watched }: UninstallOptions) {
  const isOfOther = async (ref: ObjectRef): Promise<boolean> => {
    const holder = (await client.find(leases, ref))?.spec?.holderIdentity;
    return !!holder && holder !== operator;
  };
  const keepOwn = async (namespace: string): Promise<string[]> => {
    try {
      return (await isOfOther({ namespace, name: NAMESPACE_LEASE })) ? [] : [namespace];
    } catch (error) {
      // A watched namespace that was deleted has taken the operator's Role with it.
      if (watched === undefined || !isApiRefusal(error)) throw error;
      log.warn('a namespace cannot be read, so nothing is released there', { namespace, error });
      return [];
    }
  };
  const candidates = watched ?? ((await isOfOther(EVERYWHERE_LEASE)) ? [] : await withSnapshots(client));
  const namespaces = (await Promise.all(candidates.map(keepOwn))).flat();
  const ownLeases = watched
    ? namespaces.map((namespace) => ({ namespace, name: NAMESPACE_LEASE }))
    : [EVERYWHERE_LEASE];
  return { namespaces, ownLeases };
}

async function withSnapshots(client: KubeClient): Promise<readonly string[]> {
  try {
    const { items } = await client.listAll(raftSnapshot);
    return [...new Set(items.map(({ metadata }) => metadata.namespace ?? ''))];
  } catch (error) {
    // The kind is gone already.
    if (isNotFound(error)) return [];
    throw error;
  }
}

/** Changes a Lease; if `holder` is given, only while it is the holder. Returns the Lease as it was. */
async function edit(
  client: KubeClient,
  ref: ObjectRef,
  spec: NonNullable<Lease['spec']>,
  holder?: string,
): Promise<Live<Lease> | undefined> {
  for (;;) {
    const there = await client.find(leases, ref);
    if (there === undefined || (holder !== undefined && there.spec?.holderIdentity !== holder)) return there;
    try {
      await client.replace(leases, { ...there, spec: { ...there.spec, ...spec } });
      return there;
    } catch (error) {
      // Its holder renewed it in between.
      if (!isConflict(error) && !isNotFound(error)) throw error;
    }
  }
}

export async function runUninstall(argv: readonly string[], env = process.env): Promise<number> {
  let given: ReturnType<typeof parseOperatorFlags>;
  try {
    given = parseOperatorFlags(argv, { RAFTSMAN_IMAGE: 'none', ...env, RAFTSMAN_PODS: undefined });
  } catch (error) {
    if (!(error instanceof OperatorUsageError)) throw error;
    process.stderr.write(`raftsman uninstall: ${error.message} (raftsman operator --help lists the flags)\n`);
    return 2;
  }
  if (given === 'help') {
    process.stdout.write(usage);
    return 0;
  }
  const log = createLog({ level: given.logLevel, format: given.logFormat }).with({ component: 'uninstall' });
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const late = new Promise<never>((_, reject) =>
    signal.addEventListener('abort', () => reject(new Error(`not done within ${DEADLINE_MS / 1000} s`))),
  );
  // Keeps the process alive while it only waits for a timer.
  const alive = setInterval(() => {}, 2 ** 30);
  let client: KubeClient | undefined;
  try {
    client = createClient(await connect({ env }));
    const namespace = env['POD_NAMESPACE'] || client.namespace;
    const work = letGo({
      client,
      log,
      lease: { namespace, name: given.lease ?? DEFAULT_LEASE },
      operator: `${namespace}/${given.name ?? 'raftsman'}`,
      namespaces: given.namespace?.split(','),
      signal,
    });
    await Promise.race([work, late]);
  } catch (error) {
    log.warn(
      'some RaftSnapshots may still have the finalizer raftsman.dev/archive. If a namespace cannot be deleted because of it, run: kubectl -n NAMESPACE patch raftsnapshot NAME --type=merge -p \'{"metadata":{"finalizers":null}}\'',
      { error },
    );
  } finally {
    clearInterval(alive);
    client?.close();
  }
  return 0;
}

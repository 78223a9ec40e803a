/**
 * Creates objects that run once, and waits for their end: all that `snapshot` and `compact` do, and what `restore` and
 * `recover` build on.
 */

import { findCondition } from '../../api/conditions.ts';
import { raftCompaction, raftSnapshot, raftSnapshotPolicy, raftSnapshotStore } from '../../api/kinds.ts';
import { apiVersion } from '../../api/meta.ts';
import type { RaftRecovery } from '../../api/recovery.ts';
import type { RaftRestore } from '../../api/restore.ts';
import { pause, systemClock } from '../../base/clock.ts';
import { ApiError, TransportError } from '../../kube/errors.ts';
import type { KubeObject, Live, ResourceType } from '../../kube/objects.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../../operator/health/cluster-state.ts';
import { outcomeOf, type Run, runRow } from '../../operator/health/rows.ts';
import { mergeInherited, readAncestry } from '../../operator/resources/pods/inheritance.ts';
import { parseQuestionFacts } from '../../operator/resources/replacement/question.ts';
import { notFound } from '../../operator/resources/words/not-found.ts';
import { askToGoOn, tellFacts } from './consent.ts';
import { UsageError } from './flags/flag.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { describeKept, parseKeep } from './kept-history.ts';
import { expectRights } from './rights.ts';
import { wrapped } from './screen.ts';
import { Failure, type Session } from './session.ts';

const LOOK_MS = 250;
/** An operator writes a first status within seconds. */
const UNSEEN_MS = 30_000;

/** Month, day and time of day in UTC: with the longest name of a cluster, these just fit into the name of a run. */
export const stamp = (now: number): string =>
  new Date(now).toISOString().replace(/^.{5}(..)-(..)T(..):(..):(..).*/, '$1$2-$3$4$5');

/**
 * The object as people would write it, without what has a default. It has `spec.inheritedMetadata` of its cluster and
 * its store.
 */
export async function manifestOf<T extends Run>(
  session: Session,
  type: ResourceType<T>,
  cluster: string,
  spec: object,
) {
  const name = session.flags.name ?? `${cluster}-${stamp(session.now)}`;
  const run = { apiVersion, kind: type.kind, metadata: { name, namespace: session.namespace }, spec } as T;
  const { own, clusterName, storeName = await findSnapshotsStore(session, run) } = readAncestry(run);
  const [target, stores] = await Promise.all([
    clusterName === undefined ? undefined : session.cluster(clusterName),
    storeName === undefined ? [] : session.visible(raftSnapshotStore),
  ]);
  const store = stores.find(({ metadata }) => metadata.name === storeName);
  return { ...run, metadata: { ...run.metadata, ...mergeInherited(own, target?.spec, store?.spec) } } as T;
}

/** The store of the snapshot from which a restore creates a cluster. Nothing else may be left to inherit from. */
async function findSnapshotsStore(session: Session, run: Run): Promise<string | undefined> {
  const name = run.kind === 'RaftRestore' && run.spec.target.newCluster ? run.spec.source.snapshotName : undefined;
  if (name === undefined) return undefined;
  return (await session.client.find(raftSnapshot, session.ref(name), { signal: session.signal }))?.spec.storeName;
}

export function printManifest({ screen, flags }: Session, manifest: KubeObject): void {
  screen.data(manifest, flags.output ?? 'yaml');
}

/** The API server gives a new object a status by itself, but no condition. */
const isSeen = ({ status }: Run): boolean => findCondition(status?.conditions, 'Complete') !== undefined;

/**
 * The value for `spec.acknowledge` that the status asks for. It still does for a moment after the user has answered.
 */
function findAcknowledgement(run: Run): string | undefined {
  if (run.kind === 'RaftRecovery')
    return run.status?.state === 'NeedsAcknowledgement' ? run.status.acknowledge : undefined;
  if (run.kind !== 'RaftRestore') return undefined;
  const { sending, conditions, acknowledge } = run.status ?? {};
  if (sending?.step === 'Asking') return sending.acknowledge;
  return findCondition(conditions, 'Complete')?.reason === 'NeedsAcknowledgement' ? acknowledge : undefined;
}

/** The value for `spec.acknowledge`, while the run waits for it. */
export function awaitedValue(run: RaftRestore | RaftRecovery): string | undefined {
  const value = outcomeOf(run) === 'Running' ? findAcknowledgement(run) : undefined;
  return value === run.spec.acknowledge ? undefined : value;
}

export const isAsking = (run: RaftRestore | RaftRecovery): boolean => awaitedValue(run) !== undefined;

/** Looks at an object again and again, until `isDone`. The object goes on if the user stops waiting. */
export async function follow<T extends Run>(
  { client, screen, signal }: Session,
  type: ResourceType<T>,
  created: Live<T>,
  isDone: (run: Live<T>) => boolean = () => false,
): Promise<Live<T>> {
  const named = namedAs(created);
  const began = performance.now();
  for (let run = created; ;) {
    if (outcomeOf(run) !== 'Running' || isDone(run)) return run;
    const { step, message, percent } = runRow(run);
    // The message would put the question again that the user has just answered.
    if (findAcknowledgement(run) !== undefined) screen.progress('Accepted', '');
    else if (isSeen(run)) screen.progress(step, message, percent);
    else if (performance.now() - began < UNSEEN_MS) screen.progress('Created', '', 0);
    else
      screen.progress('Waiting', `${message}: check that one runs, and that it watches namespace ${named.namespace}`);
    await pause(systemClock, LOOK_MS, signal);
    if (signal.aborted)
      throw new Failure(`${type.kind} ${named.name} goes on. To see it:`, kubectlCommand('get', type.kind, named));
    try {
      const found = await client.find(type, named, { signal });
      if (found?.metadata.uid !== created.metadata.uid) throw new Failure(`${type.kind} ${named.name} was deleted`);
      run = found;
    } catch (error) {
      // The API server may keep its own data in the cluster that is being restored.
      if (!(error instanceof TransportError || (error instanceof ApiError && error.status >= 500))) throw error;
    }
  }
}

/** What a run asks a user, without the command for those who answer with kubectl. */
export const describeQuestion = (run: RaftRestore | RaftRecovery): string => parseQuestionFacts(runRow(run).message);

/**
 * Says how a run has ended, or how far it is. Throws if it has failed. `omitted`: a part of its message that the caller
 * says better.
 */
export function report({ screen, flags: { output } }: Session, run: Run, omitted = ''): void {
  const { kind, name, outcome, message } = runRow(run);
  if (output) screen.data(run, output);
  if (outcome === 'Failed') throw new Failure(`${kind} ${name} has failed: ${message}`);
  if (!output)
    screen.print(wrapped(`${kind} ${name}: ${isSeen(run) ? message.replace(omitted, '') : 'created'}`, screen.columns));
}

async function carryOut<T extends Run>(session: Session, type: ResourceType<T>, manifest: T): Promise<T> {
  if (session.flags['dry-run']) {
    printManifest(session, manifest);
    return manifest;
  }
  await expectRights(session, type);
  const created = await session.client.create(type, manifest);
  const run = session.flags['no-wait'] ? created : await follow(session, type, created);
  report(session, run);
  return run;
}

/** The store that `--store` names, or else the only one that can be meant. */
export async function storeFor(session: Session, cluster: string): Promise<string> {
  const [policies, stores] = await Promise.all([
    session.visible(raftSnapshotPolicy),
    session.visible(raftSnapshotStore),
  ]);
  const all = stores.map(({ metadata }) => metadata.name);
  const { store: given } = session.flags;
  if (given !== undefined && (all.includes(given) || session.hidden.has(raftSnapshotStore.plural))) return given;
  if (given !== undefined) throw new Failure(`--store: ${notFound('RaftSnapshotStore', session.ref(given), stores)}`);
  const used = new Set(policies.flatMap(({ spec }) => (spec.clusterName === cluster ? [spec.storeName] : [])));
  const [only, ...others] = used.size > 0 ? used : all;
  if (only === undefined)
    throw new Failure(
      `namespace ${session.namespace} has no RaftSnapshotStore that you may see: create one, or name it in --store`,
    );
  if (others.length > 0)
    throw new UsageError(`there are several stores: name one of ${[only, ...others].join(', ')} in --store`);
  return only;
}

export async function snapshot(session: Session, { words: [clusterName = ''] }: PluginCommand): Promise<void> {
  await session.cluster(clusterName);
  const spec = { clusterName, storeName: await storeFor(session, clusterName) };
  await carryOut(session, raftSnapshot, await manifestOf(session, raftSnapshot, clusterName, spec));
}

export async function compact(session: Session, { words: [clusterName = ''], flags }: PluginCommand): Promise<void> {
  const kept = flags.keep === undefined ? undefined : parseKeep(flags.keep);
  const cluster = await session.cluster(clusterName);
  if (kept && !flags['dry-run']) {
    const facts = await describeKept(session, cluster, kept);
    tellFacts(session, 'This deletes old revisions. It cannot be undone.', clusterName, facts);
    // A script needs no --yes. If it was started in a terminal, it is known by its taking the output.
    const isWatched = session.screen.canAsk && session.screen.isTerminal && process.stderr.isTTY;
    if (isWatched && !flags.yes) await askToGoOn(session);
  }
  const spec = { clusterName, ...kept, defragment: { freeRatioPercent: 1, minReclaimBytes: 0 } };
  const { status } = await carryOut(
    session,
    raftCompaction,
    await manifestOf(session, raftCompaction, clusterName, spec),
  );
  if (status?.disarmed === false)
    throw new Failure(
      `${clusterName} still refuses writes. For the next step:`,
      pluginCommand('status', namedAs(cluster)),
    );
}

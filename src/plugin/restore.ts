/** `restore`: turns a moment into a RaftRestore, says what that will do, asks, and waits. */
import { type AnyCluster, engineTypeOf, isExternal, productOf, usualReplicas } from '../api/cluster.ts';
import { findCondition, timestamp } from '../api/conditions.ts';
import { raftRestore, raftSnapshot } from '../api/kinds.ts';
import { type RaftRestore, type RaftRestoreSpec, targetName } from '../api/restore.ts';
import { firstSeen, type RevisionTimes, resolveTime } from '../archive/revision-times.ts';
import { notFound } from '../controllers/not-found.ts';
import { decodeRecord, recordRefOf } from '../controllers/revision-record.ts';
import { counted, heldWords } from '../controllers/units.ts';
import { configMaps } from '../kube/kinds.ts';
import type { Live } from '../kube/objects.ts';
import { pluginCommand } from '../overview/cluster-state.ts';
import { outcomeOf, runRow } from '../overview/rows.ts';
import type { RunRow } from '../overview/shown.ts';
import { fromNow } from '../overview/time-words.ts';
import { type Moment, momentIn } from './moment-words.ts';
import type { PluginCommand } from './plugin-flags.ts';
import { follow, manifestOf, printManifest, questionOf, report, storeFor } from './runs.ts';
import { Failure, type Session } from './session.ts';
import { UsageError } from './usage.ts';

/** Where the data come from. */
interface Source {
  readonly source: RaftRestoreSpec['source'];
  /** Completes "the data …". */
  readonly words: string;
  readonly revision?: number | undefined;
}

export async function restore(session: Session, { words: [name = '', ...said], flags }: PluginCommand): Promise<void> {
  const { client, screen } = session;
  const cluster = await session.findCluster(name);
  const moment = momentIn(said, session.now);
  const isNew = flags.into !== undefined || cluster === undefined;
  if (!isNew && (flags.size ?? flags.engine) !== undefined)
    throw new UsageError('--size and --engine are for a new cluster: add --into');
  if (!isNew && isExternal(cluster) && !productOf(cluster))
    throw new Failure(
      `Raftsman does not run the members of ${name}, so it cannot replace their data: restore into a new cluster with --into NAME`,
    );
  const target = isNew ? { newCluster: await newCluster(session, name, cluster, moment) } : { cluster: { name } };
  if (!isNew || !('snapshot' in moment || 'newest' in moment)) await session.expectNewOperator(name, 'this restore');
  const { source, words, revision } = await sourceOf(session, name, moment, isNew ? undefined : cluster);
  const manifest = manifestOf(session, raftRestore, flags.into ?? name, { source, target });
  if (flags['dry-run']) return printManifest(session, manifest);
  // Vault, Nomad and Consul have a question of their own, once the archive has been read.
  if (isNew)
    screen.tell(
      `A new RaftCluster ${session.namespace}/${targetName(manifest)} gets the data of ${name} ${words}. No existing cluster changes.`,
    );
  else if (!productOf(cluster)) {
    const known = await lookUpMoment(session, cluster, moment);
    await confirm(session, preview(cluster, `${words}${known?.words ?? ''}`, known?.revision ?? revision));
  }
  let run = await client.create(raftRestore, manifest);
  if (flags['no-wait']) return report(session, run);
  const asks = (one: RaftRestore) => awaitedValue(one) !== undefined;
  run = await follow(session, raftRestore, run, asks);
  while (outcomeOf(run) === 'Running') run = await follow(session, raftRestore, await acknowledged(session, run), asks);
  report(session, run);
  const { undoUntil } = run.status?.replacement ?? {};
  if (undoUntil !== undefined)
    screen.tell(`To undo this, until ${undoUntil}:`, pluginCommand('restore', session.ref(name), 'undo'));
}

/** The revision of a time, or the time of a revision. Undefined if the operator's samples do not tell, or the user may not read them. */
async function lookUpMoment({ client }: Session, cluster: Live<AnyCluster>, moment: Moment) {
  if (!('time' in moment || 'revision' in moment)) return undefined;
  const map = await client.find(configMaps, recordRefOf(cluster)).catch(() => undefined);
  const { times = [] } = decodeRecord(cluster, map) ?? {};
  const revision = 'time' in moment ? revisionAt(times, moment.time, cluster) : moment.revision;
  const reached = revision === undefined ? undefined : firstSeen(times, revision);
  if (reached === undefined) return undefined;
  const which = 'time' in moment ? `: revision ${revision}` : '';
  return { revision, words: `${which}, which was reached by ${timestamp(new Date(reached.time))}` };
}

/** The newest samples are not saved yet. So a time after the last saved one is known only if the cluster has not changed since. */
function revisionAt(times: RevisionTimes, time: number, { status }: AnyCluster): number | undefined {
  const { before, after, revision } = resolveTime(times, time);
  if (after !== undefined) return revision;
  return before?.revision === status?.revision ? before?.revision : undefined;
}

function preview({ metadata, status }: AnyCluster, words: string, revision: number | undefined): string {
  const present = status?.revision;
  // A restore raises the revision by a billion, so a difference across one counts no writes.
  const behind = revision === undefined || present === undefined ? 0 : present - revision;
  const count = behind > 0 && behind < 500_000_000 ? `: at least ${counted(behind, 'revision')}` : '';
  return `RaftCluster ${metadata.namespace}/${metadata.name} gets back the data ${words}. All that was written later is taken out${count}. Clients wait for some seconds. Locks and elections start again: each lease that loses or gains a key ends, and its keys go. Users and passwords from a snapshot or an undo replace the present ones. You can undo this for 24 hours.`;
}

async function confirm({ screen, flags }: Session, what: string, isAgreed = flags.yes): Promise<void> {
  screen.tell(what);
  if (isAgreed) return;
  if (!screen.canAsk) throw new Failure('nothing was changed: there is no terminal to ask you in. Add --yes to go on');
  if (!/^y(es)?$/i.test(await screen.ask('Go on? [y/N]'))) throw new Failure('nothing was changed');
}

/** The value for `spec.acknowledge`, while the restore waits for it. */
function awaitedValue({ spec, status }: RaftRestore): string | undefined {
  const doubts = findCondition(status?.conditions, 'Complete')?.reason === 'NeedsAcknowledgement';
  const value = status?.sending?.step === 'Asking' ? status.sending.acknowledge : doubts && status?.acknowledge;
  return value && value !== spec.acknowledge ? value : undefined;
}

async function acknowledged(session: Session, run: Live<RaftRestore>): Promise<Live<RaftRestore>> {
  const ref = session.ref(run.metadata.name);
  // Vault, Nomad and Consul always ask. Any other restore asks only if it would do something else than `--yes` has agreed to.
  const isUsual = run.status?.sending !== undefined;
  if (!isUsual && !session.screen.canAsk)
    throw new Failure(`RaftRestore ${ref.name} waits, and --yes does not answer this question: ${runRow(run).message}`);
  try {
    await confirm(session, questionOf(run), isUsual && session.flags.yes === true);
  } catch (error) {
    await session.client.delete(raftRestore, ref);
    throw error;
  }
  return session.client.patch(raftRestore, ref, { spec: { acknowledge: awaitedValue(run) } });
}

/** Like the old one, as far as that is known. */
async function newCluster(session: Session, name: string, cluster: AnyCluster | undefined, moment: Moment) {
  const { into = name, size, engine } = session.flags;
  if (cluster && !isExternal(cluster)) {
    const { bootstrap: _, paused: __, tls, replicas, storage, ...same } = cluster.spec;
    const spec = {
      ...same,
      replicas: replicas || usualReplicas,
      storage: { ...storage, size: size ?? storage.size },
      // Certificates in the user's own Secrets have the names of the old cluster.
      ...(tls.secrets ? {} : { tls }),
      ...(engine === undefined || engine === same.engine.type ? {} : { engine: { type: engine } }),
    };
    return { name: into, spec };
  }
  if (size === undefined) {
    const why = cluster ? `${name} is external` : notFound('RaftCluster', session.ref(name), await session.clusters());
    throw new Failure(`${why}. To create ${into} with the data, say how large its volumes are: --size 10Gi`);
  }
  const snapshots = (await session.visible(raftSnapshot)).filter(({ metadata, spec }) =>
    'snapshot' in moment ? metadata.name === moment.snapshot : spec.clusterName === name,
  );
  const type = engine ?? engineTypeOf(cluster) ?? snapshots.findLast(({ status }) => status?.engine)?.status?.engine;
  return { name: into, spec: { ...(type === undefined ? {} : { engine: { type } }), storage: { size } } };
}

/** `into`: the cluster whose data are replaced. Undefined: a new one gets them. */
async function sourceOf(
  session: Session,
  clusterName: string,
  moment: Moment,
  into: AnyCluster | undefined,
): Promise<Source> {
  const at = (time: number) => `${timestamp(new Date(time))} (${fromNow(new Date(time).toISOString(), session.now)})`;
  if ('undo' in moment) return undoOf(session, into);
  if ('snapshot' in moment) return snapshotNamed(session, moment.snapshot, clusterName);
  if ('newest' in moment) {
    const { notAfter } = moment.newest;
    const storeName = await storeFor(session, clusterName);
    const newest = {
      storeName,
      clusterName,
      verified: false,
      ...(notAfter && { notAfter: timestamp(new Date(notAfter)) }),
    };
    return {
      source: { newest },
      words: `in the newest good archive in store ${storeName}${notAfter ? ` from before ${at(notAfter)}` : ''}`,
    };
  }
  // Without a store, the moment is looked for in what the members remember.
  const store =
    into === undefined || session.flags.store !== undefined ? { storeName: await storeFor(session, clusterName) } : {};
  const found = (what: object, words: string, revision?: number) => ({
    source: { moment: { clusterName, ...store, ...what } },
    words,
    revision,
  });
  if ('revision' in moment) return found(moment, `as they were at revision ${moment.revision}`, moment.revision);
  if ('time' in moment) return found({ time: timestamp(new Date(moment.time)) }, `as they were at ${at(moment.time)}`);
  return found({ before: moment }, `as they were right before ${JSON.stringify(moment.deletionOf)} was last deleted`);
}

async function snapshotNamed(session: Session, name: string, clusterName: string): Promise<Source> {
  const snapshot = await session.client.find(raftSnapshot, session.ref(name));
  if (!snapshot) throw new Failure(notFound('RaftSnapshot', session.ref(name), await session.visible(raftSnapshot)));
  const { outcome, message, time } = runRow(snapshot);
  if (outcome === 'Failed') throw new Failure(`RaftSnapshot ${name} has failed, and has no archive: ${message}`);
  const isOwn = snapshot.spec.clusterName === clusterName;
  const about = [
    ...(isOwn ? [] : [`of ANOTHER cluster, ${snapshot.spec.clusterName}`]),
    fromNow(time, session.now),
    heldWords(snapshot.status ?? {}),
  ];
  const words = `in snapshot ${name} (${about.filter(Boolean).join(', ')})`;
  return { source: { snapshotName: name }, words, revision: isOwn ? snapshot.status?.revision : undefined };
}

async function undoOf(session: Session, cluster: AnyCluster | undefined): Promise<Source> {
  if (!cluster) throw new UsageError('undo is for the existing cluster whose data were replaced');
  const { metadata, status } = cluster;
  const remembered = status?.pastRestores?.at(-1);
  const last = remembered ?? (await lastRestoreOf(session, metadata.name));
  if (!last) throw new Failure(`no RaftRestore has replaced the data of ${metadata.name}, so there is nothing to undo`);
  const before = `before RaftRestore ${last.name} (${fromNow(last.time, session.now)})`;
  if (remembered && !status?.keptAside?.some(({ uid }) => uid === remembered.uid))
    throw new Failure(
      `the members no longer keep the data that ${metadata.name} had ${before}. Restore a snapshot instead. To see them:`,
      pluginCommand('status', session.ref(metadata.name)),
    );
  return { source: { undoOf: last.name }, words: `that it had ${before}` };
}

/** With an operator of version 0.3, a cluster does not remember its restores. */
async function lastRestoreOf(session: Session, cluster: string): Promise<RunRow | undefined> {
  const number = ({ status }: RaftRestore) => status?.replacement?.lineage?.number ?? 0;
  const [last] = (await session.visible(raftRestore))
    .filter((one) => targetName(one) === cluster && one.status?.replacement?.undoUntil !== undefined)
    .sort((a, b) => number(b) - number(a));
  return last && runRow(last);
}

/** `restore`: turns a moment into a RaftRestore, says what that will do, asks, and waits. */

import {
  type AnyCluster,
  awaitsData,
  clusterNamePattern,
  hasDamagedData,
  hasLostAllData,
  isExternal,
  maxClusterName,
  productOf,
} from '../../../api/cluster.ts';
import { type EngineType, engineTypes } from '../../../api/engine.ts';
import { raftRestore, raftSnapshot } from '../../../api/kinds.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import { quoteWord } from '../../../base/quote-word.ts';
import type { Live } from '../../../kube/objects.ts';
import { quantity } from '../../../kube/quantity.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { areOfKubernetes } from '../../../operator/health/put-back-words.ts';
import { describeRestoredData } from '../../../operator/health/restore-words.ts';
import { outcomeOf, runRow } from '../../../operator/health/rows.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import { holdsData } from '../../../operator/resources/replacement/kept-aside.ts';
import { REBUILD } from '../../../operator/resources/replacement/question.ts';
import { hadNoData } from '../../../operator/resources/replacement/restore-state.ts';
import { describeUndo } from '../../../operator/resources/replacement/undo-words.ts';
import { formatTime } from '../../archive/time-zones.ts';
import { askToGoOn, describeTime, type Fact, tellFacts } from '../consent.ts';
import { parseChoice, UsageError } from '../flags/flag.ts';
import { type MomentOrUndo, momentIn, type PastMoment } from '../flags/moment-words.ts';
import { formatHistoryFlags, type PluginCommand, type PluginFlags, refuseClusterId } from '../flags/plugin-flags.ts';
import { readKeyCount } from '../member-metrics.ts';
import { expectRights, explainLeftOver } from '../rights.ts';
import { awaitedValue, describeQuestion, follow, isAsking, manifestOf, printManifest, report } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { describeAffected, hasAdvice, tellAffected } from './affected-clients.ts';
import { fitToAuthor } from './author-rights.ts';
import { otherNamespace, planNewCluster } from './clone.ts';
import { describeEffects } from './describe-effects.ts';
import { lookUpMoment } from './moment-preview.ts';
import { resumePutBack } from './put-back.ts';
import { findKeysToUndo, parseKeys, restoreKeys, undoKeys } from './restore-keys.ts';
import { type DescribedSource, findSource } from './restore-source.ts';

export async function restore(
  session: Session,
  { words: [name = '', ...momentWords], flags }: PluginCommand,
): Promise<void> {
  if (flags.resume !== undefined) return resumePutBack(session, name, momentWords);
  const keys = parseKeys(flags);
  const cluster = await session.findCluster(name);
  const snapshots =
    momentWords.length === 1 ? (await session.visible(raftSnapshot)).map(({ metadata }) => metadata.name) : [];
  const moment = momentIn(momentWords, session.now, { snapshots });
  if (otherNamespace(session) !== undefined && ('undo' in moment || 'snapshot' in moment))
    throw new UsageError(
      '--from-namespace reads only the store: name a moment, such as "last moment", and no snapshot or undo',
    );
  if ('undo' in moment) {
    refuseClusterId(flags, 'undo');
    const undone = cluster && flags.into === undefined && (await findKeysToUndo(session, cluster, moment.of, keys));
    if (undone) return undoKeys(session, undone);
  } else if (keys) return restoreKeys(session, name, moment, keys);
  await restoreAll(session, { name, cluster, moment, momentWords });
}

/** A restore of all data, as the user has typed it. */
interface Order {
  readonly name: string;
  readonly cluster: Live<AnyCluster> | undefined;
  readonly moment: MomentOrUndo;
  readonly momentWords: readonly string[];
}

async function restoreAll(session: Session, order: Order): Promise<void> {
  const { flags } = session;
  const { name, cluster, moment } = order;
  const from = otherNamespace(session);
  const isNew = flags.into !== undefined || cluster === undefined;
  const isRebuild = !isNew && hasLostAllData(cluster);
  const hasNoData = isRebuild || (!isNew && awaitsData(cluster));
  if (!isNew) expectReplaceable(cluster, flags);
  const copy = isNew ? await planNewCluster(session, order, checkNewCluster(flags)) : undefined;
  const { 'restore-users': restoreUsers, replicas } = flags;
  const target = copy
    ? {
        newCluster: {
          name: flags.into ?? name,
          spec: { ...copy.spec, ...(replicas && { replicas: Number(replicas) }) },
        },
      }
    : { cluster: { name, ...(restoreUsers && { restoreUsers }) } };
  const found =
    'undo' in moment
      ? undoOf(session, isNew ? undefined : cluster, moment.of)
      : await findSource(session, name, moment, isNew || hasNoData || restoreUsers ? undefined : cluster);
  const wanted = await manifestOf(session, raftRestore, flags.into ?? name, { source: found.source, target });
  const manifest = await fitToAuthor(session, wanted, copy?.isOtherEngine === true);
  if (flags['dry-run']) return printDraft(session, manifest, copy?.leftOut);
  await expectRights(session, raftRestore, productOf(cluster) !== undefined);
  // The living cluster's times and revisions say nothing about another history.
  const isOwnHistory = (flags['cluster-id'] ?? from) === undefined && !hasNoData;
  const known = { ...found, ...(cluster && isOwnHistory && (await lookUpMoment(session, cluster, moment, found))) };
  const facts = describeSource(known);
  if (isNew) {
    const leftOut = ['Left out', copy?.leftOut.join(', ') || undefined] as const;
    tellFacts(session, describeCreation(from, name), targetName(manifest), [...facts, leftOut]);
  } else if (hasNoData) {
    tellFacts(session, describeStart(cluster), name, [...facts, ...describeAffected(cluster)]);
    if (!flags.yes) await askToGoOn(session);
  } else if (!productOf(cluster)) {
    // Vault, Nomad and Consul have a question of their own, once the archive has been read.
    await askToReplace(session, order, known, [
      ...facts,
      ...describeEffects(cluster, known, isOwnHistory, restoreUsers),
    ]);
  }
  const run = await session.client.create(raftRestore, {
    ...manifest,
    spec: { ...manifest.spec, source: known.source },
  });
  if (flags['no-wait']) return report(session, run);
  const ended = await followToEnd(session, run, facts, isRebuild);
  await tellEnd(session, ended, isNew ? undefined : cluster, isRebuild);
  adviseManifest(session, order);
}

/** The settings of a lost cluster are in no backup. */
function adviseManifest(session: Session, { name, cluster }: Order): void {
  if (cluster || otherNamespace(session) !== undefined || (session.flags.into ?? name) !== name) return;
  session.screen.tell(
    `${name} has default settings. Apply your RaftCluster again: until then, its RaftClients have no access.`,
  );
}

function printDraft(session: Session, manifest: RaftRestore, leftOut: readonly string[] = []): void {
  if (leftOut.length > 0) session.screen.tell(`Left out: ${leftOut.join(', ')}`);
  printManifest(session, manifest);
}

function expectReplaceable(cluster: AnyCluster, { size, replicas, engine }: PluginFlags): void {
  if ((size ?? replicas ?? engine) !== undefined)
    throw new UsageError('--replicas, --size and --engine are for a new cluster: add --into');
  if (isExternal(cluster) && !productOf(cluster))
    throw new Failure(
      `Raftsman does not run the members of ${cluster.metadata.name}, so it cannot replace their data. Put a part back with --prefix, --key or undelete, or restore into a new cluster with --into NAME. To take a whole Kubernetes back, see docs/recover/control-plane.md`,
    );
}

const describeCreation = (from: string | undefined, name: string): string =>
  `This creates a cluster with the data of ${from === undefined ? '' : `${from}/`}${name}. No existing cluster changes.`;

/** The heading for a cluster that has no data to replace. */
function describeStart(cluster: AnyCluster): string {
  if (!hasLostAllData(cluster)) return STARTS;
  return hasDamagedData(cluster) ? REPAIRS : REBUILDS;
}

async function askToReplace(
  session: Session,
  { name, moment, momentWords }: Order,
  { isAfterDrop }: DescribedSource,
  facts: readonly Fact[],
): Promise<void> {
  if (!('undo' in moment) && otherNamespace(session) === undefined && !isAfterDrop)
    await adviseGentleWay(session, name, moment, momentWords);
  tellFacts(session, REPLACES, name, facts);
  if (!session.flags.yes) await askToGoOn(session);
}

async function followToEnd(
  session: Session,
  created: Live<RaftRestore>,
  facts: readonly Fact[],
  isRebuild: boolean,
): Promise<Live<RaftRestore>> {
  let run = await follow(session, raftRestore, created, isAsking);
  while (outcomeOf(run) === 'Running')
    run = await follow(session, raftRestore, await passOnConsent(session, run, facts, isRebuild), isAsking);
  return run;
}

/** `replaced`: the cluster as it was before. Undefined if the restore has created a new one. */
async function tellEnd(
  session: Session,
  run: Live<RaftRestore>,
  replaced: Live<AnyCluster> | undefined,
  isRebuild: boolean,
): Promise<void> {
  const { replacement } = run.status ?? {};
  const kept = isRebuild || hadNoData(replacement ?? {}) ? undefined : replacement;
  report(session, run, kept?.undoUntil && `. ${describeUndo(run, kept)}`);
  await tellRestored(session, run);
  if (replaced && !productOf(replaced) && !hasAdvice(run)) tellAffected(session, replaced);
  if (kept?.undoUntil)
    session.screen.tell(
      `To undo this, until ${formatTime(Date.parse(kept.undoUntil))}:`,
      pluginCommand('restore', session.ref(targetName(run)), 'undo'),
    );
}

/** They only add to the command's words, so it succeeds without them. */
const listSnapshots = (session: Session) => session.visible(raftSnapshot).catch(() => []);

async function tellRestored(session: Session, run: RaftRestore): Promise<void> {
  const cluster = run.status?.restored ? undefined : await session.cluster(targetName(run)).catch(() => undefined);
  // etcd still counts the keys that have ended with their leases.
  const after = cluster && {
    status: cluster.status,
    keys: run.status?.endedKeys ? undefined : await readKeyCount(session, cluster),
  };
  const sentences = describeRestoredData(run, await listSnapshots(session), after)?.split(/(?<=\.) /) ?? [];
  // The result begins with what the operator knows of this.
  const news = sentences.filter((sentence) => !runRow(run).message.includes(sentence));
  if (news.length > 0) session.screen.tell(news.join(' '));
}

const REPLACES = 'This replaces all data of a cluster.';
const REBUILDS =
  'No member has its data any more. This starts them with a backup. Later writes are lost, and there is no undo.';
const REPAIRS =
  'The data of the only member are damaged. This starts it with a backup. Later writes are lost, and there is no undo. The damaged files stay on its volume for 24 hours.';
const STARTS = 'This gives a cluster the data that it waits for. If it starts meanwhile, this replaces its data.';

async function adviseGentleWay(
  session: Session,
  name: string,
  moment: PastMoment,
  typed: readonly string[],
): Promise<void> {
  const { screen, namespace, flags } = session;
  const own = (await listSnapshots(session)).filter(({ spec }) => spec.clusterName === name);
  // Without a snapshot nothing tells, and this is the last hint before all data are replaced.
  const mayBeKubernetes = own.length === 0 || areOfKubernetes(own);
  const when =
    'deletionOf' in moment ? `before deletion of ${quoteWord(moment.deletionOf)}` : typed.map(quoteWord).join(' ');
  screen.tell(
    'If only some keys or objects are lost, put these back instead. All other writes then stay:',
    pluginCommand('restore', { namespace, name }, `${when} --prefix PREFIX${formatHistoryFlags(flags)}`),
    ...(mayBeKubernetes ? [pluginCommand('undelete', { namespace, name }) + formatHistoryFlags(flags)] : []),
  );
}

function describeSource({ data, time, revision, revisionText }: DescribedSource): Fact[] {
  return [
    ['Data', data],
    ['Time', time],
    ['Revision', revisionText ?? revision?.toString()],
  ];
}

async function passOnConsent(
  session: Session,
  run: Live<RaftRestore>,
  facts: readonly Fact[],
  hasAcceptedRebuild: boolean,
): Promise<Live<RaftRestore>> {
  const ref = session.ref(run.metadata.name);
  const acknowledge = awaitedValue(run);
  const answer = () =>
    session.client.patch(raftRestore, ref, { spec: { acknowledge } }).catch(explainLeftOver(run, 'answer'));
  if (hasAcceptedRebuild && acknowledge?.startsWith(REBUILD)) return answer();
  // Vault, Nomad and Consul always ask. Any other restore asks only if it would do something else than `--yes` has
  // agreed to.
  const isUsual = run.status?.sending !== undefined;
  if (!isUsual && !session.screen.canAsk)
    throw new Failure(`RaftRestore ${ref.name} waits, and --yes does not answer this question: ${runRow(run).message}`);
  tellFacts(session, isUsual ? REPLACES : 'The operator asks once more.', targetName(run), facts);
  session.screen.tell(describeQuestion(run));
  try {
    if (!(isUsual && session.flags.yes)) await askToGoOn(session);
  } catch (error) {
    await session.client.delete(raftRestore, ref).catch(explainLeftOver(run, 'delete'));
    throw error;
  }
  return answer();
}

/** The API server would refuse these with the path of a field that the user has not written. */
function checkNewCluster({ into, size, replicas, engine }: PluginFlags): EngineType | undefined {
  if (into !== undefined && !new RegExp(clusterNamePattern).test(into))
    throw new UsageError(
      `--into is "${into}": use at most ${maxClusterName} lower-case letters, digits and "-", and begin with a letter`,
    );
  if (size !== undefined && !((quantity(size) ?? 0) >= 16 * 2 ** 20))
    throw new UsageError(`--size is "${size}": use a size such as 10Gi, without B, and at least 16Mi`);
  if (replicas !== undefined && !/^[1-9]$/.test(replicas))
    throw new UsageError(`--replicas is "${replicas}": use a number of members from 1 to 9`);
  return parseChoice('engine', engine, engineTypes);
}

function undoOf(session: Session, cluster: AnyCluster | undefined, named: string | undefined): DescribedSource {
  if (!cluster) throw new UsageError('undo is for the existing cluster whose data were replaced');
  const { metadata, status } = cluster;
  const last = status?.pastRestores?.findLast(({ name }) => name === (named ?? name));
  if (!last)
    throw new Failure(
      `no RaftRestore ${named === undefined ? '' : `"${named}" `}has replaced the data of ${metadata.name}, so there is nothing to undo`,
    );
  const kept = status?.keptAside?.find(({ uid }) => uid === last.uid);
  if (kept && !holdsData(kept))
    throw new Failure(
      `no member of ${metadata.name} had usable data before RaftRestore ${last.name}, so there is no undo`,
    );
  if (!kept)
    throw new Failure(
      `the members no longer keep the data that ${metadata.name} had before RaftRestore ${last.name} (${fromNow(last.time, session.now)}). Restore a time before it instead, or else a snapshot. To see what the store has:`,
      pluginCommand('status', session.ref(metadata.name)),
    );
  return {
    source: { undoOf: last.name },
    data: `those from before RaftRestore ${last.name}`,
    time: describeTime(session, Date.parse(last.time)),
    revision: last.from.revision,
  };
}

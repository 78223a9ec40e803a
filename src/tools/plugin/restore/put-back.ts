/**
 * What `undelete` and `restore --prefix` share: a RaftRestore plans, the user sees its preview and agrees, and it
 * writes.
 */

import { type AnyCluster, isExternal, productOf } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftRestore } from '../../../api/kinds.ts';
import { isPutBack, type RaftRestore, storeNameOf, targetName } from '../../../api/restore.ts';
import { capitalize } from '../../../base/capitalize.ts';
import type { Live } from '../../../kube/objects.ts';
import { kubectlCommand, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { formatResume, formatUndo, hasWritten } from '../../../operator/health/put-back-words.ts';
import { describeSource, outcomeOf, runRow } from '../../../operator/health/rows.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import { mayAffectCaches } from '../../../operator/resources/clients/affected-clients.ts';
import { jobNames } from '../../../operator/resources/names.ts';
import { notFound } from '../../../operator/resources/words/not-found.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { formatTime } from '../../archive/time-zones.ts';
import type { NameList } from '../../put-back/name-list.ts';
import { describeChangedNames, describePreview, describeWritten } from '../../put-back/preview-lines.ts';
import { askToGoOn, describeTime, type Fact, tellFacts } from '../consent.ts';
import { UsageError } from '../flags/flag.ts';
import { formatHistoryFlags } from '../flags/plugin-flags.ts';
import { expectRights, explainLeftOver } from '../rights.ts';
import { awaitedValue, follow, isAsking, report } from '../runs.ts';
import { explained } from '../screen.ts';
import { Failure, type Session } from '../session.ts';
import { describeAffected, hasAdvice, tellAffected } from './affected-clients.ts';
import { readHint, readNames } from './put-back-log.ts';
import {
  formatDirectPutBack,
  formatEarlierUndelete,
  formatLaterUndeletes,
  formatVolumeUndeletes,
} from './undelete-advice.ts';

/** The cluster, if a part of its data can be put back. */
export async function findWritableCluster(session: Session, name: string): Promise<Live<AnyCluster>> {
  const cluster = await session.cluster(name);
  if (productOf(cluster))
    throw new Failure(
      `${name} is ${productOf(cluster)}, which takes only whole archives. To replace all of its data:`,
      pluginCommand('restore', session.ref(name), 'newest backup'),
    );
  // With --dry-run, the user may apply the manifest together with that field.
  if (isExternal(cluster) && !cluster.spec.external.allowPutBack && !session.flags['dry-run'])
    throw new Failure(
      `${name} is external, so Raftsman writes into it only with spec.external.allowPutBack. To allow that:`,
      `${kubectlCommand('patch', 'RaftCluster', session.ref(name))} --type merge -p '{"spec":{"external":{"allowPutBack":true}}}'`,
    );
  return cluster;
}

/** Resolves when the RaftRestore asks, or has ended. It has written nothing by then. */
export async function requestPreview(session: Session, manifest: RaftRestore): Promise<Live<RaftRestore>> {
  await expectRights(session, raftRestore, true);
  return followPutBack(session, await session.client.create(raftRestore, manifest));
}

/** Something to tell the user once, as soon as it is known. */
interface Notice {
  isDue(run: RaftRestore): boolean;
  tell(session: Session, run: RaftRestore): Promise<void>;
}

/** A mistyped name must not wait for the search through older data. */
const firstRefusal: Notice = {
  isDue: (run) => !run.status?.putBack?.plan && (outcomeOf(run) === 'Failed' || Boolean(run.status?.putBack?.round)),
  async tell(session, { metadata, status }) {
    const hint = await readHint(session, jobNames.putBack(metadata.name));
    if (hint === undefined) return;
    if (status?.failureCode === 'PUT_BACK_OBJECT_EXISTS')
      session.screen.tell('The object exists. To give it its earlier content:', hint);
    else session.screen.tell(capitalize(hint));
  },
};

const refusedJob: Notice = {
  isDue: ({ status }) => findCondition(status?.conditions, 'Complete')?.reason === 'JobRefused',
  async tell(session, run) {
    session.screen.tell(
      'Kubernetes refuses the Job or its pod. On a machine that reaches the members, this needs neither:',
      formatDirectPutBack(run, await session.cluster(targetName(run))),
    );
  },
};

async function followPutBack(session: Session, run: Live<RaftRestore>): Promise<Live<RaftRestore>> {
  try {
    const notices = new Set(run.spec.target.objects ? [firstRefusal, refusedJob] : []);
    const findDue = (restore: RaftRestore) => [...notices].find(({ isDue }) => isDue(restore));
    for (let seen = run; ;) {
      seen = await follow(session, raftRestore, seen, (restore) => isAsking(restore) || findDue(restore) !== undefined);
      const due = findDue(seen);
      if (due === undefined) return seen;
      notices.delete(due);
      await due.tell(session, seen);
    }
  } catch (error) {
    if (!session.signal.aborted) throw error;
    const state = run.spec.acknowledge === undefined ? 'writes nothing until you agree' : 'goes on';
    throw new Failure(`RaftRestore ${run.metadata.name} ${state}. To follow it again:`, formatResume(run));
  }
}

export interface Offer {
  /** Where the data come from. */
  readonly data: string;
}

/** Takes a RaftRestore from its question to its end. */
export async function finishPutBack(session: Session, planned: Live<RaftRestore>, offer: Offer): Promise<void> {
  let run = planned;
  let before: NameList | undefined;
  const cluster = await session.findCluster(targetName(run));
  const older = run.status?.putBack?.olderSnapshot;
  // `--yes` is no consent to other data than the user has asked for. With `--resume`, the user names this very plan.
  let caveat =
    older && session.flags.resume === undefined ? 'These are older data than you have asked for.' : undefined;
  for (; outcomeOf(run) === 'Running'; caveat = 'The plan has changed since you agreed.') {
    before = await tellPlan(
      session,
      run,
      offer.data,
      mayAffectCaches(run) ? describeAffected(cluster, run) : [],
      before,
    );
    run = await passOnConsent(session, run, caveat);
    if (session.flags['no-wait']) return reportAccepted(session, run);
    run = await followPutBack(session, run);
  }
  await reportEnd(session, run, () => tellAffected(session, cluster, run));
}

/** `--resume`: goes on with a RaftRestore that a manifest or an interrupted command has created. */
export async function resumePutBack(session: Session, cluster: string, words: readonly string[]): Promise<void> {
  const { flags, client, signal } = session;
  const selecting = ['in', 'since', 'until', 'at', 'etcd-prefix', 'prefix', 'key', 'mode'] as const;
  const others = [
    'store',
    'from-namespace',
    'cluster-id',
    'into',
    'size',
    'replicas',
    'engine',
    'name',
    'dry-run',
  ] as const;
  const extra = [
    ...words,
    ...[...selecting, ...others].flatMap((flag) => (flags[flag] === undefined ? [] : `--${flag}`)),
  ];
  if (extra.length > 0) throw new UsageError(`--resume takes all from the RaftRestore: leave out ${extra.join(' ')}`);
  const ref = session.ref(flags.resume ?? '');
  const run = await client.find(raftRestore, ref, { signal });
  if (!run) throw new Failure(notFound('RaftRestore', ref, await session.visible(raftRestore)));
  if (!isPutBack(run) || targetName(run) !== cluster)
    throw new Failure(
      `RaftRestore ${ref.name} puts no keys or objects back into ${cluster}. To see what it does:`,
      kubectlCommand('describe', 'RaftRestore', ref),
    );
  await finishPutBack(session, await followPutBack(session, run), { data: describeSource(run) });
}

async function passOnConsent(
  session: Session,
  run: Live<RaftRestore>,
  caveat: string | undefined,
): Promise<Live<RaftRestore>> {
  const { screen, client, flags } = session;
  const ref = session.ref(run.metadata.name);
  if (caveat !== undefined) screen.tell(caveat);
  if (caveat !== undefined && !screen.canAsk)
    throw new Failure(
      `RaftRestore ${ref.name} waits, and --yes does not answer this question. To accept the plan:`,
      `${formatResume(run)} --yes`,
    );
  try {
    if (caveat !== undefined || !flags.yes) await askToGoOn(session);
  } catch (error) {
    // An undo needs the record of what was written.
    if (run.status?.putBack?.mayHaveWritten)
      throw new Failure(`RaftRestore ${ref.name} may have written a part, and waits. To go on:`, formatResume(run));
    if (flags.resume === undefined) await client.delete(raftRestore, ref).catch(explainLeftOver(run, 'delete'));
    throw error;
  }
  return client.patch(raftRestore, ref, { spec: { acknowledge: awaitedValue(run) } });
}

/** Undefined if the data are those that the user has named. */
function describeData(session: Session, { status }: RaftRestore): string | undefined {
  const { olderSnapshot: older, period } = status?.putBack ?? {};
  if (older)
    return `those in snapshot ${older.name}, taken ${fromNow(older.time, session.now)}, since no archive has the moment that you have named. Later changes to them are lost, and what was deleted on purpose since then comes back too`;
  return period && `each object as it was right before its deletion, for deletions until revision ${period.until}`;
}

/** Returns the names of this plan. `before`: those of the plan that the user has agreed to. */
async function tellPlan(
  session: Session,
  run: RaftRestore,
  data: string,
  affected: readonly Fact[],
  before?: NameList,
): Promise<NameList | undefined> {
  const { keys, objects } = run.spec.target;
  const { moment, putBack, archive } = run.status ?? {};
  const isUndo = run.spec.source.undoOf !== undefined;
  const names = await readNames(session, run);
  const reached = moment?.time === undefined ? '' : `, reached by ${describeTime(session, Date.parse(moment.time))}`;
  const heading = objects
    ? 'This brings deleted objects back. Objects that exist stay as they are.'
    : `This ${isUndo ? 'takes back the writes of a restore' : 'puts keys back'}. All other keys stay as they are.`;
  const facts: Fact[] = [
    ['Selects', describeSelection(run)],
    ['Data', describeData(session, run) ?? data],
    [
      'Found in',
      archive?.changes
        ? `store ${archive.changes.storeName}: a snapshot and ${counted(archive.changes.count, 'archived change')}`
        : storeNameOf(archive) && `store ${storeNameOf(archive)}`,
    ],
    // The moment of an undo is that of the restore that it takes back.
    ['Revision', moment && !isUndo ? `${moment.revision}${reached}` : undefined],
    ['Changed', putBack?.difference],
    ...[...(before && names ? describeChangedNames(before, names) : []), ...describePreview(putBack ?? {}, names)].map(
      ([term, text]): Fact => [capitalize(term), text],
    ),
    ...affected,
    [
      'Undo',
      keys && !isUndo
        ? `possible until the old revisions are compacted${keys.safetyStoreName ? ', and later from a snapshot' : ''}`
        : undefined,
    ],
    ['Names', names ? undefined : `not shown: the log of Job ${putBack?.job} is gone, or you may not read it`],
  ];
  tellFacts(session, heading, targetName(run), facts);
  if (objects) session.screen.tell('Pause Argo CD or Flux first if they would delete this again.');
  if (putBack?.olderSnapshot && putBack.period)
    session.screen.tell(
      'The members may have newer values for recent deletions. To list these:',
      pluginCommand('undelete', session.ref(targetName(run))),
    );
  tellEarlier(session, run);
  return names;
}

function tellEarlier({ screen }: Session, run: RaftRestore): void {
  const command = formatEarlierUndelete(run);
  if (command !== undefined) screen.tell('To get the objects that were deleted shortly before, too:', command);
}

function reportAccepted({ screen, flags: { output } }: Session, run: RaftRestore): void {
  if (output) screen.data(run, output);
  else screen.print([`RaftRestore ${run.metadata.name}: accepted`]);
}

async function reportEnd(session: Session, run: Live<RaftRestore>, tellClients: () => void): Promise<void> {
  const { screen, flags } = session;
  const { putBack } = run.status ?? {};
  const names = putBack && (await readNames(session, run));
  const rows = putBack?.written
    ? [
        ...describeWritten(putBack.written, names),
        ...describePreview({ warnings: putBack.warnings }, names).filter((_, at) => at > 0),
      ]
    : putBack?.comesBack
      ? describePreview(putBack, names)
      : [];
  const tellRest = () => {
    if (!flags.output && rows.length > 0) screen.print(explained(rows, screen.columns, '  '));
    tellEarlier(session, run);
    const later = formatLaterUndeletes(run, names);
    if (later.length > 0) screen.tell('When their pods run, get the objects that were not written:', ...later);
    const volumes = formatVolumeUndeletes(run, names);
    if (volumes.length > 0) screen.tell('To stop the deletion of the volumes:', ...volumes);
    const failureSaysIt = outcomeOf(run) === 'Failed' && hasAdvice(run);
    if (hasWritten(run) && !failureSaysIt) tellClients();
    tellUndo(session, run);
  };
  // The cause of a failure comes last, where a terminal shows it.
  if (outcomeOf(run) === 'Failed') tellRest();
  if (
    run.spec.target.objects &&
    /^(ARCHIVE_(MOMENT|OBJECT)_MISSING|PUT_BACK_NOTHING_SELECTED)$/.test(run.status?.failureCode ?? '') &&
    !flags.output
  )
    throw new Failure(
      `RaftRestore ${run.metadata.name} has failed: ${runRow(run).message.replace(/\.$/, '')}. Check the name in the list of what was deleted, or name an older snapshot in --at:`,
      pluginCommand('undelete', session.ref(targetName(run))) + formatHistoryFlags(flags),
      pluginCommand('snapshots', session.ref(targetName(run))),
    );
  // The operator's message would repeat the rows and the undo.
  if (outcomeOf(run) === 'Succeeded' && putBack?.written && !flags.output)
    screen.print([`RaftRestore ${run.metadata.name} is done.`]);
  else report(session, run);
  tellRest();
}

function tellUndo(session: Session, run: RaftRestore): void {
  const command = formatUndo(run);
  const how = run.spec.target.objects ? ', delete the objects again. This prints the commands' : '';
  if (command !== undefined) session.screen.tell(`To undo this${how}:`, command);
}

function describeSelection({ spec: { target } }: RaftRestore): string {
  if (target.keys) {
    const { prefix, names = [], mode = 'Missing' } = target.keys;
    const keys =
      prefix === undefined
        ? names.map((name) => JSON.stringify(name)).join(', ')
        : `keys that begin with ${JSON.stringify(prefix)}`;
    return `${keys}, with mode ${mode}`;
  }
  const { names, kinds, namespaces, deletedUntil, etcdPrefix } = target.objects ?? {};
  return [
    (names ?? kinds)?.join(', ') ?? 'all objects',
    ...(names && kinds ? [`of kind ${kinds.join(', ')}`] : []),
    ...(namespaces ? [`in namespace ${namespaces.join(', ')}`] : []),
    ...(etcdPrefix ? [`below ${etcdPrefix}`] : []),
    ...(deletedUntil ? [`deleted until ${formatTime(Date.parse(deletedUntil))}`] : []),
  ].join(' ');
}

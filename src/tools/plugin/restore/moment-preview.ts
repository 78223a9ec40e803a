/** What the plugin can tell of a moment before it asks for consent to a restore. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { findRevision } from '../../../archives/moments/find-moment.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import { firstSeen, resolveTime } from '../../../base/revision-times.ts';
import type { Live } from '../../../kube/objects.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { formatTime } from '../../archive/time-zones.ts';
import { describeTime } from '../consent.ts';
import type { MomentOrUndo } from '../flags/moment-words.ts';
import { fetchHistory } from '../history/member-history.ts';
import { readRevisionRecord } from '../revision-lookup.ts';
import { Failure, type Session } from '../session.ts';
import type { DescribedSource } from './restore-source.ts';

/** The revision of a time, or the time of a revision, as far as the operator's samples tell. */
export async function lookUpMoment(
  session: Session,
  cluster: Live<AnyCluster>,
  moment: MomentOrUndo,
  { source, mayUseChanges }: DescribedSource,
): Promise<Partial<DescribedSource>> {
  const isOfMembers = source.moment !== undefined && source.moment.storeName === undefined;
  const isAsked = !session.flags.yes && session.screen.canAsk;
  if ('deletionOf' in moment && isOfMembers && isAsked) return lookUpDeletion(session, cluster, moment.deletionOf);
  if (!('time' in moment || 'revision' in moment)) return {};
  const { times = [] } = (await readRevisionRecord(session, cluster)) ?? {};
  if ('revision' in moment) {
    const reached = firstSeen(times, moment.revision);
    return { time: reached ? `${describeTime(session, reached.time)} or earlier` : 'unknown' };
  }
  const { before, after, revision } = resolveTime(times, moment.time);
  const { name, creationTimestamp } = cluster.metadata;
  const created = Date.parse(creationTimestamp);
  if (isOfMembers && !mayUseChanges && before === undefined && moment.time < created)
    throw new Failure(
      `${name} was created after that time, at ${formatTime(created, moment.zone)}. For the data of an earlier cluster, name a snapshot or add --store. To list the snapshots:`,
      pluginCommand('snapshots', session.ref(name)),
    );
  if (before === undefined || (after !== undefined && revision === undefined)) return {};
  // The newest samples are not saved yet. So a time after the last saved one is known only if the cluster has not
  // changed since. Archived changes have times of their own, which are more exact than the samples.
  const next = after?.revision ?? cluster.status?.revision;
  if ((after === undefined || mayUseChanges) && before.revision !== next)
    return { revisionText: `${before.revision} or later: the operator looks it up` };
  const reached = formatTime(firstSeen(times, before.revision)!.time, moment.zone);
  return { revision: before.revision, revisionText: `${before.revision}, reached by ${reached}` };
}

/** Reads a snapshot of a member. The restore then names the revision that the user has seen. */
async function lookUpDeletion(
  session: Session,
  cluster: Live<AnyCluster>,
  key: string,
): Promise<Partial<DescribedSource>> {
  const { signal, screen } = session;
  // A user may order a restore without the right to read the keys.
  const fetched = await fetchHistory(session, cluster, 'restore').catch(() => signal.throwIfAborted());
  if (!fetched) return {};
  const { history, times, close } = fetched;
  try {
    const { revision, notes = [] } = await findRevision(history, times, { kind: 'beforeDeletion', key }, signal);
    notes.forEach(screen.note);
    const later = { puts: 0, deletions: 0 };
    const counting = history.changes((_buffer, _record, changedAt, isDeletion) => {
      if (changedAt > revision) later[isDeletion ? 'deletions' : 'puts']++;
    });
    await runYielding(counting, signal);
    return {
      source: { moment: { clusterName: cluster.metadata.name, revision } },
      revision,
      revisionText: undefined,
      time: `${describeTime(session, firstSeen(times, revision)!.time)} or earlier`,
      laterWrites: `${counted(later.puts, 'put')} and ${counted(later.deletions, 'deletion')} so far`,
    };
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return { revisionText: `not known yet: ${error.message}. The operator looks in older data, if there are any` };
  } finally {
    await close();
  }
}

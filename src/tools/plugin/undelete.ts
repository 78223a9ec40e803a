/** `undelete`: finds the newest data that still have the deleted objects, and puts these back. */

import { raftRestore, raftSnapshot } from '../../api/kinds.ts';
import { type RaftRestore, withStandIn } from '../../api/restore.ts';
import { maxRunName } from '../../api/snapshot.ts';
import type { Live } from '../../kube/objects.ts';
import { pluginCommand } from '../../operator/overview/cluster-state.ts';
import { outcomeOf, runRow, snapshotRows } from '../../operator/overview/rows.ts';
import type { SnapshotRow } from '../../operator/overview/shown.ts';
import { fromNow } from '../../operator/overview/time-words.ts';
import { isLasting } from '../../operator/resources/labels.ts';
import { describeTime } from './consent.ts';
import { listDeleted } from './deleted-list.ts';
import { momentIn, type PastMoment } from './moment-words.ts';
import { formatHistoryFlags, type PluginCommand, refuseClusterId } from './plugin-flags.ts';
import { findWritableCluster, finishPutBack, type Offer, planPutBack, resumePutBack } from './put-back.ts';
import { describeMoment, findSource, type Source } from './restore-source.ts';
import { manifestOf, printManifest, storeFor } from './runs.ts';
import { Failure, isForbidden, type Session } from './session.ts';
import { parseUndeletion, type Undeletion } from './undelete-words.ts';
import { printUndo } from './undo-objects.ts';

/** Each takes a Job that reads a whole archive. */
const MOST_SNAPSHOTS = 7;

/** With these, a plan fails because its source lacks the moment or the objects. Older data may have them. */
const NOT_THERE = ['ARCHIVE_MOMENT_MISSING', 'ARCHIVE_OBJECT_MISSING', 'PUT_BACK_NOTHING_SELECTED'];

/** One place to look in. */
interface Attempt extends Offer, Pick<Source, 'source'> {
  /** Says that the plugin goes on to this place. */
  readonly transition: string;
}

export async function undelete(
  session: Session,
  { words: [name = '', ...words], flags }: PluginCommand,
): Promise<void> {
  if (flags.resume !== undefined) return resumePutBack(session, name, words);
  const undo = words[0] === 'undo' && momentIn(words, session.now);
  if (undo) refuseClusterId(flags, 'undo');
  if (undo && 'undo' in undo) return printUndo(session, name, undo.of);
  const snapshots = (await session.visible(raftSnapshot)).filter(isLasting);
  const wanted = parseUndeletion(
    words,
    flags,
    session.now,
    snapshots.map(({ metadata }) => metadata.name),
  );
  if (wanted === undefined) return listDeleted(session, name);
  const cluster = await findWritableCluster(session, name);
  const target = { objects: { clusterName: name, ...wanted.selection } };
  const first = await findSource(session, name, wanted.moment, cluster);
  const manifest = manifestOf(session, raftRestore, name, { source: first.source, target });
  if (flags['dry-run']) return printManifest(session, manifest);

  let run = await planPutBack(session, withStandIn(manifest));
  let offer: Offer = first;
  if (!lacksObjects(run)) return finishPutBack(session, run, offer);
  const { 'cluster-id': id } = flags;
  const own = snapshotRows(
    snapshots.filter(({ spec, status }) => spec.clusterName === name && (id === undefined || status?.clusterId === id)),
  );
  for (const [at, attempt] of (await listOtherSources(session, name, wanted, own, run)).entries()) {
    // The failure's own message would advise the user to do what the plugin does next.
    session.screen.tell(attempt.transition);
    await discard(session, run);
    // The Job of the attempt before may still exist, and is named after its restore.
    const ending = `-${at + 2}`;
    const metadata = {
      ...manifest.metadata,
      name: manifest.metadata.name.slice(0, maxRunName - ending.length) + ending,
    };
    run = await planPutBack(session, withStandIn({ ...manifest, metadata, spec: { source: attempt.source, target } }));
    offer = attempt;
    if (!lacksObjects(run)) return finishPutBack(session, run, offer);
  }
  throw new Failure(
    `RaftRestore ${run.metadata.name} has failed: ${runRow(run).message.replace(/\.$/, '')}. Check the name in the list of what was deleted, or name an older snapshot in --at:`,
    pluginCommand('undelete', session.ref(name)) + formatHistoryFlags(flags),
    pluginCommand('snapshots', session.ref(name)),
  );
}

function lacksObjects(run: RaftRestore): boolean {
  const { failureCode = '', putBack } = run.status ?? {};
  return outcomeOf(run) === 'Failed' && !putBack?.mayHaveWritten && NOT_THERE.includes(failureCode);
}

/** A failed restore that stays would look like a fault in lists and alerts. */
async function discard({ client, namespace }: Session, { metadata: { name } }: Live<RaftRestore>): Promise<void> {
  await client
    .delete(raftRestore, { namespace, name })
    .catch((error) => (isForbidden(error) ? undefined : Promise.reject(error)));
}

/** The moment in the cluster's store, and then the snapshots from before it, the newest first. */
async function listOtherSources(
  session: Session,
  name: string,
  { moment }: Undeletion,
  snapshots: readonly SnapshotRow[],
  first: RaftRestore,
): Promise<Attempt[]> {
  if ('snapshot' in moment || 'newest' in moment || 'last' in moment) return [];
  const { store: given } = session.flags;
  const good = snapshots.filter(
    ({ outcome, verified, store }) =>
      outcome === 'Succeeded' && verified?.outcome !== 'Failed' && store === (given ?? store),
  );
  const storeName = given ?? good[0]?.store ?? (await storeFor(session, name).catch(() => undefined));
  if (storeName === undefined) return [];
  const attempts: Attempt[] = [];
  // The operator turns to a store with archived changes by itself.
  if (first.spec.source.moment?.storeName === undefined && first.status?.notInMembers === undefined) {
    const transition = `Not found in the members' history, which Kubernetes compacts every five minutes. Looking in store ${storeName}.`;
    attempts.push({ ...describeMoment(session, name, moment, storeName), transition });
  }
  for (const snapshot of good.filter((one) => isBefore(one, moment)).slice(0, MOST_SNAPSHOTS)) {
    const age = fromNow(snapshot.time, session.now);
    attempts.push({
      source: { snapshotName: snapshot.name },
      data: `those in snapshot ${snapshot.name}, taken ${describeTime(session, Date.parse(snapshot.time))}`,
      transition: `Not found there. Looking in snapshot ${snapshot.name}, taken ${age}.`,
      doubt: `No archive has the moment that you have named. These are the objects of the newest snapshot that has them, taken ${age}. Later changes to them are lost, and what was deleted on purpose since then comes back too.`,
    });
  }
  return attempts;
}

/** The time of a deletion is not known here, so each snapshot may be older than it. */
function isBefore({ time, revision = 0 }: SnapshotRow, moment: PastMoment): boolean {
  if ('time' in moment) return Date.parse(time) <= moment.time;
  return !('revision' in moment) || revision <= moment.revision;
}

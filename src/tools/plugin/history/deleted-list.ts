/**
 * `undelete` without an object: lists what Kubernetes has deleted since the last compaction, or with archived changes
 * in the last day, with the command for each.
 */

import { COLLECTOR_PROBE } from '../../../api/put-back.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { findKubernetes } from '../../../archives/kubernetes/find-object.ts';
import { crdKeyOf, crdResource, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { openShiftTokens } from '../../../archives/kubernetes/openshift-resources.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { timeText } from '../../archive/change-lines.ts';
import { type DeletedObject, listDeletedObjects } from '../../archive/history/deleted-objects.ts';
import { passingResources } from '../../archive/history/key-filter.ts';
import { formatCommand, toFlags } from '../../archive/history/typed-command.ts';
import { UsageError } from '../flags/flag.ts';
import { formatHistoryFlags } from '../flags/plugin-flags.ts';
import { formatTable } from '../screen.ts';
import { Failure, type Session } from '../session.ts';
import { explainUndated } from './member-history.ts';
import { formatObject, formatUndelete } from './object-words.ts';
import { adviseArchiving, openWholeHistory } from './whole-history.ts';

export async function listDeleted(session: Session, name: string): Promise<void> {
  const { screen, flags, signal } = session;
  const { in: namespace, 'etcd-prefix': etcdPrefix, yes, output } = flags;
  if (yes || flags['dry-run'])
    throw new UsageError(
      'name an object, such as namespace/shop, or add --since. With CLUSTER alone, undelete lists what was deleted',
    );
  const ref = session.ref(name);
  const ofHistory = formatHistoryFlags(flags);
  const opened = await openWholeHistory(session, name, 'undelete', { since: { time: session.now - DAY_MS } });
  let all: DeletedObject[];
  try {
    const kubernetes = await findKubernetes(opened.history, { etcdPrefix, signal });
    const selector = { namespaces: namespace === undefined ? [] : [namespace] };
    all = await listDeletedObjects(opened, { kubernetes, selector, signal });
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    if (error.code !== 'ARCHIVE_KUBERNETES_MISSING' || etcdPrefix !== undefined) throw new Failure(error.message);
    throw new Failure(
      `${name} holds no Kubernetes. To list deleted keys:`,
      pluginCommand('changes', ref, '--what delete') + ofHistory,
    );
  } finally {
    await opened.close();
  }
  const listed = chooseListed(all, namespace !== undefined);
  // An undelete leaves an object that exists as it is. The list of its changes ends with its way back.
  const formatWayBack = (object: DeletedObject) =>
    object.isBack
      ? pluginCommand('changes', ref, `${formatObject({ ...object, etcdPrefix })} --since ${object.began} --diff`)
      : formatUndelete(ref, { ...object, etcdPrefix });
  const rows = listed.map((object) => ({
    time: timeText(object.time),
    revision: object.began,
    kind: object.kind,
    namespace: object.namespace,
    name: object.name,
    state: object.ended === undefined ? 'Terminating' : object.isBack ? 'exists again' : 'deleted',
    command: screen.formatCommand(formatWayBack(object) + ofHistory),
  }));
  if (output) return screen.data(rows, output);
  const cells = rows.map((row) => [
    row.time,
    String(row.revision),
    row.kind,
    row.namespace ?? '-',
    row.name,
    row.state,
  ]);
  const [head = '', ...lines] = formatTable(
    [['DELETED AFTER', 'REVISION', 'KIND', 'NAMESPACE', 'NAME', 'STATE'], ...cells],
    Number.POSITIVE_INFINITY,
  );
  if (rows.length === 0)
    screen.tell(
      `${opened.store === undefined ? "The members' old revisions" : 'The old revisions'} have no deleted object.`,
    );
  else screen.print([head, ...lines.flatMap((line, at) => [line, `  ${screen.toned('cyan', rows[at]!.command)}`])]);
  explainUndated(session, opened, listed.at(-1)?.began ?? 0);
  const { oldest } = opened.history;
  const commands = findBursts(listed.filter(({ began, isBack }) => began > oldest && !isBack)).map(
    (burst) =>
      pluginCommand('undelete', ref, formatCommand(toFlags({ in: namespace, ...burst, 'etcd-prefix': etcdPrefix }))) +
      ofHistory,
  );
  if (commands.length > 0) screen.tell('For all that was deleted together:', ...commands);
  if (oldest <= 1) return;
  const where = opened.changesStore === undefined ? 'the snapshots' : 'the archived changes';
  screen.tell(
    `Deletions until revision ${oldest} are ${opened.store === undefined ? 'compacted' : 'not listed'}. If you name such an object, undelete looks in ${where}:`,
    pluginCommand('undelete', ref, 'KIND/NAME --in NAMESPACE') + ofHistory,
  );
  if (opened.changesStore === undefined) await adviseArchiving(session, name);
}

/** A longer pause lies between two commands, or two prunes. */
const BURST_PAUSE_MS = 10_000;

/** The first and the last revision of each run of deletions without a known pause. */
export function findBursts(all: readonly Pick<DeletedObject, 'began' | 'time'>[]): { since: number; until: number }[] {
  const bursts: { since: number; until: number }[] = [];
  for (const [at, { began, time }] of all.entries()) {
    const pauseMs = (time?.after ?? 0) - (all[at - 1]?.time?.by ?? 0);
    if (at === 0 || pauseMs > BURST_PAUSE_MS) bursts.push({ since: began, until: began });
    else bursts.at(-1)!.until = began;
  }
  return bursts;
}

/**
 * Leaves out what comes back with its owner, its CRD or its namespace. `--in` lists what was in a deleted namespace
 * too.
 */
function chooseListed(all: readonly DeletedObject[], isInside: boolean): DeletedObject[] {
  const beginnings = (resource: string) =>
    new Map(all.filter((object) => object.resource === resource).map((object) => [object.name, object]));
  const namespaces = beginnings(namespaceResource);
  const definitions = beginnings(crdResource);
  const wentWith = ({ began }: DeletedObject, whole: DeletedObject | undefined) =>
    whole !== undefined && whole.began <= began && began <= (whole.ended ?? began);
  const byUid = new Map(all.map((object) => [object.uid, object]));
  return all.filter(
    (object) =>
      !object.ownerUids.some((uid) => (byUid.get(uid)?.began ?? Number.POSITIVE_INFINITY) <= object.began) &&
      !passingResources.includes(object.resource) &&
      !openShiftTokens.includes(object.resource) &&
      !object.name.startsWith(COLLECTOR_PROBE) &&
      !wentWith(object, definitions.get(crdKeyOf(object)?.name ?? '')) &&
      (isInside || !wentWith(object, namespaces.get(object.namespace ?? ''))),
  );
}

/** What people are told of a drop in the number of keys, and what they can type. */

import type { KeyDrop } from '../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { timestamp } from '../../api/timestamp.ts';
import { capitalize } from '../../base/capitalize.ts';
import {
  endOfHold,
  findAroundDrop,
  findLastBefore,
  isBeforeDrop,
  listReportedDrops,
} from '../resources/key-drops/holds.ts';
import { ACCEPT_KEY_DROP, CLUSTER } from '../resources/labels.ts';
import { pluginCommand } from './cluster-state.ts';
import type { Step } from './finding.ts';
import { describeMissing } from './missing-keys.ts';
import { formatCure } from './outage-cures.ts';
import type { Named } from './shown.ts';

/** Undefined if the policy reports no drop. `snapshots`: those of its cluster, with their copies. */
export function describeKeyDrops(policy: RaftSnapshotPolicy, snapshots: readonly RaftSnapshot[]) {
  const drops = listReportedDrops(policy);
  const newest = drops.at(-1);
  if (newest === undefined) return undefined;
  const { namespace = 'default' } = policy.metadata;
  const { snapshotName, keysBefore, keysAfter } = newest;
  const isOverridden = snapshots.length > 0 && !snapshots.some((snapshot) => isBeforeDrop(snapshot, newest));
  const fate = isOverridden
    ? 'It was deleted by maxAgeDays, by maxTotalSize or by hand'
    : `It is held until ${timestamp(endOfHold(newest))}${describeLimits(policy)}`;
  const earlier = drops.slice(0, -1).map((drop) => `${drop.snapshotName} (${drop.keysBefore} to ${drop.keysAfter})`);
  const more = earlier.length === 0 ? '' : `. Held for earlier drops: ${earlier.join(', ')}`;
  const taken = snapshots.filter((snapshot) => snapshot.spec.storeName === policy.spec.storeName);
  const {
    ways,
    withoutList,
    listsChanges = false,
  } = listWaysBack({ namespace, name: policy.spec.clusterName }, newest, taken);
  const acceptCommand = formatAcceptance(policy, newest);
  const mistake = describeBadAcceptance(policy);
  const hold = `${fate}${more}${mistake ? `. ${mistake}` : ''}`;
  const { missingKeys } = policy.status ?? {};
  const missing = missingKeys === undefined ? '' : `. ${capitalize(describeMissing(missingKeys))}`;
  const story =
    newest.began &&
    `${describeFall(newest.began, keysAfter)}${missing}. The last snapshot before that is ${snapshotName}`;
  return {
    isOverridden,
    message: story
      ? `${story}. ${hold}`
      : `RaftSnapshot "${snapshotName}" has ${keysBefore} keys, and the next had ${keysAfter}. ${hold}${missing}`,
    snapshotName,
    time: newest.time,
    began: newest.began,
    missingKeys,
    hold,
    diffCommand: ways[0]!.command,
    listsChanges,
    acceptCommand,
    withoutList,
    steps: [...ways, { words: 'To accept it:', command: acceptCommand }],
  };
}

/** The Job for changes counts deletions. Only the next snapshot counts the keys that are left, with newer ones. */
const describeFall = (began: NonNullable<KeyDrop['began']>, keysAfter: number): string =>
  began.isExact
    ? `${began.keys - keysAfter} keys were deleted ${describeWhen(began)}, and the next snapshot has ${keysAfter}`
    : `the number of keys fell from ${began.keys} to ${keysAfter} ${describeWhen(began)}`;

/** The end is rounded up, so one second has two times. */
function describeWhen({ time, endTime }: NonNullable<KeyDrop['began']>): string {
  return Date.parse(endTime) - Date.parse(time) <= 1000 ? `at ${time}` : `between ${time} and ${endTime}`;
}

function describeLimits({ spec }: RaftSnapshotPolicy): string {
  const limits = (['maxAgeDays', 'maxTotalSize'] as const).filter((limit) =>
    [spec, ...(spec.copies ?? [])].some(({ retention }) => retention?.[limit] !== undefined),
  );
  return limits.length === 0 ? '' : `, unless ${limits.join(' or ')} deletes it earlier`;
}

/** Undefined unless the policy's annotation is no time. `Date.parse` takes a small number for a month of 2001. */
export function describeBadAcceptance({ metadata }: RaftSnapshotPolicy): string | undefined {
  const value = metadata.annotations?.[ACCEPT_KEY_DROP];
  const isTime = value === undefined || (/\d{4}/.test(value) && !Number.isNaN(Date.parse(value)));
  return isTime ? undefined : `The annotation ${ACCEPT_KEY_DROP} has no effect, because its value is not a time`;
}

export const formatAcceptance = (
  { metadata: { name, namespace = 'default' } }: RaftSnapshotPolicy,
  { time }: KeyDrop,
): string => `kubectl annotate raftsnapshotpolicy ${name} -n ${namespace} ${ACCEPT_KEY_DROP}=${time} --overwrite`;

export const describeReturn = (policy: RaftSnapshotPolicy, drop: KeyDrop): string =>
  `the cluster has about as many keys again as RaftSnapshot "${drop.snapshotName}". Its hold lasts until ${timestamp(endOfHold(drop))}. To end it now: ${formatAcceptance(policy, drop)}`;

export const formatBeforeDeletion = (cluster: Named): string =>
  pluginCommand('restore', cluster, 'before deletion of KEY --prefix PREFIX');

export const ONE_BY_ONE = 'If a client deleted them one by one, name the first';

/** For a user who has only kubectl, or lacks the rights for `changes`. */
function describeWayWithoutList(cluster: Named): string {
  const spec = `{source: {moment: {clusterName: ${cluster.name}, before: {deletionOf: KEY}}}, target: {keys: {clusterName: ${cluster.name}, prefix: PREFIX}}}`;
  const cure = { command: formatBeforeDeletion(cluster), manifest: `RaftRestore with spec: ${spec}` };
  return `Without that list, name a lost key. ${ONE_BY_ONE}. Then ${formatCure(cure)}`;
}

/** The commands that show the lost keys, and that bring them back. `snapshots`: those in the policy's store. */
function listWaysBack(
  cluster: Named,
  drop: KeyDrop,
  snapshots: readonly RaftSnapshot[],
): { readonly ways: Step[]; readonly withoutList?: string; readonly listsChanges?: boolean } {
  const look = (command: string) => ({ words: 'To see what is gone:', command });
  // Vault, Nomad and Consul have no revisions, but their snapshots count the entries of each kind.
  const lastBefore = findLastBefore(drop);
  if (lastBefore === undefined)
    return {
      ways: [
        look(
          `kubectl get raftsnapshots -n ${cluster.namespace} -l ${CLUSTER}=${cluster.name} -o custom-columns=NAME:.metadata.name,KINDS:.status.kinds`,
        ),
      ],
    };
  const { before, next, later } = findAroundDrop(drop, snapshots);
  // A loop may have gone on after the snapshot that its first deletions caused.
  const end = drop.began === undefined ? next : later?.clusterId === next?.clusterId ? later : undefined;
  const span = `--since ${lastBefore + 1}${end ? ` --until ${end.revision}` : ''}`;
  const list = pluginCommand('changes', cluster, `--what delete ${span}`);
  // Revisions of two histories cannot be compared. The preview counts the keys that the cluster lacks.
  const areTwoHistories = before && next && next.clusterId !== before.clusterId;
  if ((before ?? next)?.kubernetes) {
    const undelete = {
      words: 'To bring back the objects, after a preview:',
      command: pluginCommand('undelete', cluster, span),
    };
    if (areTwoHistories) return { ways: [undelete] };
    // A longer stretch has objects that were deleted on purpose.
    return { ways: drop.began?.isExact ? [look(list), undelete] : [look(list)], listsChanges: true };
  }
  if (areTwoHistories) {
    const command = pluginCommand('restore', cluster, `snapshot ${drop.snapshotName} --prefix /`);
    return { ways: [{ words: 'To put back those that begin with /, after a preview:', command }] };
  }
  // The snapshot lacks the last values. Only the list of changes tells which revision has them.
  return {
    ways: [{ words: 'To see what is gone, and get the command that puts it back:', command: list }],
    withoutList: describeWayWithoutList(cluster),
    listsChanges: true,
  };
}

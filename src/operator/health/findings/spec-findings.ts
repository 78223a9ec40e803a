/** Whether a cluster is as its spec says, and if not, whether that needs a person. */

import { type AnyCluster, awaitsData } from '../../../api/cluster.ts';
import { type Condition, findCondition } from '../../../api/conditions.ts';
import type { IgnoredSetting } from '../../../api/ignored-settings.ts';
import { allowTimeFor } from '../../../base/time-for-data.ts';
import { findAdvice, repeatsProgress } from '../../resources/conditions/advice.ts';
import { weighProgress } from '../../resources/conditions/progress-reasons.ts';
import { declaredNameOf, isLasting } from '../../resources/labels.ts';
import { NAMESPACE_COPY } from '../../resources/pods/brought-back.ts';
import { isReadable } from '../../resources/stores/store-readiness.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from '../cluster-state.ts';
import type { Cause, Finding, Trouble } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind, type Related } from '../related.ts';
import type { Policy } from '../rows.ts';
import { blameStore } from '../store-troubles.ts';
import { formatUtc, spanWords } from '../time-words.ts';
import type { FindingId } from '../weights.ts';

const FIND_OPERATORS = 'kubectl get pods -A -l raftsman.dev/operator';

export const describeUnattended = (namespace: string | undefined, since: string): Trouble => ({
  id: 'OperatorAway',
  title: 'No operator works for it',
  message: `No operator has worked for namespace ${namespace} since ${formatUtc(since)}. The status may be as old, and no backup is scheduled. Check the operator's pod:`,
  command: FIND_OPERATORS,
});

/**
 * The words and commands of a condition. Such a command may delete or restore. Of several, the last is the safe one.
 */
function readCondition(cluster: AnyCluster, { type, message }: Pick<Condition, 'type' | 'message'>) {
  const { words, steps = [] } = findAdvice(cluster, type);
  const last = steps.at(-1);
  if (words === undefined || last === undefined) return { message };
  const choices = steps.slice(0, -1).map(({ command }) => command);
  return {
    message: `${words}:`,
    command: last.command,
    needsWords: true,
    ...(choices.length > 0 && { choices, steps }),
  };
}

export function findCopy(cluster: AnyCluster): Trouble | undefined {
  const { reason, message = '' } = findCondition(cluster.status?.conditions, 'Stalled') ?? {};
  if (reason !== NAMESPACE_COPY) return undefined;
  return {
    id: 'NamespaceCopy',
    title: 'It is a duplicate from another namespace',
    command: kubectlCommand('describe', cluster.kind, namedAs(cluster)),
    ...readCondition(cluster, { type: 'Stalled', message }),
  };
}

/** `GrowDisk` is also the reason while new disks get other labels. */
const changeTitles: Readonly<Record<string, string>> = {
  AutoRestoring: 'Restoring its backup',
  GrowDisk: 'Updating its disks',
};

/** A cluster counts as healthy only if its status says so. */
export function findChange(cluster: AnyCluster): Finding | undefined {
  const { status } = cluster;
  const [ready, progressing, reconciling] = ['Ready', 'Progressing', 'Reconciling'].map((type) =>
    findCondition(status?.conditions, type),
  );
  const condition = progressing?.status === 'True' ? progressing : ready?.status === 'True' ? reconciling : ready;
  if (ready?.status === 'True' && condition === undefined) return undefined;
  const { reason = 'New', message = '' } = condition ?? {};
  // This wait ends by itself, but a person who knows more can shorten it.
  if (reason === 'StoreNotQuiet') {
    const title = 'It waits until the old cluster is silent';
    return {
      id: 'AwaitsSilence',
      title,
      ...readCondition(cluster, { type: 'Progressing', message }),
      tells: ['progress'],
    };
  }
  return { id: 'Changing', title: changeTitles[reason] ?? spelledOut(reason), message };
}

export function listSpecFindings(cluster: AnyCluster, related: Related, patience: Patience): (Trouble | undefined)[] {
  const { metadata, status } = cluster;
  const findWithStatus = (type: string, is: Condition['status']) =>
    status?.conditions?.find((condition) => condition.type === type && condition.status === is);
  const trouble = (
    id: FindingId,
    title: string,
    condition: Pick<Condition, 'type' | 'reason' | 'message'> | undefined,
    command: string,
  ): Trouble | undefined =>
    condition && {
      id,
      title,
      command,
      ...readCondition(cluster, condition),
      tells: [
        'spec',
        `reason/${condition.reason}`,
        ...(repeatsProgress(cluster, condition.type) ? ['progress' as const] : []),
      ],
    };
  const describe = kubectlCommand('describe', cluster.kind, namedAs(cluster));
  const edit = kubectlCommand('edit', cluster.kind, namedAs(cluster));
  const isUnseen =
    status?.conditions === undefined && patience.hasRunOut(limitsMs.firstStatus, metadata.creationTimestamp);
  const message = 'it has no status. Check that an operator runs, and that it watches this namespace';
  const unseen = isUnseen ? { type: 'Ready', reason: 'New', message } : undefined;
  const stalled = findWithStatus('Stalled', 'True');
  const waits = trouble(
    'Stalled',
    awaitsData(cluster) ? 'It waits for its data' : 'A change cannot go on',
    stalled,
    edit,
  );
  const follows: Cause[] = ['majority', `reason/${stalled?.reason}`];
  const updated = stalled?.reason === 'MemberNotReady' ? status?.operation?.member : undefined;
  const ofMember: Cause[] = updated === undefined ? [] : [`member/${updated}`];
  const resting = findWithStatus('Ready', 'False') && findWithStatus('Progressing', 'False');
  return [
    trouble('NoOperator', 'No operator manages it', unseen, FIND_OPERATORS),
    waits && { ...waits, follows, tells: [...(waits.tells ?? []), ...ofMember] },
    trouble('PausedNotReady', 'It is paused, and not ready', resting?.reason === 'Paused' ? resting : undefined, edit),
    trouble(
      'CertificatesFaulty',
      'Certificates are not in order',
      findWithStatus('CertificatesReady', 'False'),
      describe,
    ),
    trouble('UsersFaulty', 'Users are not in order', findWithStatus('UsersReady', 'False'), describe),
    findStandstill(cluster, related, patience),
  ];
}

const storeTitles: Readonly<Record<string, string>> = {
  StoreNotFound: 'Its store does not exist',
  StoreNotReady: 'Its store is not ready',
  StoreNotListed: 'Its store does not list its backups',
};

/** A change that has not moved for too long. Each member that leaves or returns counts as a move. */
function findStandstill(cluster: AnyCluster, { stores = [] }: Related, patience: Patience): Trouble | undefined {
  const { conditions = [], operation, sizeBytes } = cluster.status ?? {};
  const change = findChange(cluster);
  // A restore or a compaction that holds the lock has limits of its own.
  if (change === undefined || operation?.holder !== undefined) return undefined;
  const moving = ['Reconciling', 'Progressing', 'Ready'].flatMap((type) => findCondition(conditions, type) ?? []);
  const {
    type = '',
    reason = '',
    message = '',
  } = moving.find(({ status }) => status === 'True') ?? moving.at(-1) ?? {};
  const { limit } = weighProgress(reason);
  if (limit === 'own') return undefined;
  const limitMs = limitsMs[limit] + (limit === 'step' ? allowTimeFor(sizeBytes) : 0);
  if (!patience.hasRunOut(limitMs, operation?.since, ...moving.map((condition) => condition.lastTransitionTime)))
    return undefined;
  const { about } = findAdvice(cluster, 'Progressing');
  const store = stores.find((store) => !isReadable(store) && nameWithKind(store) === about);
  const stuck = `It is stuck: ${change.title.toLowerCase()} for over ${spanWords(limitMs)}`;
  return {
    id: 'Standstill',
    title: storeTitles[reason] ?? stuck,
    command: pluginCommand('logs', namedAs(cluster)),
    ...(store && { ...blameStore(cluster, store.metadata.name), about: nameWithKind(store) }),
    ...readCondition(cluster, { type, message }),
    tells: repeatsProgress(cluster, type) ? ['progress'] : [],
    follows: ['members', 'spec'],
  };
}

const shortageTitles: Readonly<Record<string, string>> = {
  MemoryLow: 'Members need more memory',
  NewDiskTooSmall: 'New disks could not hold the data',
};

export function findSizeTrouble(cluster: AnyCluster): Trouble | undefined {
  const { reason, message } = findCondition(cluster.status?.conditions, 'Undersized') ?? {};
  if (message === undefined || !isLasting(cluster)) return undefined;
  const title = shortageTitles[reason ?? ''] ?? 'Members need larger disks';
  return { id: 'Undersized', title, message, command: kubectlCommand('edit', cluster.kind, namedAs(cluster)) };
}

export function describeIgnored(object: AnyCluster | Policy, ignored: readonly IgnoredSetting[]): Trouble | undefined {
  const [first] = ignored;
  if (first === undefined || !isLasting(object)) return undefined;
  const named = { ...namedAs(object), name: declaredNameOf(object) };
  const about = object.kind === 'RaftCluster' ? undefined : nameWithKind(object);
  return {
    id: 'SettingIgnored',
    title: `${about ? `Policy ${named.name}: ` : ''}${first.field} has no effect`,
    message: ignored.map(({ field, why }) => `${field}: ${why}`).join('. '),
    command: kubectlCommand('edit', object.kind, named),
    ...(about && { about }),
  };
}

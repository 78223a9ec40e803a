/** Findings of a cluster that is being changed, or cannot be. */

import { type AnyCluster, awaitsData, hibernates } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { allowTimeFor } from '../../../base/time-for-data.ts';
import { findAdvice, repeatsProgress } from '../../resources/conditions/advice.ts';
import { weighProgress } from '../../resources/conditions/progress-reasons.ts';
import { LEADER } from '../../resources/labels.ts';
import { listOddMembers } from '../../resources/members/odd-members.ts';
import { isReadable } from '../../resources/stores/store-readiness.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind, type Related } from '../related.ts';
import { blameStore, nameMissingStore } from '../store-troubles.ts';
import { spanWords } from '../time-words.ts';
import { findWithStatus, quoteCondition, readCondition } from './conditions.ts';
import { CHANGING, defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';

const describeStall = (reason: string | undefined): string =>
  reason === 'UpdateRefused' ? 'Kubernetes refuses its new pods' : 'A change cannot go on';

export const stalled = defineTrouble({
  id: 'Stalled',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: 'A change is refused, or waits for you.',
  find(cluster: AnyCluster) {
    const condition = findWithStatus(cluster, 'Stalled', 'True');
    const title = awaitsData(cluster) ? 'It waits for its data' : describeStall(condition?.reason);
    const quoted = quoteCondition(cluster, title, condition, 'edit');
    const updated = condition?.reason === 'MemberNotReady' ? cluster.status?.operation?.member : undefined;
    if (updated !== undefined) quoted?.tells.push(`member/${updated}`);
    return quoted && { ...quoted, follows: ['majority', `reason/${condition?.reason}`] };
  },
});

export const pausedNotReady = defineTrouble({
  id: 'PausedNotReady',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: 'It is paused, and not ready.',
  find(cluster: AnyCluster) {
    const resting = findWithStatus(cluster, 'Ready', 'False') && findWithStatus(cluster, 'Progressing', 'False');
    return resting?.reason === 'Paused'
      ? quoteCondition(cluster, 'It is paused, and not ready', resting, 'edit')
      : undefined;
  },
});

const storeTitles: Readonly<Record<string, string>> = {
  StoreNotFound: 'Its store does not exist',
  StoreNotReady: 'Its store is not ready',
  StoreNotListed: 'Its store does not list its backups',
};

export const standstill = defineTrouble({
  id: 'Standstill',
  weight: NEEDS_YOU,
  manual: 'A change has made no progress for 10 minutes, and 5 more per GiB of data.',
  /** A change that has not moved for too long. Each member that leaves or returns counts as a move. */
  find(cluster: AnyCluster, { stores = [] }: Related, patience: Patience) {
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
      title:
        reason === 'StoreNotFound' && about ? nameMissingStore(about.split('/')[1]!) : (storeTitles[reason] ?? stuck),
      command: pluginCommand('logs', namedAs(cluster)),
      ...(store && { ...blameStore(cluster, store.metadata.name), about: nameWithKind(store) }),
      ...readCondition(cluster, { type, message }),
      tells: repeatsProgress(cluster, type) ? ['progress'] : [],
      follows: ['members', 'spec'],
    };
  },
});

/** `GrowDisk` is also the reason while new disks get other labels. */
const changeTitles: Readonly<Record<string, string>> = {
  AutoRestoring: 'Restoring its backup',
  GrowDisk: 'Updating its disks',
};

export const changing = defineFinding({
  id: 'Changing',
  weight: CHANGING,
  manual: 'It is starting, or being changed or restored.',
  describe: (reason: string, message: string) => ({ title: changeTitles[reason] ?? spelledOut(reason), message }),
});

export const awaitsSilence = defineFinding({
  id: 'AwaitsSilence',
  weight: { ...CHANGING, place: 'notice' },
  manual: '`autoRestore` waits for the old cluster, and you can shorten that.',
  /** This wait ends by itself, but a person who knows more can shorten it. */
  describe: (cluster: AnyCluster, message: string) => ({
    title: 'It waits until the old cluster is silent',
    ...readCondition(cluster, { type: 'Progressing', message }),
    tells: ['progress'],
  }),
});

/** A cluster counts as healthy only if its status says so. */
export function findChange(cluster: AnyCluster): Finding | undefined {
  const { status } = cluster;
  const [ready, progressing, reconciling] = ['Ready', 'Progressing', 'Reconciling'].map((type) =>
    findCondition(status?.conditions, type),
  );
  const condition = progressing?.status === 'True' ? progressing : ready?.status === 'True' ? reconciling : ready;
  if (ready?.status === 'True' && condition === undefined) return undefined;
  const { reason = 'New', message = '' } = condition ?? {};
  return reason === 'StoreNotQuiet' ? awaitsSilence.describe(cluster, message) : changing.describe(reason, message);
}

export const hibernated = defineFinding({
  id: 'Hibernated',
  weight: { ...CHANGING, health: 'Hibernated', place: 'none' },
  manual: '`spec.replicas` is 0.',
  find(cluster: AnyCluster) {
    if (!hibernates(cluster)) return undefined;
    const message = `spec.replicas is 0. To wake it, set that to ${cluster.status?.size || 'its number of members'}`;
    return { title: 'Hibernated', message, command: kubectlCommand('edit', cluster.kind, namedAs(cluster)) };
  },
});

/** Nothing is going on, or the state says it already. */
const NO_PROGRESS = ['UpToDate', 'External', 'QuorumLost', 'Restoring'];

export const progress = defineFinding({
  id: 'Progress',
  weight: { ...NOTE, place: 'goingOn' },
  manual: 'The operator changes the members, or waits to.',
  find({ status }: AnyCluster) {
    const { reason = 'UpToDate', message = '' } = findCondition(status?.conditions, 'Progressing') ?? {};
    if (NO_PROGRESS.includes(reason) || isTrue(status?.conditions, 'Stalled')) return undefined;
    // Members that do not start are a trouble by then, and no progress.
    return { title: '', message, follows: reason === 'StartingMembers' ? ['progress', 'ownTrouble'] : ['progress'] };
  },
});

export const leaderAsked = defineFinding({
  id: 'LeaderAsked',
  weight: { ...NOTE, place: 'goingOn' },
  manual: 'An annotation names the leader.',
  find({ metadata, status }: AnyCluster) {
    const leader = metadata.annotations?.[LEADER];
    if (leader === undefined) return undefined;
    const differs = listOddMembers({ status }).includes(leader) ? ', but its data differ' : '';
    return { title: '', message: `the annotation ${LEADER} asks that ${leader} leads${differs}` };
  },
});

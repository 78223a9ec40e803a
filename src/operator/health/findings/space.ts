/** Findings of a cluster that is full, or soon will be. */

import { type AnyCluster, isExternal, quotaOf } from '../../../api/cluster.ts';
import { deletesHistory } from '../../../api/compaction.ts';
import { findCondition } from '../../../api/conditions.ts';
import { quantity } from '../../../kube/quantity.ts';
import { diskOf } from '../../resources/names.ts';
import { doubleHeap, sizeMember, suggestLargerDisk } from '../../resources/pods/sizing.ts';
import { DISARM_BELOW_PERCENT, describeFullVolumes } from '../../resources/space/space.ts';
import { kubectlCommand, namedAs, pluginCommand } from '../cluster-state.ts';
import type { Trouble } from '../finding.ts';
import { nameWithKind } from '../related.ts';
import { findPolicyProblem, type Policy } from '../rows.ts';
import type { Run } from '../run-state.ts';
import { DOWN, defineTrouble, NEEDS_YOU } from './entry.ts';

const spaceTitles: Readonly<Record<string, string>> = {
  DataFillQuota: 'compaction cannot free enough',
  HistoryFillsQuota: 'compaction cannot free enough',
  CompactionHeldUp: 'compaction is held up',
  FileGrowsBack: 'its file grows back after each defragmentation',
};

export const isOfSpace = (reason: string): boolean => reason in spaceTitles;

export const isFull = ({ status }: AnyCluster): boolean =>
  status?.alarms?.[0]?.type === 'NoSpace' && !status.quorumLoss;

/** Also below its limit on versions. False if the size or the quota is unknown. */
export function isBelowQuota(cluster: AnyCluster): boolean {
  const { sizeBytes = Number.NaN, quotaBytes = quotaOf(cluster), versionsPercent = 0 } = cluster.status ?? {};
  if (versionsPercent > DISARM_BELOW_PERCENT) return false;
  return Number.isFinite(quotaBytes) && sizeBytes <= (quotaBytes / 100) * DISARM_BELOW_PERCENT;
}

/** `hasHistory`: old revisions are left. No figure tells how much they take, so their deletion is tried first. */
function adviseOnRoom(cluster: AnyCluster, hasHistory: boolean): Pick<Trouble, 'command' | 'steps' | 'needsWords'> {
  const named = namedAs(cluster);
  const look = { words: 'To see which keys take the space:', command: pluginCommand('usage', named) };
  const offer = (words: string, command: string) => ({ command, steps: [{ words, command }, look], needsWords: true });
  if (isExternal(cluster) || !isFull(cluster)) return { command: look.command };
  if (hasHistory)
    return offer(
      'To delete all old revisions, after which only backups have them:',
      pluginCommand('compact', named, '--keep 0'),
    );
  const raise = (what: string, spec: object) =>
    offer(
      `To double ${what}:`,
      `${kubectlCommand('patch', cluster.kind, named)} --type=merge -p '${JSON.stringify({ spec })}'`,
    );
  const { spec, status: { versionsPercent = 0, diskSize = spec.storage.size } = {} } = cluster;
  if (versionsPercent > DISARM_BELOW_PERCENT) {
    const memory = doubleHeap(spec);
    return memory
      ? raise('the memory', { podTemplate: { resources: { limits: { memory } } } })
      : { command: look.command };
  }
  const quotaBytes = 2 * quotaOf(cluster);
  const { disk } = sizeMember(spec, { dataBytes: quotaBytes });
  const storage = disk.bytes > (quantity(diskSize) ?? 0) ? { size: disk.suggested } : undefined;
  return raise('the quota', { engine: { quotaBytes }, storage });
}

export const full = defineTrouble({
  id: 'Full',
  weight: DOWN,
  manual: 'The alarm `NoSpace` refuses writes. `/health` of the members then fails, but `/readyz` does not.',
  atQuota: (cluster: AnyCluster, message: string) => ({
    title: 'It is full, and refuses writes',
    message,
    command: pluginCommand('compact', namedAs(cluster), '--keep 1000'),
  }),
  belowQuota: (cluster: AnyCluster) => ({
    title: 'It refuses writes, although it is below its quota',
    message:
      'the alarm NoSpace is active. If it comes back at once, a volume is full: raise spec.storage.size. A compaction that keeps all old revisions ends the alarm',
    command: pluginCommand('compact', namedAs(cluster)),
  }),
  /** While a member is down, the others do not restart for a higher quota, and a compaction leaves the alarm. */
  untilAllServe: (absence: Trouble) => ({
    ...absence,
    title: `It is full. ${absence.title}`,
    message: `It refuses writes until all members serve, even with a higher quota. ${absence.message}`,
    tells: ['alarmAwaitsMember'],
    follows: [],
  }),
  /** A member refuses writes for its volume. No compaction frees what other files take, so the cure is a larger one. */
  findFullVolume(cluster: AnyCluster) {
    const { members = [], conditions, diskSize, quorumLoss, sizeBytes = 0 } = cluster.status ?? {};
    const names = members.filter(({ volumeFull }) => volumeFull).map(({ name }) => name);
    if (names.length === 0 || quorumLoss || isExternal(cluster)) return undefined;
    const named = namedAs(cluster);
    const title = `It refuses writes: the volume of ${names.join(', ')} is full`;
    const { reason, message = '' } = findCondition(conditions, 'Progressing') ?? {};
    if (reason === 'DiskCannotGrow')
      return { title, message, command: pluginCommand('replace', named, names[0]!), tells: ['progress'] };
    const present = quantity(diskSize ?? cluster.spec.storage.size) ?? 0;
    if (reason === 'GrowDisk') {
      const claim = { ...named, name: diskOf(names[0]!) };
      return { title, message, command: kubectlCommand('describe', 'pvc', claim), tells: ['progress'] };
    }
    const size = suggestLargerDisk(cluster.spec, present, sizeBytes);
    const patch = JSON.stringify({ spec: { storage: { size } } });
    const command = `${kubectlCommand('patch', cluster.kind, named)} --type=merge -p '${patch}'`;
    return { title, message: describeFullVolumes(names), command };
  },
  /** A compaction that has left the alarm, if no key was deleted since. */
  findFutileCompaction(cluster: AnyCluster, runs: readonly Run[]) {
    const { clusterId, revision = 0 } = cluster.status ?? {};
    const futile = runs
      .filter((run) => run.kind === 'RaftCompaction')
      .filter(({ spec, status }) => deletesHistory(spec) && status?.disarmed === false)
      .find(({ status }) => status?.clusterId === clusterId && (status?.revision ?? 0) >= revision);
    if (futile === undefined || isBelowQuota(cluster)) return undefined;
    return {
      title: `It is full, and ${spaceTitles['DataFillQuota']}`,
      message: findCondition(futile.status?.conditions, 'Complete')?.message ?? '',
      ...adviseOnRoom(cluster, futile.spec.keepRevisions !== 0),
      about: nameWithKind(futile),
    };
  },
  /** Another finding says why compaction has not helped. */
  because: (cause: Trouble, { tells }: Trouble) => ({ ...cause, tells, follows: [] }),
});

export const nearQuota = defineTrouble({
  id: 'NearQuota',
  weight: NEEDS_YOU,
  manual:
    'It is [near its quota](compaction.md#near-the-quota), and compaction cannot make room. A restore that needs old revisions goes first, and up to 95 % so does a snapshot. No member of etcd is defragmented while a voting member is down.',
  /** Why compaction near the quota has not made room. Without a policy, the cluster's own status tells it. */
  find(cluster: AnyCluster, policy?: Policy) {
    const { reason = '', message = '' } =
      (policy ? findPolicyProblem(policy) : cluster.status?.nearQuota?.trouble) ?? {};
    // A full volume has a cure of its own.
    if (!isOfSpace(reason) || full.findFullVolume(cluster)) return undefined;
    const teller = policy ?? cluster;
    return {
      title: `It is ${isFull(cluster) ? 'full' : 'near its quota'}, and ${spaceTitles[reason]}`,
      message,
      ...(reason === 'CompactionHeldUp'
        ? { command: kubectlCommand('describe', teller.kind, namedAs(teller)) }
        : adviseOnRoom(cluster, reason !== 'DataFillQuota')),
      ...(policy && { about: nameWithKind(policy), tells: [`problem/${nameWithKind(policy)}`] }),
    };
  },
});

/** The usual advice for a full cluster is to compact it. That is wrong once a compaction has been tried. */
export function explainFull(
  cluster: AnyCluster,
  runs: readonly Run[],
  ofMembers: Trouble | undefined,
  { ofSpace, recorded }: { readonly ofSpace: Trouble | undefined; readonly recorded: Trouble | undefined },
): Trouble | undefined {
  if (ofMembers === undefined || !isFull(cluster) || ofMembers.tells?.includes('alarmAwaitsMember')) return ofMembers;
  if (full.findFullVolume(cluster)) return ofMembers;
  const isOfCompaction = recorded?.about?.startsWith('RaftCompaction');
  // `ofSpace` may still advise this very compaction.
  const keptNothing = runs.filter((run) => run.kind === 'RaftCompaction' && run.spec.keepRevisions === 0);
  const futile = (some: readonly Run[]) => full.findFutileCompaction(cluster, some);
  const cause = futile(keptNothing) ?? ofSpace ?? futile(runs) ?? (isOfCompaction ? recorded : undefined);
  return cause ? full.because(cause, ofMembers) : ofMembers;
}

/** What is wrong with a cluster, and what to type next. Pure. */
import { type AnyCluster, engineOf, hibernates, isExternal } from '../api/cluster.ts';
import { type Condition, findCondition } from '../api/conditions.ts';
import { type KubeObject, keyOf } from '../kube/objects.ts';
import { type ClusterRow, type Named, type State, states, type Trouble } from './shown.ts';

/** An operator writes a first status within seconds. */
const UNSEEN_MS = 60_000;

export const namedAs = ({ metadata: { namespace = '', name } }: KubeObject): Named => ({ namespace, name });

/** A command of the plugin for a cluster. */
export function pluginCommand(verb: string, { namespace, name }: Named, flags = ''): string {
  return `kubectl raftsman ${verb} ${name} -n ${namespace}${flags && ` ${flags}`}`;
}

export function kubectlCommand(verb: string, kind: string, { namespace, name }: Named): string {
  return `kubectl ${verb} ${kind.toLowerCase()} ${name} -n ${namespace}`;
}

export function clusterRow(cluster: AnyCluster, troubles: readonly Trouble[]): ClusterRow {
  const { status } = cluster;
  const change = changeOf(cluster);
  return {
    ...namedAs(cluster),
    state: stateOf(cluster, troubles, change),
    summary: troubles[0]?.title ?? change,
    engine: engineOf(cluster),
    isExternal: isExternal(cluster),
    members: status?.membersReady,
    leader: status?.leader,
    sizeBytes: status?.sizeBytes,
    lastSnapshot: status?.lastSnapshot?.time,
    lastSnapshotNote: status?.lastSnapshot?.beforeRestore ? 'from before the restore' : undefined,
    nextSnapshot: status?.nextSnapshotTime,
  };
}

/** The order of a list: what matters most comes first. */
export function byUrgency(a: ClusterRow, b: ClusterRow): number {
  return states.indexOf(a.state) - states.indexOf(b.state) || (keyOf(a) < keyOf(b) ? -1 : 1);
}

function stateOf(cluster: AnyCluster, troubles: readonly Trouble[], change: string | undefined): State {
  if (troubles.length > 0) return troubles[0]!.isOutage ? 'Down' : 'Warning';
  if (hibernates(cluster)) return 'Hibernated';
  return change === undefined ? 'Healthy' : 'Changing';
}

/** A cluster counts as healthy only if its status says so. */
function changeOf({ status }: AnyCluster): string | undefined {
  const [ready, progressing] = ['Ready', 'Progressing'].map((type) => findCondition(status?.conditions, type));
  if (progressing?.status === 'True') return spelledOut(progressing.reason);
  return ready?.status === 'True' ? undefined : spelledOut(ready?.reason ?? 'New');
}

/** `MembersStarting` becomes `Members starting`. */
export function spelledOut(reason: string): string {
  return reason.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** Outages come first. */
export function troublesOf(cluster: AnyCluster, now: number): Trouble[] {
  const { metadata, status } = cluster;
  const named = namedAs(cluster);
  const said = (type: string, is: Condition['status']) => {
    const condition = findCondition(status?.conditions, type);
    return condition?.status === is ? condition : undefined;
  };
  const warning = (title: string, condition: Pick<Condition, 'message'> | undefined, command: string): Trouble[] =>
    condition ? [{ isOutage: false, title, message: condition.message, command }] : [];
  const describe = kubectlCommand('describe', cluster.kind, named);
  const isUnseen = status?.conditions === undefined && now - Date.parse(metadata.creationTimestamp ?? '') > UNSEEN_MS;
  const unseen = { message: 'it has no status. Check that an operator runs, and that it watches this namespace' };
  const stalled = said('Stalled', 'True');
  const ofMembers = memberTroubles(cluster);
  const certificates = said('CertificatesReady', 'False');
  const users = said('UsersReady', 'False');
  const isTold = [certificates, users].some((one) => one?.reason === stalled?.reason) || status?.quorumLoss;
  return [
    ...ofMembers,
    ...warning('No operator manages it', isUnseen ? unseen : undefined, 'kubectl get pods -A -l raftsman.dev/operator'),
    ...warning('A change cannot go on', isTold ? undefined : stalled, kubectlCommand('edit', cluster.kind, named)),
    ...warning('Backups fail', said('BackedUp', 'False'), pluginCommand('logs', named)),
    ...warning('Certificates are not in order', certificates, describe),
    ...warning('Users are not in order', users, describe),
  ];
}

function memberTroubles(cluster: AnyCluster): Trouble[] {
  const { status } = cluster;
  const named = namedAs(cluster);
  const [available, ready, degraded] = ['Available', 'Ready', 'Degraded'].map((type) =>
    findCondition(status?.conditions, type),
  );
  if (hibernates(cluster) || available?.reason === 'Restoring') return [];
  if (status?.quorumLoss) {
    const command = pluginCommand('recover', named);
    return [{ isOutage: true, title: 'The majority is lost', message: status.quorumLoss.message, command }];
  }
  const command = isExternal(cluster) ? kubectlCommand('describe', cluster.kind, named) : pluginCommand('logs', named);
  const [alarm] = status?.alarms ?? [];
  if (alarm?.type === 'NoSpace') {
    const compact = pluginCommand('compact', named, '--keep 1000');
    return [{ isOutage: true, title: 'It is full, and refuses writes', message: alarm.message, command: compact }];
  }
  if (alarm) {
    const title = alarm.type === 'Corrupt' ? 'Members have different data' : 'Clients are kept out';
    return [{ isOutage: true, title, message: alarm.message, command }];
  }
  // The other conditions refer to this one for the cause.
  const message = ready?.message ?? '';
  if (status?.formed && available?.status === 'False')
    return [{ isOutage: true, title: 'It serves no client', message, command }];
  if (available?.status === 'Unknown' && available.reason !== 'Asking')
    return [{ isOutage: false, title: 'The operator cannot ask its members', message, command }];
  if (degraded?.status === 'True') return [{ isOutage: false, title: 'Not all members serve', message, command }];
  return [];
}

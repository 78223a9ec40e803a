/** `replace`: orders a new disk for a member by an annotation, and shows the operator's progress. */

import { isExternal, type RaftCluster } from '../../api/cluster.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import { pause, systemClock } from '../../base/clock.ts';
import { nodes, persistentVolumes } from '../../kube/kinds.ts';
import { kubectlCommand, pluginCommand } from '../../operator/health/cluster-state.ts';
import { findAdvice } from '../../operator/resources/conditions/advice.ts';
import { NO_EXTRA_MEMBER, REPLACE } from '../../operator/resources/labels.ts';
import { memberNames } from '../../operator/resources/names.ts';
import { toAppliedManifest } from './applied-manifest.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { anyCluster, Failure, type Session } from './session.ts';
import { hasOnePlace } from './spare-places.ts';

/** The scheduler refuses a pod until its new disk exists. For this long, that is no news. */
const NEW_DISK_MS = 30_000;
const LOOK_MS = 500;
/** The status may still be that from before the order. */
const PATIENCE_MS = { stalled: 5_000, idle: 60_000 };

export async function replace(
  session: Session,
  { words: [name = '', given = ''], flags }: PluginCommand,
): Promise<void> {
  const { client, screen } = session;
  const cluster = await session.cluster(name);
  if (isExternal(cluster))
    throw new Failure(`Raftsman does not run the members of ${name}, so it does not replace them`);
  if (cluster.spec.paused) throw new Failure(`spec.paused of ${name} is true, so the operator changes nothing`);
  const names = memberNames(name, cluster.spec.replicas);
  const member = /^\d+$/.test(given) ? `${name}-${given}` : given;
  if (!names.includes(member))
    throw new Failure(`${name} has no member ${member}: it has ${names.join(', ') || 'none'}`);
  const ref = session.ref(name);
  if (!isTrue(cluster.status?.conditions, 'Available'))
    throw new Failure(
      `${name} does not serve, so a new member could get no data. To see why:`,
      pluginCommand('status', ref),
    );
  const time = timestamp(new Date(session.now));
  // The operator has no right to list nodes and volumes, but a user may.
  const isWithout =
    cluster.spec.replicas > 2 &&
    cluster.metadata.annotations?.[NO_EXTRA_MEMBER] !== 'true' &&
    hasOnePlace(cluster, member, await session.visible(nodes), await session.visible(persistentVolumes));
  if (isWithout)
    screen.tell(
      `An extra member would take the only good place for ${member}, so none joins. ${name} has one member fewer until ${member} is back.`,
    );
  const annotations = { [REPLACE + member]: time, ...(isWithout && { [NO_EXTRA_MEMBER]: time }) };
  if (flags['dry-run']) return screen.data(toAppliedManifest(cluster, annotations), flags.output ?? 'yaml');
  await client.patch(anyCluster, ref, { metadata: { annotations } });
  if (flags['no-wait'])
    return screen.tell(`${member} gets a new disk. To watch that:`, pluginCommand('status', ref, '--watch'));
  const before = cluster.status?.members?.find((other) => other.name === member);
  const { id, node } = await waitForSuccessor(session, cluster, member, before?.id);
  if (flags.output)
    screen.data({ ...ref, member, id, node, previousId: before?.id, previousNode: before?.node }, flags.output);
  else screen.print([`${member} serves from a new disk${node ? `, on node ${node}` : ''}`]);
}

async function waitForSuccessor(session: Session, before: RaftCluster, member: string, oldId: string | undefined) {
  const { name } = before.metadata;
  // These say nothing about this order. Disks that cannot grow, or are being deleted, stall the cluster until each
  // member is replaced.
  const otherStalls = ['DiskCannotGrow', 'ClaimDeleted', findCondition(before.status?.conditions, 'Stalled')?.reason];
  let scheduledAt = performance.now();
  for (let movedAt = performance.now(); ; await pause(systemClock, LOOK_MS, session.signal)) {
    const cluster = await session.cluster(name);
    const { kind, status: { members, conditions, operation } = {} } = cluster;
    const found = members?.find((other) => other.name === member);
    const stalled = isTrue(conditions, 'Stalled');
    const isBlocked = stalled && !otherStalls.includes(findCondition(conditions, 'Stalled')?.reason);
    if (found?.ready && found.id !== oldId && operation === undefined && !isBlocked) return found;
    const { reason, message = '' } = findCondition(conditions, 'Progressing') ?? {};
    if (operation && !stalled) movedAt = performance.now();
    if (performance.now() - movedAt > PATIENCE_MS[isBlocked ? 'stalled' : 'idle']) {
      const undo = `${kubectlCommand('annotate', kind, session.ref(name))} ${REPLACE}${member}-`;
      session.screen.tell('The order stays. To take it back:', undo);
      if (reason === 'UpToDate') throw new Failure('nothing has begun: check that the operator runs');
      const { words, steps = [] } = findAdvice(cluster, 'Progressing');
      throw new Failure(words === undefined ? message : `${words}:`, ...steps.map(({ command }) => command));
    }
    const unscheduled = members?.find(({ obstacle }) => obstacle === 'Unschedulable');
    if (!unscheduled) scheduledAt = performance.now();
    const isUsual = unscheduled && !isBlocked && performance.now() - scheduledAt < NEW_DISK_MS;
    const step = isUsual ? `${unscheduled.name} waits for its disk and a node` : message;
    session.screen.progress(`${member} gets a new disk`, reason === 'UpToDate' ? '' : step);
  }
}

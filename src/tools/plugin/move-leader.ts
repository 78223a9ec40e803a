/** `move-leader`: names a member in the cluster's annotation until that member leads. */

import { isExternal } from '../../api/cluster.ts';
import { pause, systemClock } from '../../base/clock.ts';
import { pluginCommand } from '../../operator/health/cluster-state.ts';
import { LEADER } from '../../operator/resources/labels.ts';
import { listOddMembers } from '../../operator/resources/members/odd-members.ts';
import { chooseSuccessor } from '../../operator/resources/members/successor.ts';
import { toAppliedManifest } from './applied-manifest.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { anyCluster, Failure, type Session } from './session.ts';

const LOOK_MS = 250;
const PATIENCE_MS = 60_000;

export async function moveLeader(session: Session, { words: [name = '', given], flags }: PluginCommand): Promise<void> {
  const { client, screen, signal } = session;
  let cluster = await session.cluster(name);
  if (isExternal(cluster))
    throw new Failure(`Raftsman does not run the members of ${name}, so it does not move their leader`);
  if (cluster.spec.paused) throw new Failure(`spec.paused of ${name} is true, so the operator changes nothing`);
  const { members = [], leader: from } = cluster.status ?? {};
  const names = members.map((member) => member.name);
  const odd = listOddMembers(cluster);
  const named = /^\d+$/.test(given ?? '') ? `${name}-${given}` : given;
  const others = members.filter((member) => member.name !== from);
  const to = named ?? chooseSuccessor(others, odd)?.name;
  if (to === undefined) throw new Failure(`${name} has no other member that could lead`);
  if (!names.includes(to)) throw new Failure(`${name} has no member ${to}: it has ${names.join(', ') || 'none'}`);
  if (odd.includes(to))
    throw new Failure(
      `${to} must not lead, since its data differ from the majority's. To replace them:`,
      pluginCommand('replace', session.ref(name), to),
    );
  const away = members.find(({ ready }) => !ready);
  if (away)
    throw new Failure(`the leader is moved only while all members serve, and ${away.name} does not: ${away.message}`);
  const annotated = (value: string | null) => ({ annotations: { [LEADER]: value as string } });
  if (flags['dry-run']) {
    screen.data(toAppliedManifest(cluster, { [LEADER]: to }), flags.output ?? 'yaml');
    return screen.tell(`If you apply this, the operator hands the lead to ${to} for as long as the annotation stays.`);
  }
  const before = cluster.metadata.annotations?.[LEADER];
  await client.patch(anyCluster, session.ref(name), { metadata: annotated(to) });
  try {
    for (
      const end = performance.now() + PATIENCE_MS;
      cluster.status?.leader !== to;
      cluster = await session.cluster(name)
    ) {
      const { operation } = cluster.status ?? {};
      const why = operation ? `${operation.holder ?? operation.type} is in progress` : 'check that the operator runs';
      if (performance.now() > end) throw new Failure(`${to} does not lead after a minute: ${why}`);
      screen.progress(`${from} hands over to ${to}`, '');
      await pause(systemClock, LOOK_MS, signal);
    }
  } finally {
    // If the user keeps such an annotation, it names the new leader from now on. The old value would take the lead
    // back.
    if (before === undefined) await client.patch(anyCluster, session.ref(name), { metadata: annotated(null) });
  }
  if (flags.output) screen.data({ ...session.ref(name), leader: to, previousLeader: from }, flags.output);
  else screen.print([`${to} leads`]);
}

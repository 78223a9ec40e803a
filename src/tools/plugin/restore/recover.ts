/** `recover`: creates a RaftRecovery, shows what may be lost, and passes on the user's word. */
import { raftRecovery } from '../../../api/kinds.ts';
import type { RaftRecovery, RaftRecoveryStatus } from '../../../api/recovery.ts';
import type { Live } from '../../../kube/objects.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { outcomeOf } from '../../../operator/health/rows.ts';
import { describeTime, type Fact, tellFacts } from '../consent.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import { expectRights } from '../rights.ts';
import { describeQuestion, follow, isAsking, manifestOf, printManifest, report } from '../runs.ts';
import { Failure, type Session } from '../session.ts';

export async function recover(session: Session, { words: [clusterName = ''], flags }: PluginCommand): Promise<void> {
  const { client } = session;
  await session.cluster(clusterName);
  const manifest = await manifestOf(session, raftRecovery, clusterName, { clusterName });
  if (flags['dry-run']) return printManifest(session, manifest);
  // The user may have looked first, and comes back with the answer.
  const begun = (await session.visible(raftRecovery)).find(
    (recovery) =>
      recovery.spec.clusterName === clusterName &&
      outcomeOf(recovery) === 'Running' &&
      !recovery.metadata.deletionTimestamp,
  );
  if (!begun) await expectRights(session, raftRecovery, true);
  let recovery = begun ?? (await client.create(raftRecovery, manifest));
  let answered: RaftRecovery | undefined;
  const answer = async () => {
    const spec = { acknowledge: await askForValue(session, recovery, answered) };
    answered = recovery;
    return client.patch(raftRecovery, session.ref(recovery.metadata.name), { spec });
  };
  if (flags['no-wait'] && flags.acknowledge !== undefined && isAsking(recovery)) {
    recovery = await answer();
    // Its message is still the question.
    if (!flags.output) return session.screen.print([`RaftRecovery ${recovery.metadata.name}: accepted`]);
  }
  while (!flags['no-wait']) {
    recovery = await follow(
      session,
      raftRecovery,
      recovery,
      (current) => isAsking(current) || current.status?.state === 'Growing',
    );
    if (!isAsking(recovery)) break;
    recovery = await answer();
  }
  report(session, recovery);
}

/**
 * There is no `--yes`: the value stands for the facts that the user has read. `answered`: the recovery when it last
 * asked.
 */
async function askForValue(session: Session, recovery: Live<RaftRecovery>, answered?: RaftRecovery): Promise<string> {
  const { screen, flags } = session;
  const { spec, status = {} } = recovery;
  const value = status.acknowledge ?? '';
  if (spec.acknowledge !== undefined) {
    const changes = answered?.status ? listChanges(answered.status, status) : [];
    const changed = `The facts have changed since ${spec.acknowledge} was accepted, so the recovery asks again`;
    screen.tell(`${changed}${changes.length > 0 ? ': ' : ''}${changes.join('; ')}.`);
  }
  const heading = 'This goes on with the data of one member. It cannot be undone.';
  tellFacts(session, heading, spec.clusterName, describeLoss(session, status));
  screen.tell(describeQuestion(recovery));
  if (status.archivedChanges)
    screen.tell(
      'To restore the archived changes into a new cluster instead:',
      pluginCommand(
        'restore',
        session.ref(spec.clusterName),
        `revision ${status.archivedChanges.revision} --store ${status.archivedChanges.storeName} --into NAME`,
      ),
    );
  const given = flags.acknowledge ?? (screen.canAsk ? await screen.ask(`To accept this, type ${value}:`) : '');
  if (given === value) return value;
  if (flags.output) screen.data(recovery, flags.output);
  const mistyped = given === '' ? '' : `: you typed "${given}", not ${value}`;
  const why = flags.acknowledge === undefined ? mistyped : ': --acknowledge stands for other facts than these';
  throw new Failure(
    `the loss is not accepted${why}. To accept it:`,
    pluginCommand('recover', session.ref(spec.clusterName), `--acknowledge ${value}`),
  );
}

function describeLoss(session: Session, { best, survivors, mayLose }: RaftRecoveryStatus): Fact[] {
  const { revision, hasAllUntil } = survivors?.find(({ member }) => member === best) ?? {};
  return [
    ['Data', best && `those of ${best}`],
    ['Time', hasAllUntil ? describeTime(session, Date.parse(hasAllUntil)) : 'unknown'],
    ['Revision', revision === undefined ? 'unknown' : `${revision} or later`],
    ['May lose', mayLose],
  ];
}

/** How the facts differ that two values stand for. */
function listChanges(before: RaftRecoveryStatus, now: RaftRecoveryStatus): string[] {
  const changes: string[] = [];
  for (const { member, index } of now.survivors ?? []) {
    const earlier = before.survivors?.find((survivor) => survivor.member === member);
    if (!earlier) changes.push(`${member} is back with its data`);
    else if (earlier.index !== index) changes.push(`the log of ${member} ends at another entry`);
  }
  for (const { member, stopped } of now.others ?? []) {
    const earlier = before.others?.find((known) => known.member === member);
    if (!earlier) changes.push(`${member} is lost too`);
    else if (earlier.stopped !== stopped)
      changes.push(stopped === 'Proven' ? `${member} is now known to have ended` : `${member} may run again`);
  }
  if (now.best !== before.best) changes.push(`the data are those of ${now.best}, not of ${before.best}`);
  if (now.mayLose !== before.mayLose) changes.push(`the possible loss is ${now.mayLose}, not ${before.mayLose}`);
  else if (now.lostAt !== before.lostAt) changes.push('the majority was lost at another time');
  return changes;
}

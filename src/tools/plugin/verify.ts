/** `verify`: asks the operator for a restore test of one snapshot, and waits for the result. */
import { findCondition } from '../../api/conditions.ts';
import { raftSnapshot } from '../../api/kinds.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import { findFailedVerification } from '../../api/verification.ts';
import { pause, systemClock } from '../../base/clock.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from '../../operator/health/cluster-state.ts';
import { snapshotRows } from '../../operator/health/rows.ts';
import { isAbsent, judgeArchive } from '../../operator/resources/backups/restorable.ts';
import { VERIFY } from '../../operator/resources/labels.ts';
import { parseChoice } from './flags/flag.ts';
import type { PluginCommand } from './flags/plugin-flags.ts';
import { wrapped } from './screen.ts';
import { Failure, type Session } from './session.ts';

const LOOK_MS = 500;

export async function verify(session: Session, { words: [cluster = '', given], flags }: PluginCommand): Promise<void> {
  const { client, screen } = session;
  const { mode = 'Restore', output } = flags;
  parseChoice('mode', mode, ['Restore', 'Checksum']);
  const name = await chooseSnapshot(session, cluster, given);
  // The operator acts once on each value.
  const annotations = { [VERIFY]: `${mode} ${new Date(session.now).toISOString()}` };
  const patched = await client.patch(raftSnapshot, session.ref(name), { metadata: { annotations } });
  if (flags['no-wait']) {
    if (output) screen.data(patched, output);
    return screen.tell(`RaftSnapshot ${name} will be verified. To see the result:`, formatDescribe(patched));
  }
  const ended = await waitForResult(session, patched);
  const { conditions, verification } = ended.status ?? {};
  if (output) screen.data(ended, output);
  const failed = findFailedVerification(conditions);
  if (failed) throw new Failure(`RaftSnapshot ${name} has failed the test: ${failed.message}`);
  // If the operator gives up, the condition has the result of an earlier test.
  if (verification?.time === patched.status?.verification?.time)
    throw new Failure(`RaftSnapshot ${name} could not be tested. Its events say why:`, formatDescribe(ended));
  const message = findCondition(conditions, 'Verified')?.message;
  if (!output) screen.print(wrapped(`RaftSnapshot ${name} has passed: ${message}`, screen.columns));
}

const formatDescribe = (snapshot: RaftSnapshot) => kubectlCommand('describe', snapshot.kind, namedAs(snapshot));

/** The cluster itself may be gone. */
async function chooseSnapshot(session: Session, cluster: string, name: string | undefined): Promise<string> {
  const { client, namespace, signal, flags } = session;
  const { items } = await client.listAll(raftSnapshot, { namespace, signal });
  const [newest] = snapshotRows(
    items
      .filter(({ spec }) => spec.clusterName === cluster && spec.storeName === (flags.store ?? spec.storeName))
      .filter(({ metadata }) => metadata.name === (name ?? metadata.name))
      .filter((snapshot) => judgeArchive(snapshot) !== undefined && (name !== undefined || !isAbsent(snapshot))),
  );
  if (newest) return newest.name;
  await session.cluster(cluster);
  throw new Failure(
    `${cluster} has no complete snapshot${name ? ` "${name}"` : ''}${flags.store ? ` in store ${flags.store}` : ''}. To list its snapshots, or to take one:`,
    ...['snapshots', 'snapshot'].map((verb) => pluginCommand(verb, session.ref(cluster))),
  );
}

async function waitForResult({ client, screen, signal }: Session, patched: RaftSnapshot): Promise<RaftSnapshot> {
  const { name, uid, annotations } = patched.metadata;
  for (;;) {
    await pause(systemClock, LOOK_MS, signal);
    if (signal.aborted) throw new Failure('the test continues. To see the result:', formatDescribe(patched));
    const found = await client.find(raftSnapshot, namedAs(patched), { signal });
    if (!found || found.metadata.uid !== uid || found.metadata.deletionTimestamp)
      throw new Failure(`RaftSnapshot ${name} was deleted`);
    const { request, running } = found.status?.verification ?? {};
    const isOurs = request === annotations?.[VERIFY];
    if (isOurs && !running) return found;
    if (!isOurs && found.metadata.annotations?.[VERIFY] !== annotations?.[VERIFY])
      throw new Failure('another request has replaced this one. To see its result:', formatDescribe(patched));
    const step = running && findCondition(found.status?.conditions, 'Verified');
    screen.progress(spelledOut(step?.reason ?? 'Requested'), step?.message ?? 'the operator has not begun yet');
  }
}

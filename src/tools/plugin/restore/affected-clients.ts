/** Tells which applications a restore may affect. */
import type { AnyCluster } from '../../../api/cluster.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { outcomeOf, runRow } from '../../../operator/health/rows.ts';
import {
  adviseRestart,
  CACHES_NEED_RESTART,
  mayAffectCaches,
  nameClients,
} from '../../../operator/resources/clients/affected-clients.ts';
import type { Fact } from '../consent.ts';
import type { Session } from '../session.ts';

/** Only a put-back says which RaftClients it affects. Otherwise all of them are named. */
const nameAffected = (cluster: AnyCluster | undefined, run?: RaftRestore): string =>
  run?.status?.putBack?.affectedClients ?? nameClients(cluster?.status?.clients);

/** For a preview. */
export function describeAffected(cluster: AnyCluster | undefined, run?: RaftRestore): Fact[] {
  const names = nameAffected(cluster, run);
  return [
    ['May affect', names === '' ? undefined : `RaftClients ${names}`],
    ['Caches', 'applications that cache the data need a restart afterwards'],
  ];
}

/** Whether the operator's message has the advice already. */
export const hasAdvice = (run: RaftRestore): boolean => runRow(run).message.includes(CACHES_NEED_RESTART);

/** For a result. */
export function tellAffected(
  { screen }: Pick<Session, 'screen'>,
  cluster: AnyCluster | undefined,
  run?: RaftRestore,
): void {
  if (!run || mayAffectCaches(run)) screen.tell(`${adviseRestart(nameAffected(cluster, run))}.`);
  // A failure or a warning may ask for a restart.
  else if (outcomeOf(run) === 'Succeeded' && !run.status?.putBack?.warnings?.length)
    screen.tell('No restart is needed. Controllers now create any missing pods.');
}

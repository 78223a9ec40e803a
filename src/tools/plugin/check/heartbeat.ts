/** Does a service outside this Kubernetes hear that backups work? */
import { HEARTBEAT_WITHHELD } from '../../../operator/resources/backups/cluster-backups.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

export function checkHeartbeat({ details: { heartbeat } }: CheckFacts): CheckFinding | undefined {
  if (heartbeat === undefined) return undefined;
  const { isSent, reason, message } = heartbeat;
  if (isSent) return { result: 'Good', message: "its service has accepted the operator's last call" };
  if (reason === undefined) return { result: 'Unknown', message };
  // A heartbeat that reports a trouble by its silence works as it should.
  return { result: reason === HEARTBEAT_WITHHELD ? 'Note' : 'Problem', message: `not sent by ${message}` };
}

/**
 * The message of a restore or a recovery that waits for `spec.acknowledge`: the facts, then how to answer with kubectl.
 * The facts are stored nowhere else, and plugins and operators of other versions read them. So the two marks below are
 * a format: do not change them.
 */
import type { RaftRecovery } from '../../../api/recovery.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { Live } from '../../../kube/objects.ts';

const HOW = ' To go on: ';
const GIVEN = ' spec.acknowledge is "';

/** The value begins with this if the only question is whether to restore a cluster that has lost all disks. */
export const REBUILD = 'rebuild-';

/** `facts`: whole sentences. `value`: what `spec.acknowledge` must be. */
export function formatRestoreQuestion(restore: Live<RaftRestore>, facts: string, value: string): string {
  const given = restore.spec.acknowledge;
  const wrong = given === undefined ? '' : `spec.acknowledge is "${given}", which is not this value. `;
  return `${facts}${HOW}${wrong}${formatPatch('raftrestore', restore, value)}`;
}

export function formatRecoveryQuestion(recovery: Live<RaftRecovery>, facts: string, value: string): string {
  const given = recovery.spec.acknowledge;
  const old =
    given === undefined || given === value ? '' : `${GIVEN}${given}", which stands for other facts than these.`;
  return `${facts}${old}${HOW}${formatPatch('raftrecovery', recovery, value)}`;
}

const formatPatch = (resource: string, { metadata }: Live<RaftRestore | RaftRecovery>, value: string) =>
  `kubectl patch ${resource} ${metadata.name} --namespace ${metadata.namespace} --type merge -p '{"spec":{"acknowledge":"${value}"}}'`;

/** The facts of a question. A message that is no question is returned whole. */
export function parseQuestionFacts(message: string): string {
  const ends = [HOW, GIVEN].map((mark) => message.indexOf(mark)).filter((at) => at >= 0);
  return message.slice(0, Math.min(message.length, ...ends));
}

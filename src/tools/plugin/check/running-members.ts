/** What the members run with. It differs from the spec while a change waits, or cannot be made. */
import { hibernates } from '../../../api/cluster.ts';
import { type PersistentVolumeClaim, pods as podKind } from '../../../kube/kinds.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { diskOf } from '../../../operator/resources/names.ts';
import { findOwn } from '../../../operator/resources/pods/pods.ts';
import { type CheckFacts, type CheckFinding, findMissingRight } from './finding.ts';

export interface RunningMember {
  readonly name: string;
  readonly hasPod: boolean;
  readonly args: readonly string[];
  readonly memoryLimit: string | undefined;
  readonly claim: PersistentVolumeClaim | undefined;
  readonly capacity: string | undefined;
}

export const listRunning = ({ cluster, pods, claims }: CheckFacts): RunningMember[] =>
  (cluster.status?.members ?? []).map(({ name }) => {
    const containers = pods.find(({ metadata }) => metadata.name === name)?.spec.containers;
    const container = findOwn(containers);
    const claim = claims.find(({ metadata }) => metadata.name === diskOf(name));
    return {
      name,
      hasPod: container !== undefined,
      args: container?.args ?? [],
      memoryLimit: container?.resources?.limits?.['memory']?.toString(),
      claim,
      capacity: claim?.status?.capacity?.['storage'],
    };
  });

export const readFlag = ({ args }: RunningMember, flag: string): string | undefined =>
  args.findLast((arg) => arg.startsWith(`--${flag}=`))?.slice(`--${flag}=`.length);

/** Why the settings of some member are not known. */
export function findUnseenPod(facts: CheckFacts): CheckFinding | undefined {
  const members = listRunning(facts);
  if (hibernates(facts.cluster)) return { result: 'Unknown', message: 'the cluster hibernates' };
  if (members.length === 0) return { result: 'Unknown', message: 'its status names no member yet' };
  const absent = members.find(({ hasPod }) => !hasPod);
  return findMissingRight(facts, podKind) ?? (absent && { result: 'Unknown', message: `${absent.name} has no pod` });
}

export const advisePending = ({ details }: CheckFacts): Pick<CheckFinding, 'advice' | 'command'> => ({
  advice: 'the spec is right, but not all members follow it yet. To see why:',
  command: pluginCommand('status', details),
});

/** Could the members' memory and volumes hold a full quota? */
import { quotaOf, type RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { persistentVolumeClaims } from '../../../kube/kinds.ts';
import { quantity } from '../../../kube/quantity.ts';
import { kubectlCommand, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { describeLimit, loadAtQuota, sizeMember } from '../../../operator/resources/pods/sizing.ts';
import { formatSize } from '../../../operator/resources/words/units.ts';
import { type CheckFacts, type CheckFinding, findMissingRight, joinNames } from './finding.ts';
import { advisePending, findUnseenPod, listRunning, type RunningMember, readFlag } from './running-members.ts';

const findSmallest = (members: readonly RunningMember[], by: 'capacity' | 'memoryLimit') =>
  members.filter((member) => member[by]).sort((a, b) => (quantity(a[by]) ?? 0) - (quantity(b[by]) ?? 0))[0];

function readQuota(member: RunningMember, { spec: { engine } }: RaftCluster): number {
  const quotaBytes = Number(readFlag(member, 'quota-backend-bytes')) || undefined;
  return member.hasPod ? quotaOf({ spec: { engine: { ...engine, flags: {}, quotaBytes } } }) : 0;
}

function cannotGrow({ cluster, storageClasses }: CheckFacts, { claim }: RunningMember): boolean {
  const name = claim?.spec.storageClassName;
  const found = storageClasses.find(({ metadata }) => metadata.name === name);
  if (found) return found.allowVolumeExpansion !== true;
  return !name || findCondition(cluster.status?.conditions, 'Progressing')?.reason === 'DiskCannotGrow';
}

/** The spec stands in for pods and claims that are not known. That can show a problem, but earns no tick. */
export function checkSize(facts: CheckFacts, cluster: RaftCluster): CheckFinding {
  const { spec, status } = cluster;
  const undersized = findCondition(status?.conditions, 'Undersized');
  if (undersized)
    return {
      result: 'Problem',
      message: undersized.message,
      command: kubectlCommand('edit', cluster.kind, facts.details),
    };
  const members = listRunning(facts);
  const smallest = findSmallest(members, 'capacity');
  const size = smallest?.capacity ?? spec.storage.size;
  const givenLimit = spec.podTemplate?.resources?.limits?.['memory'];
  const limit = findSmallest(members, 'memoryLimit')?.memoryLimit ?? givenLimit;
  const dataBytes = Math.max(quotaOf(cluster), ...members.map((member) => readQuota(member, cluster)));
  const limitTo = (memory: typeof limit): RaftCluster['spec'] => ({
    ...spec,
    podTemplate: { resources: { limits: memory ? { memory } : {} } },
  });
  const { memory, disk } = sizeMember(
    { ...limitTo(limit), storage: { ...spec.storage, size } },
    loadAtQuota(dataBytes, status),
  );
  // The operator may add a limit of its own, which only the pods show.
  const given = sizeMember(limitTo(givenLimit ?? limit), loadAtQuota(quotaOf(cluster), status));
  const quota = `the quota of ${formatSize(dataBytes)}`;
  const setMemory = `spec.podTemplate.resources.limits.memory to ${describeLimit(spec, given.memory.suggested)}`;
  const short = [...(memory.fits ? [] : [`${limit} of memory`]), ...(disk.fits ? [] : [`a volume of ${size}`])];
  const fields = [
    ...(given.memory.fits ? [] : [setMemory]),
    ...(given.disk.fits ? [] : [`spec.storage.size to ${given.disk.suggested}`]),
  ];
  const advice = fields.length > 0 ? `set ${joinNames(fields)}, or lower spec.engine.quotaBytes` : undefined;
  if (short.length > 0) {
    const problem = { result: 'Problem', message: `${joinNames(short)} cannot hold ${quota}` } as const;
    // A new disk would have the size in the spec.
    const wouldHelp = !disk.fits && (!given.disk.fits || quantity(size)! < quantity(spec.storage.size)!);
    if (wouldHelp && smallest && cannotGrow(facts, smallest))
      return {
        ...problem,
        advice: `${advice ? `first ${advice}. These` : 'these'} volumes cannot grow, so for larger ones replace each member:`,
        command: pluginCommand('replace', facts.details, smallest.name),
      };
    return { ...problem, ...(advice ? { advice } : advisePending(facts)) };
  }
  const unseen = findUnseenPod(facts) ?? findMissingRight(facts, persistentVolumeClaims);
  if (unseen) return unseen;
  const unbound = members.find(({ capacity }) => capacity === undefined);
  if (unbound) return { result: 'Unknown', message: `${unbound.name} has no volume yet` };
  if (advice)
    return { result: 'Note', message: `fit ${quota}, but the spec would give a new member too little`, advice };
  const unlimited = members.find(({ memoryLimit }) => memoryLimit === undefined);
  if (!unlimited) return { result: 'Good', message: `fit ${quota}` };
  return {
    result: 'Note',
    message: `the volume fits ${quota}, but ${givenLimit ? `${unlimited.name} has` : 'spec sets'} no memory limit`,
    ...(givenLimit ? advisePending(facts) : { advice: `set ${setMemory}, and request as much` }),
  };
}

/** Do clients keep writing after the loss of a member, a node or a zone? */

import { hibernates, isExternal, type MemberStatus } from '../../../api/cluster.ts';
import { type Node, nodes as nodeKind, pods as podKind } from '../../../kube/kinds.ts';
import { kubectlCommand, pluginCommand } from '../../../operator/health/cluster-state.ts';
import { claimDeleted } from '../../../operator/health/findings/disks.ts';
import { countSpare, groupByPlace, listVoters } from '../../../operator/health/majority.ts';
import type { ShownFinding } from '../../../operator/health/shown.ts';
import { acceptsPod, ZONE_LABEL } from '../nodes.ts';
import { type CheckFacts, type CheckFinding, findingsFor, findMissingRight, joinNames } from './finding.ts';

const nameAll = (members: readonly MemberStatus[]) => joinNames(members.map(({ name }) => name));

/** The status is as old as the operator's last look, so the pods count too. */
function readVoters({ cluster, pods, hidden }: CheckFacts): readonly MemberStatus[] {
  if (isExternal(cluster) || hidden.has(podKind.plural)) return listVoters(cluster);
  return listVoters(cluster).map((member) => {
    const pod = pods.find(({ metadata }) => metadata.name === member.name);
    const isReady = pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
    const stays = pod?.metadata.deletionTimestamp === undefined;
    return { ...member, ready: member.ready && isReady === true && stays, node: pod?.spec.nodeName ?? member.node };
  });
}

function describeAbsent({ details }: CheckFacts, voters: readonly MemberStatus[]): CheckFinding {
  const absent = voters.filter(({ ready }) => !ready);
  if (absent.every(({ state }) => state === 'Unseen'))
    return { result: 'Unknown', message: `the operator cannot reach ${nameAll(absent)}` };
  const outcome = absent.length > countSpare(voters) ? 'writes have stopped already' : 'writes would stop';
  const message = `${outcome}: ${nameAll(absent)} ${absent.length === 1 ? 'does' : 'do'} not serve`;
  return { result: 'Problem', message, command: pluginCommand('status', details) };
}

/** A line has one command, so the advice names those after it. */
function describeDoomed({ title, message, command, steps = [] }: ShownFinding): CheckFinding {
  const later = steps.slice(1).map((step) => `"${step.command}"`);
  const advice = later.length === 0 ? undefined : `type this, and after it ${later.join(', ')}:`;
  return { result: 'Problem', message: `${title}. ${message}`, advice, command };
}

export function checkMemberLoss(facts: CheckFacts): CheckFinding {
  const { cluster, details } = facts;
  const voters = readVoters(facts);
  if (hibernates(cluster)) return { result: 'Unknown', message: 'the cluster hibernates' };
  if (voters.length === 0) return { result: 'Unknown', message: 'its status names no member yet' };
  if (details.unformed)
    return { result: 'Problem', message: 'it takes no writes yet', command: pluginCommand('status', details) };
  const doomed = findingsFor(facts, 'member').find(({ id }) => id === claimDeleted.id);
  if (doomed) return describeDoomed(doomed);
  // New members cannot join a cluster that is down.
  if (voters.length < 3 && details.state === 'Down')
    return voters.some(({ ready }) => !ready)
      ? describeAbsent(facts, voters)
      : { result: 'Problem', message: 'writes have stopped already', command: details.command };
  if (voters.length < 3)
    return {
      result: 'Problem',
      message: `writes would stop: ${voters.length === 1 ? 'there is only one member' : 'two members need each other'}`,
      ...(isExternal(cluster)
        ? { advice: 'add members until there are three' }
        : { command: `${kubectlCommand('scale', cluster.kind, details)} --replicas=3` }),
    };
  if (voters.filter(({ ready }) => !ready).length >= countSpare(voters)) return describeAbsent(facts, voters);
  // A majority that serves still refuses writes when it is full.
  const [outage] = findingsFor(facts, 'member');
  return outage
    ? { result: 'Problem', message: `writes have stopped already. ${outage.title}`, command: outage.command }
    : { result: 'Good', message: 'clients would keep writing' };
}

export function checkNodeLoss(facts: CheckFacts): CheckFinding {
  const ofMember = checkMemberLoss(facts);
  return ofMember.result === 'Good' ? checkPlaces(facts, 'node', (node) => node) : ofMember;
}

export function checkZoneLoss(facts: CheckFacts): CheckFinding {
  const ofMember = checkMemberLoss(facts);
  if (ofMember.result !== 'Good') return ofMember;
  const zones = new Map(facts.nodes.map(({ metadata }) => [metadata.name, metadata.labels?.[ZONE_LABEL]]));
  const [first, ...others] = new Set(zones.values());
  // No step within this Kubernetes would help, so it must not fail a pipeline for ever.
  if (first && others.length === 0)
    return { result: 'Note', message: `writes would stop: all nodes of this Kubernetes are in ${first}` };
  return findMissingRight(facts, nodeKind) ?? checkPlaces(facts, 'zone', (node) => zones.get(node));
}

/** An autoscaler adds no node for a preference. */
function adviseSpread({ cluster }: CheckFacts): string {
  const { affinity, topologySpreadConstraints = [] } = cluster.spec.podTemplate ?? {};
  const isMandatory =
    affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length ||
    topologySpreadConstraints.some(({ minDomains = 1 }) => minDomains > 1);
  return isMandatory
    ? ''
    : 'for an autoscaler to add nodes, copy topologySpreadConstraints from examples/production.yaml. The ';
}

function checkPlaces(
  facts: CheckFacts,
  kind: 'node' | 'zone',
  placeOf: (node: string) => string | undefined,
): CheckFinding {
  const voters = readVoters(facts);
  const spare = countSpare(voters);
  const serving = voters.filter(({ ready }) => ready);
  const findPlace = ({ node }: MemberStatus) => (node && placeOf(node)) || undefined;
  const places = groupByPlace(serving, findPlace);
  const { name, members = [] } = places[0] ?? {};
  const preposition = kind === 'node' ? 'on' : 'in';
  if (members.length > spare) {
    const mover = members.findLast(({ role }) => role !== 'Leader') ?? members[0]!;
    const pod = facts.pods.find(({ metadata }) => metadata.name === mover.name);
    const findOpen = (node: Node) => (acceptsPod(node, pod?.spec) && placeOf(node.metadata.name)) || [];
    const usable = new Set([...places.map((place) => place.name), ...facts.nodes.flatMap(findOpen)]);
    const needed = Math.ceil(voters.length / spare);
    const seen = facts.hidden.has(nodeKind.plural)
      ? 'If they have enough,'
      : `They can use only ${usable.size}. Add more, then`;
    const spread = kind === 'node' ? adviseSpread(facts) : '';
    return {
      result: 'Problem',
      message: `writes would stop: ${nameAll(members)} are ${preposition} ${name}`,
      advice: usable.size >= needed ? undefined : `${spread}members need ${needed} ${kind}s. ${seen} move a member:`,
      command: pluginCommand('replace', facts.details, mover.name),
    };
  }
  if (members.length + voters.length - serving.length > spare) return describeAbsent(facts, voters);
  const unplaced = serving.find((member) => findPlace(member) === undefined);
  if (unplaced) {
    const { name, node } = unplaced;
    return {
      result: 'Unknown',
      message: node ? `node ${node} has no label ${ZONE_LABEL}` : `the node of ${name} is not known`,
    };
  }
  return {
    result: 'Good',
    message: `clients would keep writing: ${serving.length} members ${preposition} ${places.length} ${kind}s`,
  };
}

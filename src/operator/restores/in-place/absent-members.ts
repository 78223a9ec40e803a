/** Which of the members that begin a lineage count now, and which will not come. */
import { formatSteps, releaseNode } from '../../resources/pods/dead-node.ts';
import { isGivenUp, type ReplacedMember } from '../replacement/replaced-members.ts';
import type { Underway } from './replacement-steps.ts';

/** A hash is asked for only once, so it does not show that its member still runs. */
export const hasReportedData = ({ status, data }: ReplacedMember): boolean =>
  status !== undefined && data?.hash !== undefined;

/** The names of those that crash, are given up, or still need an archive that is on a dead node. */
export function listHopeless({ replaced, replacement: { lineage }, serverWait }: Underway): string[] {
  return (lineage?.members ?? []).filter((name, _, names) => {
    const member = replaced?.members.find((member) => member.name === name);
    const hasBegun = member?.lineage === lineage?.number;
    if (hasBegun && member && hasReportedData(member)) return false;
    const lacksArchive = serverWait?.silentNode !== undefined && !(hasBegun && (member?.isPrepared || member?.status));
    return (member && isGivenUp(member, names)) || (hasBegun && member?.hasCrashed) || lacksArchive;
  });
}

/** Continues a sentence about members that are missing. Undefined unless one is on a node that is dead or slow. */
export function describeSilence({ replaced, replacement: { lineage } }: Underway): string | undefined {
  const members = replaced?.members.filter(({ name }) => lineage?.members?.includes(name) ?? true) ?? [];
  const { name, node, isSilent, overdue } =
    members.find((member) => member.isSilent) ?? members.find((member) => member.overdue) ?? {};
  const cause = isSilent
    ? `${name} is on node ${node}, which does not answer`
    : `the pod of ${name} does not ${overdue?.what} on node ${node}`;
  return node && `: ${cause}. ${formatSteps(releaseNode(node))}`;
}

/** Which of the members that begin a lineage count now, and which will not come. */
import { formatSteps, releaseNode } from '../../resources/pods/dead-node.ts';
import type { ReplacedMember } from '../replacement/replaced-members.ts';
import type { Underway } from './replacement-steps.ts';

/** A hash is asked for only once, so it does not show that its member still runs. */
export const hasReportedData = ({ status, data }: ReplacedMember): boolean =>
  status !== undefined && data?.hash !== undefined;

/** The names of those that crash, are on a dead node, or still need an archive that is on one. */
export function listHopeless({ replaced, replacement: { lineage }, serverWait }: Underway): string[] {
  return (lineage?.members ?? []).filter((name) => {
    const member = replaced?.members.find((member) => member.name === name);
    const hasBegun = member?.lineage === lineage?.number;
    if (hasBegun && member && hasReportedData(member)) return false;
    const lacksArchive = serverWait?.silentNode !== undefined && !(hasBegun && (member?.isPrepared || member?.status));
    return member?.isSilent || (hasBegun && member?.hasCrashed) || lacksArchive;
  });
}

/** Continues a sentence about members that are missing. Undefined unless one is on a dead node. */
export function describeSilence({ replaced, replacement: { lineage } }: Underway): string | undefined {
  const { name, node } =
    replaced?.members.find((member) => member.isSilent && lineage?.members?.includes(member.name)) ?? {};
  return node && `: ${name} is on node ${node}, which does not answer. ${formatSteps(releaseNode(node))}`;
}

/**
 * Decides whether a process that dials with the ID of a member is that member. It may be the member after a restart,
 * whose earlier connection is silently dead. Or it may run on a copy of the member's disk, with its certificates.
 */

/** The other end of a connection. */
export interface Party {
  readonly address: string;
  /**
   * A random ID of its process. Addresses prove nothing: a machine can have several, and a proxy or NAT replaces them.
   */
  readonly process: string;
}

/** The process that sends as the member now. */
interface Holder extends Party {
  /** It has sent something well after the claim arrived. */
  readonly answers: boolean;
  /** It has missed several signs of life. */
  readonly isSilent: boolean;
}

export interface ClaimFacts {
  readonly claimant: Party;
  readonly holder?: Holder | undefined;
  /** The process that this member's own link has reached, while that is up. The link may be silently dead. */
  readonly linked?: Party | undefined;
  /** The process that has answered at the member's URL since the claim arrived. Absent until that is known. */
  readonly atUrl?: Party | 'none' | undefined;
  /** An earlier claim of this process was refused, while the member's URL led to another. */
  readonly isKnownCopy: boolean;
}

/** `copy`: refuse it, and remember it, because the member's URL leads to another process. */
export type Verdict = 'admit' | 'refuse' | 'copy' | 'wait';

export function judgeClaim(facts: ClaimFacts): Verdict {
  const { claimant, holder, linked, atUrl } = facts;
  const witness = typeof atUrl === 'object' ? atUrl : linked;
  if (claimant.process === holder?.process || claimant.process === witness?.process) return 'admit';
  if (typeof atUrl === 'object') return 'copy';
  // Both connections to a vanished machine time out, but not in the same moment.
  const isVacant = holder === undefined || (holder.isSilent && linked === undefined);
  if (isVacant) return judgeVacancy(facts);
  return facts.isKnownCopy || (holder.answers && atUrl !== undefined) ? 'refuse' : 'wait';
}

/** No process sends as the member, so only a doubtful claimant has to wait for the answer at the member's URL. */
function judgeVacancy({ linked, atUrl, isKnownCopy }: ClaimFacts): Verdict {
  if (!isKnownCopy && linked === undefined) return 'admit';
  if (atUrl === undefined) return 'wait';
  // While the member's name is not resolved, this member would dial an admitted copy at its address, and make it a full
  // member.
  return isKnownCopy ? 'refuse' : 'admit';
}

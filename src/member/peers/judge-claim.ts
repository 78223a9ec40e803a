/**
 * Decides whether a process that dials with the ID of a member is that member. It may be the member after a restart, whose earlier
 * connection is silently dead. Or it may run on a copy of the member's disk, with its certificates. Pure.
 */

/** The other end of a connection. */
export interface Party {
  readonly address: string;
  /** A random ID of its process. Members of 0.7.0 and earlier send none. */
  readonly process?: string | undefined;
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

/** Different addresses prove nothing: a machine can have several, and a proxy or NAT replaces them. */
export function compareParties(a: Party, b: Party | undefined): 'same' | 'other' | 'unknown' {
  if (b === undefined) return 'unknown';
  if (a.process !== undefined || b.process !== undefined) return a.process === b.process ? 'same' : 'other';
  return a.address === b.address ? 'same' : 'unknown';
}

export function judgeClaim(facts: ClaimFacts): Verdict {
  const { claimant, holder, linked, atUrl } = facts;
  if (claimant.process !== undefined && claimant.process === holder?.process) return 'admit';
  const is = (party: Party | undefined, witness: Party) => compareParties(witness, party) === 'same';
  const witness = typeof atUrl === 'object' ? atUrl : linked;
  if (witness && is(claimant, witness) && !is(holder, witness)) return 'admit';
  if (typeof atUrl === 'object') {
    const isHolderProven = holder?.answers === true && is(holder, atUrl) && !is(claimant, atUrl);
    if (isHolderProven || compareParties(claimant, atUrl) === 'other') return 'copy';
  }
  // Both connections to a vanished machine time out, but not in the same moment.
  const isVacant = holder === undefined || (holder.isSilent && linked === undefined);
  if (isVacant) return judgeVacancy(facts);
  return facts.isKnownCopy || (holder.answers && atUrl !== undefined) ? 'refuse' : 'wait';
}

/** No process sends as the member, so only a doubtful claimant has to wait for the answer at the member's URL. */
function judgeVacancy({ claimant, linked, atUrl, isKnownCopy }: ClaimFacts): Verdict {
  if (!isKnownCopy && compareParties(claimant, linked) !== 'other') return 'admit';
  if (atUrl === undefined) return 'wait';
  // While the member's name is not resolved, this member would dial an admitted copy at its address, and make it a full member.
  return isKnownCopy && atUrl === 'none' ? 'refuse' : 'admit';
}

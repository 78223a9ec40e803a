/**
 * Whether a restore may use an archive, and why not: the one answer for all that read a store. `restorable.ts` says the
 * same of a RaftSnapshot.
 */

/** `LastResort`: only if nothing else has the same data, and with a warning. A user can name an archive in any case. */
type Use = 'Yes' | 'LastResort' | 'No';

interface UseVerdict {
  /** As the newest archive, or as the one that a screen advises. */
  readonly whole: Use;
  /** For a moment in it, or in the archived changes after it. */
  readonly moments: Use;
  /** Its worst fault, and a sentence about it without a subject. */
  readonly fault?: Fault;
  readonly why?: string;
}

type Fault = 'Foreign' | 'Outvoted' | 'Damaged' | 'GivenUp';

/** What the list and the facts beside an archive tell. */
interface Evidence {
  readonly facts?: Partial<Readonly<{ damaged: boolean; outvoted: boolean; givenUpBy: string }>> | undefined;
  readonly stranger?: string | undefined;
}

export const OUTVOTED_WORDS = "comes from a member whose data differed from the majority's";
export const DAMAGED_WORDS = 'is noted as damaged: its last verification could not restore it';

/**
 * Neither cold storage nor a missing key is a fault. An older archive would hide them, so a restore stops at such an
 * archive.
 */
export function judgeUse({ facts = {}, stranger }: Evidence): UseVerdict {
  const { outvoted, damaged, givenUpBy } = facts;
  if (stranger) return { whole: 'No', moments: 'No', fault: 'Foreign', why: `is bad: ${stranger}` };
  if (outvoted) return { whole: 'No', moments: 'No', fault: 'Outvoted', why: OUTVOTED_WORDS };
  if (damaged)
    return { whole: givenUpBy ? 'No' : 'LastResort', moments: 'LastResort', fault: 'Damaged', why: DAMAGED_WORDS };
  if (!givenUpBy) return { whole: 'Yes', moments: 'Yes' };
  // A restore gives up a state, but not the moments after it.
  return { whole: 'No', moments: 'Yes', fault: 'GivenUp', why: `has a state that RaftRestore "${givenUpBy}" gave up` };
}

/** For a user who gets the data of this archive. Empty if they are sound. */
export function listWarnings(key: string, evidence: Evidence): string[] {
  const { moments, why } = judgeUse(evidence);
  return moments === 'Yes' ? [] : [`${key} ${why}. Check the data before you rely on them`];
}

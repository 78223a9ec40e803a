/** Which member leads next. */

/** A member that serves, has a vote, and does not lead. */
export interface Candidate {
  readonly name: string;
  /** It will soon restart or leave, and would have to hand the lead on. */
  readonly goesSoon?: boolean;
  readonly status?: { readonly appliedIndex: number } | undefined;
}

/**
 * Prefers a member that stays, then the one that has applied most, then the first by name. Never one of `oddMembers`,
 * since a leader sends its data to members that join or lag.
 */
export function chooseSuccessor<T extends Candidate>(
  candidates: readonly T[],
  oddMembers: readonly string[] = [],
): T | undefined {
  const applied = ({ status }: T) => status?.appliedIndex ?? 0;
  return candidates
    .filter(({ name }) => !oddMembers.includes(name))
    .sort(
      (a, b) =>
        Number(a.goesSoon ?? false) - Number(b.goesSoon ?? false) ||
        applied(b) - applied(a) ||
        (a.name < b.name ? -1 : 1),
    )[0];
}

/**
 * For a leader that has to stop. If only odd members are left, one of them leads next in any case. `candidates` must
 * not be empty.
 */
export const chooseAnySuccessor = <T extends Candidate>(candidates: readonly T[], oddMembers: readonly string[]): T =>
  chooseSuccessor(candidates, oddMembers) ?? chooseSuccessor(candidates)!;

/** The answer of one check before a restore. */
export interface Verdict {
  readonly label: string;
  /** `Refused` stops the restore. */
  readonly result: 'Good' | 'Warning' | 'Refused';
  readonly message: string;
}

/** A refusal, or only a warning if the user has typed the flag that accepts it. */
export const refuseUnless = (isAllowed: boolean, flag: string, label: string, message: string): Verdict =>
  isAllowed
    ? { label, result: 'Warning', message }
    : { label, result: 'Refused', message: `${message}. To continue all the same, add ${flag}` };

const marks = { Good: '✓', Warning: '!', Refused: '✗' } as const;

export const formatVerdict = ({ label, result, message }: Verdict): string =>
  `  ${marks[result]} ${label.padEnd(14)}${message}`;

/** What a flag is, and the error for a command line that cannot be read. */

export interface Flag {
  readonly short?: string;
  /** What its value is called. Absent: it takes none. */
  readonly value?: string;
  /** It may be repeated, and gives a list. */
  readonly multiple?: boolean;
  readonly help: string;
}

export { parseChoice, UsageError } from '../../archive/flag-table.ts';

/** A status has one line for a message, and times for machines. The page has room for more. */
import { formatUtc, fromNow } from '../../health/time-words.ts';

/** Up to a semicolon outside of quotes and brackets. */
const STATEMENT = /(?:"[^"]*"|\([^)]*\)|\{[^}]*\}|;(?! )|[^;])+/g;
/** Only in prose: a time in a command or a spec must stay as it is. */
const TIME = /(?<=[ (](?:since|until|at|of|between|and|from|to) )\d{4}-\d\d-\d\dT[\d:.]+Z/g;

export function splitMessage(message: string, now: number): string[] {
  const today = `${new Date(now).toISOString().slice(0, 10)} `;
  return (message.match(STATEMENT) ?? []).map((statement) =>
    statement
      .trim()
      // A member has the name of its pod.
      .replace(/^(\S+): (?=pod "\1")/, '')
      .replace(TIME, (time) => `${formatUtc(time).replace(today, '')} (${fromNow(time, now)})`),
  );
}

export const formatTimes = (prose: string): string => prose.replace(TIME, formatUtc);

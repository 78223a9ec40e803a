/** An entry has all about one kind of finding: its weight, its words and its paragraph of the manual. */
import type { Finding, Trouble, Weight } from '../finding.ts';

export const DOWN: Weight = {
  health: 'Down',
  stopsHeartbeat: true,
  place: 'trouble',
  check: 'member',
  followsOutage: false,
};
export const NEEDS_YOU: Weight = {
  health: 'NeedsYou',
  stopsHeartbeat: true,
  place: 'trouble',
  check: 'health',
  followsOutage: true,
};
export const CHANGING: Weight = {
  health: 'Changing',
  stopsHeartbeat: true,
  place: 'headline',
  check: 'none',
  followsOutage: false,
};
export const NOTE: Weight = {
  health: 'none',
  stopsHeartbeat: false,
  place: 'notice',
  check: 'none',
  followsOutage: false,
};

export interface FindingEntry extends Pick<Finding, 'id' | 'weight'> {
  /** For docs/run/findings.md. It may have Markdown, with links from that folder. */
  readonly manual: string;
}

type Words<Found> = Omit<Found, 'id' | 'weight'>;

/** Each function has the words for one case, or returns undefined if that does not hold. */
interface Definition<Found> extends FindingEntry {
  readonly [name: string]: string | Weight | ((...facts: never[]) => Words<Found> | undefined);
}

/** The same functions, whose results have the entry's id and weight. */
type Entry<Given, Found> = {
  readonly [Name in keyof Given]: Given[Name] extends (...facts: infer Facts) => infer Result
    ? (...facts: Facts) => Found | Extract<Result, undefined>
    : Given[Name];
};

export function defineFinding<Given extends Definition<Finding>>(given: Given): Entry<Given, Finding> {
  const { id, weight } = given;
  const parts = Object.entries(given).map(([name, part]) => {
    if (typeof part !== 'function') return [name, part];
    const find = (...facts: never[]) => {
      const words = part(...facts);
      return words && { ...words, id, weight };
    };
    return [name, find];
  });
  return Object.fromEntries(parts);
}

/** For a finding that makes HEALTH `NeedsYou` or `Down`. Each of its cases must have a command. */
export const defineTrouble = defineFinding as <Given extends Definition<Trouble>>(
  given: Given,
) => Entry<Given, Trouble>;

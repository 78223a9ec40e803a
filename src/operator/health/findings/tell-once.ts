/** The one place that decides which findings are repeats. */
import { type Cause, type Finding, isOutage, isTrouble } from '../finding.ts';
import type { FindingEntry } from './entry.ts';

/** Keeps the order of `findings`, which is the one that people read. */
export function markRepeats(findings: readonly Finding[], causesFirst: readonly FindingEntry[]): Finding[] {
  const rank = (finding: Finding) => causesFirst.findIndex(({ id }) => id === finding.id);
  const isDown = findings.some(isOutage);
  const explained = new Set<Cause>();
  const marked = new Map<Finding, Finding>();
  for (const finding of findings.toSorted((a, b) => rank(a) - rank(b))) {
    const same = listSameness(finding);
    const isOfOutage = isDown && finding.weight.followsOutage;
    const isRepeat = isOfOutage || [...same, ...(finding.follows ?? [])].some((cause) => explained.has(cause));
    const brief = finding.brief && explained.has(finding.brief.cause) && { message: finding.brief.message };
    marked.set(finding, { ...finding, ...brief, isRepeat });
    // The finding that a remark repeats has quoted its words, so the same words of a later remark are a repeat too.
    if (!isRepeat || !(isOfOutage || isTrouble(finding))) for (const cause of same) explained.add(cause);
    if (!isRepeat) for (const cause of listExplained(finding)) explained.add(cause);
  }
  return findings.map((finding) => marked.get(finding)!);
}

/** Ten snapshots that wait for one store are one trouble, since they have one next step. */
function listSameness(finding: Finding): Cause[] {
  const { title, message, about, command } = finding;
  if (isTrouble(finding)) return about === undefined ? [`title/${title}`] : [`title/${title}`, `command/${command}`];
  return ['members', 'backups'].includes(finding.weight.place) ? [`message/${message}`] : [];
}

function listExplained(finding: Finding): Cause[] {
  const { tells = [], stores = [], about } = finding;
  const ofStores = stores.map((name): Cause => `store/${name}`);
  const ofTrouble: Cause[] = isTrouble(finding)
    ? ['trouble', about === undefined ? 'ownTrouble' : `object/${about}`]
    : [];
  return [...tells, ...ofStores, ...ofTrouble];
}

/** The one place that decides which findings are repeats. */
import type { Cause, Finding } from '../finding.ts';
import { isOutage, isTrouble, weigh, weights } from '../weights.ts';

const ranks = new Map(Object.keys(weights).map((id, at) => [id, at]));

/** Keeps the order of `findings`, which is the one that people read. */
export function markRepeats(findings: readonly Finding[]): Finding[] {
  const isDown = findings.some(isOutage);
  const told = new Set<Cause>();
  const marked = new Map<Finding, Finding>();
  for (const finding of findings.toSorted((a, b) => ranks.get(a.id)! - ranks.get(b.id)!)) {
    const same = listSameness(finding);
    const isOfOutage = isDown && weigh(finding).followsOutage;
    const isRepeat = isOfOutage || [...same, ...(finding.follows ?? [])].some((cause) => told.has(cause));
    const brief = finding.brief && told.has(finding.brief.cause) && { message: finding.brief.message };
    marked.set(finding, { ...finding, ...brief, isRepeat });
    // The finding that a remark repeats has quoted its words, so the same words of a later remark are a repeat too.
    if (!isRepeat || !(isOfOutage || isTrouble(finding))) for (const cause of same) told.add(cause);
    if (!isRepeat) for (const cause of listTold(finding)) told.add(cause);
  }
  return findings.map((finding) => marked.get(finding)!);
}

/** Ten snapshots that wait for one store are one trouble, since they have one next step. */
function listSameness(finding: Finding): Cause[] {
  const { title, message, about, command } = finding;
  if (isTrouble(finding)) return about === undefined ? [`title/${title}`] : [`title/${title}`, `command/${command}`];
  return ['members', 'backups'].includes(weigh(finding).place) ? [`message/${message}`] : [];
}

function listTold(finding: Finding): Cause[] {
  const { tells = [], stores = [], about } = finding;
  const ofStores = stores.map((name): Cause => `store/${name}`);
  const ofTrouble: Cause[] = isTrouble(finding)
    ? ['trouble', about === undefined ? 'ownTrouble' : `object/${about}`]
    : [];
  return [...tells, ...ofStores, ...ofTrouble];
}

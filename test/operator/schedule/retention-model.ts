/// <reference lib="esnext.temporal" />
/**
 * A simple and slow model of retention: it compares each snapshot with all others, and uses the calendar of the
 * runtime.
 */
import { type Kept, type PeriodRule, periodRules, type Retention } from '../../../src/operator/schedule/index.ts';

const hour = 3_600_000;
const isNewer = (a: Kept, b: Kept) => a.at > b.at || (a.at.getTime() === b.at.getTime() && a.name > b.name);
const dueOf = (one: Kept) => one.due ?? one.at;

function labelOf(rule: PeriodRule, one: Kept, timeZone: string): string {
  const clock = Temporal.Instant.fromEpochMilliseconds(dueOf(one).getTime()).toZonedDateTimeISO(timeZone);
  switch (rule) {
    case 'hourly':
      return `${clock.toPlainDate()} ${clock.hour} ${clock.offset}`;
    case 'daily':
      return `${clock.toPlainDate()}`;
    case 'weekly':
      return `${clock.yearOfWeek} week ${clock.weekOfYear}`;
    case 'monthly':
      return `${clock.toPlainDate().toPlainYearMonth()}`;
    case 'yearly':
      return `${clock.year}`;
  }
}

function isRuled(one: Kept, among: readonly Kept[], { last, periods }: Retention): boolean {
  if (among.filter((other) => isNewer(other, one)).length < last) return true;
  return periodRules.some((rule) => {
    const most = periods?.[rule] ?? 0;
    if (most === 0 || !periods) return false;
    const label = (each: Kept) => labelOf(rule, each, periods.zone.name);
    if (among.some((other) => label(other) === label(one) && isNewer(other, one))) return false;
    const later = among.filter((other) => dueOf(other) > dueOf(one) && label(other) !== label(one));
    return new Set(later.map(label)).size < most;
  });
}

/** The snapshots of `among` that rules and limits keep. */
function ruled(among: readonly Kept[], stays: (one: Kept) => boolean, retention: Retention, now: Date): Set<Kept> {
  const { maxAgeDays, maxTotalBytes } = retention;
  const isNewest = (one: Kept) => !among.some((other) => isNewer(other, one));
  const isOld = (one: Kept) => maxAgeDays !== undefined && now.getTime() - one.at.getTime() >= maxAgeDays * 24 * hour;
  const kept = new Set(among.filter((one) => isNewest(one) || (isRuled(one, among, retention) && !isOld(one))));
  for (;;) {
    const there = among.filter((one) => kept.has(one) || stays(one));
    const total = there.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
    const free = there.filter((one) => !stays(one) && !isNewest(one)).sort((a, b) => (isNewer(a, b) ? 1 : -1));
    if (maxTotalBytes === undefined || total <= maxTotalBytes || !free[0]) return kept;
    kept.delete(free[0]);
  }
}

/** The names of the snapshots that are deleted. */
export function goesByModel(snapshots: readonly Kept[], retention: Retention, now: Date): string[] {
  const all = snapshots.filter(({ deleting }) => !deleting);
  const good = all.filter(({ outcome }) => outcome === 'succeeded');
  const isUndated = ({ at }: Kept) => at.getTime() > now.getTime() + hour;
  const newest = (some: readonly Kept[]) => some.find((one) => !some.some((other) => isNewer(other, one)));

  const bearers = [...new Set(good.flatMap(({ of }) => of ?? []))]
    .map((of) => newest(good.filter((one) => one.of === of))!)
    .sort((a, b) => (isNewer(a, b) ? -1 : 1));
  const isKnown = newest(good)?.of !== undefined;
  const earlier = isKnown ? bearers.slice(1).slice(0, retention.last) : bearers.slice(0, retention.last + 1);
  const proven = newest(good.filter((one) => one.proven));
  const stays = (one: Kept) =>
    one.inUse === true || (one.lockedUntil ?? now) > now || earlier.includes(one) || one === proven;

  const dated = (...outcomes: Kept['outcome'][]) =>
    all.filter((one) => outcomes.includes(one.outcome) && !isUndated(one));
  const asGood = ruled(dated('succeeded'), stays, retention, now);
  const asWhole = ruled(dated('succeeded', 'spoilt'), stays, retention, now);
  const goes = (one: Kept): boolean => {
    if (one.outcome === 'active' || isUndated(one) || stays(one)) return false;
    if (one.outcome === 'succeeded') return !asGood.has(one);
    if (one.outcome === 'spoilt') return !asWhole.has(one);
    return dated('ended').filter((other) => isNewer(other, one)).length >= retention.failed;
  };
  return all.filter(goes).map(({ name }) => name);
}

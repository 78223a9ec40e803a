/** Turns the names of a plan into the counts that a status shows. */
import type { PutBackFacts, WrittenCounts } from '../../archives/contract/job-result.ts';
import type { Done } from './put-back.ts';
import type { Preview } from './put-back-way.ts';

export type PreviewCounts = Pick<PutBackFacts, 'isAtomic' | 'comesBack' | 'leftOut' | 'warnings' | 'unknownQuota'>;

/**
 * The largest counts come first. Beyond `maxKinds` in a list, further kinds count as `Other`, or only by their reason.
 */
export function countPreview(
  { isAtomic, comesBack, leftOut, warnings, unknownQuota }: Preview,
  maxKinds = Number.POSITIVE_INFINITY,
): PreviewCounts {
  const fold = <T extends object>(counted: readonly Counted<T>[], rename: (item: T) => T): Counted<T>[] => [
    ...counted.slice(0, maxKinds),
    ...countBy(counted.slice(maxKinds), rename, ({ count }) => count),
  ];
  const byReason = countBy(leftOut, ({ reason, kind }): { reason: string; kind?: string } => ({ reason, kind }));
  return {
    isAtomic,
    comesBack: fold(
      countBy(comesBack, ({ kind }) => ({ kind })),
      () => ({ kind: 'Other' }),
    ),
    leftOut: fold(byReason, ({ reason }) => ({ reason })),
    warnings: countBy(warnings, ({ reason }) => ({ reason })),
    ...(unknownQuota && { unknownQuota }),
  };
}

export function countDone({ written, checked }: Done): WrittenCounts {
  return {
    count: written.count,
    alreadyThere: written.alreadyThere,
    keptNewer: written.kept.length,
    lastRevision: written.lastRevision,
    goneAgain: checked.goneAgain.length,
    changedByOthers: checked.changedByOthers.length,
  };
}

type Counted<T> = T & { readonly count: number };

function countBy<T, G extends object>(
  items: readonly T[],
  toGroup: (item: T) => G,
  weigh: (item: T) => number = () => 1,
): Counted<G>[] {
  const groups = new Map<string, G & { count: number }>();
  for (const item of items) {
    const group = toGroup(item);
    const id = Object.values(group).join(' ');
    if (!groups.has(id)) groups.set(id, { ...group, count: 0 });
    groups.get(id)!.count += weigh(item);
  }
  return [...groups]
    .sort(([a, first], [b, other]) => other.count - first.count || (a < b ? -1 : 1))
    .map(([, group]) => group);
}

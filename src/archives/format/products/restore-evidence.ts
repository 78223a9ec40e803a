/**
 * Whether servers have applied an archive, judged by their entries. Clients go on writing meanwhile, so some entries
 * differ.
 */
import type { EntrySet } from './entry-set.ts';

export interface Evidence {
  /** False if the servers still have data of before. */
  readonly isApplied: boolean;
  /** False if the entries would be the same without a restore, or if clients could have made them so. */
  readonly isProven: boolean;
}

export function weighEvidence(archive: EntrySet, before: EntrySet, held: EntrySet): Evidence {
  const toGo = before.without(archive);
  const toCome = archive.without(before);
  const areAllGone = (entries: EntrySet) => entries.without(held).size === entries.size;
  const hasOneCome = (entries: EntrySet) => entries.without(held).size < entries.size;
  const stampedToGo = toGo.onlyStamped();
  const stampedToCome = toCome.onlyStamped();
  if (stampedToGo.size + stampedToCome.size > 0) {
    const isApplied = areAllGone(stampedToGo) && (stampedToCome.size === 0 || hasOneCome(stampedToCome));
    return { isApplied, isProven: true };
  }
  // A client can write the other entries again exactly as they were, and a server can write them again in another form.
  const isApplied = hasOneCome(toCome) || (toGo.size === 0 ? toCome.size === 0 : areAllGone(toGo));
  return { isApplied, isProven: false };
}

/** Suggests the name that may be meant if one does not exist: of a flag, a feature, an object. */

/** The name that needs the fewest letters changed to become `word`; undefined when none is like it. */
export function nearest(word: string, names: Iterable<string>): string | undefined {
  let found: string | undefined;
  let least = Math.min(4, Math.ceil(word.length / 3) + 1);
  for (const name of names) {
    const distance = changesBetween(word, name);
    if (distance >= least) continue;
    found = name;
    least = distance;
  }
  return found;
}

/** Letters put in, left out or exchanged (Levenshtein). */
function changesBetween(first: string, other: string): number {
  let row = Array.from({ length: other.length + 1 }, (_, i) => i);
  for (let i = 1; i <= first.length; i++) {
    const next = [i];
    for (let j = 1; j <= other.length; j++) {
      const exchanged = row[j - 1]! + (first[i - 1] === other[j - 1] ? 0 : 1);
      next.push(Math.min(exchanged, row[j]! + 1, next[j - 1]! + 1));
    }
    row = next;
  }
  return row[other.length]!;
}

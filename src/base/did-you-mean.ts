/** Suggests the name that may be meant if one does not exist: of a flag, a feature, an object. */
import leven from 'leven';

/** The name that needs the fewest letters changed to become `word`; undefined when none is like it. */
export function nearest(word: string, names: Iterable<string>): string | undefined {
  let found: string | undefined;
  let least = Math.min(4, Math.ceil(word.length / 3) + 1);
  for (const name of names) {
    const distance = leven(word, name);
    if (distance >= least) continue;
    found = name;
    least = distance;
  }
  return found;
}

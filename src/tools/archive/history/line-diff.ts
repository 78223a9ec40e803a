/** The lines in which two texts differ, in the unified form of `diff -u`. */
import { createPatch, diffArrays, OMIT_HEADERS } from 'diff';

const toText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

/** The hunks, line by line. Empty if both are the same. */
export function diffLines(from: readonly string[], to: readonly string[]): string[] {
  const patch = createPatch('', toText(from), toText(to), '', '', { context: 3, headerOptions: OMIT_HEADERS });
  return patch.split('\n').filter((line) => line !== '');
}

/** For YAML: the changed lines, below the lines that they are nested in. An item of a list also shows its name. */
export function outlineChanges(from: readonly string[], to: readonly string[]): string[] {
  const texts = diffArrays([...from], [...to]).flatMap(({ added, removed, value }) =>
    value.map((line) => `${added ? '+' : removed ? '-' : ' '}${line}`),
  );
  // The item of a list begins in the column of the list's name.
  const depths = texts.map((text) => /^. *(-(?= ))?/.exec(text)![0].length);
  const parents: (number | undefined)[] = [];
  const shown = new Set<number>();
  for (const [at, text] of texts.entries()) {
    let parent = at === 0 ? undefined : at - 1;
    while (parent !== undefined && depths[parent]! >= depths[at]!) parent = parents[parent];
    parents.push(parent);
    if (text.startsWith(' ')) continue;
    for (let line: number | undefined = at; line !== undefined && !shown.has(line); line = parents[line])
      shown.add(line);
  }
  const namesShownItem = (at: number, parent = parents[at]) =>
    parent !== undefined &&
    shown.has(parent) &&
    /^. *- /.test(texts[parent]!) &&
    depths[at] === depths[parent]! + 1 &&
    /^ +name: /.test(texts[at]!);
  return texts.filter((_, at) => shown.has(at) || namesShownItem(at));
}

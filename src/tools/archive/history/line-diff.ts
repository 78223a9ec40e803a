/** The lines in which two texts differ, in the unified form of `diff -u`. */
import library from '@jest/diff-sequences';

// The package's types describe its CommonJS form, and an import gets the function itself.
const findCommon = library as unknown as typeof library.default;

/** Unchanged lines around a change. */
const context = 3;

interface Line {
  readonly text: string;
  /** How many lines of each text come before it. */
  readonly before: readonly [number, number];
}

/** The hunks, line by line. Empty if both are the same. */
export function diffLines(from: readonly string[], to: readonly string[]): string[] {
  const lines = alignLines(from, to);
  const hunks: { first: number; end: number }[] = [];
  for (const [at, { text }] of lines.entries()) {
    if (text.startsWith(' ')) continue;
    const first = Math.max(0, at - context);
    const end = at + context + 1;
    const last = hunks.at(-1);
    if (last !== undefined && first <= last.end) last.end = end;
    else hunks.push({ first, end });
  }
  return hunks.flatMap(({ first, end }) => {
    const texts = lines.slice(first, end).map(({ text }) => text);
    const formatRange = (side: 0 | 1, other: string) => {
      const count = texts.filter((text) => !text.startsWith(other)).length;
      return `${lines[first]!.before[side] + Math.min(1, count)},${count}`;
    };
    return [`@@ -${formatRange(0, '+')} +${formatRange(1, '-')} @@`, ...texts];
  });
}

/** For YAML: the changed lines, below the lines that they are nested in. An item of a list also shows its name. */
export function outlineChanges(from: readonly string[], to: readonly string[]): string[] {
  const texts = alignLines(from, to).map(({ text }) => text);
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

function alignLines(from: readonly string[], to: readonly string[]): Line[] {
  const lines: Line[] = [];
  let a = 0;
  let b = 0;
  const addChanged = (aEnd: number, bEnd: number) => {
    for (; a < aEnd; a++) lines.push({ text: `-${from[a]}`, before: [a, b] });
    for (; b < bEnd; b++) lines.push({ text: `+${to[b]}`, before: [a, b] });
  };
  const addCommon = (count: number, aAt: number, bAt: number) => {
    addChanged(aAt, bAt);
    for (; a < aAt + count; a++, b++) lines.push({ text: ` ${from[a]}`, before: [a, b] });
  };
  findCommon(from.length, to.length, (aAt, bAt) => from[aAt] === to[bAt], addCommon);
  addChanged(from.length, to.length);
  return lines;
}

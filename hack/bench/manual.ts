/** Finds a figure in the tables of a page in Markdown. Pure. */

/** The first number in the one cell that has this row and this column, among the tables between `heading` and the next heading. */
export function stated(page: string, heading: string, row: string, column: string): number {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const cells = (section.match(/(?:^\|.*\n?)+/gm) ?? []).flatMap((table) => {
    const [head, , ...rows] = table.trim().split('\n').map(cellsOf);
    const ofRow = rows.filter(([label]) => label === row);
    return ofRow.flatMap((found) => found.filter((_, at) => head![at] === column));
  });
  const number = cells.length === 1 ? /\d[\d,]*(?:\.\d+)?/.exec(cells[0]!) : null;
  if (number !== null) return Number(number[0].replaceAll(',', ''));
  throw new Error(
    `performance.md in docs/reference or docs/internals must have exactly one figure under "${heading}" in the row "${row}" and the column "${column}". ` +
      'If it has moved, change hack/bench/figures.ts too',
  );
}

const cellsOf = (line: string): string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

/** Prints tables, YAML and JSON, so that nothing in users' data acts on a terminal. */

import { formatJson } from '../../../archives/kubernetes/object-json.ts';
import { formatYaml } from '../../../archives/kubernetes/object-yaml.ts';
import { escapeBytes, escapeControls, escapeInJson } from '../change-lines.ts';
import type { Terminal } from '../terminal.ts';

/** Longer cells shift what follows them. */
const widestCell = 60;
/** How many lines are written at once. */
const blockLines = 1000;
const blockCharacters = 64 << 10;

/** The cells are harmless already. A column that only the head fills is left out. */
export function printTable(io: Terminal, head: readonly string[], rows: readonly (readonly string[])[]): void {
  const widths = head.map((_, at) => rows.reduce((max, row) => Math.max(max, row[at]!.length), 0));
  const columns = head.flatMap((title, at) =>
    widths[at] === 0 ? [] : [{ at, width: Math.min(widestCell, Math.max(title.length, widths[at]!)) }],
  );
  const formatLine = (row: readonly string[]) =>
    `${columns
      .map(({ at, width }) => row[at]!.padEnd(width))
      .join('  ')
      .trimEnd()}\n`;
  io.stdout(formatLine(head));
  for (let at = 0; at < rows.length; at += blockLines)
    io.stdout(
      rows
        .slice(at, at + blockLines)
        .map(formatLine)
        .join(''),
    );
}

type DataForm = 'yaml' | 'json';

const formatData = (data: object, form: DataForm): string =>
  form === 'json' ? `${escapeInJson(formatJson(data, 2))}\n` : formatYaml(data);

const printText = (io: Terminal, text: string): void => io.stdout(io.writeBytes ? text : escapeControls(text));

export const printData = (io: Terminal, data: object, form: DataForm): void => printText(io, formatData(data, form));

/** The same for `wrap(items)`, which has them in a field of its own. Only a few items are in memory at a time. */
export async function printItems(
  io: Terminal,
  wrap: (items: readonly unknown[]) => object,
  items: Iterable<object>,
  form: DataForm,
): Promise<void> {
  const [head = '', tail = ''] = formatData(wrap(['ITEM']), form).split(form === 'json' ? '"ITEM"' : '- ITEM\n');
  const format = (item: object) =>
    form === 'json' ? formatData(item, form).trimEnd().replaceAll('\n', '\n    ') : formatYaml([item]);
  let before: string | undefined;
  let block = '';
  for (const item of items) {
    block += (before ?? head) + format(item);
    before = form === 'json' ? ',\n    ' : '';
    if (block.length < blockCharacters) continue;
    printText(io, block);
    block = '';
    await io.drain?.();
  }
  printText(io, before === undefined ? formatData(wrap([]), form) : block + tail);
}

/** A file or a pipe gets the bytes as they are. */
export function printValue(io: Terminal, value: Buffer): void {
  if (io.writeBytes) io.writeBytes(value);
  else io.stdout(`${escapeBytes(value).replace(/\n$/, '')}\n`);
}

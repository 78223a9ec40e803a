/** Prints tables, YAML and JSON, so that nothing in users' data acts on a terminal. */

import { formatJson } from '../../../archives/kubernetes/object-json.ts';
import { formatYaml } from '../../../archives/kubernetes/object-yaml.ts';
import { escapeBytes, escapeControls } from '../change-lines.ts';
import type { Terminal } from '../terminal.ts';

/** Longer cells shift what follows them. */
const widestCell = 60;
/** How many lines are written at once. */
const blockLines = 1000;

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

/** JSON escapes only the first 32 control characters. */
export const escapeInJson = (json: string): string =>
  json.replace(/[^\P{C}\n]/gu, (one) =>
    one
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );

export function printData(io: Terminal, data: object, form: 'yaml' | 'json'): void {
  const text = form === 'json' ? `${escapeInJson(formatJson(data, 2))}\n` : formatYaml(data);
  io.stdout(io.writeBytes ? text : escapeControls(text));
}

/** A file or a pipe gets the bytes as they are. */
export function printValue(io: Terminal, value: Buffer): void {
  if (io.writeBytes) io.writeBytes(value);
  else io.stdout(`${escapeBytes(value).replace(/\n$/, '')}\n`);
}

/**
 * What the plugin prints and asks. Results go to standard output. Progress and questions go to standard error, so that
 * a pipe has only results.
 */
import { createInterface } from 'node:readline/promises';
import { styleText } from 'node:util';
import { formatContextFlag } from '../../operator/health/context-flag.ts';
import { type DataFormat, formatData, formatItem } from './data-formats.ts';

export type Tone = 'red' | 'yellow' | 'green' | 'cyan' | 'bold' | 'dim';

const USUAL_COLUMNS = 100;
const BAR = 16;

/** Messages and logs may contain anything. Control characters would move the cursor, or set the clipboard. */
export const plain = (text: string): string =>
  text.replace(/[\t\n\r]+/g, ' ').replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, '�');

/** Breaks at spaces, and within a word that is longer than a line. */
export function wrapped(text: string, columns: number, indent = ''): string[] {
  const width = Math.max(10, columns - indent.length);
  const lines: string[] = [];
  for (const word of plain(text).match(new RegExp(`[^ ]{1,${width}}`, 'gu')) ?? []) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines.map((line) => indent + line);
}

/** Leaves out the last columns if a line has no room for them. */
export function formatTable(rows: readonly (readonly string[])[], columns: number, indent = ''): string[] {
  const cells = rows.map((row) => row.map(plain));
  const widths = (cells[0] ?? []).map((_, at) => cells.reduce((max, row) => Math.max(max, row[at]!.length), 0));
  const total = () => widths.reduce((sum, width) => sum + width + 2, indent.length - 2);
  while (widths.length > 2 && total() > columns) widths.pop();
  return cells.map((row) => `${indent}${widths.map((width, at) => row[at]!.padEnd(width)).join('  ')}`.trimEnd());
}

/** Terms, each with a text that may take several lines. */
export function explained(rows: readonly (readonly string[])[], columns: number, indent = ''): string[] {
  const hanging = ' '.repeat(indent.length + Math.max(...rows.map(([term = '']) => term.length)) + 2);
  return rows.flatMap(([term = '', text = '']) => {
    const [first = '', ...rest] = wrapped(text, columns, hanging);
    return [`${indent}${term}`.padEnd(hanging.length) + first.trimStart(), ...rest];
  });
}

export class Screen {
  /** Whether the last line of a terminal is a progress bar. */
  #hasBar = false;
  #lastStep = '';
  /** The messages of that step, without their numbers. */
  readonly #noted = new Set<string>();

  /** The user's `--context`. Without it, a command that the plugin advises would go to another Kubernetes. */
  context: string | undefined;

  /** A command for the user to type. */
  formatCommand(line: string): string {
    return plain(this.context && /^kubectl (?!config )/.test(line) ? line + formatContextFlag(this.context) : line);
  }

  get columns(): number {
    return process.stdout.columns || process.stderr.columns || Number(process.env['COLUMNS']) || USUAL_COLUMNS;
  }

  readonly isTerminal: boolean = process.stdout.isTTY === true;
  readonly canAsk = process.stdin.isTTY === true;

  toned(tone: Tone, text: string): string {
    return this.isTerminal && process.stdout.hasColors() ? styleText(tone, text) : text;
  }

  /** Lines that are laid out already. */
  print(lines: readonly string[]): void {
    this.write(lines.map((line) => `${line}\n`).join(''));
  }

  /** A part of a result that is too long to be kept whole. */
  write(text: string): void {
    this.endProgress();
    process.stdout.write(text);
  }

  /** The result of a command, for a program. */
  data(value: unknown, format: DataFormat): void {
    this.print([formatData(value, format)]);
  }

  /** One of several results that follow each other. */
  item(value: unknown, format: DataFormat): void {
    this.print([formatItem(value, format)]);
  }

  /** In place of all that a terminal shows. */
  redraw(lines: readonly string[]): void {
    const fitting = lines.slice(0, (process.stdout.rows || lines.length + 1) - 1);
    process.stdout.write(`\x1b[H${fitting.map((line) => `${line}\x1b[K\n`).join('')}\x1b[J`);
  }

  /** For the person, not for a pipe. A command stays on one line, so that it can be copied. */
  tell(text: string, ...commands: readonly string[]): void {
    this.endProgress();
    const { columns } = process.stderr;
    const lines = columns ? wrapped(text, columns) : [plain(text)];
    process.stderr.write([...lines, ...commands.map((line) => `  ${this.formatCommand(line)}`), ''].join('\n'));
  }

  /** For a remark of the code that the plugin shares with `raftsman archive`. */
  readonly note = (text: string): void => this.tell(`Note: ${text}.`);

  /** The same as `tell`, for commands that are meant for another Kubernetes than that of `--context`. */
  tellForElsewhere(text: string, ...commands: readonly string[]): void {
    this.tell(text);
    for (const command of commands) process.stderr.write(`  ${plain(command)}\n`);
  }

  /**
   * A terminal gets one line that changes. A log gets a line for each step, and for each message that differs in more
   * than numbers. Without `percent`, the bar only shows that time passes.
   */
  progress(step: string, message: string, percent?: number): void {
    const { isTTY, columns } = process.stderr;
    if (step !== this.#lastStep) this.#noted.clear();
    const gist = message.replace(/\d[\d.,]*( ?([KMGT]i?B|bytes?|B)\b)?/g, '');
    if (message !== '' && !this.#noted.has(gist)) this.tell(isTTY ? message : `${step}: ${message}`);
    this.#noted.add(gist);
    this.#lastStep = step;
    if (!isTTY) return;
    const moving = Math.floor(performance.now() / 250) % BAR;
    const isFilled = (at: number) => (percent === undefined ? Math.abs(at - moving) < 2 : at < (percent / 100) * BAR);
    const bar = Array.from({ length: BAR }, (_, at) => (isFilled(at) ? '█' : '░')).join('');
    const line = `${bar} ${percent === undefined ? '' : `${percent}% `}${Math.floor(process.uptime())} s  ${plain(step)}`;
    process.stderr.write(`\r${line.slice(0, (columns || USUAL_COLUMNS) - 1)}\x1b[K`);
    this.#hasBar = true;
  }

  endProgress(): void {
    if (this.#hasBar) process.stderr.write('\r\x1b[K');
    this.#hasBar = false;
  }

  /** Empty if the user ends the input, or presses Ctrl-C. */
  async ask(question: string): Promise<string> {
    this.endProgress();
    const input = createInterface({ input: process.stdin, output: process.stderr });
    const ended = new Promise<string>((resolve) => input.once('close', () => resolve('')));
    const answer = await Promise.race([input.question(`${question} `).catch(() => ''), ended]);
    input.close();
    return answer.trim();
  }
}

/** Makes the lines of a log readable for people. */

import { timestamp } from '../../../api/timestamp.ts';
import { isObject } from '../../../base/is-object.ts';
import { plain, type Screen, wrapped } from '../screen.ts';
import type { LogLine } from './log-sources.ts';

/**
 * The time is printed before each line, and the source says what the component is. Only etcd's authors need its lines
 * of code.
 */
const LEFT_OUT = ['time', 'ts', 'level', 'message', 'msg', 'component', 'caller', 'stacktrace'];

const INDENT = '  ';

/**
 * `LEVEL message key=value`, from the JSON of Raftsman or etcd. Any other text stays as it is, without a time at its
 * start.
 */
export function formatLogText(text: string): string {
  const fields = parseObject(text);
  const message = fields?.['message'] ?? fields?.['msg'];
  if (fields === undefined || typeof message !== 'string') return text.replace(/^\d{4}-\d\d-\d\dT[\d:.]+Z +/, '');
  const { level } = fields;
  const pairs = Object.entries(fields).flatMap(([key, value]) =>
    LEFT_OUT.includes(key) ? [] : formatPairs(key, value),
  );
  return [...(typeof level === 'string' ? [level.toUpperCase()] : []), message, ...pairs].join(' ');
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  if (!text.startsWith('{')) return undefined;
  // etcd writes IDs as numbers of 64 bits, which JSON.parse would round.
  const exact = text.replace(/"(?:[^"\\]|\\.)*"|[-\d][-+.\deE]*/g, (token) =>
    /^-?\d{16,}$/.test(token) ? `"${token}"` : token,
  );
  try {
    return JSON.parse(exact);
  } catch {
    return undefined;
  }
}

/** An object, such as an error with its cause, gives a pair for each of its fields. */
function formatPairs(key: string, value: unknown): string[] {
  const inner = isObject(value) ? Object.entries(value) : [];
  if (inner.length > 0) return inner.flatMap(([name, part]) => formatPairs(`${key}.${name}`, part));
  return [`${key}=${typeof value === 'string' && /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value)}`];
}

/** In whole seconds, rounded down, and with its zone: `restore` takes it as a moment before the line. */

/** A pipe gets one line, for grep. A terminal gets as many as the text needs. */
export function formatLogLine(
  { time, source, text }: LogLine,
  screen: Pick<Screen, 'isTerminal' | 'columns' | 'toned'>,
): string[] {
  const when = timestamp(new Date(time));
  const line = `${when} ${source} ${plain(text)}`;
  const fits = !screen.isTerminal || line.length <= screen.columns;
  const [first = '', ...rest] = fits ? [line] : wrapped(line, screen.columns - INDENT.length);
  const after = first.slice(when.length).replace(source, () => screen.toned('cyan', source));
  return [screen.toned('dim', when) + after, ...rest.map((more) => INDENT + more)];
}

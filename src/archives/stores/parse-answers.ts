import { parseFields } from '../../base/parse-json.ts';
import { decodeText } from '../../base/saved-text.ts';

/** Parses a server's time. Undefined if there is none, or it cannot be read. */
export function timeOf(text: string | undefined): Date | undefined {
  const time = new Date(text ?? Number.NaN);
  return Number.isNaN(time.getTime()) ? undefined : time;
}

/**
 * Whether an answer is a web page, which comes from a proxy or a login instead of the store. `start`: its first
 * characters.
 */
export function isPage(start: string): boolean {
  return /^\s*<(!doctype html|html)/i.test(start);
}

/** Parses a server's answer. An empty object if it is not a JSON object. */
export const jsonOf = (body: Buffer) => parseFields(decodeText(body));

/** The lines of `raftsman archive log` and of the plugin's `changes`, for people and for programs. */

import { isUtf8 } from 'node:buffer';
import { timestamp } from '../../api/timestamp.ts';
import type { ObjectKey } from '../../archives/kubernetes/object-keys.ts';

/** One change, as it is listed. */
export interface ListedChange {
  readonly revision: number;
  readonly what: 'put' | 'delete';
  readonly key: Buffer;
  /** Of the key. After a deletion, the version that was deleted. Undefined if that was compacted. */
  readonly version: number | undefined;
  /** Of the value. */
  readonly bytes: number;
  /** Hexadecimal, as etcdctl prints it. */
  readonly lease: string | undefined;
  /** In milliseconds. */
  readonly time: ChangeTime | undefined;
  readonly diff?: ChangeDiff | undefined;
}

export interface ChangeDiff {
  /** Each begins with `+`, `-` or a blank, or is the head of a hunk. They are harmless for a terminal. */
  readonly lines: readonly string[];
  /** The program that has made the change, if that is certain. */
  readonly author: string | undefined;
}

/** The object of Kubernetes that a key stands for. */
export interface ChangedObject extends ObjectKey {
  /** As kubectl takes it: `Deployment`, or `widgets.shop.test`. */
  readonly kind: string;
  /** Of its Kubernetes. */
  readonly prefix: string;
  /** The same, but only if the data hold several Kubernetes. */
  readonly etcdPrefix: string | undefined;
}

/** The change was made by then, if that is known, and probably after `after`. */
export interface ChangeTime {
  readonly by: number | undefined;
  readonly after: number | undefined;
  /**
   * The last time at which it had certainly not been made. Tables show only this one, since people restore to what they
   * show.
   */
  readonly absentAt?: number | undefined;
}

/** The texts that a list is made of. */
export interface ChangeLayout {
  /** Before the first change. */
  readonly head: string;
  line(change: ListedChange): string;
  readonly between?: string;
  /** After the last change. */
  readonly end?: string;
  /** In place of all this, if there is no change. */
  readonly empty?: string;
}

/** Up to this uncertainty, a time is shown as it is. */
const NEAR_MS = 60_000;
/** Longer keys shift what follows them. */
const widestKey = 60;

export class ChangeTable implements ChangeLayout {
  readonly #key: number;
  readonly #revision: number;
  readonly #hasDetails: boolean;

  /** The longest key in bytes, the highest revision, and whether version, size and lease follow the key. */
  constructor(longestKey: number, newest: number, hasDetails: boolean) {
    this.#hasDetails = hasDetails;
    this.#key = Math.min(widestKey, Math.max(3, longestKey));
    this.#revision = Math.max(8, String(newest).length);
  }

  get head(): string {
    return this.#row('TIME', 'REVISION', 'WHAT', 'KEY', 'VERSION', 'BYTES', 'LEASE');
  }

  /** Of a line with the longest key and a lease. */
  get width(): number {
    return this.#row('', '', '', 'k'.repeat(this.#key), '', '', 'f'.repeat(16)).length - 1;
  }

  line({ time, revision, what, key, version, bytes, lease = '-' }: ListedChange): string {
    const size = what === 'put' ? String(bytes) : '-';
    return this.#row(timeText(time), String(revision), what, keyText(key), String(version ?? '-'), size, lease);
  }

  #row(time: string, revision: string, what: string, key: string, version: string, bytes: string, lease: string) {
    const first = `${time.padEnd(21)}  ${revision.padEnd(this.#revision)}  ${what.padEnd(6)}`;
    if (!this.#hasDetails) return `${first}  ${key}\n`;
    return `${first}  ${key.padEnd(this.#key)}  ${version.padEnd(7)}  ${bytes.padEnd(8)}  ${lease}\n`;
  }
}

/** For `--diff`. `name`: of the key or its object. Undefined: the user has named the only one. */
export function diffLayout(name: (key: Buffer) => string | undefined): ChangeLayout {
  const line = ({ time, revision, what, key, version, diff }: ListedChange) => {
    const verb = what === 'delete' ? 'deleted' : version === 1 ? 'created' : 'changed';
    const head = [
      time?.absentAt === undefined ? undefined : `after ${timestamp(new Date(time.absentAt))}`,
      `revision ${revision}`,
      name(key),
      diff?.author === undefined ? verb : `${verb} by ${keyText(Buffer.from(diff.author))}`,
    ];
    const lines =
      diff?.lines.length || verb !== 'changed' ? (diff?.lines ?? []) : [' (no line that can be shown differs)'];
    return `${[head.filter(Boolean).join('  '), ...lines].join('\n')}\n`;
  };
  return { head: '', line, between: '\n' };
}

/** Rounded down. `>` marks a time that is not near: the change may have been made much later. */
export function timeText(time: ChangeTime | undefined): string {
  if (time?.absentAt === undefined) return '-';
  return `${(time.by ?? Number.POSITIVE_INFINITY) - time.absentAt > NEAR_MS ? '>' : ''}${timestamp(new Date(time.absentAt))}`;
}

/** In quotes, with escapes, if it is no text or would not be seen whole in a table. */
export function keyText(key: Buffer): string {
  const text = key.toString();
  // Most keys are plain, and a test of their characters is quick.
  if (/^[!#-[\]-~]+$/.test(text)) return text;
  if (isUtf8(key)) return /[\s"\\\p{C}]/u.test(text) ? `"${text.replace(/["\\\p{C}]/gu, escapeCharacter)}"` : text;
  const bytes = Array.from(key, (byte) => (byte < 0x7f ? String.fromCharCode(byte) : hexEscape(byte)));
  return `"${bytes.map((character) => (character.length > 1 ? character : character.replace(/["\\\p{C}]/u, escapeCharacter))).join('')}"`;
}

/** Text in which only line ends and tabs act on a terminal. */
export const escapeControls = (text: string): string => text.replace(/[^\P{C}\n\t]/gu, escapeCharacter);

/** The same for bytes that may be no text. */
export function escapeBytes(bytes: Buffer): string {
  if (isUtf8(bytes)) return escapeControls(bytes.toString());
  return bytes.toString('latin1').replace(/[^ -~\n\t]/g, (character) => hexEscape(character.charCodeAt(0)));
}

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0)!;
  if (character === '"' || character === '\\') return `\\${character}`;
  return code < 0x80 ? hexEscape(code) : `\\u{${code.toString(16)}}`;
}

const hexEscape = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;

/** JSON escapes only the first 32 control characters. The test for ASCII is the quicker one, so it comes first. */
export const escapeInJson = (json: string): string =>
  json.replace(/[^\n -~](?<=\p{C})/gu, (character) =>
    character
      .split('')
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
      .join(''),
  );

/** Text as the field `name`, and other bytes in Base64 as `nameBytes`. */
export function toTextField(name: string, bytes: Buffer): Record<string, string> {
  return isUtf8(bytes) ? { [name]: bytes.toString() } : { [`${name}Bytes`]: bytes.toString('base64') };
}

export function jsonLayout({ oldest, newest }: { readonly oldest: number; readonly newest: number }): ChangeLayout {
  const head = `{"oldestRevision":${oldest},"newestRevision":${newest},"changes":[`;
  const end = '\n]}\n';
  const line = (change: ListedChange) => `\n${escapeInJson(JSON.stringify(changeData(change)))}`;
  return { head, line, between: ',', end, empty: head + end };
}

export function changeData({ time, key, bytes, what, diff, ...change }: ListedChange): object {
  return {
    ...(time?.absentAt === undefined ? {} : { madeAfter: timestamp(new Date(time.absentAt)) }),
    ...(time?.by === undefined ? {} : { madeBy: timestamp(new Date(Math.ceil(time.by / 1000) * 1000)) }),
    what,
    ...toTextField('key', key),
    ...change,
    ...(what === 'put' ? { bytes } : {}),
    ...(diff && { ...(diff.author !== undefined && { author: diff.author }), diff: diff.lines }),
  };
}

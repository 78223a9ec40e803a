/**
 * The one reader of YAML and JSON that a user has saved. It reads them as kubectl and etcd do, which differs from every
 * version of the standard. No message quotes the file: it may hold secrets.
 */
import { readFileSync, statSync } from 'node:fs';
import {
  type Alias,
  type Document,
  type ErrorCode,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import { isObject } from './is-object.ts';
import { findPasteFault } from './paste-faults.ts';
import { decodeText } from './saved-text.ts';

/** Makes the caller's error. `problem` follows the name of the file, as in "does not exist". */
export type Refuse = (problem: string) => Error;

/** A JSON schema, or a part of one. At and below the type `string`, a value such as `no` or `0123` stays as written. */
export interface Shape {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly patternProperties?: Readonly<Record<string, Shape>>;
  readonly items?: Shape;
}

export const AS_WRITTEN: Shape = { type: 'string' };

const MAX_FILE_MIB = 16;
/** Aliases can repeat each other, so these limits count what the file expands to. */
const MAX_VALUES = 500_000;
const MAX_CHARACTERS = (2 * MAX_FILE_MIB) << 20;
const MAX_DEPTH = 100;

export function readSavedFile(path: string, refuse: Refuse): Buffer {
  try {
    if (statSync(path).size <= MAX_FILE_MIB << 20) return readFileSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EISDIR') throw refuse('is a folder: name the file');
    throw refuse(`${code === 'ENOENT' ? 'does not exist' : 'cannot be read'} (${code})`);
  }
  throw refuse(`has more than ${MAX_FILE_MIB} MiB, which is too much for YAML: check that it is the right file`);
}

const misaligned = 'is indented wrongly, or has a colon too many or too few. Align it, or put its value in quotes';
const syntaxFaults: Partial<Record<ErrorCode, string>> = {
  TAB_AS_INDENT: 'is indented with a tab. Use spaces',
  BAD_INDENT: 'is indented wrongly, or a bracket before it is not closed',
  BLOCK_AS_IMPLICIT_KEY: misaligned,
  MULTILINE_IMPLICIT_KEY: misaligned,
  MISSING_CHAR: 'lacks a colon, a comma, a space, or a closing quote or bracket',
  BAD_DQ_ESCAPE: 'has a backslash between double quotes. Use single quotes',
  BAD_SCALAR_START: 'has a value that begins with a reserved character. Put it in quotes',
};

/**
 * Yields the value of each document. A field without a value is left out. A fault is thrown only when its document is
 * asked for, because kubectl ignores all but the first of a kubeconfig.
 */
export function* parseYaml(bytes: Uint8Array, refuse: Refuse, shape?: Shape): Generator<unknown, void> {
  // Files that were joined have a byte order mark at the beginning of each part.
  const text = decodeText(bytes)
    .replace(/\r\n?/g, '\n')
    .replace(/^\ufeff/gm, '');
  if (text.includes('\0')) throw refuse('is not YAML: it has zero bytes. If it is the right file, save it as UTF-8');
  const pasted = findPasteFault(text);
  if (pasted !== undefined) throw refuse(`is not YAML: ${pasted}`);
  const lineCounter = new LineCounter();
  const faultAt = (offset: number, fault: string) =>
    refuse(`is not YAML: line ${lineCounter.linePos(offset).line} ${fault}`);
  const options = { schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false, prettyErrors: false, lineCounter };
  const values = new Values((node, fault) => faultAt(node.range?.[0] ?? 0, fault));
  for (const document of parseAllDocuments(text, options)) {
    const [error] = document.errors;
    if (error)
      throw faultAt(
        error.pos[0],
        syntaxFaults[error.code] ?? 'has something unexpected. Check its quotes and indentation',
      );
    yield withoutNulls(values.ofDocument(document, shape));
  }
}

/** What a value without quotes means. Dates are text, and a leading zero makes a number octal. */
export function resolvePlain(text: string): string | number | boolean {
  if (/^(y|Y|yes|Yes|YES|on|On|ON|true|True|TRUE)$/.test(text)) return true;
  if (/^(n|N|no|No|NO|off|Off|OFF|false|False|FALSE)$/.test(text)) return false;
  const [, sign, digits] = /^([-+]?)([\d.][\w.+-]*)$/.exec(text) ?? [];
  const value = Number(digits?.replaceAll('_', '').replace(/^0(?=[0-7]+$)/, '0o'));
  if (!Number.isFinite(value)) return text;
  return sign === '-' ? -value : value;
}

/** The library's own conversion merges in another order, and cannot keep a field as written. */
class Values {
  readonly #faultAt: (node: Node, fault: string) => Error;
  readonly #targets = new Map<Alias, Node | undefined>();
  #count = 0;
  #characters = 0;

  constructor(faultAt: (node: Node, fault: string) => Error) {
    this.#faultAt = faultAt;
  }

  ofDocument(document: Document, shape: Shape | undefined): unknown {
    const anchors = new Map<string, Node>();
    visit(document, {
      Node: (_, node, path) => {
        // The path also has the pair of each field.
        if (path.length > 2 * MAX_DEPTH) throw this.#faultAt(node, 'is nested too deeply');
        if (isAlias(node)) this.#targets.set(node, anchors.get(node.source));
        else if (node.anchor) anchors.set(node.anchor, node);
      },
    });
    return this.#of(document.contents, shape, 0);
  }

  #of(node: unknown, shape: Shape | undefined, depth: number): unknown {
    this.#count++;
    if (isScalar(node)) return this.#ofScalar(node, shape);
    if (isMap(node)) return this.#ofMap(node, shape, depth + 1);
    if (isSeq(node)) return node.items.map((item) => this.#of(item, shape?.items ?? ifText(shape), depth + 1));
    if (!isAlias(node)) return null;
    const target = this.#targets.get(node);
    if (target === undefined)
      throw this.#faultAt(node, 'has an alias without an anchor before it. Put text that begins with * in quotes');
    if (depth > MAX_DEPTH || this.#count > MAX_VALUES || this.#characters > MAX_CHARACTERS)
      throw this.#faultAt(node, 'has an alias that contains itself, or is repeated too often. Write its value out');
    return this.#of(target, shape, depth);
  }

  #ofScalar(node: Scalar, shape: Shape | undefined): unknown {
    const { source = '', tag } = node;
    this.#characters += source.length;
    if (source.includes('\ufffd')) throw this.#faultAt(node, 'has a character in another encoding. Save it as UTF-8');
    if (tag === 'tag:yaml.org,2002:binary') return Buffer.from(source, 'base64').toString();
    const isPlain = tag === undefined ? node.type === 'PLAIN' : /^tag:yaml.org,2002:(bool|int|float|null)$/.test(tag);
    if (isPlain && /^(|~|null|Null|NULL)$/.test(source)) return null;
    return isPlain && !ifText(shape) ? resolvePlain(source) : source;
  }

  /** The later field wins, also if a merge brings it. In a list of merges, the earlier one wins. */
  #ofMap(map: YAMLMap, shape: Shape | undefined, depth: number): object {
    const fields = new Map<string, unknown>();
    for (const { key, value } of map.items) {
      if (isScalar(key) && key.type === 'PLAIN' && key.source === '<<') {
        const merged = [this.#of(value, isSeq(value) ? { items: shape } : shape, depth)].flat();
        if (!merged.every(isObject)) throw this.#faultAt(key, 'merges something that has no fields. Write <<: *NAME');
        for (const entry of merged.toReversed().flatMap(Object.entries)) fields.set(...entry);
      } else {
        const name = this.#of(key, AS_WRITTEN, depth) ?? '';
        if (typeof name !== 'string')
          throw this.#faultAt(map, 'has brackets where a name belongs. Fill in the template, or use quotes');
        const inner = shape?.properties?.[name] ?? Object.values(shape?.patternProperties ?? {})[0] ?? ifText(shape);
        fields.set(name, this.#of(value, inner, depth));
      }
    }
    return Object.fromEntries(fields);
  }
}

/** Only after all merges: there, a field without a value replaces an earlier one. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  const given = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(given.map(([name, field]) => [name, withoutNulls(field)]));
}

const ifText = (shape: Shape | undefined): Shape | undefined => (shape?.type === 'string' ? shape : undefined);

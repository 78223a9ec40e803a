/** A configuration file of etcd (`etcd.conf.yml.sample`). Its keys are flags; some of them are in sections. */

import { readFileSync } from 'node:fs';
import { isMap, isScalar, isSeq, parseDocument, type YAMLMap } from 'yaml';
import { nearest } from '../../base/did-you-mean.ts';
import { currentName, foreignFlags } from './etcd-flags.ts';
import type { Values } from './flag-sources.ts';
import { flags, isFlag } from './flag-table.ts';
import { bare } from './flag-values.ts';
import { wrongFlag as wrong } from './node-error.ts';

/** The flags for the keys of each section. A key that is not in `names` has the flag's own name, without the prefix. */
const sections: Readonly<
  Record<string, { readonly prefix: string; readonly names: Readonly<Record<string, string>> }>
> = {
  'client-transport-security': {
    prefix: '',
    names: {
      'allowed-cn': 'client-cert-allowed-cn',
      'allowed-hostname': 'client-cert-allowed-hostname',
      'skip-client-san-verification': 'peer-skip-client-san-verification',
    },
  },
  'peer-transport-security': {
    prefix: 'peer-',
    names: { 'allowed-cn': 'peer-cert-allowed-cn', 'allowed-hostname': 'peer-cert-allowed-hostname' },
  },
  'discovery-config': { prefix: 'discovery-', names: { client: 'discovery-endpoints' } },
  'socket-options': { prefix: 'socket-', names: {} },
};

export interface ConfigFile {
  readonly values: Values;
  /** For the log. */
  readonly remarks: readonly string[];
}

/** Throws NODE_FLAG_INVALID. */
export function readConfigFile(path: string): ConfigFile {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw wrong('config-file', `cannot read it: ${(error as Error).message}`);
  }
  return parseConfigFile(text, path);
}

export function parseConfigFile(text: string, path: string): ConfigFile {
  const document = parseDocument(text);
  const [fault] = document.errors;
  if (fault) throw wrong('config-file', `${path} is not YAML: ${fault.message.split('\n')[0]}`);
  const values = new Map<string, string>();
  const strangers: string[] = [];
  const take = (name: string, key: string, value: unknown): void => {
    const current = currentName(name);
    const written = textOf(value);
    // A key without a value counts as not set.
    if (written === undefined || written === '') return;
    if (isFlag(current) || foreignFlags.has(current)) values.set(current, inUnits(current, written));
    else strangers.push(hinted(key, current));
  };
  if (document.contents === null) return { values, remarks: [] };
  if (!isMap(document.contents)) throw wrong('config-file', `${path} must have the form "key: value"`);
  for (const [key, value] of pairsOf(document.contents)) {
    const section = Object.hasOwn(sections, key) ? sections[key]! : undefined;
    if (section === undefined) take(key, key, value);
    else if (isMap(value)) {
      for (const [inner, its] of pairsOf(value))
        take(section.names[inner] ?? section.prefix + inner, `${key}.${inner}`, its);
    } else if (textOf(value) !== undefined) throw wrong('config-file', `${path}: ${key} must have keys of its own`);
  }
  const remarks = strangers.length === 0 ? [] : [`${path} has keys that are none of etcd's: ${strangers.join(', ')}`];
  return { values, remarks };
}

const pairsOf = (map: YAMLMap): [string, unknown][] =>
  map.items.map(({ key, value }) => [isScalar(key) ? String(key.value) : String(key), value]);

/** As it was written, because a name may look like a number. Undefined if there is no value. */
function textOf(value: unknown): string | undefined {
  if (isSeq(value)) return value.items.map((item) => textOf(item) ?? '').join(',');
  if (isMap(value))
    return pairsOf(value)
      .map(([key, its]) => `${key}=${textOf(its) ?? ''}`)
      .join(',');
  if (!isScalar(value) || value.value === null) return undefined;
  return bare(value.source ?? String(value.value));
}

/** In files, Go writes durations as a number of nanoseconds. */
const inUnits = (name: string, text: string): string =>
  isFlag(name) && flags[name].value === 'DURATION' && /^\d+$/.test(text) ? `${text}ns` : text;

function hinted(key: string, name: string): string {
  const near = nearest(name, Object.keys(flags));
  return near === undefined ? key : `${key} (${near}?)`;
}

/** A configuration file of etcd (`etcd.conf.yml.sample`). Its keys are flags; some of them are in sections. */

import { bareText } from '../../base/bare-text.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { isObject } from '../../base/is-object.ts';
import { AS_WRITTEN, parseYaml, readSavedFile, resolvePlain } from '../../base/saved-yaml.ts';
import { currentName, foreignFlags } from './etcd-flags.ts';
import { isSwitch, type Values } from './flag-sources.ts';
import { flags, isFlag } from './flag-table.ts';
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

const refuser = (path: string) => (problem: string) => wrong('config-file', `${path} ${problem}`);

/** Throws NODE_FLAG_INVALID. */
export const readConfigFile = (path: string): ConfigFile => parseConfigFile(readSavedFile(path, refuser(path)), path);

export function parseConfigFile(bytes: Uint8Array, path: string): ConfigFile {
  const refuse = refuser(path);
  const [document = null, ...others] = parseYaml(bytes, refuse, AS_WRITTEN);
  // etcd ignores them without a word, also if they turn on TLS.
  if (others.some((other) => other !== null)) throw refuse('has several documents: delete the --- between them');
  if (document === null) return { values: new Map(), remarks: [`${path} is empty, so all defaults apply`] };
  if (!isObject(document)) throw refuse('must have the form "key: value"');
  const values = new Map<string, string>();
  const strangers: string[] = [];
  const take = (name: string, key: string, value: unknown): void => {
    const current = currentName(name);
    const written = textOf(value);
    if (written === '') return;
    if (isFlag(current) || foreignFlags.has(current)) values.set(current, asFlag(current, written));
    else strangers.push(hinted(key, current));
  };
  for (const [key, value] of pairsOf(document)) {
    const section = Object.hasOwn(sections, key) ? sections[key]! : undefined;
    if (section === undefined) take(key, key, value);
    else if (!isObject(value)) throw refuse(`is wrong: ${key} must have keys of its own`);
    else
      for (const [inner, its] of pairsOf(value))
        take(
          Object.hasOwn(section.names, inner) ? section.names[inner]! : section.prefix + inner,
          `${key}.${inner}`,
          its,
        );
  }
  const remarks = strangers.length === 0 ? [] : [`${path} has keys that are none of etcd's: ${strangers.join(', ')}`];
  return { values, remarks };
}

/** etcd ignores the case of keys. */
const pairsOf = (fields: object) => Object.entries(fields).map(([key, value]) => [key.toLowerCase(), value] as const);

function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(',');
  if (!isObject(value)) return bareText(String(value ?? ''));
  return Object.entries(value)
    .map(([key, its]) => `${key}=${textOf(its)}`)
    .join(',');
}

/** Only switches and numbers are YAML's. A name or token may look like one, and stays as written. */
function asFlag(name: string, text: string): string {
  const value = resolvePlain(text);
  if (typeof value === 'boolean') return isSwitch(name) ? String(value) : text;
  const kind = isFlag(name) && typeof value === 'number' ? flags[name].value : '';
  // In files, Go writes durations as a number of nanoseconds.
  if (kind === 'DURATION') return `${value}ns`;
  return ['N', 'MS', 'BYTES', 'SECONDS', 'REVISION'].includes(kind) ? String(value) : text;
}

function hinted(key: string, name: string): string {
  const near = nearest(name, Object.keys(flags));
  return near === undefined ? key : `${key} (${near}?)`;
}

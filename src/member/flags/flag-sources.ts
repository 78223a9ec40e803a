/** Where the values of flags come from: the command line, the environment, and a configuration file of etcd. */
import { bareText } from '../../base/bare-text.ts';
import { nearest } from '../../base/did-you-mean.ts';
import { asks, currentName, foreignFlags } from './etcd-flags.ts';
import { type FlagName, flags, isFlag } from './flag-table.ts';
import { switchOf } from './flag-values.ts';
import { NodeError, wrongFlag as wrong } from './node-error.ts';

export interface Sources {
  /** Undefined if the flag is not set anywhere. */
  readonly read: (name: FlagName) => string | undefined;
  /** Settings that have no effect, and why: for the log. */
  readonly remarks: readonly string[];
}

/** By the flags' current names. */
export type Values = ReadonlyMap<string, string>;

export function parseWords(argv: readonly string[]): Values {
  const given = new Map<string, string>();
  for (let i = 0; i < argv.length; i++) {
    const word = argv[i]!;
    const match = /^--?([a-z][a-z0-9.-]*)(?:=(.*))?$/s.exec(word.trim());
    if (!match)
      throw new NodeError(
        'NODE_FLAG_UNKNOWN',
        `unexpected argument ${JSON.stringify(word)}: flags are --name=value`,
        2,
      );
    const name = currentName(match[1]!);
    if (!isFlag(name) && !foreignFlags.has(name)) throw unknown(match[1]!);
    let value = match[2];
    if (value === undefined) {
      const next = argv[i + 1];
      if (isSwitch(name) && (next === undefined || switchOf(next) === undefined)) value = 'true';
      else if (next === undefined) throw wrong(name, 'needs a value');
      else {
        value = next;
        i++;
      }
    }
    given.set(name, bareText(value));
  }
  return given;
}

/** The flags that decide what is read at all: `--version` and `--config-file`. Throws as `parseWords` does. */
export function readFirstFlags(
  argv: readonly string[],
  environment: NodeJS.ProcessEnv,
): { readonly version: boolean; readonly configFile: string | undefined } {
  if (argv.includes('--help') || argv.includes('-h')) return { version: false, configFile: undefined };
  const given = parseWords(argv);
  const path = given.get('config-file') ?? environment['RAFTSMAN_CONFIG_FILE'] ?? environment['ETCD_CONFIG_FILE'] ?? '';
  return {
    version: switchOf(given.get('version') ?? '') === true,
    configFile: path === '' ? undefined : bareText(path),
  };
}

/** Whether the flag may be given without a value, as in Go. */
export const isSwitch = (name: string): boolean =>
  isFlag(name)
    ? flags[name].value === 'true|false'
    : foreignFlags.get(name)?.silent?.some((value) => switchOf(value) !== undefined && value.length > 1) === true;

function unknown(name: string): NodeError {
  const near = nearest(name, knownNames());
  const hint = near === undefined ? 'raftsman node --help lists all flags' : `did you mean --${near}?`;
  return new NodeError('NODE_FLAG_UNKNOWN', `unknown flag --${name} (${hint})`, 2);
}

const knownNames = (): string[] => [...Object.keys(flags), ...foreignFlags.keys()];

/** `--data-dir` is `ETCD_DATA_DIR` and `RAFTSMAN_DATA_DIR`. */
const variableOf = (prefix: string, name: string): string => `${prefix}_${name.toUpperCase().replaceAll('-', '_')}`;

/**
 * A flag wins over `RAFTSMAN_…`, and that over `ETCD_…`. With a configuration file, flags and `ETCD_…` are ignored, as
 * with etcd. Throws NODE_FLAG_INVALID for a value that would change what is promised.
 */
export function sourcesOf(given: Values, environment: NodeJS.ProcessEnv, file: Values | undefined): Sources {
  const remarks: string[] = [];
  const others = file ?? withVariables(given, environment, remarks);
  if (file) {
    const ignored = [...given.keys()].filter((name) => name !== 'config-file').map((name) => `--${name}`);
    if (ignored.length > 0) remarks.push(`ignored, because there is a configuration file: ${ignored.join(', ')}`);
  }
  for (const [name, value] of others) {
    const foreign = foreignFlags.get(name);
    if (foreign === undefined || !asks(foreign, value)) continue;
    if (foreign.answer === 'refused') throw wrong(name, `cannot be ${JSON.stringify(value)} here: ${foreign.why}`);
    remarks.push(`--${name} has no effect: ${foreign.why}`);
  }
  const own = (name: FlagName): string | undefined => {
    const value = environment[variableOf('RAFTSMAN', name)];
    return value === undefined ? undefined : bareText(value);
  };
  const read = (name: FlagName): string | undefined =>
    file ? (own(name) ?? file.get(name)) : (given.get(name) ?? own(name) ?? others.get(name));
  return { read, remarks };
}

/** The flags, and etcd's variables for those that are not given. */
function withVariables(given: Values, environment: NodeJS.ProcessEnv, remarks: string[]): Values {
  const values = new Map(given);
  const names = new Map(
    [...knownNames(), ...knownNames().map((name) => `experimental-${name}`)].map((name) => [
      variableOf('ETCD', name),
      name,
    ]),
  );
  const strangers: string[] = [];
  for (const [variable, value = ''] of Object.entries(environment)) {
    if (!variable.startsWith('ETCD_') || value === '') continue;
    const name = currentName(names.get(variable) ?? '');
    if (name === 'version' || name === 'config-file') continue;
    if (!isFlag(name) && !foreignFlags.has(name)) {
      // If there is a Service named "etcd", Kubernetes sets such variables in every pod.
      if (!/_(SERVICE_HOST|SERVICE_PORT|PORT)(_|$)/.test(variable)) strangers.push(variable);
    } else if (given.has(name)) {
      remarks.push(`${variable} has no effect: --${name} is given`);
    } else {
      values.set(name, bareText(value));
    }
  }
  if (strangers.length > 0) remarks.push(`not flags of etcd: ${strangers.sort().join(', ')}`);
  return values;
}

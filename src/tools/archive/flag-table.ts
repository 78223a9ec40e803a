/** The flags of `raftsman archive`, and which verb takes which. */
import { parseArgs } from 'node:util';
import { nearest } from '../../base/did-you-mean.ts';
import { flagFault } from '../../base/flag-errors.ts';

/** The message is all that the user sees. Exit status 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'CLI_USAGE';
}

const flags = {
  endpoints: { type: 'string' },
  local: { type: 'boolean' },
  cluster: { type: 'string' },
  'cluster-id': { type: 'string' },
  engine: { type: 'string' },
  'tls-dir': { type: 'string' },
  user: { type: 'string' },
  force: { type: 'boolean' },
  'with-history': { type: 'boolean' },
  'raise-revision': { type: 'string' },
  stale: { type: 'boolean' },
  compression: { type: 'string' },
  from: { type: 'string' },
  to: { type: 'string' },
  store: { type: 'string' },
  'store-name': { type: 'string' },
  key: { type: 'string' },
  keys: { type: 'string' },
  'key-id': { type: 'string' },
  mount: { type: 'string' },
  namespace: { type: 'string', short: 'n' },
  last: { type: 'string' },
  output: { type: 'string', short: 'o' },
  prefix: { type: 'string' },
  since: { type: 'string' },
  until: { type: 'string' },
  what: { type: 'string' },
  diff: { type: 'boolean' },
  'with-status': { type: 'boolean' },
  at: { type: 'string' },
  in: { type: 'string', multiple: true },
  'etcd-prefix': { type: 'string' },
  'encryption-config': { type: 'string' },
  clean: { type: 'boolean' },
  'for-replace': { type: 'boolean' },
  'last-applied': { type: 'boolean' },
  into: { type: 'string' },
  'into-tls-dir': { type: 'string' },
  'into-user': { type: 'string' },
  mode: { type: 'string' },
  undo: { type: 'string' },
  'kubernetes-dir': { type: 'string' },
  'data-dir': { type: 'string' },
  address: { type: 'string' },
  'allow-unreadable': { type: 'boolean' },
  'allow-other-ca': { type: 'boolean' },
  'others-moved-away': { type: 'boolean' },
  again: { type: 'boolean' },
  yes: { type: 'boolean', short: 'y' },
  help: { type: 'boolean', short: 'h' },
} as const;

const ofMembers = ['endpoints', 'local', 'cluster', 'engine', 'tls-dir', 'user'] as const;
const ofSelection = [...ofMembers, 'cluster-id', 'prefix', 'in', 'namespace', 'etcd-prefix'] as const;

/** The flags that only some verbs accept. `--store` and the flags that belong to it are for all verbs. */
const own = {
  save: [...ofMembers, 'force', 'stale', 'compression', 'key-id'],
  inspect: [],
  verify: [],
  list: ['cluster', 'cluster-id', 'namespace', 'last', 'output'],
  log: [...ofSelection, 'encryption-config', 'since', 'until', 'what', 'diff', 'with-status', 'output'],
  get: [...ofSelection, 'encryption-config', 'at', 'clean', 'for-replace', 'last-applied', 'output'],
  diff: [...ofSelection, 'encryption-config', 'since', 'until', 'output'],
  'put-back': [...ofSelection, 'at', 'until', 'into', 'into-tls-dir', 'into-user', 'mode', 'undo', 'yes'],
  usage: [...ofMembers, 'cluster-id', 'prefix', 'at', 'output'],
  export: ['cluster', 'cluster-id', 'at', 'to', 'force', 'with-history', 'raise-revision'],
  'restore-kubeadm': [
    ...(['cluster', 'cluster-id', 'at', 'kubernetes-dir', 'encryption-config', 'data-dir', 'address'] as const),
    ...(['allow-unreadable', 'allow-other-ca', 'others-moved-away', 'again', 'yes'] as const),
  ],
  'delete-changes': ['cluster', 'cluster-id', 'force', 'yes'],
  convert: ['from', 'compression', 'key-id'],
} satisfies Record<string, readonly (keyof typeof flags)[]>;

export type Verb = keyof typeof own;
export const isVerb = (word = ''): word is Verb => Object.hasOwn(own, word);
export type FlagValues = ReturnType<typeof parseFlags>['values'];

export function parseFlags(argv: readonly string[]) {
  // The only switch that can be turned off. Node.js lets no switch have a value.
  const args = argv.map((word) => (word === '--raise-revision' ? `${word}=true` : word));
  try {
    return parseArgs({ args, options: flags, allowPositionals: true, strict: true });
  } catch (error) {
    throw new UsageError(flagFault(error, (name) => nearest(name, Object.keys(flags))));
  }
}

export function takesFlag(verb: Verb, flag: string): boolean {
  const lists: readonly (readonly string[])[] = Object.values(own);
  return lists.every((list) => !list.includes(flag)) || (own[verb] as readonly string[]).includes(flag);
}

/** Refuses the flags of other verbs. */
export function parseVerb(word: string | undefined, values: FlagValues): Verb {
  const verbs = Object.keys(own) as Verb[];
  const verb = verbs.find((verb) => verb === word);
  if (verb === undefined) {
    const fault = word === undefined ? 'no command given' : `unknown command "${word}"`;
    throw new UsageError(`${fault}: use ${formatChoice(verbs)}`);
  }
  const taken: readonly string[] = own[verb];
  const wrong = Object.values(own)
    .flat()
    .find((name) => values[name] !== undefined && !taken.includes(name));
  if (wrong === undefined) return verb;
  const meant = mistaken[wrong];
  throw new UsageError(`${verb} does not take --${wrong}${meant && taken.includes(meant) ? `: use --${meant}` : ''}`);
}

/** The flag that a user means, if the verb does not take the typed one. */
const mistaken: Readonly<Record<string, string>> = {
  since: 'at',
  until: 'at',
  at: 'since',
  output: 'to',
  into: 'to',
  to: 'into',
};

/** `a, b or c`. */
const formatChoice = (words: readonly string[]): string =>
  words.length === 1 ? words[0]! : `${words.slice(0, -1).join(', ')} or ${words.at(-1)}`;

/** Undefined: a table for people. */
export function parseOutput<const Form extends string>(
  typed: string | undefined,
  forms: readonly Form[],
): Form | undefined {
  const form = forms.find((form) => form === typed);
  if (form === undefined && typed !== undefined)
    throw new UsageError(`--output is "${typed}": use ${formatChoice(forms)}, or leave it out`);
  return form;
}

/** The choice that a flag names, in capitals or not. Undefined if the flag is absent. */
export function parseChoice<Choice extends string>(
  flag: string,
  typed: string | undefined,
  choices: readonly Choice[],
): Choice | undefined {
  const choice = choices.find((choice) => choice.toLowerCase() === typed?.toLowerCase());
  if (choice === undefined && typed !== undefined)
    throw new UsageError(`--${flag} is "${typed}": use ${formatChoice(choices)}`);
  return choice;
}

/** The commands of `kubectl raftsman` and their flags: one table, from which the help and the completion come too. */

import { parseArgs } from 'node:util';
import {
  raftCluster,
  raftCompactionPolicy,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../api/kinds.ts';
import { isNamespaceName } from '../../../api/names.ts';
import { nearest } from '../../../base/did-you-mean.ts';
import { flagFault } from '../../../base/flag-errors.ts';
import { parseClusterId } from '../../archive/source-flags.ts';
import { type DataFormat, dataFormats } from '../data-formats.ts';
import { connectionFlags } from './connection-flags.ts';
import { type Flag, parseChoice, UsageError } from './flag.ts';
import { MOMENTS } from './moment-words.ts';
import { parseObjectName, podKind, type Spelled, spellsKind } from './object-names.ts';

export const flags = {
  'all-namespaces': { short: 'A', help: 'list those of all namespaces' },
  selector: { short: 'l', value: 'LABELS', help: 'list only those with these labels, such as team=shop' },
  watch: { short: 'w', help: 'keep it up to date' },
  member: { value: 'NAME', help: 'the member to connect to (default: the leader)' },
  store: { value: 'NAME', help: "the RaftSnapshotStore (default: that of the cluster's policies, or the only one)" },
  'cluster-id': { value: 'ID', help: "read this history in the store, if it has several under the cluster's name" },
  'from-namespace': { value: 'NAME', help: 'take the data from the backups of CLUSTER in this other namespace' },
  into: { value: 'NAME', help: 'create a new cluster with the data, and leave this one as it is' },
  size: { value: 'SIZE', help: "the size of a new cluster's volumes, such as 10Gi (default: that of the old cluster)" },
  replicas: { value: 'COUNT', help: "the number of a new cluster's members (default: that of the old cluster, or 3)" },
  engine: { value: 'TYPE', help: 'the engine of a new cluster, Embedded or Etcd (default: that of the old cluster)' },
  in: { value: 'NAMESPACE', help: 'the namespace of the objects, in the Kubernetes that the cluster holds' },
  at: {
    value: 'MOMENT',
    help: 'take the objects from this moment, as restore takes it (default: before the deletion)',
  },
  'etcd-prefix': { value: 'PREFIX', help: 'the Kubernetes that is meant, if the cluster holds several' },
  key: { value: 'KEY', multiple: true, help: 'put back only this key. May be repeated' },
  mode: {
    value: 'MODE',
    help: 'with --prefix or --key: Missing creates deleted keys, Overwrite also resets changed ones, Exact also deletes newer ones (default: Missing)',
  },
  'restore-users': { help: 'also take the users, roles and passwords of that time (default: the present ones stay)' },
  resume: { value: 'NAME', help: 'go on with this RaftRestore: show its preview, ask, and wait' },
  yes: { short: 'y', help: 'do not ask' },
  acknowledge: { value: 'VALUE', help: 'accept the loss that this value stands for, without being asked' },
  keep: {
    value: 'AMOUNT',
    help: 'the old revisions to keep: a number of revisions, or a time such as 2h (default: all)',
  },
  name: { value: 'NAME', help: "the name of the object to create (default: the cluster's name and the time)" },
  'no-wait': { help: 'create the object, and do not wait for its end' },
  'dry-run': { help: 'print the object, and change nothing' },
  follow: { short: 'f', help: 'go on printing new lines' },
  since: { value: 'TIME', help: 'only lines of this last time, such as 10m (default: 1h)' },
  until: { value: 'WHEN', help: 'only changes until this revision or time' },
  prefix: { value: 'KEY', help: 'only keys that begin with this' },
  what: { value: 'KIND', help: 'put or delete (default: both)' },
  diff: { help: 'show each change line by line, and how to undo that of one object. Secrets stay hidden' },
  'with-status': { help: 'the same, also for the status and the other fields that Kubernetes keeps' },
  'encryption-config': { value: 'FILE', help: "the API server's EncryptionConfiguration, to read encrypted objects" },
  clean: { help: 'print objects without what their cluster has added, for kubectl create' },
  'for-replace': { help: 'the same for kubectl replace, but with uid, owners and what the cluster has allocated' },
  'last-applied': { help: 'print the file that kubectl had last applied, for kubectl apply set-last-applied' },
  root: { help: 'sign in as root, with the password in its Secret' },
  client: { value: 'NAME', help: 'connect as this RaftClient. NAMESPACE/NAME is one of another namespace' },
  tail: { value: 'N', help: 'at most this many lines of each container (default: 200)' },
  port: { value: 'PORT', help: 'the port on this machine (default: a free one)' },
  account: {
    value: 'NAME',
    help: "show what this ServiceAccount of your namespace may see (default: the chart's reader)",
  },
  operator: { value: 'NAMESPACE/NAME', help: 'the operator (default: the one that manages the clusters here)' },
  'no-browser': { help: 'only print the address' },
  file: { value: 'FILE', help: "the file to write (default: the cluster's name and the time)" },
  ...connectionFlags,
  output: { short: 'o', value: 'FORMAT', help: 'print json or yaml' },
  help: { short: 'h', help: 'print this help' },
} as const satisfies Record<string, Flag>;

export type FlagName = keyof typeof flags;
export type PluginFlags = {
  readonly [Name in Exclude<FlagName, 'output'>]?: (typeof flags)[Name] extends { multiple: true }
    ? readonly string[]
    : (typeof flags)[Name] extends { value: string }
      ? string
      : boolean;
} & {
  /** Absent: text for people. */
  readonly output?: DataFormat;
  /** `-o wide`, which is text for people too. */
  readonly wide?: boolean;
};

interface Verb {
  /** What follows the verb. */
  readonly takes: string;
  /** How many words that is, at least and at most. */
  readonly words: readonly [number, number];
  readonly help: string;
  readonly more?: string;
  readonly flags: readonly FlagName[];
  /** What `-o wide` gives. Absent: it is refused. */
  readonly wide?: string;
  /** For flags that mean something else here than in the table above. */
  readonly ownFlags?: Readonly<Partial<Record<FlagName, Flag>>>;
}

const ofRuns = ['name', 'no-wait', 'dry-run'] as const;
const ofAll = [...(Object.keys(connectionFlags) as (keyof typeof connectionFlags)[]), 'output', 'help'] as const;

const ofPolicy = {
  takes: 'POLICY',
  words: [1, 1],
  more: 'POLICY is the name of a RaftSnapshotPolicy, or raftcompactionpolicy/NAME.',
  flags: [],
} as const;

export const verbs = {
  status: {
    takes: '[CLUSTER]',
    words: [0, 1],
    help: 'show one cluster, or list all',
    flags: ['watch', 'all-namespaces', 'selector'],
    wide: 'more columns',
  },
  check: {
    takes: '[CLUSTER]',
    words: [0, 1],
    help: 'say what a cluster would survive',
    more: 'It changes nothing. The exit status is 1 if it finds a problem.',
    flags: ['all-namespaces', 'selector'],
  },
  'save-secrets': {
    takes: 'CLUSTER',
    words: [1, 1],
    help: 'save the Secrets that a rebuild needs',
    more: 'It writes a file that kubectl apply takes in any namespace, or prints it with -o yaml. The exit status is 1 if a Secret is missing or out of date.',
    flags: ['file'],
  },
  connect: {
    takes: 'CLUSTER [-- COMMAND]',
    words: [1, 1],
    help: 'a shell in which etcdctl just works',
    flags: ['member', 'root', 'client'],
  },
  snapshot: { takes: 'CLUSTER', words: [1, 1], help: 'take a backup now', flags: ['store', ...ofRuns] },
  snapshots: {
    takes: '[CLUSTER]',
    words: [0, 1],
    help: 'list all backups',
    flags: ['all-namespaces', 'selector'],
    wide: 'more columns',
  },
  suspend: { ...ofPolicy, help: 'let a policy start nothing new' },
  resume: { ...ofPolicy, help: 'let a suspended policy continue' },
  verify: {
    takes: 'CLUSTER [SNAPSHOT]',
    words: [1, 2],
    help: 'run a restore test now',
    more: 'It restores the newest snapshot into a temporary cluster, and compares the data. CLUSTER stays as it is.',
    flags: ['mode', 'store', 'no-wait'],
    ownFlags: {
      mode: { value: 'MODE', help: 'Restore, or Checksum to only read the archive (default: Restore)' },
      store: { value: 'NAME', help: 'take the newest snapshot in this RaftSnapshotStore' },
      'no-wait': { help: 'do not wait for the result' },
    },
  },
  changes: {
    takes: 'CLUSTER [WHAT]',
    words: [1, Number.POSITIVE_INFINITY],
    help: 'list when keys or objects were changed and deleted',
    more: 'WHAT is keys, kinds or objects, such as /shop/config, configmaps or deployment/web. Each change was made after its TIME. With > it may have been made much later. Only --diff shows values.',
    flags: [
      ...(['prefix', 'in', 'etcd-prefix', 'what', 'since', 'until'] as const),
      ...(['diff', 'with-status', 'encryption-config', 'member', 'store', 'cluster-id'] as const),
    ],
    wide: 'keys of objects, versions, sizes and leases',
    ownFlags: {
      since: { value: 'WHEN', help: 'only changes from this revision or time on, such as 812344, 10m or 14:03' },
      store: {
        value: 'NAME',
        help: 'look only in this RaftSnapshotStore (default: the members, and with --since the archived changes)',
      },
    },
  },
  get: {
    takes: 'CLUSTER [WHAT]',
    words: [1, Number.POSITIVE_INFINITY],
    help: 'print keys or objects of any moment',
    more: 'WHAT is keys, kinds or objects, such as /shop/config, configmaps or deployment/web. Lists hide the values of Secrets.',
    flags: [
      ...(['at', 'prefix', 'in', 'etcd-prefix', 'clean', 'for-replace', 'last-applied'] as const),
      ...(['encryption-config', 'member', 'store', 'cluster-id'] as const),
    ],
    ownFlags: {
      at: { value: 'WHEN', help: 'a revision, a time such as 10m or 14:03, before-deletion or last (default: now)' },
      store: {
        value: 'NAME',
        help: "look only in this RaftSnapshotStore (default: the members, then the cluster's store)",
      },
      output: { short: 'o', value: 'FORMAT', help: 'print json or yaml, or value for the bytes of one key' },
    },
  },
  undelete: {
    takes: 'CLUSTER [OBJECT]',
    words: [1, Number.POSITIVE_INFINITY],
    help: 'bring back deleted Kubernetes objects',
    more: `After CLUSTER, type one of:
  namespace/shop
  crd/widgets.shop.test
  deployment/web --in shop
  --since 14:02 --until 14:05
  configmaps --in shop --since 10m
  undo, undo NAME
With CLUSTER alone, it lists what was deleted.`,
    flags: ['in', 'since', 'until', 'at', 'store', 'cluster-id', 'etcd-prefix', 'resume', 'yes', ...ofRuns],
    ownFlags: {
      since: { value: 'WHEN', help: 'all that was deleted from this revision or time on, such as 10m or 14:02' },
      until: { value: 'WHEN', help: 'only what was deleted until this revision or time (default: now)' },
      store: {
        value: 'NAME',
        help: "look only in this RaftSnapshotStore (default: the members, then the cluster's store)",
      },
    },
  },
  restore: {
    takes: 'CLUSTER MOMENT',
    words: [2, Number.POSITIVE_INFINITY],
    help: 'bring back some keys or all data',
    more: `With --prefix or --key, all other keys stay as they are. Without, all data are replaced.\nMOMENT is one of:\n${MOMENTS}`,
    flags: [
      'prefix',
      'key',
      'mode',
      'into',
      'size',
      'replicas',
      'engine',
      'store',
      'from-namespace',
      'cluster-id',
      'restore-users',
      'resume',
      'yes',
      ...ofRuns,
    ],
    ownFlags: { prefix: { value: 'KEY', help: 'put back only the keys that begin with this' } },
  },
  recover: {
    takes: 'CLUSTER',
    words: [1, 1],
    help: 'go on after most members are lost',
    flags: ['acknowledge', ...ofRuns],
  },
  usage: {
    takes: 'CLUSTER',
    words: [1, 1],
    help: 'show what fills the database',
    more: 'It counts bytes, keys and writes by prefix, or by kind and namespace. Values are not shown.',
    flags: ['prefix', 'member', 'store', 'cluster-id'],
    ownFlags: { store: { value: 'NAME', help: 'look in this RaftSnapshotStore (default: the members)' } },
  },
  compact: {
    takes: 'CLUSTER',
    words: [1, 1],
    help: 'delete old revisions, and free space',
    flags: ['keep', 'yes', ...ofRuns],
  },
  'move-leader': { takes: 'CLUSTER [MEMBER]', words: [1, 2], help: 'let another member lead', flags: ['dry-run'] },
  replace: {
    takes: 'CLUSTER MEMBER',
    words: [2, 2],
    help: 'give a member a new disk, or another node',
    more: 'An extra member joins first, and clients keep writing. For another node, first cordon the present one.',
    flags: ['no-wait', 'dry-run'],
  },
  logs: {
    takes: 'CLUSTER',
    words: [1, 1],
    help: 'members, Jobs, events and operator',
    flags: ['follow', 'since', 'tail'],
    wide: 'the lines as they were written',
  },
  ui: {
    takes: '',
    words: [0, 0],
    help: 'open the web UI in a browser',
    flags: ['port', 'account', 'operator', 'no-browser'],
  },
  'support-bundle': { takes: 'CLUSTER', words: [1, 1], help: 'collect what a bug report needs', flags: ['file'] },
  version: {
    takes: '',
    words: [0, 0],
    help: "the plugin's and the operator's version",
    flags: ['client'],
    ownFlags: { client: { help: "only the plugin's version, without asking Kubernetes" } },
  },
} as const satisfies Record<string, Verb>;

export type VerbName = keyof typeof verbs;
export const isVerb = (word: string | undefined): word is VerbName => Object.hasOwn(verbs, word ?? '');
export const flagsOf = (verb: VerbName): readonly FlagName[] => [...verbs[verb].flags, ...ofAll];

/** What `--output` takes. */
export const formatsOf = (verb: VerbName): readonly string[] => [
  ...dataFormats,
  ...('wide' in verbs[verb] ? ['wide'] : []),
  ...(verb === 'get' ? ['value'] : []),
];

/** A flag as this command takes it. */
export function describeFlag(verb: VerbName, name: FlagName): Flag {
  const { wide, ownFlags }: Verb = verbs[verb];
  if (name === 'output' && wide) return { ...flags.output, help: `${flags.output.help}, or wide for ${wide}` };
  return ownFlags?.[name] ?? flags[name];
}

export interface PluginCommand {
  /** Undefined: only help was asked for. */
  readonly verb: VerbName | undefined;
  readonly words: readonly string[];
  /** What follows `--`. */
  readonly rest: readonly string[];
  readonly flags: PluginFlags;
}

const toOption = ({ short, value, multiple = false }: Flag) =>
  ({ type: value === undefined ? 'boolean' : 'string', multiple, ...(short && { short }) }) as const;

/** `--client` has no value for `version`. */
const optionsFor = (isVersion: boolean) =>
  Object.fromEntries(
    Object.entries<Flag>({ ...flags, ...(isVersion && verbs.version.ownFlags) }).map(([name, flag]) => [
      name,
      toOption(flag),
    ]),
  );

/** Takes whatever is there, for a line that is still being typed. */
export function parseLoosely(args: readonly string[]): {
  readonly flags: PluginFlags;
  readonly words: readonly string[];
} {
  const { values, positionals } = parseArgs({ args, options: optionsFor(args.includes('version')), strict: false });
  return { flags: values as PluginFlags, words: positionals };
}

/** `others`: the program's further commands, for a suggestion. Throws UsageError. */
export function parsePluginCommand(argv: readonly string[], others: readonly string[] = []): PluginCommand {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  // As kubectl takes them.
  const args = argv
    .slice(0, end)
    .map((word) =>
      word.replace(/^(--dry-run)=client$|^(--insecure-skip-tls-verify)=true$/, '$1$2').replace(/^(-[nols])=/, '$1'),
    );
  const [first, topic] = parseLoosely(args).words;
  const verb = first === 'help' ? topic : first;
  if (verb === undefined || verb === 'help') return { verb: undefined, words: [], rest: [], flags: { help: true } };
  if (!isVerb(verb)) {
    // Other operators call a snapshot a backup.
    const near = nearest(verb.replace(/^back-?up/, 'snapshot'), [...Object.keys(verbs), ...others]);
    throw new UsageError(`unknown command "${verb}"${near === undefined ? '' : `: did you mean ${near}?`}`);
  }
  if (first === 'help') return { verb, words: [], rest: [], flags: { help: true } };
  const { values, positionals } = parseStrictly(args, verb);
  const command = { verb, words: positionals.slice(1), rest: argv.slice(end + 1), flags: values as PluginFlags };
  if (command.flags.help) return command;
  const words = parseWords(verb, command.words);
  const { takes, words: counts } = verbs[verb];
  // The RaftRestore that is resumed has the moment.
  const least = command.flags.resume === undefined ? counts[0] : 1;
  const example = verb === 'restore' ? ', such as: restore demo 10 minutes ago' : '';
  if (words.length < least || words.length > counts[1] || (command.rest.length > 0 && verb !== 'connect'))
    throw new UsageError(`${verb} takes ${takes || 'only flags'}${example}`);
  if ((verb === 'status' || verb === 'check') && words.length > 0 && command.flags.selector !== undefined)
    throw new UsageError(`${verb} takes a CLUSTER or --selector, not both`);
  if (command.flags.root && command.flags.client !== undefined)
    throw new UsageError('connect takes --root or --client, not both');
  return { ...command, words, flags: parseValues(verb, command.flags) };
}

/** The cluster may be named as kubectl names it: `raftcluster/demo`, or `raftcluster demo`. Throws UsageError. */
export function parseWords(verb: VerbName, typed: readonly string[]): readonly string[] {
  const [first = '', second] = typed;
  if (verbs[verb].takes === 'POLICY') {
    const namesKind = [raftSnapshotPolicy, raftCompactionPolicy].some((kind) => spellsKind(first, kind));
    return namesKind && typed.length === 2 ? [`${first}/${second}`] : typed;
  }
  // A cluster may be called `raft`. So that word is a kind only if the command would have a word too many.
  const isNoName = typed.length > verbs[verb].words[1] || /[.A-Z]/.test(first);
  const isKind = second !== undefined && isNoName && spellsKind(first, raftCluster);
  return typed.slice(isKind ? 1 : 0).map((word, at) => {
    if (at === 0) return parseObjectName(word, raftCluster);
    if (verb === 'verify') return parseObjectName(word, raftSnapshot);
    return verb === 'move-leader' ? parseObjectName(word, podKind) : word;
  });
}

/** The flags that name an object. */
const namedKinds = { member: podKind, store: raftSnapshotStore, into: raftCluster, resume: raftRestore } as const;

function parseValues(
  verb: VerbName,
  { output, ...given }: Omit<PluginFlags, 'output'> & { readonly output?: string },
): PluginFlags {
  const [, there, name] = /^([a-z0-9-]+)\/([^/]+)$/.exec(given.into ?? '') ?? [];
  if (there !== undefined && !spellsKind(there, raftCluster))
    throw new UsageError(
      `"${given.into}" names no RaftCluster. To clone into namespace ${there}, use -n ${there} --into ${name} --from-namespace NAME`,
    );
  for (const [flag, kind] of Object.entries(namedKinds) as [keyof typeof namedKinds, Spelled][])
    if (given[flag] !== undefined) Object.assign(given, { [flag]: parseObjectName(given[flag], kind) });
  parseClusterId(given['cluster-id']);
  const { 'from-namespace': from } = given;
  if (from !== undefined && !isNamespaceName(from))
    throw new UsageError(`--from-namespace is "${from}": use the name of a namespace`);
  if (output === undefined) return given;
  const format = parseChoice('output', output, formatsOf(verb));
  return format === 'wide' ? { ...given, wide: true } : { ...given, output: format as DataFormat };
}

function parseStrictly(args: readonly string[], verb: VerbName) {
  const options = optionsFor(verb === 'version');
  const own = Object.fromEntries(flagsOf(verb).map((name) => [name, options[name]!]));
  try {
    return parseArgs({ args, options: own, allowPositionals: true });
  } catch (error) {
    throw new UsageError(flagFault(error, (name) => nearest(name, flagsOf(verb))));
  }
}

/** For the end of an advised command, so that it reads the same history. */
export const formatHistoryFlags = ({ store, 'cluster-id': id }: PluginFlags): string =>
  `${store === undefined ? '' : ` --store ${store}`}${id === undefined ? '' : ` --cluster-id ${id}`}`;

/** `what` names its data by itself. */
export function refuseClusterId(given: PluginFlags, what: string): void {
  if (given['cluster-id'] !== undefined) throw new UsageError(`${what} needs no --cluster-id: leave it out`);
}

export function wholeNumber(flag: FlagName, text: string, max = Number.MAX_SAFE_INTEGER): number {
  if (!/^\d+$/.test(text) || Number(text) > max) throw new UsageError(`--${flag} is "${text}": use a whole number`);
  return Number(text);
}

/** kubectl's users know these. With a row each, they would hide the flags of the command. */
const namedOnly: readonly string[] = Object.keys(connectionFlags).filter(
  (name) => !['namespace', 'context'].includes(name),
);

const verbsByTask: Readonly<Record<string, readonly VerbName[]>> = {
  'Look:': ['status', 'check', 'usage', 'logs', 'ui', 'support-bundle', 'version'],
  'Back up:': ['snapshot', 'snapshots', 'verify', 'save-secrets', 'suspend', 'resume'],
  'Restore:': ['changes', 'get', 'undelete', 'restore', 'recover'],
  'Maintain:': ['connect', 'compact', 'move-leader', 'replace'],
};

/** The explanations of all groups begin in one column. */
const VERB_COLUMNS = Math.max(...Object.keys(verbs).map(({ length }) => length));

/** Headings, and what is explained below them. */
export function helpOf(verb: VerbName | undefined): {
  readonly head: string;
  readonly groups: readonly { readonly title?: string; readonly rows: readonly string[][] }[];
  readonly foot?: string;
} {
  if (verb === undefined)
    return {
      head: 'usage: kubectl raftsman COMMAND [flags]\nkubectl raftsman help COMMAND lists the flags.',
      groups: Object.entries(verbsByTask).map(([title, names]) => ({
        title,
        rows: names.map((name) => [name.padEnd(VERB_COLUMNS), verbs[name].help]),
      })),
    };
  const { takes, help, more }: Verb = verbs[verb];
  const rows = flagsOf(verb)
    .filter((name) => !namedOnly.includes(name))
    .map((name) => {
      const { short, value, help: does } = describeFlag(verb, name);
      return [`${short ? `-${short}, ` : ''}--${name}${value ? ` ${value}` : ''}`, does];
    });
  return {
    head: [`usage: kubectl raftsman ${verb} ${takes && `${takes} `}[flags]\n${help}`, ...(more ? [more] : [])].join(
      '\n\n',
    ),
    foot: `As in kubectl: ${namedOnly.map((name) => `--${name}`).join(', ')}`,
    groups: [{ rows }],
  };
}

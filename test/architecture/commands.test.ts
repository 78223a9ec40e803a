/**
 * Compares the commands, manifests and links in the README and the pages under docs/ with the product: targets of make,
 * flags of raftsman, kinds and fields of the CRDs, values of the chart, and files. No command is run.
 */
import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { Compile } from 'typebox/schema';
import { parse, parseAllDocuments } from 'yaml';
import { nodeUsage } from '../../src/member/flags/flag-table.ts';
import { parseFlags } from '../../src/member/flags/node-options.ts';
import { parseArchiveCommand } from '../../src/tools/archive/archive-flags.ts';
import { usage as jobUsage } from '../../src/tools/jobs/job-usage.ts';
import { momentIn } from '../../src/tools/plugin/flags/moment-words.ts';
import { isVerb, parsePluginCommand } from '../../src/tools/plugin/flags/plugin-flags.ts';

/** Programs whose commands are not checked, except for the files of this repository that they name. */
const unchecked: Readonly<Record<string, string>> = {
  etcdctl: 'etcd’s own client: test/compat and test/e2e run it against members',
  etcdutl: 'etcd’s own tool: test/e2e runs it over archives',
  etcd: 'test/tools/archive/history/behind-kms.long.integration.test.ts types its command',
  'kube-apiserver': 'the same',
  echo: 'the shell’s own',
  false: 'the shell’s own',
  nomad: 'test/e2e/products.long.test.ts types its commands',
  consul: 'test/e2e/products.long.test.ts types its commands',
  systemctl: 'no program of ours',
  cat: 'no program of ours',
  sed: 'no program of ours',
  grep: 'no program of ours',
  diff: 'no program of ours',
  awk: 'no program of ours',
  rm: 'no program of ours',
  mv: 'no program of ours',
  pgrep: 'no program of ours',
  hostname: 'no program of ours',
  cut: 'no program of ours',
  tail: 'no program of ours',
  test: 'no program of ours',
  chown: 'no program of ours',
  rmdir: 'no program of ours',
  $etcdctl: 'test/e2e/kubeadm-three.long.test.ts types its commands',
  sleep: 'no program of ours',
  mkdir: 'no program of ours',
  install: 'no program of ours',
  umask: 'no program of ours',
  chmod: 'no program of ours',
  ln: 'no program of ours',
  kubeadm: 'no program of ours',
  cd: 'the shell’s own',
  export: 'the shell’s own',
  eval: 'the shell’s own',
  git: 'says where the sources come from',
  docker: 'the image is built from the same Dockerfile by `make demo` and the end-to-end tests',
  cosign: 'test/e2e/release.long.test.ts types its commands',
  sha256sum: 'no program of ours',
  kind: 'no program of ours',
  talosctl: 'no program of ours',
  npm: 'test/package/package.clusters.test.ts packs and installs the package',
  node: 'no program of ours',
  npx: 'no program of ours',
  aws: 'no program of ours',
  tar: 'no program of ours',
  date: 'no program of ours',
  head: 'no program of ours',
  base64: 'no program of ours',
  openssl: 'no program of ours: test/archives/format/keys.test.ts has the forms that it writes',
  curl: 'no program of ours: test/member/serve/metrics-pages.test.ts asks what it asks',
  strace: 'no program of ours',
  perf: 'no program of ours',
  kill: 'the shell’s own',
};

/**
 * Risky recipes that no test types, and why. This list may only shrink: type a new recipe, or link to its vendor's
 * procedure.
 */
const untypedRecipes: Readonly<Record<string, string>> = {
  'describe-k3s': 'needs a server of k3s. It only creates objects',
  'describe-talos': 'needs a node of Talos. It only creates objects, and three files',
  'build-for-both-architectures': 'needs Docker. It only builds and pushes the image',
  'install-with-npm': 'installs for the whole machine. test/package installs both forms into a folder',
  'make-release': 'test/hack/release runs both targets with keys and a registry of its own',
  'find-refusals': 'only reads a log',
};

/** Kinds of Kubernetes, cert-manager and Kamaji, as the pages name them. */
const otherKinds =
  'node job statefulset secret secrets configmap pv pvc networkpolicy pod pods pdb service services serviceaccount leases deployment namespace certificate crd datastore rolebinding clusterrole clusterrolebinding volumeattachments'.split(
    ' ',
  );
const kubectlVerbs =
  'annotate apply config cordon cp create debug delete describe drain edit exec explain get label logs patch port-forward replace rollout scale taint wait'.split(
    ' ',
  );

const root = resolve(import.meta.dirname, '../..');
const textOf = (file: string) => readFileSync(join(root, file), 'utf8');
const filesIn = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)));

const pages = [
  'README.md',
  'CONTRIBUTING.md',
  'test/README.md',
  'test/stress/README.md',
  ...globSync(['hack/*/README.md', 'src/**/README.md'], { cwd: root }),
  'CHANGELOG.md',
  'SECURITY.md',
  'examples/README.md',
  ...filesIn('docs'),
].filter((file) => file.endsWith('.md'));

const releasedAlerts =
  `raftarchivedamaged raftcertificateexpires raftcertificatesnotready raftclusteralarm raftclusternotready
  raftclusterquorumlost raftcompactionsfail raftcopiesfail raftdatabasenearquota raftleaderchangesoften raftmemberdown
  raftpolicynotready raftproofoverdue raftsmanoperatordown raftsmanoperatorfails raftsnapshotoverdue raftsnapshotsfail
  raftsnapshotsmissing raftspecnotknown raftstorenotready`.split(/\s+/);
/** Alerts of released versions carry these links. */
const releasedLinks = releasedAlerts.map((alert) => `docs/operations/alerts.md#${alert}`);

// ---- Reading a page

interface Block {
  readonly at: string;
  readonly language: string;
  readonly text: string;
  /** From `<!-- recipe: NAME -->` in the line before it. */
  readonly recipe?: string | undefined;
}

interface Page {
  readonly blocks: readonly Block[];
  /** Texts in backticks. */
  readonly inline: readonly { readonly at: string; readonly code: string }[];
  readonly links: readonly { readonly at: string; readonly target: string }[];
  readonly anchors: ReadonlySet<string>;
}

function read(file: string, text = textOf(file)): Page {
  const blocks: Block[] = [];
  const prose: string[] = [];
  const lines = text.split('\n');
  let inList = 0;
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i]!;
    const at = `${file}:${i + 1}`;
    prose.push('');
    const fence = /^ *```(\w*)/.exec(line);
    const indent = /^ */.exec(line)![0].length;
    const begin = i;
    if (fence) {
      while (++i < lines.length && !/^ *```/.test(lines[i]!)) prose.push('');
      prose.push('');
      const recipe = /^ *<!-- recipe: ([a-z0-9-]+) -->$/.exec(lines[begin - 1] ?? '')?.[1];
      blocks.push({ at, language: fence[1]!, text: lines.slice(begin + 1, i).join('\n'), recipe });
    } else if (indent >= inList + 4 && line.trim() !== '' && (lines[i - 1] ?? '').trim() === '') {
      while (
        i + 1 < lines.length &&
        (lines[i + 1]!.trim() === '' || lines[i + 1]!.startsWith(' '.repeat(inList + 4)))
      ) {
        i++;
        prose.push('');
      }
      const inner = lines.slice(begin, i + 1).map((each) => each.slice(inList + 4));
      blocks.push({ at, language: 'indented', text: inner.join('\n').trimEnd() });
    } else {
      const item = /^ *([-*]|\d+\.) +/.exec(line);
      if (item) inList = item[0].length;
      else if (indent === 0 && line !== '') inList = 0;
      prose[i] = line;
    }
  }
  const flat = prose.join('\n');
  const lineOf = (index: number) => `${file}:${flat.slice(0, index).split('\n').length}`;
  const inline = [...flat.matchAll(/`([^`]+)`/g)].map((m) => ({
    at: lineOf(m.index),
    code: m[1]!.replace(/\s+/g, ' '),
  }));
  const links = [...flat.replace(/`[^`]*`/g, (code) => 'x'.repeat(code.length)).matchAll(/\]\(([^()\s]+)\)/g)].map(
    (m) => ({
      at: lineOf(m.index),
      target: m[1]!,
    }),
  );
  return { blocks, inline, links, anchors: anchorsOf(prose) };
}

/** The anchors that GitHub derives from headings. */
function anchorsOf(lines: readonly string[]): Set<string> {
  const anchors = new Set<string>();
  for (const line of lines) {
    for (const [, id] of line.matchAll(/<a id="([^"]+)">/g)) anchors.add(id!);
    const heading = /^#+ +(.*?) *$/.exec(line)?.[1];
    if (heading === undefined) continue;
    const words = heading.replace(/\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const anchor = words.replace(/[^\p{L}\p{N}\p{M}_ -]/gu, '').replaceAll(' ', '-');
    let free = anchor;
    for (let n = 1; anchors.has(free); n++) free = `${anchor}-${n}`;
    anchors.add(free);
  }
  return anchors;
}

// ---- Reading a shell

interface Command {
  readonly variables: readonly string[];
  readonly words: readonly string[];
}

/** The simple commands of a script, including those in `$(…)`, without keywords such as `if`. */
function commandsIn(script: string): Command[] {
  const commands: Command[] = [];
  let words: string[] = [];
  let word: string | undefined;
  const endWord = () => {
    if (word !== undefined) words.push(word);
    word = undefined;
  };
  const endCommand = () => {
    endWord();
    while (['do', 'then', 'else', 'while', '!'].includes(words[0] ?? '')) words.shift();
    const first = words.findIndex((each) => !/^\w+=/.test(each));
    const variables = first < 0 ? words : words.slice(0, first);
    const rest = first < 0 ? [] : words.slice(first);
    if (rest.length > 0 && !['for', 'done', 'if', 'fi'].includes(rest[0]!)) commands.push({ variables, words: rest });
    words = [];
  };
  /** Reads from behind `$(`, and returns the position of its end. */
  const substitute = (from: number): number => {
    let depth = 1;
    let to = from;
    for (; to < script.length; to++) {
      if (script[to] === '(') depth++;
      if (script[to] === ')' && --depth === 0) break;
    }
    commands.push(...commandsIn(script.slice(from, to)));
    word = `${word ?? ''}…`;
    return to;
  };
  /** Reads from after a double quote, and returns the position of the closing one. */
  const readQuoted = (from: number): number => {
    word ??= '';
    let i = from;
    for (; script[i] !== '"' && i < script.length; i++) {
      if (script.startsWith('$(', i)) i = substitute(i + 2);
      else word += script[i] === '\\' ? script[++i] : script[i];
    }
    return i;
  };
  for (let i = 0; i < script.length; i++) {
    const c = script[i]!;
    if (c === '\\') {
      i++;
      if (script[i] !== '\n') word = (word ?? '') + script[i];
    } else if (c === "'") {
      const end = script.indexOf("'", i + 1);
      word = (word ?? '') + script.slice(i + 1, end);
      i = end;
    } else if (c === '"') i = readQuoted(i + 1);
    else if (script.startsWith('$(', i)) i = substitute(i + 2);
    else if (c === '#' && word === undefined) i = (script.indexOf('\n', i) + 1 || script.length + 1) - 2;
    else if (c === '>') {
      endWord();
      i += /^>?\s*\S*/.exec(script.slice(i + 1))![0].length;
    } else if (/[\n;&|]/.test(c)) endCommand();
    else if (/\s/.test(c)) endWord();
    else word = (word ?? '') + c;
  }
  endCommand();
  return commands;
}

const isShell = (text: string): boolean => {
  const first = commandsIn(text.trim().split('\n')[0]!)[0]?.words[0] ?? '';
  return text.startsWith('$ ') || Object.hasOwn(programs, first) || Object.hasOwn(unchecked, first);
};

/** A document in a script, between <<END and END. */
const handedOver = /<<(\w+)(.*)\n([\s\S]*?)\n\1$/gm;

/** The commands of a block. If some of its lines have a prompt, the others are output. */
function scriptOf({ language, text }: Block): string | undefined {
  const isDrawing = language === '' && /[\u2500-\u257f]/.test(text);
  if (isDrawing || !['sh', 'bash', 'console', 'indented', ''].includes(language)) return undefined;
  if (/^\$ /m.test(text)) return [...text.matchAll(/^\$ ((?:.*\\\n)*.*)$/gm)].map((m) => m[1]).join('\n');
  return ['sh', 'bash'].includes(language) || isShell(text) ? text.replace(handedOver, '$2') : undefined;
}

// ---- What the product has

type Json = { readonly [key: string]: unknown };
interface Crd {
  readonly spec: {
    readonly names: Readonly<Record<'kind' | 'plural' | 'singular', string>> & {
      readonly shortNames: readonly string[];
    };
    readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Json }; readonly subresources: Json }[];
  };
}
const crds = filesIn('crds').map((file) => parse(textOf(file)) as Crd);
const schemaOf = (crd: Crd): Json => crd.spec.versions[0]!.schema.openAPIV3Schema;

/** Makes a schema refuse unknown fields, as the API server does. `part`: required fields may be missing. */
function strict(schema: unknown, part: boolean): unknown {
  if (Array.isArray(schema)) return schema.map((each) => strict(each, part));
  if (typeof schema !== 'object' || schema === null) return schema;
  const copy: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(schema)) {
    if (key === 'properties')
      copy[key] = Object.fromEntries(Object.entries(value as Json).map(([name, field]) => [name, strict(field, part)]));
    else if (!(part && key === 'required' && Array.isArray(value))) copy[key] = strict(value, part);
  }
  if ('properties' in schema) copy['additionalProperties'] = false;
  return copy;
}

const checkers = new Map<string, (value: unknown) => string[]>();
/**
 * What is wrong with an object of this kind, or with a part of one. CEL rules are left out, since only the API server
 * can check them.
 */
function mistakes(crd: Crd, value: unknown, part = false): string[] {
  const key = `${crd.spec.names.kind} ${part}`;
  if (!checkers.has(key)) {
    const compiled = Compile(strict(schemaOf(crd), part) as object);
    checkers.set(key, (each) =>
      compiled
        .Errors(each)[1]
        .filter(({ keyword }) => keyword !== 'additionalProperties') // told once more, with the field's name
        .map(
          ({ keyword, instancePath, message }) => `${instancePath} ${keyword === 'boolean' ? 'is no field' : message}`,
        ),
    );
  }
  return checkers.get(key)!(value);
}

function wrongObject(value: unknown): string[] {
  const { apiVersion = '', kind } = (value ?? {}) as { apiVersion?: string; kind?: string };
  if (apiVersion === '') {
    const all = crds.map((crd) => mistakes(crd, value, true));
    return all.some((list) => list.length === 0) ? [] : ['is no part of any kind of ours', ...all[0]!];
  }
  if (!apiVersion.startsWith('raftsman.dev/')) return []; // Another project's kind, without a schema here.
  const crd = crds.find(({ spec }) => spec.names.kind === kind);
  // The API server checks `metadata`, so any fields are allowed here.
  return crd === undefined ? [`there is no kind ${kind}`] : mistakes(crd, { ...(value as Json), metadata: {} });
}

function hasPath(schema: Json, path: readonly string[]): boolean {
  const [first, ...rest] = path;
  if (first === undefined) return true;
  const { properties = {}, items, additionalProperties } = schema as Readonly<Record<string, Json | undefined>>;
  if (/^\[.*\]$/.test(first)) return items !== undefined && hasPath(items, rest);
  const inner = properties?.[first] ?? (typeof additionalProperties === 'object' ? additionalProperties : undefined);
  if (inner !== undefined) return hasPath(inner as Json, rest);
  return !('properties' in schema) && !('type' in schema && schema['type'] !== 'object');
}

const makefile = textOf('Makefile');
const targets = new Set([...makefile.matchAll(/^([a-z0-9-]+):/gm)].map((m) => m[1]!));
const makeVariables = new Set([...makefile.matchAll(/^([A-Z]+) \?=/gm)].map((m) => m[1]!));
const chart = JSON.parse(textOf('charts/raftsman/values.schema.json')) as Json;
const wrongValues = (values: Json) => [
  ...Compile(chart as object)
    .Errors(values)[1]
    .map(({ instancePath, message }) => `${instancePath} ${message}`),
  // The operator checks these settings like those of a RaftCluster.
  ...(values['pods'] === undefined ? [] : wrongObject({ spec: { podTemplate: values['pods'] } })),
];
const isValue = (name: string) => hasPath(chart, name.split('.'));

// ---- Each program: what is wrong with a command of it

const programs: Readonly<Record<string, (words: readonly string[], variables: readonly string[]) => string[]>> = {
  make: (words, variables) => {
    const given = [...variables, ...words].filter((word) => /^\w+=/.test(word)).map((word) => word.split('=')[0]!);
    return [
      ...words.filter((word) => !/^\w+=/.test(word) && !targets.has(word)).map((word) => `no target ${word}`),
      ...given.filter((name) => !makeVariables.has(name)).map((name) => `the Makefile has no variable ${name}`),
    ];
  },
  raftsman: ([command, ...words]) => {
    if (isVerb(command)) return wrongForPlugin([command, ...words]);
    const [verb] = words;
    if (verb === undefined || verb === '…') return [];
    if (command === 'archive') {
      const found = thrown(() => parseArchiveCommand(words));
      // A verb alone is a mention of it, not a command.
      return words.length === 1 ? found.filter((message) => message.startsWith('unknown')) : found;
    }
    const usage = { node: nodeUsage(), job: jobUsage }[command!];
    if (usage === undefined) return [`raftsman ${command} is not checked yet: add it here`];
    const names = words.flatMap((word) => /^--[\w-]+/.exec(word)?.[0] ?? []).filter((flag) => flag !== '--help');
    const unknown = [...names, ...(command === 'job' ? [verb] : [])].filter((name) => !usage.includes(`  ${name} `));
    const isWhole = command === 'node' && !words.some((word) => word.includes('…'));
    return [...unknown.map((name) => `there is no ${name}`), ...(isWhole ? thrown(() => parseFlags(words, {})) : [])];
  },
  kubectl: (words) => {
    if (words[0] === 'raftsman') return wrongForPlugin(words.slice(1));
    const takesValue = /^(-[nolpf]|--(namespace|type|context|patch))$/;
    const plain = words.filter((word, i) => !word.startsWith('-') && !takesValue.test(words[i - 1] ?? ''));
    const [verb = '', what = ''] = plain;
    if (!kubectlVerbs.includes(verb)) return [`no verb ${verb}`];
    if (what === '' || ['apply', 'config', 'cp', 'exec', 'logs', 'rollout'].includes(verb)) return [];
    const kinds = what.split(',').flatMap((list) => list.split('/')[0]!.split('.')[0]!);
    // The key of a taint has a slash, too.
    const named = plain
      .slice(1, verb === 'taint' ? -1 : undefined)
      .filter((word) => word.includes('/') && !word.includes('='));
    const unknown = [...kinds, ...named.map((word) => word.split('/')[0]!)].filter(
      (kind) => kind !== 'raftsman' && !otherKinds.includes(kind) && crdOf(kind) === undefined,
    );
    const crd = crdOf(kinds[0]!);
    // `my-etcd` is a StatefulSet that the operator does not manage.
    const scales = words.includes('my-etcd') || (crd !== undefined && 'scale' in crd.spec.versions[0]!.subresources);
    const patch = words[words.findIndex((word) => word === '-p' || word === '--patch') + 1];
    return [
      ...unknown.map((kind) => `no kind ${kind}`),
      ...(verb === 'scale' && !scales ? ['cannot be scaled: scale the RaftCluster'] : []),
      ...(verb === 'explain' && !hasPath(schemaOf(crd!), what.split('.').slice(1)) ? [`no field ${what}`] : []),
      ...(verb === 'patch' && crd
        ? mistakes(crd, { ...(JSON.parse(patch!.replaceAll(/:\$\w+/g, ':1')) as Json), metadata: {} }, true)
        : []),
    ];
  },
  helm: (words) => {
    const [verb] = words;
    if (!['install', 'upgrade', 'rollback', 'history', 'uninstall', 'template', 'package', 'registry'].includes(verb!))
      return [`no verb ${verb}`];
    const set = words.flatMap((word, i) => (words[i - 1] === '--set' ? word.split(',') : []));
    return set
      .map((each) => each.split('=')[0]!)
      .flatMap((name) => (isValue(name) ? [] : [`the chart has no value ${name}`]));
  },
};

function wrongForPlugin(words: readonly string[]): string[] {
  // A verb alone is a mention of it, not a command.
  if (words.length === 1 && isVerb(words[0])) return [];
  return thrown(() => {
    const { verb, words: given } = parsePluginCommand(words);
    if (verb === 'restore') momentIn(given.slice(1), Date.parse('2027-01-01'));
  });
}

const crdOf = (name: string) =>
  crds.find(({ spec: { names } }) => [names.plural, names.singular, ...names.shortNames].includes(name.toLowerCase()));

function thrown(call: () => unknown): string[] {
  try {
    call();
    return [];
  } catch (error) {
    return [(error as Error).message];
  }
}

/**
 * Files of this repository that a command names. A word can have several parts, as in
 * `ARGS='test/member/raft -t HR-12'`.
 */
const missingFiles = (words: readonly string[]): string[] =>
  words
    .flatMap((word) => word.split(/[\s=,]+/))
    .filter((word) => /^(bin|charts|crds|docs|examples|hack|src|test)\//.test(word) && !/[…*<]/.test(word))
    .filter((word) => !existsSync(join(root, word)) && !existsSync(join(root, `${word}.test.ts`)))
    .map((word) => `${word} is not there`);

function wrongCommands(script: string): string[] {
  return commandsIn(script).flatMap(({ variables, words: [program, ...words] }) => {
    const name = program!.replace(/^(node_modules\/\.)?bin\//, '');
    const check = Object.hasOwn(programs, name) ? programs[name] : undefined;
    const unknown = check || Object.hasOwn(unchecked, name) ? [] : [`${name} is no known program: add it to this test`];
    const found = [...unknown, ...(check?.(words, variables) ?? []), ...missingFiles([program!, ...words])];
    return found.map((problem) => `${[program, ...words].join(' ')}: ${problem}`);
  });
}

/**
 * Whether a script deletes, patches, replaces or overwrites something, or calls a program whose commands are not
 * checked.
 */
function isRisky(script: string): boolean {
  const changing =
    /^(delete|patch|replace|edit|drain|taint|upgrade|rollback|uninstall|--overwrite|--force|--replicas=0)\b/;
  const changesInPod = / -- .*\b(del|write)\b/.test(script);
  const appliesSecrets = /kubectl apply -f \S*secrets|create secret[^\n]*(\\\n.*)*\| *kubectl apply/.test(script);
  const redirects = /(^|\s)\d?>/.test(script.replace(/'[^']*'|\s#.*/g, ''));
  return (
    redirects ||
    changesInPod ||
    appliesSecrets ||
    commandsIn(script).some(({ words: [program, ...words] }) => {
      const isOurs = program === 'raftsman' || words[0] === 'raftsman';
      return Object.hasOwn(unchecked, program!) || (!isOurs && words.some((word) => changing.test(word)));
    })
  );
}

/**
 * The texts in backticks in the first column of tables whose heading begins like this. Of `rbac.create=false`, only the
 * name.
 */
const firstColumns = (file: string, heading: string): string[] =>
  [...textOf(file).matchAll(new RegExp(`^\\| ${heading}\\b.*\\n\\|.*\\n((?:\\|.*\\n)+)`, 'gm'))]
    .flatMap(([, rows]) => rows!.split('\n').map((row) => row.split('|')[1] ?? ''))
    .flatMap((cell) => [...cell.matchAll(/`([^`=]+)/g)].flatMap((m) => (/^\w/.test(m[1]!) ? [m[1]!] : [])));

// ---- The tests

const all = pages.map((file) => ({ file, page: read(file) }));
const blocks = all.flatMap(({ page }) => page.blocks);
const inline = all.flatMap(({ page }) => page.inline);
const located = (at: string, problems: readonly string[]) => problems.map((problem) => `${at}: ${problem}`);

describe('the README and the pages under docs/', () => {
  test('have only commands that the product accepts', () => {
    const scripts = blocks.flatMap((block) => scriptOf(block) ?? []);
    expect(scripts.length).toBeGreaterThan(30);
    expect(blocks.flatMap((block) => located(block.at, wrongCommands(scriptOf(block) ?? '')))).toEqual([]);
  });

  test("leave the user's kubeconfig as it is", () => {
    const changing = /\bkubectl config (?!view|get-|current-context)\w/;
    const all = [...blocks, ...inline.map(({ at, code }) => ({ at, text: code }))];
    expect(all.filter(({ text }) => changing.test(text)).map(({ at }) => at)).toEqual([]);
  });

  test('have no risky recipe that tests do not type from the page', () => {
    const tests = filesIn('test').filter((file) => file.endsWith('.ts'));
    const typed = tests.flatMap((file) => [...textOf(file).matchAll(/\brecipe\('([a-z0-9-]+)'\)/g)].map((m) => m[1]!));
    const forUsers = blocks.filter(({ at }) => /^(README|docs\/(?!internals))/.test(at));
    const unnamed = forUsers.filter((block) => block.recipe === undefined && isRisky(scriptOf(block) ?? ''));
    expect(unnamed.map(({ at }) => `${at}: put <!-- recipe: NAME --> before it, and type it in a test`)).toEqual([]);
    const names = blocks.flatMap(({ recipe }) => recipe ?? []);
    expect(names.sort()).toEqual([...new Set(typed), ...Object.keys(untypedRecipes)].sort());
  });

  test.each([
    ['kubectl delete pod demo-0', true],
    ['kubectl get pods -o json | kubectl replace -f -', true],
    ['kubectl annotate raftcluster demo a=b --overwrite', true],
    ['helm uninstall raftsman', true],
    ['kubectl get secret keys -o yaml >keys.yaml', true],
    ['talosctl reset', true],
    ['kubectl raftsman connect demo -- etcdctl del /shop', true],
    ['kubectl apply -f demo-secrets.yaml', true],
    ['kubectl create secret generic a --dry-run=client -o yaml | kubectl apply -f -', true],
    ['kubectl apply -f examples/cluster.yaml    # 3 > 2', false],
    ['kubectl raftsman replace demo demo-0', false],
  ])('count `%s` as risky: %s', (script, wanted) => {
    expect(isRisky(script)).toBe(wanted);
  });

  test('have only such commands in their sentences too', () => {
    const ours = /^([A-Z]+=\S+ )*(make|kubectl|helm|(bin\/)?raftsman) [a-z]/;
    const commands = inline.filter(({ code }) => ours.test(code));
    expect(commands.length).toBeGreaterThan(30);
    expect(commands.flatMap(({ at, code }) => located(at, wrongCommands(code)))).toEqual([]);
  });

  test('have no indented block that is neither a command nor marked as something else', () => {
    const odd = blocks.filter((block) => block.language === 'indented' && scriptOf(block) === undefined);
    expect(odd.map(({ at }) => `${at}: put it between \`\`\`yaml or \`\`\`text`)).toEqual([]);
  });

  test('have YAML that the API server would accept', () => {
    // A block that begins with the name of a file is for another program.
    const documents = blocks
      .filter(({ language, text }) => language === 'yaml' && !/^# [\w-]+\.ya?ml\n/.test(text))
      .flatMap(({ at, text }) => parseAllDocuments(text).map((document) => [at, document.toJS() as unknown] as const));
    // Policies of Vault and Nomad are no YAML. test/e2e/products.long.test.ts gives them to the real servers.
    const handed = blocks.flatMap(({ at, text }) =>
      [...text.matchAll(handedOver)].filter((m) => m[1] !== 'HCL').map((m) => [at, m[3]!] as const),
    );
    // Variables become a name. Those that the shell changes become an address.
    const fill = (text: string) => text.replace(/\$\{[^}]*\}/g, 'https://node:2379').replace(/\$\w+/g, 'name');
    const filled = handed.map(([at, text]) => [at, parse(fill(text)) as unknown] as const);
    expect(filled.length).toBeGreaterThan(3);
    expect(filled.flatMap(([at, value]) => located(at, wrongObject(value)))).toEqual([]);
    expect(documents.length).toBeGreaterThan(3);
    expect(documents.flatMap(([at, value]) => located(at, wrongObject(value)))).toEqual([]);
    // Without this setting, members would not see the addresses of clients, and a NetworkPolicy could not admit them.
    type Service = {
      readonly type?: string;
      readonly externalTrafficPolicy?: string;
      readonly clientService?: Service;
    };
    const balancers = documents.flatMap(([at, value]) => {
      const spec = (value as { readonly spec?: Service } | null)?.spec;
      const service = spec?.clientService ?? spec;
      return service?.type === 'LoadBalancer' ? [[at, service.externalTrafficPolicy]] : [];
    });
    expect(balancers.length).toBeGreaterThan(0);
    expect(balancers.filter(([, policy]) => policy !== 'Local')).toEqual([]);
  });

  test('have values that the chart accepts', () => {
    const inPages = blocks.filter(({ language, text }) => language === 'yaml' && text.startsWith('# values.yaml\n'));
    expect(inPages.length).toBeGreaterThan(3);
    const company = 'charts/raftsman/values-company.yaml';
    const wrong = [...inPages, { at: company, text: textOf(company) }].flatMap(({ at, text }) => {
      const values = parse(text) as Json;
      // In the values of a chart around this one, they are below `raftsman`.
      return located(at, wrongValues((values['raftsman'] ?? values) as Json));
    });
    expect(wrong).toEqual([]);
  });

  test('name fields, chart values, metrics, labels and errors that exist', () => {
    const sources = [
      'Dockerfile',
      'Makefile',
      'hack/audit/node-releases.ts',
      'hack/kubernetes/debian-mirror.ts',
      ...filesIn('src'),
      ...filesIn('charts'),
      ...filesIn('crds'),
    ]
      .map(textOf)
      .join('\n');
    const isField = (path: string) => crds.some((crd) => hasPath(schemaOf(crd), path.split(/\.|(?=\[)/)));
    const unknown = inline.flatMap(({ at, code }) => {
      if (/^(spec|status)(\.\w+(\[\])?)+$/.test(code)) return isField(code) ? [] : [`${at}: no field ${code}`];
      const name = /^(raftsman_[a-z_]+|etcd_[a-z_]+|raftsman\.dev\/[a-z-]+|[A-Z]+(_[A-Z]+)+)$/.exec(code)?.[0];
      return name === undefined || sources.includes(name) ? [] : [`${at}: nothing in src is called ${name}`];
    });
    expect(unknown).toEqual([]);
    const values = ['docs/start/install.md', 'docs/reference/chart-values.md'].flatMap((file) =>
      firstColumns(file, 'value'),
    );
    expect(values.length).toBeGreaterThan(80);
    expect(values.filter((value) => !isValue(value))).toEqual([]);
  });

  test('list reasons and states that the operator gives', () => {
    const sources = filesIn('src').map(textOf).join('\n');
    const named = pages.flatMap((file) => ['reason', 'state'].flatMap((what) => firstColumns(file, what)));
    expect(named.length).toBeGreaterThan(180);
    expect(named.filter((name) => !sources.includes(`'${name}'`))).toEqual([]);
  });

  test('name only reasons that the index explains, in sentences and among symptoms', () => {
    const index = 'docs/troubleshoot/codes.md';
    const explained = ['reason', 'code'].flatMap((what) => firstColumns(index, what));
    const inSentences = pages
      .filter((file) => file.startsWith('docs/'))
      .flatMap((file) => [...textOf(file).matchAll(/\breason\s+(?:is\s+)?`([A-Z]\w+)`/g)].map((m) => m[1]!));
    const symptoms = firstColumns('docs/troubleshoot/README.md', 'you see');
    expect(inSentences.length).toBeGreaterThan(3);
    expect(symptoms.length).toBeGreaterThan(20);
    // A condition, its status, and an event.
    const noReasons = ['CertificatesReady', 'False', 'ManagedElsewhere'];
    expect([...inSentences, ...symptoms].filter((name) => ![...explained, ...noReasons].includes(name))).toEqual([]);
  });

  test('have links that lead to an existing place', () => {
    const pageOf = new Map(all.map(({ file, page }) => [file, page]));
    const wrong = (from: string, target: string): string[] => {
      if (/^[a-z]+:/.test(target)) return []; // Addresses elsewhere: nothing here asks the network.
      const [path, anchor] = target.split('#') as [string, string | undefined];
      const file = path === '' ? from : relative(root, resolve(root, dirname(from), path));
      if (!existsSync(join(root, file))) return [`${target} is not there`];
      if (anchor === undefined || statSync(join(root, file)).isDirectory()) return [];
      return (pageOf.get(file) ?? read(file)).anchors.has(anchor) ? [] : [`${file} has no heading #${anchor}`];
    };
    const links = all.flatMap(({ file, page }) => page.links.map((link) => ({ file, ...link })));
    expect(links.length).toBeGreaterThan(100);
    expect(links.flatMap(({ file, at, target }) => located(at, wrong(file, target)))).toEqual([]);
    const mentions = ['src', 'charts', 'crds', 'examples']
      .flatMap(filesIn)
      .flatMap((file) =>
        [...textOf(file).matchAll(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g)].flatMap((m) =>
          located(file, wrong('README.md', m[0])),
        ),
      );
    expect(mentions).toEqual([]);
    expect(releasedLinks.flatMap((link) => wrong('README.md', link))).toEqual([]);
  });

  test('can be reached by links from the README, if they are for users', () => {
    const reached = new Set(['README.md', ...releasedLinks]);
    for (const from of reached)
      for (const { target } of all.find(({ file }) => file === from)?.page.links ?? []) {
        const file = relative(root, resolve(root, dirname(from), target.split('#')[0]!));
        // GitHub shows a folder with its README.
        reached.add(file.endsWith('.md') ? file : join(file, 'README.md'));
      }
    expect(pages.filter((file) => !reached.has(file) && !file.startsWith('docs/internals/'))).toEqual([]);
  });
});

test('every manifest in examples/ would be accepted by the API server, and is in the table', () => {
  const files = filesIn('examples').filter((file) => /^examples\/[^/]+\.yaml$/.test(file));
  const wrong = files.flatMap((file) =>
    parseAllDocuments(textOf(file)).flatMap((document) => located(file, wrongObject(document.toJS()))),
  );
  expect(wrong).toEqual([]);
  const table = textOf('examples/README.md');
  expect(files.filter((file) => !table.includes(`(${relative('examples', file)})`))).toEqual([]);
});

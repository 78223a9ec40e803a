/**
 * Reads kubectl's files, and merges kubeconfigs as kubectl does. client-node's reader drops fields without a word, such
 * as tokenFile.
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import * as Type from 'typebox';
import { Errors } from 'typebox/schema';
import { parseYaml, readSavedFile, type Shape } from '../base/saved-yaml.ts';
import { ConfigurationError } from './errors.ts';

const text = Type.Optional(Type.String());
const texts = Type.Optional(Type.Array(Type.String()));
const flag = Type.Optional(Type.Boolean());

const cluster = Type.Object({
  server: text,
  'tls-server-name': text,
  'insecure-skip-tls-verify': flag,
  'certificate-authority': text,
  'certificate-authority-data': text,
  'proxy-url': text,
  'disable-compression': flag,
  extensions: Type.Optional(Type.Array(Type.Object({ name: text, extension: Type.Optional(Type.Unknown()) }))),
});

const exec = Type.Object({
  command: text,
  args: texts,
  env: Type.Optional(Type.Array(Type.Object({ name: Type.String(), value: text }))),
  apiVersion: text,
  installHint: text,
  provideClusterInfo: flag,
  interactiveMode: text,
});

const user = Type.Object({
  'client-certificate': text,
  'client-certificate-data': text,
  'client-key': text,
  'client-key-data': text,
  token: text,
  tokenFile: text,
  /** client-node's word for tokenFile. kubectl does not know it. */
  'token-file': text,
  username: text,
  password: text,
  as: text,
  'as-uid': text,
  'as-groups': texts,
  'as-user-extra': Type.Optional(Type.Record(Type.String(), Type.Array(Type.String()))),
  'auth-provider': Type.Optional(
    Type.Object({ name: Type.String(), config: Type.Optional(Type.Record(Type.String(), Type.Unknown())) }),
  ),
  exec: Type.Optional(exec),
});

const context = Type.Object({ cluster: text, user: text, namespace: text });

const file = Type.Object({
  'current-context': text,
  clusters: Type.Optional(Type.Array(Type.Object({ name: text, cluster: Type.Optional(cluster) }))),
  users: Type.Optional(Type.Array(Type.Object({ name: text, user: Type.Optional(user) }))),
  contexts: Type.Optional(Type.Array(Type.Object({ name: text, context: Type.Optional(context) }))),
});

export type Cluster = Type.Static<typeof cluster>;
export type User = Type.Static<typeof user>;
export type Exec = Type.Static<typeof exec>;

/** All paths in it are absolute. */
export interface Kubeconfig {
  currentContext: string | undefined;
  readonly clusters: Map<string, Cluster>;
  readonly users: Map<string, User>;
  readonly contexts: Map<string, Type.Static<typeof context>>;
}

/** Missing files are skipped. For each name, and for current-context, the first file that has it counts. */
export function mergeKubeconfigs(paths: readonly string[]): Kubeconfig {
  const all: Kubeconfig = { currentContext: undefined, clusters: new Map(), users: new Map(), contexts: new Map() };
  for (const path of paths.filter((candidate) => existsSync(candidate))) {
    const read = readSettings(path, 'kubeconfig', file);
    const add = <E extends { name?: string }, V>(to: Map<string, V>, list: E[] = [], pick: (entry: E) => V): void => {
      const seen = new Set<string>();
      for (const entry of list) {
        const { name = '' } = entry;
        if (seen.has(name))
          throw new ConfigurationError(`the kubeconfig ${path} has the name ${name} twice in one list: remove one`);
        seen.add(name);
        if (!to.has(name)) to.set(name, pick(entry));
      }
    };
    all.currentContext ||= read['current-context'];
    add(all.contexts, read.contexts, (entry) => entry.context ?? {});
    add(all.clusters, read.clusters, (entry) => resolvePaths(entry.cluster ?? {}, path, ['certificate-authority']));
    add(all.users, read.users, ({ user: found = {} }) => ({
      ...resolvePaths(found, path, ['client-certificate', 'client-key', 'tokenFile']),
      // A bare name is looked up on the PATH.
      ...(found.exec?.command?.includes('/') && { exec: resolvePaths(found.exec, path, ['command']) }),
    }));
  }
  return all;
}

function resolvePaths<T extends object>(entry: T, kubeconfig: string, fields: readonly (keyof T)[]): T {
  const given = fields.filter((field) => entry[field]);
  return { ...entry, ...Object.fromEntries(given.map((at) => [at, resolve(dirname(kubeconfig), `${entry[at]}`)])) };
}

/** One of kubectl's files, in YAML or JSON. As in kubectl, null counts as absent, and unknown fields mean nothing. */
export function readSettings<T extends Type.TSchema>(path: string, what: string, schema: T): Type.Static<T> {
  const refuse = (problem: string) => new ConfigurationError(`the ${what} ${path} ${problem}`);
  const [document] = parseYaml(readSavedFile(path, refuse), refuse, schema as Shape);
  const value = document ?? {};
  const [, [fault]] = Errors(schema, value);
  if (fault === undefined) return value as Type.Static<T>;
  throw refuse(`cannot be read: ${fault.instancePath.slice(1).replaceAll('/', '.') || 'its content'} ${fault.message}`);
}

/** Reads the keys of an EncryptionConfiguration. No message quotes the file: it holds secrets. */
import { decodeText } from '../../base/saved-text.ts';
import { AS_WRITTEN, parseYaml, readSavedFile } from '../../base/saved-yaml.ts';
import { ArchiveError } from '../format/types.ts';
import type { Decryption, EncryptionKey, LocalProvider } from './decryption.ts';
import { fieldAt, isJsonObject, type Json } from './object-json.ts';

const secretBytes: Readonly<Record<LocalProvider, readonly number[]>> = {
  aescbc: [16, 24, 32],
  aesgcm: [16, 24, 32],
  secretbox: [32],
};
const withoutKeys = ['identity', 'kms'];

const advice = "Use the file that kube-apiserver's --encryption-provider-config names";
const invalid = (file: string, what: string) =>
  new ArchiveError('ARCHIVE_ENCRYPTION_CONFIG_INVALID', `${file} ${what}. ${advice}`);

export interface Providers extends Decryption {
  /** The names of the KMS providers. */
  readonly kms: readonly Json[];
}

/** What kube-apiserver can read of Secrets. */
export interface SecretsRule extends Providers {
  readonly readsPlain: boolean;
}

/** An entry of `resources`. */
interface Rule extends SecretsRule {
  readonly resources: readonly Json[];
}

const readBytes = (file: string): Buffer => readSavedFile(file, (problem) => invalid(file, problem));

export const readEncryptionConfig = (file: string | undefined): Decryption | undefined =>
  file === undefined ? undefined : parseEncryptionConfig(readBytes(file), file);

/** Takes YAML or JSON, several documents, and the Secret in which a hosted control plane keeps the file. */
export const parseEncryptionConfig = (bytes: Buffer, file: string): Decryption => joinKeys(parseRules(bytes, file));

const joinKeys = (rules: readonly Rule[]): Decryption => ({ keys: rules.flatMap(({ keys }) => keys) });

/** For Secrets, kube-apiserver uses only the rules that name them, or else the first whose wildcard covers them. */
export async function readEncryptionRules(file: string): Promise<{ all: Providers; secrets: SecretsRule }> {
  const rules = parseRules(readBytes(file), file);
  const covering = (...names: string[]) =>
    rules.filter(({ resources }) => names.some((name) => resources.includes(name)));
  const named = covering('secrets', 'secrets.');
  const used = named.length > 0 ? named : covering('*.', '*.*').slice(0, 1);
  const readsPlain = used.length === 0 || used.some((rule) => rule.readsPlain);
  const join = (some: readonly Rule[]) => ({ ...joinKeys(some), kms: some.flatMap(({ kms }) => kms) });
  return { all: join(rules), secrets: { ...join(used), readsPlain } };
}

function parseRules(bytes: Buffer, file: string): Rule[] {
  const documents = parseDocuments(bytes, file);
  const configurations = documents.flatMap((document) =>
    fieldAt(document, 'kind') === 'Secret' ? readSecret(document, file) : [document],
  );
  const found = configurations.filter(isConfiguration);
  if (found.length === 0) throw invalid(file, 'has no EncryptionConfiguration');
  return found
    .flatMap((document) => listAt(file, document, 'resources', ''))
    .map(([rule, path]) => {
      const providers = listAt(file, rule, 'providers', `${path}.`);
      return {
        resources: [fieldAt(rule, 'resources') ?? []].flat(),
        keys: providers.flatMap(([entry, path]) => readProvider(entry, path, file)),
        kms: providers.map(([entry]) => fieldAt(entry, 'kms', 'name') ?? null),
        readsPlain: providers.some(([entry]) => fieldAt(entry, 'identity') !== undefined),
      };
    });
}

/** The entries, each with its path. */
function listAt(file: string, value: Json, name: string, path: string) {
  const list = fieldAt(value, name);
  if (!Array.isArray(list)) throw invalid(file, `has no list at ${path}${name}`);
  return list.map((item, index) => [item, `${path}${name}[${index}]`] as const);
}

function readProvider(entry: Json, path: string, file: string): EncryptionKey[] {
  if (!isJsonObject(entry)) throw invalid(file, `has no provider at ${path}`);
  const names = Object.keys(entry).filter((name) => !withoutKeys.includes(name));
  return names.flatMap((name) => {
    if (!Object.hasOwn(secretBytes, name))
      throw invalid(
        file,
        `has a provider at ${path} that is none of ${[...Object.keys(secretBytes), ...withoutKeys].join(', ')}`,
      );
    const listed = listAt(file, entry[name]!, 'keys', `${path}.${name}.`);
    return listed.map(([key, path]) => readKey(name as LocalProvider, key, path, file));
  });
}

/** `EncryptionConfig` is its name before Kubernetes 1.13. */
const isConfiguration = (document: Json) =>
  ['EncryptionConfiguration', 'EncryptionConfig'].some((kind) => kind === fieldAt(document, 'kind'));

/** A key may be called 1, or 0123. */
const parseDocuments = (bytes: Buffer, file: string) =>
  [...parseYaml(bytes, (problem) => invalid(file, problem), AS_WRITTEN)] as Json[];

function readSecret(secret: Json, file: string): Json[] {
  const entries = (name: string, encoding: BufferEncoding) =>
    Object.values(fieldAt(secret, name) ?? {}).flatMap((entry) =>
      typeof entry === 'string' ? [Buffer.from(entry, encoding)] : [],
    );
  return [...entries('data', 'base64'), ...entries('stringData', 'utf8')]
    .filter((bytes) => decodeText(bytes).includes('EncryptionConfig'))
    .flatMap((bytes) => parseDocuments(bytes, `the Secret in ${file}`));
}

function readKey(provider: LocalProvider, key: Json, path: string, file: string): EncryptionKey {
  const name = fieldAt(key, 'name');
  const text = fieldAt(key, 'secret');
  if (typeof name !== 'string' || name === '') throw invalid(file, `lacks ${path}.name`);
  if (typeof text !== 'string' || text === '') throw invalid(file, `lacks ${path}.secret`);
  if (!/^[A-Za-z\d+/]+={0,2}$/.test(text.replace(/\s/g, ''))) throw invalid(file, `has no base64 at ${path}.secret`);
  const secret = Buffer.from(text, 'base64');
  const sizes = secretBytes[provider];
  if (!sizes.includes(secret.length))
    throw invalid(file, `has ${secret.length} bytes at ${path}.secret, and ${provider} needs ${sizes.join(' or ')}`);
  return { provider, name, secret };
}

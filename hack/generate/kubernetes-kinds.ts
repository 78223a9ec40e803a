/**
 * Writes the table by which src/archives/kubernetes decodes protobuf, and the licence of its sources. Needs Go, which
 * downloads them. `kind-table.ts` in that folder describes the table's form.
 */
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type GoField, type GoPackage, readGoPackage } from './go-package.ts';
import { downloadModule, moduleVersions } from './kubernetes-modules.ts';

const target = resolve(import.meta.dirname, '../../src/archives/kubernetes/gen');

/** Each module with the packages that define kinds. apimachinery has only parts of them. */
const modules: Readonly<Record<string, readonly string[]>> = {
  'k8s.io/api': ['*/*/generated.proto'],
  'k8s.io/apiextensions-apiserver': ['pkg/apis/*/*/generated.proto'],
  'k8s.io/apimachinery': [],
  'k8s.io/kube-aggregator': ['pkg/apis/*/*/generated.proto'],
};

/** Go's own types, and those that write their JSON themselves. */
const scalars: Readonly<Record<string, string>> = {
  string: 'string',
  bool: 'bool',
  int32: 'int',
  int64: 'int',
  float64: 'double',
  '[]byte': 'bytes',
  'meta/v1.Time': 'time',
  'meta/v1.MicroTime': 'microTime',
  'meta/v1.FieldsV1': 'json',
  'pkg/runtime.RawExtension': 'json',
  'apiextensions/v1.JSON': 'json',
  'apiextensions/v1beta1.JSON': 'json',
  'api/resource.Quantity': 'quantity',
  'util/intstr.IntOrString': 'intOrString',
};
/** Structs whose JSON is that of one of their fields. */
const unions = /\.JSONSchemaPropsOr(Array|Bool|StringArray)$/;

const messageNames = /\w+\/\w+\.\w+/g;
const shorten = (type: string) => type.split('/').slice(-2).join('/');
const minorOf = (version: string) => Number(version.split('.')[1]);

/** The fields of all versions together, by their number. Kubernetes never uses a number again. */
const messages = new Map<string, Map<number, string>>();
const kinds = new Map<string, string>();
const unserved = new Set<string>();

function addVersion(folders: ReadonlyMap<string, string>): void {
  const packages = new Map<string, GoPackage>();
  const packageAt = (path: string) => {
    const [module, folder] = [...folders].find(([name]) => path.startsWith(`${name}/`)) ?? [];
    if (module === undefined) throw new Error(`${path} is in none of the modules`);
    if (!packages.has(path)) packages.set(path, readGoPackage(path, folder + path.slice(module.length)));
    return packages.get(path)!;
  };
  const added = new Set<string>();

  function addType(type: string): string {
    const shape = type === '[]byte' ? undefined : /^(\*|\[\]|\{\})/.exec(type)?.[0];
    if (shape !== undefined) return shape + addType(type.slice(shape.length)).replace(/^\*/, '');
    const name = shorten(type);
    if (scalars[name] !== undefined) return scalars[name];
    const { aliases, structs } = packageAt(type.slice(0, type.lastIndexOf('.')));
    if (aliases.has(type)) return addType(aliases.get(type)!);
    const fields = structs.get(type);
    if (!fields || (fields.length === 0 && type.startsWith('k8s.io/apimachinery')))
      throw new Error(`${type} is no plain struct: add it to the scalars here and in protobuf-object.ts`);
    if (!added.has(name)) {
      added.add(name);
      if (!messages.has(name)) messages.set(name, new Map());
      const known = messages.get(name)!;
      for (const [number, field] of known) known.set(number, markDropped(field));
      for (const field of fields) {
        const text = formatField(field, addType(field.type));
        keepOlderFields(known.get(field.number), text);
        known.set(field.number, text);
      }
    }
    return unions.test(name) ? `|${name}` : name;
  }

  for (const [module, folder] of folders)
    for (const proto of globSync([...modules[module]!], { cwd: folder }).sort())
      for (const { apiVersion, kind, type, removedIn } of packageAt(`${module}/${dirname(proto)}`).kinds) {
        kinds.set(`${apiVersion} ${kind}`, addType(type));
        if (removedIn !== undefined && removedIn <= minorOf(moduleVersions[0])) unserved.add(`${apiVersion} ${kind}`);
      }
}

/** A field that a version has dropped must not appear as null in its objects. */
const markDropped = (field: string) => (field.split(' ').length === 3 ? `${field} empty` : field);

/** A field may get another message with fewer fields, as a claim's `resources` did in 1.29. Stored objects have all. */
function keepOlderFields(before: string | undefined, now: string): void {
  const [older, newer] = [before, now].map((field) => messages.get(field?.match(messageNames)?.[0] ?? ''));
  if (older === undefined || newer === undefined) return;
  for (const [number, field] of older) if (!newer.has(number)) newer.set(number, markDropped(field));
}

function formatField({ number, name, options }: GoField, type: string): string {
  const omitted = options.includes('omitzero') ? ['zero'] : options.includes('omitempty') ? ['empty'] : [];
  return [number, name || '-', type, ...omitted].join(' ');
}

/** Many versions of a message are equal. Keeps the first of them, until no two are equal. */
function mergeEqualMessages(texts: Map<string, string>): void {
  const first = new Map<string, string>();
  const replaced = new Map<string, string>();
  for (const [name, text] of texts)
    if (first.has(text)) replaced.set(name, first.get(text)!);
    else first.set(text, name);
  if (replaced.size === 0) return;
  for (const name of replaced.keys()) texts.delete(name);
  for (const table of [texts, kinds])
    for (const [name, text] of table)
      table.set(
        name,
        text.replace(messageNames, (one) => replaced.get(one) ?? one),
      );
  mergeEqualMessages(texts);
}

const licences = new Set<string>();
for (const version of moduleVersions) {
  const names = Object.keys(modules);
  const folders = await Promise.all(names.map((name) => downloadModule(name, version)));
  addVersion(new Map(names.map((name, index) => [name, folders[index]!])));
  const files = folders.flatMap((folder) => ['LICENSE', 'NOTICE'].map((file) => join(folder, file)));
  for (const file of files.filter(existsSync)) licences.add(readFileSync(file, 'utf8').trim());
}

const sorted = <Key, Value>(entries: Iterable<[Key, Value]>) => [...entries].sort(([a], [b]) => (a < b ? -1 : 1));
const texts = new Map(
  sorted(messages).map(([name, fields]) => [
    name,
    sorted(fields)
      .map(([, field]) => field)
      .join(','),
  ]),
);
mergeEqualMessages(texts);

const formatRecord = (table: Map<string, string>) => sorted(table).map(([name, text]) => `  '${name}': '${text}',`);
const [oldest, newest] = [moduleVersions[0], moduleVersions.at(-1)!];
const table = [
  '// Generated by hack/generate/kubernetes-kinds.ts. DO NOT EDIT. The licence of its sources is beside this file.',
  `export const versions = { oldest: '1.${minorOf(oldest)}', newest: '1.${minorOf(newest)}' };`,
  'export const kinds: Readonly<Record<string, string>> = {',
  ...formatRecord(kinds),
  '};',
  'export const unserved: readonly string[] = [',
  ...[...unserved].sort().map((kind) => `  '${kind}',`),
  '];',
  'export const messages: Readonly<Record<string, string>> = {',
  ...formatRecord(texts),
  '};',
];
const sources = Object.keys(modules).map((name) => `${name} ${oldest} to ${newest} (Apache-2.0)`);
const notice =
  "Copyright The Kubernetes Authors. Raftsman's table of kinds is generated from the types of these modules.";
mkdirSync(target, { recursive: true });
writeFileSync(join(target, 'kinds.ts'), `${table.join('\n')}\n`);
writeFileSync(join(target, 'LICENSE'), `${[sources.join('\n'), notice, ...licences].join('\n\n')}\n`);
console.log(`wrote ${kinds.size} kinds and ${texts.size} messages to src/archives/kubernetes/gen`);

/**
 * Generates `gen/` from `proto/`: `node hack/generate/etcd-messages.ts`. The result is committed, and a test proves
 * that it is what this script makes.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');
const room = join(root, 'src/etcd');

/** Options of ts-proto. The rest of the folder relies on each of them. */
const options = [
  'importSuffix=.ts',
  'esModuleInterop=true',
  // Bytes are Uint8Array, never Buffer, in every type that we export.
  'env=both',
  // 64-bit integers are numbers, except ids, which proto/ marks as strings.
  'forceLong=number',
  'useJsTypeOverride=true',
  // Node strips types: no TypeScript enums.
  'enumsAsLiterals=true',
  'unrecognizedEnum=false',
  // A oneof is a discriminated union, so that a switch over it can be checked.
  'oneof=unions-value',
  // methods.ts defines the services.
  'outputServices=none',
  'outputJsonMethods=false',
  // requests.ts fills in defaults.
  'outputPartialMethods=false',
  'useExactTypes=false',
  'annotateFilesWithVersion=false',
];

const buf = resolve(root, 'node_modules/.bin/buf');

/** The descriptors of all protos, which the JSON gateway reads. */
function descriptors(): string {
  const set = execFileSync(buf, ['build', resolve(room, 'proto'), '--exclude-source-info', '-o', '-#format=binpb'], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = set.toString('base64').match(/.{1,120}/g) ?? [];
  return [
    '// A google.protobuf.FileDescriptorSet of ../proto, written by ../generate.ts.',
    'export const descriptors =',
    `${lines.map((line) => `  '${line}'`).join(' +\n')};`,
    '',
  ].join('\n');
}

const thrown = /throw new globalThis\.Error\("Value is (?:larger|smaller) than Number\.(M\w+)"\)/g;

/**
 * Returns the nearest safe number where ts-proto throws for a number beyond 2^53. Clients send the largest int64 as a
 * limit, a revision or a time to live, and etcd has an answer for each. Fails when the generated code no longer looks
 * as expected.
 */
export function clampNumbers(folder: string): void {
  const limits = new Set<string>();
  for (const name of readdirSync(folder)) {
    const file = join(folder, name);
    const clamped = readFileSync(file, 'utf8').replaceAll(thrown, (_, limit: string) => {
      limits.add(limit);
      return `return globalThis.Number.${limit}`;
    });
    writeFileSync(file, clamped);
  }
  if (limits.size !== 2)
    throw new Error(
      'this release of ts-proto treats numbers beyond 2^53 in another way: look at longToNumber in src/etcd/gen/kv.ts, and adapt clampNumbers',
    );
}

/** Writes the generated files into `folder`, which is emptied first. */
export function generate(folder: string): void {
  const template = {
    version: 'v2',
    plugins: [
      { local: resolve(root, 'node_modules/.bin/protoc-gen-ts_proto'), out: folder, opt: options, strategy: 'all' },
    ],
  };
  rmSync(folder, { recursive: true, force: true });
  execFileSync(buf, ['generate', resolve(room, 'proto'), '--template', JSON.stringify(template)], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  clampNumbers(folder);
  writeFileSync(join(folder, 'descriptors.ts'), descriptors());
}

if (import.meta.main) generate(resolve(room, 'gen'));

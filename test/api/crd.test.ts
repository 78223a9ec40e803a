import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { yamlOf } from '../../hack/generate/crd-files.ts';
import { generate, generatedFiles } from '../../hack/generate/crds.ts';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds, raftCluster, withDefaults } from '../../src/api/kinds.ts';
import { newFolder } from '../setup/folder.ts';
import { examples } from './manifests.ts';

type Schema = Record<string, unknown> & {
  properties?: Record<string, Schema>;
  items?: Schema;
  additionalProperties?: Schema;
};

const root = resolve(import.meta.dirname, '../..');
const schemaOf = (kind: (typeof kinds)[number]): Schema =>
  (customResourceDefinition(kind).spec as unknown as { versions: { schema: { openAPIV3Schema: Schema } }[] })
    .versions[0]!.schema.openAPIV3Schema;

function* walk(schema: Schema, path: string): Generator<[string, Schema]> {
  yield [path, schema];
  for (const [name, field] of Object.entries(schema.properties ?? {})) yield* walk(field, `${path}.${name}`);
  if (schema.items) yield* walk(schema.items, `${path}[]`);
  if (schema.additionalProperties) yield* walk(schema.additionalProperties, `${path}{}`);
}

const fields = kinds.flatMap((kind) =>
  ['spec', 'status'].flatMap((part) => [...walk(schemaOf(kind).properties![part]!, `${kind.kind}.${part}`)]),
);

function pathsIn(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => pathsIn(item, path));
  if (typeof value !== 'object' || value === null) return [path];
  return [path, ...Object.entries(value).flatMap(([name, field]) => pathsIn(field, `${path}.${name}`))];
}

function unbounded(schema: Schema): string | undefined {
  if (schema['x-kubernetes-int-or-string'])
    return schema['x-kubernetes-validations'] && schema['maxLength'] ? undefined : 'a rule, maxLength';
  switch (schema['type']) {
    case 'string':
      return schema['enum'] || schema['maxLength'] || schema['format'] === 'date-time' ? undefined : 'maxLength';
    case 'integer':
      return schema['minimum'] !== undefined && schema['maximum'] !== undefined ? undefined : 'minimum, maximum';
    case 'array':
      return schema['maxItems'] && schema['x-kubernetes-list-type'] ? undefined : 'maxItems, list type';
    case 'object':
      if (schema.additionalProperties) return schema['maxProperties'] ? undefined : 'maxProperties';
      return schema.properties ? undefined : 'properties';
    case 'boolean':
      return undefined;
    default:
      return 'type';
  }
}

describe('the schema of every kind', () => {
  test('has no default within a list or map: tools that compare these as a whole would report a difference', () => {
    const inside = fields.filter(
      ([path, { default: byDefault }]) => /^\w+\.spec.*(\[\]|\{\})/.test(path) && byDefault !== undefined,
    );
    expect(inside.map(([path]) => path)).toEqual([]);
  });

  test('fills in no new default: the version before would find an unknown field in every object', () => {
    const filled = kinds.map((kind) => {
      const { spec } = withDefaults(kind as typeof raftCluster, { ...examples[0]!.manifest, spec: {} });
      return [kind.kind, ...pathsIn(spec, '').slice(1)].join(' ');
    });
    const engine = '.engine.embedded .engine.embedded.heartbeatMilliseconds .engine.embedded.electionMilliseconds';
    const managed = ['', '.caDays', '.caOverlapDays', '.caGeneration', '.certificateDays', '.renewBeforeDays'];
    // A new field gets its default where it is used, and does not belong in this list.
    expect(filled).toEqual([
      `RaftCluster .replicas .engine .engine.type ${engine} ${engine.replaceAll('embedded', 'etcd')} .log .log.snapshotThreshold .log.snapshotPeriodSeconds .log.trailingLogs .tls .tls.mode ${managed.map((field) => `.tls.managed${field}`).join(' ')} .networkPolicy .networkPolicy.enabled .paused`,
      'RaftSnapshotStore .archives',
      'RaftSnapshot .deletionPolicy',
      'RaftSnapshotPolicy .timeZone .suspend .concurrencyPolicy .failedHistoryLimit .retention .deletionPolicy',
      'RaftRestore',
      'RaftRecovery',
      'RaftCompaction .disarm',
      'RaftCompactionPolicy .timeZone .suspend .concurrencyPolicy .failedHistoryLimit .successfulHistoryLimit .disarm',
      'RaftClient .authentication',
    ]);
  });

  test('describes every field in a sentence, and the plain values of a list or map in that of their field', () => {
    expect(fields.length).toBeGreaterThan(200);
    const isPlain = ([path, { type }]: (typeof fields)[number]) => /(\[\]|\{\})$/.test(path) && type !== 'object';
    const bad = fields.filter(([, schema]) => !/^[A-Z].*[.]$/s.test(String(schema['description'] ?? '')));
    expect(bad.map(([path]) => path)).toEqual(fields.filter(isPlain).map(([path]) => path));
  });

  test('says every default in the description, which is all that `kubectl explain` shows', () => {
    const withDefault = fields.filter(([, schema]) => !['undefined', 'object'].includes(typeof schema['default']));
    expect(withDefault.length).toBeGreaterThan(30);
    const silent = withDefault.filter(
      ([, schema]) => !String(schema['description']).includes(` Default: ${schema['default']}`),
    );
    expect(silent.map(([path]) => path)).toEqual([]);
  });

  test('has an example with every field, which tests send to a real API server', () => {
    const given = new Set(examples.flatMap(({ manifest }) => pathsIn(manifest.spec, `${manifest.kind}.spec`)));
    // The affinity has Kubernetes' own schema, and a restored cluster has that of a RaftCluster.
    const isElsewhere = (path: string) => /\.podTemplate\.affinity\.|\.newCluster\.spec\./.test(path);
    const missing = fields
      .map(([path]) => path.replaceAll('[]', '').replaceAll('{}', ''))
      .filter((path) => path.includes('.spec') && !isElsewhere(path) && !given.has(path));
    expect(missing).toEqual([]);
  });

  test('bounds every string, number, list and map, so that rules have a cost', () => {
    expect(fields.flatMap(([path, schema]) => (unbounded(schema) ? [`${path}: ${unbounded(schema)}`] : []))).toEqual(
      [],
    );
  });

  test('has no keyword that structural schemas refuse', () => {
    const known = new Set([
      ...[
        'description',
        'type',
        'format',
        'properties',
        'required',
        'items',
        'additionalProperties',
        'enum',
        'default',
      ],
      ...[
        'minimum',
        'maximum',
        'minLength',
        'maxLength',
        'pattern',
        'minItems',
        'maxItems',
        'minProperties',
        'maxProperties',
      ],
      ...['anyOf', 'x-kubernetes-validations', 'x-kubernetes-int-or-string', 'x-kubernetes-list-type'],
      'x-kubernetes-list-map-keys',
    ]);
    expect([...new Set(fields.flatMap(([, schema]) => Object.keys(schema)))].filter((key) => !known.has(key))).toEqual(
      [],
    );
  });

  test('requires only fields that exist and have no default', () => {
    for (const [path, schema] of fields) {
      for (const name of (schema['required'] ?? []) as string[]) {
        expect({ path, name, field: schema.properties?.[name] }).toMatchObject({ field: {} });
        expect({ path, name, byDefault: schema.properties?.[name]?.['default'] }).toEqual({
          path,
          name,
          byDefault: undefined,
        });
      }
    }
  });

  test('shows users no regular expression: messages say in words what a field accepts', () => {
    const bare = fields.filter(([path, { pattern }]) => path.includes('.spec') && pattern !== undefined);
    expect(bare.map(([path]) => path)).toEqual([]);
  });

  test('has rules whose messages name a field', () => {
    const rules = kinds
      .flatMap((kind) => [...walk(schemaOf(kind), kind.kind)])
      .flatMap(([, schema]) => (schema['x-kubernetes-validations'] ?? []) as { rule: string; message: string }[]);
    expect(rules.length).toBeGreaterThan(20);
    expect(rules.filter(({ message }) => !/^(spec|metadata\.name)\b/.test(message))).toEqual([]);
  });

  test('of a cluster inside a restore holds no transition rule: the restore itself is immutable', () => {
    const inside = fields.filter(([path]) => path.startsWith('RaftRestore.spec.target.newCluster'));
    expect(inside.length).toBeGreaterThan(50);
    expect(JSON.stringify(inside.map(([, schema]) => schema['x-kubernetes-validations'] ?? []))).not.toContain(
      'oldSelf',
    );
  });

  test('is served in one category, under short names that differ from each other and from those of Kubernetes', () => {
    const names = kinds.flatMap(({ plural, singular, shortNames }) => [plural, singular, ...shortNames]);
    expect(new Set(names).size).toBe(names.length);
    const taken = [
      'rs',
      'rc',
      'po',
      'svc',
      'cm',
      'ns',
      'no',
      'ev',
      'ep',
      'pv',
      'pvc',
      'sts',
      'deploy',
      'ds',
      'cj',
      'sa',
      'pdb',
    ];
    expect(names.filter((name) => taken.includes(name))).toEqual([]);
  });
});

describe('the generated YAML', () => {
  test('means the same to parsers of YAML 1.1 and 1.2', () => {
    for (const kind of kinds) {
      const definition = customResourceDefinition(kind);
      const plain: unknown = JSON.parse(JSON.stringify(definition));
      for (const version of ['1.1', '1.2'] as const) expect(parse(yamlOf(definition), { version })).toEqual(plain);
    }
    const spelled = yamlOf({ ...customResourceDefinition(raftCluster), spec: { yes: 'no', on: 'off' } });
    expect(parse(spelled, { version: '1.1' })).toMatchObject({ spec: { yes: 'no', on: 'off' } });
  });

  test('equals the files in crds/ and in the chart: else run `make generate`', async () => {
    const folders = generatedFiles(join(root, 'crds'), join(root, 'charts', 'raftsman'));
    expect(await generate(folders, { write: false })).toEqual([]);
  });
});

describe('generation', () => {
  let folder: string;
  beforeAll(() => {
    folder = newFolder();
  });

  test('adds, corrects and removes files as needed, and then has nothing to do', async () => {
    const crds = join(folder, 'crds');
    const chart = join(folder, 'chart');
    const folders = generatedFiles(crds, chart);
    expect(await generate(folders, { write: false })).toHaveLength(2 * kinds.length);
    expect(readdirSync(folder)).toEqual([]);
    await generate(folders, { write: true });
    expect(await generate(folders, { write: false })).toEqual([]);

    const cluster = join(crds, 'raftclusters.raftsman.dev.yaml');
    writeFileSync(cluster, 'edited by hand\n');
    writeFileSync(join(crds, 'raftthings.raftsman.dev.yaml'), 'a kind that is gone\n');
    expect(await generate(folders, { write: false })).toEqual([cluster, join(crds, 'raftthings.raftsman.dev.yaml')]);
    await generate(folders, { write: true });
    expect(await generate(folders, { write: false })).toEqual([]);
    expect(readdirSync(crds)).toHaveLength(kinds.length);
  });

  test('tells Helm to keep the CRDs when the chart is uninstalled, and Argo CD and Flux neither to prune nor to delete them', () => {
    const copy = readFileSync(join(root, 'charts/raftsman/files/crds/raftclusters.raftsman.dev.yaml'), 'utf8');
    const extent = expect.stringMatching(/^\d+$/);
    const stays = {
      'kustomize.toolkit.fluxcd.io/prune': 'disabled',
      'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
      'raftsman.dev/extent': extent,
    };
    expect(parse(copy).metadata.annotations).toEqual({ ...stays, 'helm.sh/resource-policy': 'keep' });
    const plain = readFileSync(join(root, 'crds/raftclusters.raftsman.dev.yaml'), 'utf8');
    expect(parse(plain).metadata.annotations).toEqual(stays);
  });
});

import { expect, test } from '@jest/globals';
import { type Crd, formatApiPage } from '../../../hack/generate/api-page.ts';
import type { Schema } from '../../../hack/generate/json-schema.ts';
import { customResourceDefinition } from '../../../src/api/crd.ts';
import { kinds } from '../../../src/api/kinds.ts';

const object = (properties: Record<string, Schema>, more: Schema = {}): Schema => ({
  type: 'object',
  properties,
  ...more,
});
const crd = (kind: string, spec: Schema): Crd => ({
  spec: {
    group: 'raftsman.dev',
    names: { kind, plural: 'things', shortNames: [] },
    versions: [{ name: 'v1', schema: { openAPIV3Schema: object({ spec, status: object({}) }) } }],
  },
});
const rowsOf = (...crds: Crd[]) => formatApiPage(crds).match(/^\| `(spec|status)\..*/gm);

test.each<[string, Schema, string]>([
  [
    'a default is said once',
    { type: 'integer', default: 3, minimum: 0, maximum: 9, description: 'Members. Default: 3.' },
    'integer | `3` | 0 to 9 | Members.',
  ],
  ['false is a default too', { type: 'boolean', default: false }, 'boolean | `false` |  | '],
  [
    'a maximum that only JavaScript needs is left out',
    { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER },
    'integer |  | at least 1 | ',
  ],
  ['an enum is its words', { type: 'string', enum: ['A', 'B'] }, '`A`, `B` |  |  | '],
  [
    'a list has its own bounds, and the bounds and rules of its entries',
    {
      type: 'array',
      maxItems: 4,
      items: { type: 'string', minLength: 1, 'x-kubernetes-validations': [{ message: 'spec.x must be names' }] },
    },
    'list of string |  | at most 4 entries<br>each not empty<br>must be names | ',
  ],
  [
    'text stays text',
    { type: 'string', pattern: '^a|b$', description: 'Such as <cluster>-ca | *.example.com\nor AWS_KEY.' },
    'string |  | matches `^a\\|b$` | Such as \\<cluster>-ca \\| \\*.example.com or AWS_KEY.',
  ],
])('%s', (_, field, cells) => {
  expect(rowsOf(crd('A', object({ x: field })))).toEqual([`| \`spec.x\` | ${cells} |`]);
});

test('an object with the same fields refers to the first, and one that differs is listed', () => {
  const [text, number] = [object({ y: { type: 'string' } }, { required: ['y'] }), object({ y: { type: 'integer' } })];
  expect(
    rowsOf(crd('A', object({ x: text })), crd('B', object({ same: text, other: { type: 'array', items: number } }))),
  ).toEqual([
    '| `spec.x` | object |  |  |  |',
    '| `spec.x.y` | string | required |  |  |',
    '| `spec.same` | object |  |  | Same fields as `spec.x` in [A spec](#a-spec). |',
    '| `spec.other` | list of object |  |  |  |',
    '| `spec.other[].y` | integer |  |  |  |',
  ]);
});

test('every field of a spec has a row, or is below a row that says where it is described', () => {
  const crds = kinds.map((kind) => customResourceDefinition(kind) as unknown as Crd);
  const page = formatApiPage(crds);
  const findMissing = (schema: Schema, path: string, section: string): string[] =>
    Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
      const row = section.split('\n').find((line) => line.startsWith(`| \`${path}.${name}\` |`));
      if (row === undefined) return [`${path}.${name}`];
      if (/\]\((#|https:\/\/kubernetes\.io)/.test(row)) return [];
      return findMissing(field.items ?? field, `${path}.${name}${field.items ? '[]' : ''}`, section);
    });
  for (const { spec } of crds) {
    const section = page.split(/^## /m).find((text) => text.startsWith(`${spec.names.kind}\n`))!;
    const { properties } = spec.versions[0]!.schema.openAPIV3Schema;
    expect(findMissing(properties!['spec']!, 'spec', section)).toEqual([]);
  }
  expect(page.match(/podTemplate\.nodeSelector` \|/g)).toHaveLength(1);
  expect(page).toContain('#toleration-v1-core');
  expect(page).not.toContain('tolerations[]');
});

import { expect, test } from '@jest/globals';
import type { Schema } from '../../../hack/generate/json-schema.ts';
import { formatValuesTable } from '../../../hack/generate/values-page.ts';

const schema: Schema = {
  properties: {
    global: { type: 'object', description: 'Of the parent.' },
    image: { properties: { tag: { $ref: '#/$defs/text' }, policy: { enum: ['Always', null] } } },
    workers: { type: ['integer', 'null'], minimum: 1, maximum: 64 },
    resources: { type: 'object' },
  },
  $defs: { text: { type: ['string', 'null'] } },
};
const values = `# The image.
image:
  # The tag.
  tag: ""
  # When to
  # pull.
  policy: Always

# How many.
workers: 4
# Limits.
resources:
  limits: {cpu: 1}
`;

test('each value has its type, its default and the comment above it', () => {
  expect(formatValuesTable(values, schema).match(/^\| `.*/gm)).toEqual([
    '| `image` |  |  | The image. |',
    '| `image.tag` | string | `""` | The tag. |',
    '| `image.policy` | `Always` | `Always` | When to pull. |',
    '| `workers` | integer, 1 to 64 | `4` | How many. |',
    '| `resources` | object | `{"limits":{"cpu":1}}` | Limits. |',
    '| `global` | object |  | Of the parent. |',
  ]);
});

test.each([
  ['image.tag has no comment', values.replace('  # The tag.\n', '')],
  ['resources has no comment', values.replace('# Limits.\n', '')],
  ['workers has no comment', values.replace('# How many.\nworkers: 4\n', '')],
  ['extra is in values.yaml, but not in values.schema.json', `${values}# More.\nextra: 1\n`],
])('it fails if %s', (message, text) => {
  expect(() => formatValuesTable(text, schema)).toThrow(message);
});

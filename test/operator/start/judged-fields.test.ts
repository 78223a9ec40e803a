/**
 * Compares the lists of plain and guarded fields with the schemas. `authors.integration.test.ts` proves them against
 * the chart.
 */
import { describe, expect, test } from '@jest/globals';
import { type Fields, judged, listPaths } from './judged-fields.ts';

function listFields({ properties = {}, items }: Fields, before = ''): string[] {
  if (items) return listFields(items, before);
  return Object.entries(properties).flatMap(([name, field]) => [
    before + name,
    ...listFields(field, `${before}${name}.`),
  ]);
}

describe.each(judged)('in $root of a $kind', ({ schema, plain, guarded }) => {
  const fields = listFields(schema);
  const listed = [...listPaths(plain), ...Object.keys(guarded)];

  test('every field is listed in judged-fields.ts, as plain or as guarded', () => {
    const isInGuarded = (field: string) => Object.keys(guarded).some((path) => field.startsWith(`${path}.`));
    expect(fields.filter((field) => !listed.includes(field) && !isInGuarded(field))).toEqual([]);
  });

  test('every listed field exists, and the example of a guarded field sets it', () => {
    expect(listed.filter((path) => !fields.includes(path))).toEqual([]);
    for (const [path, example] of Object.entries(guarded)) expect(listPaths(example)).toContain(path);
  });
});

/** The chart's values: defaults and comments from values.yaml, types and bounds from values.schema.json. */
import { isMap, parseDocument, type Scalar, type YAMLMap } from 'yaml';
import { describeBounds, describeType, type Schema } from './json-schema.ts';
import { escapeText, formatCode, formatPage, formatTable } from './markdown.ts';

/** Throws if a value has no description, or if the schema does not know it. */
export function formatValuesTable(valuesYaml: string, root: Schema): string {
  const document = parseDocument(valuesYaml);
  const problems: string[] = [];
  const resolve = ({ $ref, ...own }: Schema): Schema => ({ ...root.$defs?.[$ref?.split('/').at(-1) ?? ''], ...own });

  const listValues = (map: YAMLMap, parent: Schema, prefix: string): string[][] => {
    const names = map.items.map(({ key }) => String(key));
    // Values without a default, such as Helm's `global`, are only in the schema.
    return [...new Set([...names, ...Object.keys(parent.properties!)])].flatMap((name, index) => {
      const [path, pair] = [prefix + name, map.items[index]];
      if (!Object.hasOwn(parent.properties!, name)) {
        problems.push(`${path} is in values.yaml, but not in values.schema.json`);
        return [];
      }
      const schema = resolve(parent.properties![name]!);
      // The parser gives the comment above a map's first key to the map.
      const comment = (pair?.key as Scalar | undefined)?.commentBefore ?? (index === 0 ? map.commentBefore : undefined);
      const description = escapeText((comment ?? schema.description ?? '').trim());
      if (schema.properties && isMap(pair?.value) && pair.value.items.length > 0) {
        const group = description === '' ? [] : [[formatCode(path), '', '', description]];
        return [...group, ...listValues(pair.value, schema, `${path}.`)];
      }
      if (description === '') problems.push(`${path} has no comment above it in values.yaml`);
      const type = [describeType(schema), ...describeBounds(schema)].join(', ');
      return [[formatCode(path), type, pair ? formatCode(JSON.parse(JSON.stringify(pair.value))) : '', description]];
    });
  };

  const rows = listValues(document.contents as YAMLMap, root, '');
  if (problems.length > 0) throw new Error(problems.map((problem) => `the chart's value ${problem}`).join('\n'));
  return formatTable(['value', 'type', 'default', 'description'], rows);
}

export const formatValuesPage = (table: string): string =>
  formatPage('values.yaml and values.schema.json in charts/raftsman', [
    '# Chart values',
    `Give these to Helm with \`--set\` or \`--values\` when you [install](../start/install.md) the operator. Helm rejects unknown values.
Set a value to \`null\` to remove its default.`,
    table,
  ]);

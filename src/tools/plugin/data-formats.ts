/** What `--output` prints for programs. */
import { escapeUnprintable, formatYaml } from '../../archives/kubernetes/object-yaml.ts';

export const dataFormats = ['json', 'yaml'] as const;
export type DataFormat = (typeof dataFormats)[number];

export function formatData(value: unknown, format: DataFormat): string {
  const json = JSON.stringify(value, null, 2);
  return format === 'json' ? escapeUnprintable(json) : formatYaml(JSON.parse(json), { keepsOrder: true }).slice(0, -1);
}

/** One value of a stream: a line of JSON, or a document of YAML. */
export const formatItem = (value: unknown, format: DataFormat): string =>
  format === 'json' ? escapeUnprintable(JSON.stringify(value)) : `---\n${formatData(value, format)}`;

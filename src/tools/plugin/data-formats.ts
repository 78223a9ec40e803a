/** What `--output` prints for programs. */
import { Document, visit } from 'yaml';

export const dataFormats = ['json', 'yaml'] as const;
export type DataFormat = (typeof dataFormats)[number];

/** Neither JSON nor the library escapes these. They would steer a terminal, or end a line of YAML 1.1. */
const UNSAFE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
const escapeUnsafe = (text: string) =>
  text.replace(UNSAFE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

export function formatData(value: unknown, format: DataFormat): string {
  const json = JSON.stringify(value, null, 2);
  if (format === 'json') return escapeUnsafe(json);
  // kubectl reads YAML 1.1, in which a name such as `no` is no text unless it is quoted. It reads `0o17` as 1.2 does.
  const document = new Document(JSON.parse(json), { version: '1.1', compat: 'core' });
  visit(document, {
    Scalar(_, scalar) {
      if (String(scalar.value).search(UNSAFE) >= 0) scalar.type = 'QUOTE_DOUBLE';
    },
  });
  return escapeUnsafe(document.toString({ lineWidth: 0, blockQuote: false }).replace(/\n$/, ''));
}

/** One value of a stream: a line of JSON, or a document of YAML. */
export const formatItem = (value: unknown, format: DataFormat): string =>
  format === 'json' ? escapeUnsafe(JSON.stringify(value)) : `---\n${formatData(value, format)}`;

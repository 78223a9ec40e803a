/** Writes an object as YAML that looks like kubectl's, and that kubectl reads back unchanged. Pure. */
import { Document, isScalar, type Pair, visit } from 'yaml';

/** Go's YAML refuses these characters, or takes them for the end of a line. The library would write some of them as they are. */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Go's YAML takes more words for numbers than either version of YAML does: `0X1F`, `0o_7`, `1_e3`. */
const numberInGo = /^[-+]?(0x[\da-f]+|0o[0-7]+|0b[-+]?[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i;
/** Go's YAML also takes a time with one digit for its minutes or seconds. */
const timeInGo = /^\d{4}-\d\d?-\d\d?([Tt ]|$)/;

function needsQuotes(text: string): boolean {
  if (text.search(unprintable) >= 0 || text === '<<' || text === '=') return true;
  // A block has no safe way to begin with blanks, or to end with a line of them.
  if (text.includes('\n')) return /^\s|\n[ \t]+\n*$/.test(text);
  return text.includes('\t') || timeInGo.test(text) || numberInGo.test(text.replaceAll('_', ''));
}

const nameOf = ({ key }: Pair) => String(isScalar(key) ? key.value : key);

/** YAML 1.1, as kubectl reads it: `on` and `0123` keep their type. Names are sorted, and long lines are not folded. */
export function formatYaml(object: unknown): string {
  const document = new Document(object, {
    schema: 'yaml-1.1',
    compat: 'core',
    aliasDuplicateObjects: false,
    sortMapEntries: (a, b) => (nameOf(a) < nameOf(b) ? -1 : 1),
  });
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  return document
    .toString({ indentSeq: false, lineWidth: 0, doubleQuotedAsJSON: true, blockQuote: 'literal' })
    .replace(unprintable, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

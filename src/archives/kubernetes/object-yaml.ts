/** Writes an object as YAML that looks like kubectl's, and that kubectl reads back unchanged. */
import { Document, visit } from 'yaml';

/**
 * Go's YAML refuses these characters, or takes them for the end of a line. The library would write some of them as they
 * are.
 */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** For quoted text of YAML, and for JSON, which leaves them as they are although some would steer a terminal. */
export const escapeUnprintable = (text: string): string =>
  text.replace(unprintable, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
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

interface YamlOptions {
  /** Every text with several lines is a block, also where YAML cannot have it so. Only for people. */
  readonly splitsLines?: boolean;
  /** Names stay in their order. Otherwise they are sorted, as kubectl does. */
  readonly keepsOrder?: boolean;
}

/**
 * YAML 1.1, as kubectl reads it: `on` and `0123` keep their type. Long lines are not folded.
 * Maps and lists are indented here, since the library takes ten times as long for them.
 */
export const formatYaml = (value: unknown, options: YamlOptions = {}): string => `${formatNode(value, '', options)}\n`;

/** `indent`: of all lines but the first. */
function formatNode(value: unknown, indent: string, options: YamlOptions): string {
  const inner = `${indent}  `;
  if (Array.isArray(value))
    return value.map((item) => `- ${formatNode(item ?? null, inner, options)}`).join(`\n${indent}`) || '[]';
  if (typeof value !== 'object' || value === null) return indented(formatScalar(value, options), indent);
  const lines = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (options.keepsOrder ? 0 : a < b ? -1 : 1))
    .map(([name, field]) => {
      const own = Array.isArray(field) ? indent : inner;
      const text = formatNode(field, own, options);
      const isNested = typeof field === 'object' && field !== null && text !== '[]' && text !== '{}';
      return `${indented(formatName(name), indent)}${isNested ? `\n${own}` : ' '}${text}`;
    });
  return lines.join(`\n${indent}`) || '{}';
}

const indented = (text: string, indent: string): string => text.replace(/\n(?=[^\n])/g, `\n${indent}`);

/** No version of YAML takes a word with one of these signs in it for a number, a time or a switch. */
const surelyPlain = /^[a-z][a-z\d]*[-./][\w./-]*\w$/i;

function formatScalar(value: unknown, { splitsLines }: YamlOptions): string {
  if (typeof value !== 'string') return Number.isSafeInteger(value) ? `${value}` : formatItem(value);
  if (splitsLines && value.includes('\n')) return `|${value.endsWith('\n') ? '' : '-'}\n${value.replace(/\n$/, '')}`;
  return surelyPlain.test(value) && !needsQuotes(value) ? value : formatItem(value);
}

/** Most words of a list come in each of its objects. */
function remembering<T>(format: (value: T) => string): (value: T) => string {
  const known = new Map<T, string>();
  return (value) => {
    const text = known.get(value) ?? format(value);
    if (known.size >= 10_000) known.clear();
    if (text.length <= 200) known.set(value, text);
    return text;
  };
}

const formatItem = remembering((value: unknown) => formatByLibrary([value]).slice(2, -1).replaceAll('\n  ', '\n'));
/** With its colon. */
const formatName = remembering((name: string) => formatByLibrary({ [name]: 0 }).slice(0, -' 0\n'.length));

function formatByLibrary(content: unknown): string {
  const document = new Document(content, { schema: 'yaml-1.1', compat: 'core' });
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = 'QUOTE_DOUBLE';
    },
  });
  return escapeUnprintable(document.toString({ lineWidth: 0, doubleQuotedAsJSON: true, blockQuote: 'literal' }));
}

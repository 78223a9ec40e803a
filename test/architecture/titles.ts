/** Reads the titles of tests from the syntax tree of their sources, without running them. */
import swc from '@swc/core';

/** A test in its source. Computed parts of its titles are replaced by `…`. */
export interface Title {
  /** The titles of the enclosing describes, from the outside in. */
  readonly within: readonly string[];
  readonly title: string;
}

type Node = Readonly<Record<string, unknown>> & { readonly type: string };

const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && typeof (value as { type?: unknown }).type === 'string';

const hole = '…';

/** The text of a literal, a template, or a sum of them. Null for other expressions. */
function textOf(node: unknown): string | null {
  if (!isNode(node)) return null;
  switch (node.type) {
    case 'StringLiteral':
      return node['value'] as string;
    case 'TemplateLiteral':
      return (node['quasis'] as { cooked: string }[]).map(({ cooked }) => cooked).join(hole);
    case 'BinaryExpression': {
      const [left, right] = [textOf(node['left']), textOf(node['right'])];
      return left === null && right === null ? null : `${left ?? hole}${right ?? hole}`;
    }
    case 'ParenthesisExpression':
    case 'TsConstAssertion':
    case 'TsAsExpression':
    case 'TsSatisfiesExpression':
      return textOf(node['expression']);
    default:
      return null;
  }
}

interface Registration {
  readonly kind: 'test' | 'describe';
  readonly skipped: boolean;
  /** The table of an `each`. */
  readonly table?: unknown;
}

/** What a call registers: `test`, `describe.only`, `test.concurrent`, `test.each(rows)`, `test.skip.each(rows)`. */
function registration(callee: unknown): Registration | null {
  if (!isNode(callee)) return null;
  switch (callee.type) {
    case 'Identifier': {
      const name = callee['value'];
      if (name === 'test' || name === 'it') return { kind: 'test', skipped: false };
      return name === 'describe' ? { kind: 'describe', skipped: false } : null;
    }
    case 'MemberExpression': {
      const inner = registration(callee['object']);
      const modifier = (callee['property'] as { value?: unknown }).value;
      if (inner === null) return null;
      if (modifier === 'skip' || modifier === 'todo') return { ...inner, skipped: true };
      return ['each', 'only', 'concurrent'].includes(String(modifier)) ? inner : null;
    }
    case 'CallExpression': {
      const inner = registration(callee['callee']);
      const each = callee['callee'] as Node;
      if (inner === null || each.type !== 'MemberExpression') return null;
      return { ...inner, table: (callee['arguments'] as { expression: unknown }[])[0]?.expression };
    }
    default:
      return null;
  }
}

function elements(node: unknown): readonly unknown[] | null {
  if (!isNode(node)) return null;
  if (node.type === 'ArrayExpression') {
    return (node['elements'] as ({ expression: unknown } | null)[]).map((element) => element?.expression);
  }
  return 'expression' in node && node.type !== 'CallExpression' ? elements(node['expression']) : null;
}

/**
 * `%s` at the start of a title is replaced by the first cell of each row. If that is a literal, each row has a title of
 * its own.
 */
function perRow(title: string, table: unknown): readonly string[] {
  const rows = title.startsWith('%s') ? elements(table) : null;
  if (rows === null) return [title];
  return rows.map((row) => (textOf(row) ?? textOf(elements(row)?.[0]) ?? hole) + title.slice(2));
}

/** The titles of all tests in a TypeScript source, in order. Skipped tests are left out, since they prove nothing. */
export function titlesIn(source: string): readonly Title[] {
  const found: Title[] = [];

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
  const visit = (value: unknown, within: readonly string[]): void => {
    if (Array.isArray(value)) {
      for (const item of value) visit(item, within);
    } else if (typeof value === 'object' && value !== null) {
      const call = isNode(value) && value.type === 'CallExpression' ? value : null;
      const registered = call === null ? null : registration(call['callee']);
      const [first, ...rest] = registered ? (call!['arguments'] as { expression: unknown }[]) : [];
      const title = textOf(first?.expression);
      if (registered === null || title === null) {
        for (const child of Object.values(value)) visit(child, within);
        return;
      }
      if (registered.skipped) return;
      for (const each of perRow(title, registered.table)) {
        if (registered.kind === 'test') found.push({ within, title: each });
        else visit(rest, [...within, each]);
      }
    }
  };

  visit(swc.parseSync(source, { syntax: 'typescript', target: 'es2024' }).body, []);
  return found;
}

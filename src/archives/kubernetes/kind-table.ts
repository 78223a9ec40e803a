/**
 * Reads the generated table of Kubernetes' built-in kinds. A message is one text there, and is parsed when it is first
 * needed. Each of its fields is `NUMBER NAME TYPE [OMITTED]`.
 */
import { kinds, messages, unserved, versions } from './gen/kinds.ts';

export interface TableField {
  readonly number: number;
  /** In JSON. Undefined if its fields belong to the message around it. */
  readonly name: string | undefined;
  /**
   * A scalar or the name of a message, after any of: `*` a pointer, `[]` a list, `{}` a map, `|` a message whose JSON
   * is that of one of its fields.
   */
  readonly type: string;
  /** Go's `omitempty` and `omitzero`. */
  readonly omitted: 'empty' | 'zero' | undefined;
}

/** The minor versions of Kubernetes that the table covers. */
export const coveredVersions: { readonly oldest: string; readonly newest: string } = versions;

export const metadataMessage = 'meta/v1.ObjectMeta';

export const findMessageOfKind = (apiVersion: string, kind: string): string | undefined =>
  kinds[`${apiVersion} ${kind}`];

/** Whether all covered versions of Kubernetes have stopped serving this kind in this version. */
export const isUnserved = (apiVersion: string, kind: string): boolean => unserved.includes(`${apiVersion} ${kind}`);

const parsed = new Map<string, readonly TableField[]>();

export function listFields(message: string): readonly TableField[] {
  let fields = parsed.get(message);
  if (fields === undefined) {
    fields = messages[message]!.split(',').filter(Boolean).map(parseField);
    parsed.set(message, fields);
  }
  return fields;
}

function parseField(text: string): TableField {
  const [number, name, type, omitted] = text.split(' ') as [string, string, string, TableField['omitted']];
  return { number: Number(number), name: name === '-' ? undefined : name, type, omitted };
}

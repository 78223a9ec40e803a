/** What an object gets from `spec.inheritedMetadata` of its cluster and its store. */
import type { InheritedMetadata } from '../../../api/inherited-metadata.ts';
import { type RaftRestore, storeNameIn, targetName } from '../../../api/restore.ts';
import type { KubeObject } from '../../../kube/objects.ts';
import { CHANGES, CLUSTER, INHERITED, type Labels, STORE } from '../labels.ts';

export interface Marks {
  readonly labels?: Labels | undefined;
  readonly annotations?: Labels | undefined;
}

/** The spec of a cluster or of a store. */
export type Ancestor = { readonly inheritedMetadata?: InheritedMetadata | undefined } | undefined;

const FIELDS = ['labels', 'annotations'] as const;

/** A later one wins, so a store comes after its cluster, as for `podTemplate`. Undefined if they hand down nothing. */
export function mergeInherited(...ancestors: readonly Ancestor[]): InheritedMetadata | undefined {
  const merged = FIELDS.flatMap((field) => {
    const entries = ancestors.flatMap((ancestor) => Object.entries(ancestor?.inheritedMetadata?.[field] ?? {}));
    return entries.length === 0 ? [] : [[field, Object.fromEntries(entries)]];
  });
  return merged.length === 0 ? undefined : Object.fromEntries(merged);
}

const listRecorded = ({ annotations }: Marks, field: keyof Marks): string[] =>
  annotations?.[INHERITED[field]]?.split(',') ?? [];

/** The keys and values that these marks have inherited. */
export function readInherited(marks: Marks): InheritedMetadata {
  const pick = (field: keyof Marks) =>
    Object.fromEntries(Object.entries(marks[field] ?? {}).filter(([key]) => listRecorded(marks, field).includes(key)));
  return { labels: pick('labels'), annotations: pick('annotations') };
}

/**
 * The marks with `inherited` in place of what they have inherited before. A key that they have from elsewhere, such as
 * `podTemplate`, stays unless `takesOver`. Returns the very same object if nothing changes.
 */
export function withInherited<M extends Marks>(
  marks: M,
  inherited: InheritedMetadata | undefined,
  takesOver = false,
): M {
  if (inherited === undefined && FIELDS.every((field) => listRecorded(marks, field).length === 0)) return marks;
  const next = {
    labels: new Map(Object.entries(marks.labels ?? {})),
    annotations: new Map(Object.entries(marks.annotations ?? {})),
  };
  for (const field of FIELDS) {
    for (const key of listRecorded(marks, field)) next[field].delete(key);
    const added = Object.entries(inherited?.[field] ?? {}).filter(([key]) => takesOver || !next[field].has(key));
    for (const [key, value] of added) next[field].set(key, value);
    const keys = added.map(([key]) => key).sort();
    if (keys.length > 0) next.annotations.set(INHERITED[field], keys.join());
    else next.annotations.delete(INHERITED[field]);
  }
  const [labels, annotations] = FIELDS.map((field) => Object.fromEntries(next[field]));
  const result = { ...marks, labels, annotations };
  return diffMarks(marks, result) ? result : marks;
}

/** A merge patch from one to the other. Undefined if they are equal. */
export function diffMarks(before: Marks, after: Marks): Record<string, Record<string, string | null>> | undefined {
  const fields = FIELDS.flatMap((field) => {
    const [was, is] = [before, after].map((marks) => new Map(Object.entries(marks[field] ?? {})));
    const changed = [...new Set([...was!.keys(), ...is!.keys()])].filter((key) => was!.get(key) !== is!.get(key));
    return changed.length === 0 ? [] : [[field, Object.fromEntries(changed.map((key) => [key, is!.get(key) ?? null]))]];
  });
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

export interface Ancestry {
  /** For a cluster that a restore creates, and for that restore: the new cluster's spec. */
  readonly own?: Ancestor;
  readonly clusterName?: string | undefined;
  readonly storeName?: string | undefined;
}

/** Whose object it is. The Secret of a RaftClient has neither a cluster nor a store, so it inherits nothing. */
export function readAncestry(object: KubeObject): Ancestry {
  const { labels = {}, annotations = {} } = object.metadata;
  if (object.kind === 'RaftRestore') {
    const { source, target } = (object as RaftRestore).spec;
    const storeName = storeNameIn(source);
    return target.newCluster
      ? { own: target.newCluster.spec, storeName }
      : { clusterName: targetName(object as RaftRestore), storeName };
  }
  const { spec } = object as { readonly spec?: Ancestor & Omit<Ancestry, 'own'> };
  if (object.kind === 'RaftCluster') return { own: spec };
  return {
    clusterName: spec?.clusterName ?? (labels[CLUSTER] || undefined),
    storeName: spec?.storeName ?? annotations[STORE] ?? labels[CHANGES],
  };
}

/**
 * Whether an admission rule has refused an object for its labels or annotations. Gatekeeper, Kyverno and Kubernetes all
 * say "denied".
 */
export const demandsMarks = (refusal: string): boolean => /denied.*(label|annotation)/is.test(refusal);

export const adviseMarks = (field = 'spec.inheritedMetadata'): string =>
  `If a label or an annotation is missing, add it to ${field}`;

/** An object of a cluster needs no `field`. */
export const withMarksCure = (refusal: string, field?: string): string =>
  demandsMarks(refusal) ? `${refusal}. ${adviseMarks(field)}` : refusal;

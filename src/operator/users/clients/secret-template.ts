/**
 * Keeps the labels and annotations of `spec.secretTemplate` on a RaftClient's Secret, and leaves those of others alone.
 */
import type { RaftClient } from '../../../api/client.ts';
import type { KubeObject } from '../../../kube/objects.ts';

/** On the Secret: the keys that came from the template, as in `label:team,annotation:example.org/copy`. */
const TEMPLATE_KEYS = 'raftsman.dev/template-keys';

type Texts = Readonly<Record<string, string>>;
type Marks = Pick<KubeObject['metadata'], 'labels' | 'annotations'>;

/** What the template adds to the Secret, with the record of its keys. */
export function templateMarks({ spec }: RaftClient): { readonly labels: Texts; readonly annotations: Texts } {
  const { labels = {}, annotations = {} } = spec.secretTemplate ?? {};
  const keys = [
    ...Object.keys(labels).map((key) => `label:${key}`),
    ...Object.keys(annotations).map((key) => `annotation:${key}`),
  ];
  return { labels, annotations: { ...annotations, ...(keys.length > 0 && { [TEMPLATE_KEYS]: keys.sort().join() }) } };
}

/** The Secret without what an earlier template has added. */
export function withoutTemplate<T extends KubeObject>(secret: T): T {
  const { labels = {}, annotations: { [TEMPLATE_KEYS]: record = '', ...annotations } = {} } = secret.metadata;
  const added = new Set(record.split(','));
  const others = (kind: string, texts: Texts) =>
    Object.fromEntries(Object.entries(texts).filter(([key]) => !added.has(`${kind}:${key}`)));
  const marks = { labels: others('label', labels), annotations: others('annotation', annotations) };
  return { ...secret, metadata: { ...secret.metadata, ...marks } };
}

/** Whether the Secret has all of the wanted labels and annotations, and none of an earlier template. */
export function hasMarks(there: Marks, wanted: Marks): boolean {
  const has = (part: keyof Marks) =>
    Object.entries(wanted[part] ?? {}).every(([key, value]) => there[part]?.[key] === value);
  return (
    has('labels') && has('annotations') && there.annotations?.[TEMPLATE_KEYS] === wanted.annotations?.[TEMPLATE_KEYS]
  );
}

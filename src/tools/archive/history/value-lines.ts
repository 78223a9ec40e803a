/** A value as the lines that `diff` and `--diff` compare. Secrets are hidden. */
import type { KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { formatYaml } from '../../../archives/kubernetes/object-yaml.ts';
import type { StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import { escapeBytes, escapeControls } from '../change-lines.ts';
import { formatState, hideSecret } from './shown-value.ts';

export interface ComparedValue {
  readonly stored: StoredObject;
  /** Only of a value that is no object. */
  readonly plain: Buffer | undefined;
}

type Reshape = (object: KubernetesObject) => KubernetesObject;

/** The lines of both values. `strip` leaves fields of an object out. A Secret's values that have changed are marked. */
export function formatBothValues(
  before: ComparedValue | undefined,
  after: ComparedValue | undefined,
  strip: Reshape,
): [string[], string[]] {
  const earlier = before?.stored.kind === 'object' ? before.stored.object : undefined;
  return [
    formatLines(before, (object) => strip(hideSecret(object))),
    formatLines(after, (object) => strip(hideSecret(object, earlier))),
  ];
}

function formatLines(value: ComparedValue | undefined, reshape: Reshape): string[] {
  if (value === undefined) return [];
  const { stored, plain } = value;
  if (plain !== undefined) return plain.length === 0 ? [] : escapeBytes(plain).replace(/\n$/, '').split('\n');
  if (stored.kind !== 'object') return [`(${formatState(stored)})`];
  return escapeControls(formatYaml(reshape(stored.object), { splitsLines: true }))
    .trimEnd()
    .split('\n');
}

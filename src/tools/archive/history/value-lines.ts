/** A value as the lines that `diff` and `--diff` compare. Secrets are hidden. Pure. */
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

/** `strip` leaves fields of an object out. `earlier`: a Secret's values that differ from these are marked. */
export function formatValueLines(
  value: ComparedValue | undefined,
  strip: (object: KubernetesObject) => KubernetesObject,
  earlier?: ComparedValue,
): string[] {
  if (value === undefined) return [];
  const { stored, plain } = value;
  if (plain !== undefined) return plain.length === 0 ? [] : escapeBytes(plain).replace(/\n$/, '').split('\n');
  if (stored.kind !== 'object') return [`(${formatState(stored)})`];
  const hidden = hideSecret(stored.object, earlier?.stored.kind === 'object' ? earlier.stored.object : undefined);
  return escapeControls(formatYaml(strip(hidden)))
    .trimEnd()
    .split('\n');
}

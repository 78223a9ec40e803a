/**
 * Finds the upgrade of Helm that has made a change. Helm keeps each revision of a release in a Secret, whose labels
 * tell its state.
 */
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import { mapKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import type { ObjectChange } from './undo-patch.ts';

/** In the key of each of those Secrets. */
export const RELEASE_MARK = '/sh.helm.release.v1.';

export interface HelmRelease {
  readonly name: string;
  readonly namespace: string;
  /** The one that was deployed before the change. Undefined if that is not known, or Helm has deleted it. */
  readonly revision: number | undefined;
  /** False for a change without an author. A release that is stuck stays pending while others change its objects. */
  readonly isCertain: boolean;
}

/**
 * Undefined unless Helm has made the change. `prefix`: of the object's Kubernetes. `at`: the revision of the change.
 */
export async function findHelmRelease(
  history: ChangeHistory,
  { prefix, at }: { readonly prefix: string; readonly at: number },
  { after, author }: Pick<ObjectChange, 'after' | 'author'>,
  signal: AbortSignal,
): Promise<HelmRelease | undefined> {
  const { annotations = {} } = after.object.metadata;
  const [name, namespace] = ['name', 'namespace'].map((part) => annotations[`meta.helm.sh/release-${part}`]);
  if (!name || !namespace || (author ?? 'helm') !== 'helm') return undefined;
  const beginning = `${prefix}secrets/${namespace}${RELEASE_MARK}${name}.v`;
  const isOfRelease = (key: string) => key.startsWith(beginning) && /^\d+$/.test(key.slice(beginning.length));
  const readRecords = (revision: number) =>
    mapKeysAt(
      history,
      revision,
      isOfRelease,
      ({ key, version }, read) => ({ number: Number(key.slice(beginning.length)), version, state: readState(read()) }),
      signal,
    );
  const then = [...(await readRecords(at)).values()].sort((a, b) => b.number - a.number);
  const [newest] = then;
  // Helm creates the Secret before its first change, and writes it again after its last. That shows without the keys
  // too.
  const isUnderway = newest?.state === undefined ? newest?.version === 1 : newest.state.startsWith('pending-');
  // A change that only removes fields has no author.
  if (author === undefined && !isUnderway) return undefined;
  const kept = await readRecords(history.newest);
  const [deployed, another] = then.filter(({ number, state }) => state === 'deployed' && kept.has(beginning + number));
  const revision = isUnderway && another === undefined ? deployed?.number : undefined;
  return { name, namespace, revision, isCertain: author !== undefined };
}

/** Undefined if the Secret is encrypted. */
function readState(value: Buffer): string | undefined {
  const stored = decodeObject(value);
  return stored.kind === 'object' ? (stored.object.metadata.labels?.['status'] ?? '') : undefined;
}

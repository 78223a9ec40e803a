/** Finds the upgrade of Helm that has made a change. Helm keeps each revision of a release in a Secret, whose labels tell its state. */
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
}

/** Undefined unless Helm has made the change. `prefix`: of the object's Kubernetes. `at`: the revision of the change. */
export async function findHelmRelease(
  history: ChangeHistory,
  { prefix, at }: { readonly prefix: string; readonly at: number },
  { after, author }: ObjectChange,
  signal: AbortSignal,
): Promise<HelmRelease | undefined> {
  const { annotations = {} } = after.object.metadata;
  const [name, namespace] = ['name', 'namespace'].map((part) => annotations[`meta.helm.sh/release-${part}`]);
  if (!name || !namespace || (author ?? 'helm') !== 'helm') return undefined;
  const beginning = `${prefix}secrets/${namespace}${RELEASE_MARK}${name}.v`;
  const isOfRelease = (key: string) => key.startsWith(beginning) && /^\d+$/.test(key.slice(beginning.length));
  const readStates = (revision: number) =>
    mapKeysAt(history, revision, isOfRelease, (_, read) => readState(read()), signal);
  const then = [...(await readStates(at))];
  // A change that only removes fields has no author.
  const isUnderway = then.some(([, state]) => state.startsWith('pending-'));
  if (author === undefined && !isUnderway) return undefined;
  const kept = await readStates(history.newest);
  const [deployed, another] = then.filter(([key, state]) => state === 'deployed' && kept.has(key));
  const isKnown = isUnderway && deployed !== undefined && another === undefined;
  return { name, namespace, revision: isKnown ? Number(deployed[0].slice(beginning.length)) : undefined };
}

/** Empty if the Secret is encrypted. */
function readState(value: Buffer): string {
  const stored = decodeObject(value);
  return (stored.kind === 'object' && stored.object.metadata.labels?.['status']) || '';
}

/**
 * Tells from the typed words alone which keys a question can be about. The history that would tell exactly is not read
 * yet.
 */
import { crdResource, isLandmarkKey, usualPrefixes } from '../../../archives/kubernetes/object-keys.ts';
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { TypedSelection } from '../history-flags.ts';
import { isRecordKey } from './helm-release.ts';

/** Kubernetes writes and deletes these all day, and none of them comes back. */
export const passingResources = [
  ...['events', 'leases', 'masterleases', 'pods', 'services/endpoints', 'endpointslices'],
  ...['ipaddresses', 'volumeattachments', 'minions'],
];
const passingBeginnings = usualPrefixes.flatMap((prefix) => passingResources.map((name) => `${prefix}${name}/`));

export const toLatin1 = (text: string): string => Buffer.from(text).toString('latin1');

/** Passes all that is selected, and what tells of a Kubernetes and its kinds. Undefined if any key may be meant. */
export function toNameFilter(typed: TypedSelection): IsWanted | undefined {
  const isSelected = guessSelected(typed);
  return isSelected && ((key) => isSelected(key) || isLandmarkKey(key) || key.includes(crdResource));
}

/** The same, with what an undo reads: Helm's records, and for objects all that may be in their release. */
export function toKeyFilter(typed: TypedSelection): IsWanted | undefined {
  const isNamed = toNameFilter(typed);
  if (typed.prefix || typed.words.some((word) => word.startsWith('/')))
    return isNamed && ((key) => isNamed(key) || isRecordKey(key));
  const isLasting = (key: string) => key.startsWith('/') && !passingBeginnings.some((start) => key.startsWith(start));
  return isNamed && ((key) => isLasting(key) || isNamed(key));
}

function guessSelected({ words: typed, prefix, namespaces }: TypedSelection): IsWanted | undefined {
  if (prefix) {
    const beginning = toLatin1(prefix);
    return (key) => key.startsWith(beginning);
  }
  const words = typed.map(toLatin1);
  // A single word without a slash may be a kind.
  if (words.length > 1 || words[0]?.includes('/')) {
    const endings = words.map((word) => `/${word.slice(word.lastIndexOf('/') + 1)}`);
    return (key) => words.includes(key) || endings.some((ending) => key.endsWith(ending));
  }
  const parts = namespaces.map((namespace) => `/${toLatin1(namespace)}`);
  return parts.length === 0 ? undefined : (key) => parts.some((part) => key.includes(part));
}

/** Suggests keys to a user who has named a folder, half of a name, or a file beside the snapshot. */
import { ArchiveError } from '../../../archives/format/types.ts';
import { isKeyOfFacts } from '../../../archives/stores/archive-facts.ts';
import { type Store, StoreError } from '../../../archives/stores/store.ts';

/** How many keys are looked at. */
const MAX_LISTED = 1000;
/** How many are named: the last ones, since most names contain a time. */
const named = 4;

/** Files that other programs put beside their snapshots, and how the keys of these snapshots begin. */
const beside = [
  // etcd-druid
  [/(^|\/)Incr-[^/]*$/, '$1Full-'],
  // kops
  [/(^|\/)_etcd_backup\.meta$/, '$1etcd.backup'],
  // k3s and RKE2
  [/(^|\/)\.metadata\//, '$1'],
] as const;

/** The error, with the keys that may have been meant, or where to find them. */
export async function withNearKeys(error: unknown, store: Store, key: string, signal: AbortSignal): Promise<unknown> {
  const isMissing = error instanceof StoreError && error.code === 'STORE_KEY_MISSING';
  const withAdvice = (advice: string) => {
    const text = `${(error as Error).message}; ${advice}`;
    return error instanceof ArchiveError
      ? new ArchiveError(error.code, text, { cause: error })
      : new StoreError('STORE_KEY_MISSING', text, { cause: error });
  };
  for (const { beginning, label } of guessMeant(error, isMissing, key)) {
    for (const reading of store.readings(beginning)) {
      // Credentials that may read are not always allowed to list.
      const near = await keysFrom(store, reading, signal).catch(() => []);
      if (near.length === 0) continue;
      const more =
        near.length > named ? ` (${near.length === MAX_LISTED ? 'at least ' : ''}${near.length} in all)` : '';
      return withAdvice(`${label} is ${near.slice(-named).join(', ')}${more}`);
    }
  }
  return isMissing
    ? withAdvice('kubectl get raftsnapshots -o wide shows the keys of archives, as raftsman archive list does')
    : error;
}

interface Meant {
  readonly beginning: string;
  readonly label: string;
}

/** The likeliest first. */
function guessMeant(error: unknown, isMissing: boolean, key: string): readonly Meant[] {
  const folder = key.slice(0, key.lastIndexOf('/') + 1);
  if (isMissing)
    return [
      { beginning: key, label: 'what begins so' },
      ...(folder === '' || folder === key ? [] : [{ beginning: folder, label: `what ${folder} has` }]),
    ];
  if (!(error instanceof ArchiveError) || error.code === 'ARCHIVE_READ_FAILED') return [];
  const [file, snapshot] = beside.find(([name]) => name.test(key)) ?? [];
  return file ? [{ beginning: key.replace(file, snapshot!), label: 'the snapshot beside it' }] : [];
}

async function keysFrom(store: Store, beginning: string, signal: AbortSignal): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of store.list(beginning, { signal })) {
    if (isKeyOfFacts(key)) continue;
    keys.push(key);
    if (keys.length === MAX_LISTED) break;
  }
  return keys.sort();
}

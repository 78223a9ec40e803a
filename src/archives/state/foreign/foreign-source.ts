import { isTaken } from '../../format/check.ts';
import type { ForeignSource } from '../../format/sources/source.ts';
import { openForeignFile } from './foreign-file.ts';

/** The warning about a snapshot without a checksum, which follows the file's name. */
export const unsealed =
  'has no checksum, unlike the files of etcdctl snapshot save: its pages are in order, but a damaged value would not show';

/** A snapshot as `archive convert` reads it. Undefined when there is none. */
export async function openEtcdSource(path: string, signal: AbortSignal): Promise<ForeignSource | undefined> {
  const found = await openForeignFile(path, { signal });
  if (found === undefined) return undefined;
  const { meta, foreign: how } = found.summary;
  const { raftsman: facts, ...rest } = meta;
  const form = how?.form ?? '';
  return {
    path: found.path,
    meta: { ...rest, id: '' },
    engine: facts?.engine ?? 'Etcd',
    convertedFrom: how?.sealed ? form : `${form}, without a checksum`,
    ...(facts !== undefined && isTaken(facts) ? { facts } : {}),
    stateHash: found.stateHash,
    notes: how?.sealed ? [] : [`${found.path} ${unsealed}`],
    state: () => found.state(),
    close: () => found.close(),
  };
}

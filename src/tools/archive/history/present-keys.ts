/** Reads a few named keys or objects from running members, which is far less work for them than a snapshot. */

import pMap from 'p-map';
import { RecordView } from '../../../archives/format/etcd/record-view.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import type { Endpoint, Engine } from '../../../engines/engine.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { KeyValue } from '../../../etcd/gen/kv.ts';
import type { TypedSelection } from '../history-flags.ts';
import { toLatin1, toNameFilter } from './key-filter.ts';
import type { ReadView } from './looking.ts';
import { HistorySelection, narrowTo } from './selection.ts';

/** Each takes a request. */
const MAX_KEYS = 2_000;
const AT_ONCE = 32;
/** Members without a majority answer no read, and still send a snapshot. */
const PATIENCE_MS = 5_000;

/** Runs `ask` with a connection to the members. */
type AskMembers = <T>(ask: (engine: Engine, endpoints: readonly Endpoint[]) => Promise<T>) => Promise<T>;

/** Undefined unless all that is named exists. The snapshot then tells why, as it does after any failure here. */
export async function readPresent(
  askMembers: AskMembers,
  typed: TypedSelection,
  signal: AbortSignal,
): Promise<ReadView | undefined> {
  if (typed.words.length === 0 && !typed.prefix) return undefined;
  try {
    const { revision, keys } = await askMembers((engine, endpoints) => {
      const limits = { signal: AbortSignal.any([signal, AbortSignal.timeout(PATIENCE_MS)]) };
      return readWanted(engine.keys(endpoints, limits), typed);
    });
    const history = toHistory(keys, revision);
    const selected = await new HistorySelection(typed, signal).in(history);
    const isThere = (name: string) => keys.map(({ key }) => key).some(narrowTo(selected, name));
    const isAll = selected.names.length > 0 ? selected.names.every(isThere) : selected.of === 'keys' && keys.length > 0;
    return isAll ? { past: { history, decrypted: history, revision }, selected } : undefined;
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

async function readWanted(live: LiveKeys, { words, prefix = '' }: TypedSelection) {
  const revision = await live.revision();
  const keys: StoredKey[] = [];
  const read = async (key: string) => {
    for await (const stored of live.read({ key }, { revision })) keys.push(stored);
  };
  await pMap(new Set(words.map(toLatin1)), read, { concurrency: AT_ONCE });
  // Only a list of all keys tells where an object is.
  const isWanted = toNameFilter({ words, prefix, namespaces: [] });
  if (keys.length > 0 || isWanted === undefined || words.some((word) => word.startsWith('/')))
    return { revision, keys };
  const names: string[] = [];
  for await (const { key } of live.read({ prefix: toLatin1(prefix) }, { revision, keysOnly: true }))
    if (isWanted(key) && names.push(key) > MAX_KEYS) return { revision, keys };
  await pMap(names, read, { concurrency: AT_ONCE });
  return { revision, keys };
}

/** As if it were compacted at this revision. */
const toHistory = (keys: readonly StoredKey[], revision: number): ChangeHistory => ({
  oldest: revision,
  newest: revision,
  *changes(onChange) {
    const fields = new RecordView();
    for (const { key, hasLease, ...stored } of keys.toSorted((a, b) => a.modRevision - b.modRevision)) {
      const whole = { ...stored, key: Buffer.from(key, 'latin1'), lease: hasLease ? '1' : '0' };
      const record = Buffer.from(KeyValue.encode(whole).finish());
      fields.read(record, 0, record.length);
      onChange(record, fields, stored.modRevision, false, () => stored.value);
      yield;
    }
  },
});

/** Reads a few named keys or objects from running members, which is far less work for them than a snapshot. */

import pMap from 'p-map';
import { RecordView } from '../../../archives/format/etcd/record-view.ts';
import type { IsWanted, StoredKey } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import type { LiveKeys } from '../../../engines/live-keys.ts';
import { KeyValue } from '../../../etcd/gen/kv.ts';
import { askMembers } from '../ask-members.ts';
import type { TypedSelection } from '../history-flags.ts';
import type { MembersNamed } from '../source-flags.ts';
import type { Terminal } from '../terminal.ts';
import { toNameFilter } from './key-filter.ts';
import type { ReadView } from './looking.ts';
import { HistorySelection, narrowTo } from './selection.ts';

/** Each takes a request. */
const MAX_KEYS = 2_000;
const AT_ONCE = 32;
/** Members without a majority answer no read, and still send a snapshot. */
const PATIENCE_MS = 5_000;

/** Undefined unless all that is named exists. The snapshot then tells why, as it does after any failure here. */
export async function readPresent(
  members: MembersNamed,
  typed: TypedSelection,
  env: Terminal['env'],
  signal: AbortSignal,
): Promise<ReadView | undefined> {
  const isWanted = toNameFilter({ words: typed.words, namespaces: [] });
  if (isWanted === undefined) return undefined;
  try {
    const limits = { signal: AbortSignal.any([signal, AbortSignal.timeout(PATIENCE_MS)]) };
    const { revision, keys } = await askMembers(members, env, (engine, endpoints) =>
      readWanted(engine.keys(endpoints, limits), isWanted),
    );
    const history = toHistory(keys, revision);
    const selected = await new HistorySelection(typed, signal).in(history);
    const isThere = (name: string) => keys.map(({ key }) => key).some(narrowTo(selected, name));
    const past = { history, decrypted: history, revision };
    return selected.names.length > 0 && selected.names.every(isThere) ? { past, selected } : undefined;
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

async function readWanted(live: LiveKeys, isWanted: IsWanted) {
  const revision = await live.revision();
  const names: string[] = [];
  for await (const { key } of live.read({ prefix: '' }, { revision, keysOnly: true }))
    if (isWanted(key) && names.push(key) > MAX_KEYS) return { revision, keys: [] };
  const keys: StoredKey[] = [];
  const read = async (key: string) => {
    for await (const stored of live.read({ key }, { revision })) keys.push(stored);
  };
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

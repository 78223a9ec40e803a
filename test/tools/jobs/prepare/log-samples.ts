/** Logs as etcd writes them, in memory. */
import {
  change,
  changeOf,
  encodeMessage,
  entry,
  entryOf,
  LogRecords,
  record,
} from '../../../../src/tools/jobs/prepare/log-records.ts';

export const self = 0xf00d_f00d_f00d_f00dn;
export const metadata = encodeMessage([1, self], [2, 7n]);
export const put = encodeMessage(
  [4, encodeMessage([1, Buffer.from('key')], [2, Buffer.from('value')])],
  [100, encodeMessage([1, 5])],
);

export type Step =
  | { readonly put: number }
  | { readonly add: bigint }
  | { readonly remove: bigint }
  /** A leader of the next term replaces so many entries that were not committed. */
  | { readonly replace: number }
  | { readonly commit: number }
  | { readonly cut: true };

/** What a reader has to find after a record. */
export interface Known {
  readonly file: number;
  /** Where the record ends in its file. */
  readonly at: number;
  readonly index: number;
  readonly term: number;
  readonly commit: number;
  readonly members: readonly bigint[];
}

/** The files of a log with these steps, and what is known after each record. */
export function logOf(steps: readonly Step[]): { readonly files: readonly Buffer[]; readonly known: readonly Known[] } {
  const files: Buffer[] = [];
  const known: Known[] = [];
  let entries: { readonly term: number; readonly add?: bigint; readonly remove?: bigint }[] = [];
  let [term, commit] = [1, 0];
  let records = new LogRecords();
  const add = (kind: number, content?: Uint8Array) => {
    records.add(kind, content);
    const members = new Set<bigint>();
    for (const each of entries) {
      if (each.add !== undefined) members.add(each.add);
      if (each.remove !== undefined) members.delete(each.remove);
    }
    const last = { index: entries.length, term: entries.at(-1)?.term ?? 0 };
    known.push({ file: files.length, at: records.bytes().length, ...last, commit, members: [...members] });
  };
  const addState = () => add(record.state, encodeMessage([1, term], [2, self], [3, commit]));
  const addEntry = (kind: number, data: Uint8Array, more: { readonly add?: bigint; readonly remove?: bigint } = {}) => {
    entries.push({ term, ...more });
    add(record.entry, entryOf(kind, term, entries.length, data));
  };
  const begin = () => {
    add(record.checksum);
    add(record.metadata, metadata);
  };
  begin();
  add(record.snapshot, encodeMessage([1, 0], [2, 0]));
  for (const step of steps) {
    if ('put' in step) addEntry(entry.normal, Buffer.concat([put, encodeMessage([101, Buffer.alloc(step.put, 'x')])]));
    else if ('add' in step) addEntry(entry.change, changeOf(change.add, step.add), step);
    else if ('remove' in step) addEntry(entry.change, changeOf(change.remove, step.remove), step);
    else if ('commit' in step) {
      commit = Math.max(commit, entries.length - step.commit);
      addState();
    } else if ('replace' in step) {
      term++;
      entries = entries.slice(0, Math.max(commit, entries.length - step.replace));
      addEntry(entry.normal, new Uint8Array(0));
    } else {
      const { checksum } = records;
      files.push(records.bytes());
      records = new LogRecords(checksum);
      begin();
      addState();
    }
  }
  files.push(records.bytes());
  return { files, known };
}

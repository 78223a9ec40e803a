/** Counts what fills a database, in one pass over its history. It reads no value. */
import {
  findEtcdPrefixes,
  isBelowPrefix,
  isLandmarkKey,
  kindOfKey,
  parseObjectKey,
} from '../../../archives/kubernetes/object-keys.ts';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { UsageError } from '../flag-table.ts';
import { groupByPrefix } from './group-prefixes.ts';
import { addUp, type Counts, measureBytes, pickHeaviest, type Share } from './shares.ts';

/** The heap of Node.js has room for these, also with a prefix for each. */
const MAX_KEYS = 5_000_000;
const MAX_ROWS = 100;

export interface Breakdown {
  /** The largest first. */
  readonly largest: readonly Share[];
  readonly others: Counts & { readonly count: number };
}

export interface Usage {
  readonly oldestRevision: number;
  readonly revision: number;
  readonly total: Counts;
  /** The history without the deletions of the last revision, which a compaction keeps. */
  readonly freeableBytes: number;
  /** Whether the database has a Kubernetes, selected or not. */
  readonly hasKubernetes: boolean;
  /** Of the objects, if the keys have those of exactly one Kubernetes. */
  readonly kinds: Breakdown;
  readonly namespaces: Breakdown;
  /** Of all other keys. */
  readonly prefixes: Breakdown;
  readonly largestKeys: readonly Share[];
  readonly mostWrittenKeys: readonly Share[];
}

export interface UsageOptions {
  readonly revision?: number;
  /** As the user typed it. */
  readonly prefix?: string | undefined;
  readonly signal?: AbortSignal;
}

const toBytes = (text: string) => Buffer.from(text).toString('latin1');

export async function measureUsage(
  history: ChangeHistory,
  { revision = history.newest, prefix = '', signal }: UsageOptions = {},
): Promise<Usage> {
  const { keys, etcdPrefixes, keptBytes } = await countKeys(history, revision, toBytes(prefix), signal);
  const total = addUp(keys);
  const selected = etcdPrefixes.filter((candidate) => keys.some(({ name }) => isBelowPrefix(candidate, name)));
  const parse = (key: string) => (selected.length === 1 ? parseObjectKey(selected[0]!, key) : undefined);
  const byResource = Map.groupBy(keys, ({ name }) => parse(name)?.resource ?? '');
  const plain = byResource.get('') ?? [];
  byResource.delete('');
  const byNamespace = Map.groupBy([...byResource.values()].flat(), ({ name }) => parse(name)!.namespace ?? '');
  const toShare = (name: string, some: readonly Share[]) => ({ name: toBytes(name), ...addUp(some) });
  return {
    oldestRevision: history.oldest,
    revision,
    total,
    freeableBytes: total.historyBytes - keptBytes,
    hasKubernetes: etcdPrefixes.length > 0,
    kinds: breakDown(Array.from(byResource, ([resource, some]) => toShare(kindOfKey({ resource }), some))),
    namespaces: breakDown(Array.from(byNamespace, ([namespace, some]) => toShare(namespace, some))),
    prefixes: breakDown(groupByPrefix(plain)),
    largestKeys: pickHeaviest(keys, MAX_ROWS, ({ liveBytes }) => liveBytes),
    mostWrittenKeys: pickHeaviest(keys, MAX_ROWS, ({ writes }) => writes - 1),
  };
}

async function countKeys(history: ChangeHistory, until: number, prefix: string, signal: AbortSignal | undefined) {
  const keys = new Map<string, Share>();
  const landmarks = new Set<string>();
  let keptBytes = 0;
  const changes = history.changes((buffer, { keyAt, keyEnd, valueAt, valueEnd }, revision, isDeletion) => {
    if (revision > until) return;
    const name = buffer.toString('latin1', keyAt, keyEnd);
    if (isLandmarkKey(name)) landmarks.add(name);
    if (!name.startsWith(prefix)) return;
    let key = keys.get(name);
    if (key === undefined) {
      if (keys.size === MAX_KEYS)
        throw new UsageError(`usage counts at most ${MAX_KEYS / 1e6} million keys: select a part with --prefix`);
      key = { name, liveBytes: 0, historyBytes: 0, keys: 0, writes: 0 };
      keys.set(name, key);
    }
    key.historyBytes += key.liveBytes + (isDeletion ? name.length : 0);
    if (isDeletion && revision === until) keptBytes += name.length;
    key.liveBytes = isDeletion ? 0 : name.length + valueEnd - valueAt;
    key.keys = isDeletion ? 0 : 1;
    if (revision > history.oldest) key.writes++;
  });
  await runYielding(changes, signal);
  return { keys: [...keys.values()], etcdPrefixes: findEtcdPrefixes(landmarks), keptBytes };
}

function breakDown(all: readonly Share[]): Breakdown {
  const largest = new Set(pickHeaviest(all, MAX_ROWS, measureBytes));
  const others = all.filter((share) => !largest.has(share));
  return { largest: [...largest], others: { count: others.length, ...addUp(others) } };
}

/**
 * Whether members that keep clients out have the right data (ADR 9). Their quick hashes can show that data are equal,
 * but not that they differ: an etcd that has started again may have another hash for the same data. So in doubt the
 * data are read whole.
 */

/** The hashes of data at one revision, as far as they are known. */
export interface DataHashes {
  /** The quick one, `HashKV`. */
  readonly hash?: number | undefined;
  /** The hash of the fingerprint, for which every key is read. */
  readonly content?: string | undefined;
}

interface Compared {
  readonly name: string;
  readonly data?: DataHashes | undefined;
}

export type DataComparison =
  | { readonly kind: 'equal' }
  /** `doubtful`: the members with another quick hash. None: only `content` is known of the right data. */
  | { readonly kind: 'unread'; readonly doubtful: readonly string[] }
  | { readonly kind: 'differs'; readonly differing: readonly string[] };

/** Whether the quick hashes that members have reported leave a doubt. */
export function needsWholeRead(hashes: readonly (number | undefined)[], expected: DataHashes): boolean {
  if (expected.hash === undefined && expected.content !== undefined) return true;
  return new Set([expected.hash, ...hashes].filter((hash) => hash !== undefined)).size > 1;
}

/** The first member stands in for a hash that `expected` lacks. */
export function compareData(members: readonly Compared[], expected: DataHashes): DataComparison {
  const listOthers = (field: keyof DataHashes) => {
    const right = expected[field] ?? members[0]?.data?.[field];
    const others = members.filter(({ data }) => data?.[field] !== right);
    return others.map(({ name }) => name).sort();
  };
  const doubtful = listOthers('hash');
  if (doubtful.length === 0 && !needsWholeRead([], expected)) return { kind: 'equal' };
  if (members.some(({ data }) => data?.content === undefined)) return { kind: 'unread', doubtful };
  const differing = listOthers('content');
  return differing.length === 0 ? { kind: 'equal' } : { kind: 'differs', differing };
}

/**
 * Sums up the archives that have no RaftSnapshot: it was deleted, or an earlier or another Kubernetes cluster has it.
 */
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { count, text, time } from '../../api/schema.ts';
import { MAX_UNRECORDED } from '../../api/store.ts';
import { timestamp } from '../../api/timestamp.ts';
import { readFacts } from './archive-facts.ts';
import type { Store, StoreCallOptions } from './store.ts';
import type { StoredArchive } from './survey-archives.ts';

const schema = Type.Object({
  clusterName: text('The name that they have in their keys.', 253),
  earlier: count('How many are older than the RaftSnapshotStore.'),
  newer: Type.Optional(count('How many are not.')),
  /** The newest of these that another RaftSnapshotStore may have written. */
  later: Type.Optional(
    Type.Object({
      clusterId: text('The ID of its cluster.', 64),
      time: time('When it was taken.'),
      since: Type.Optional(time('When its RaftCluster was created.')),
    }),
  ),
});
export type Unrecorded = Type.Static<typeof schema>;

export const isUnrecorded = (value: unknown): value is Unrecorded => Check(schema, value);

export class UnrecordedArchives {
  readonly #storeCreatedAt: Date;
  readonly #clusters = new Map<string, { earlier: number; newer: number; later?: StoredArchive }>();

  constructor(storeCreatedAt: Date) {
    this.#storeCreatedAt = storeCreatedAt;
  }

  /** `isOwn`: it is known to be of this RaftSnapshotStore. */
  add(held: StoredArchive, isOwn = false): void {
    const sum = this.#clusters.get(held.cluster) ?? { earlier: 0, newer: 0 };
    this.#clusters.set(held.cluster, sum);
    if (!isOwn && held.takenAt < this.#storeCreatedAt) {
      sum.earlier += 1;
      return;
    }
    sum.newer += 1;
    if (!isOwn && (sum.later === undefined || held.takenAt > sum.later.takenAt)) sum.later = held;
  }

  /** `returned`: those that are about to get a RaftSnapshot. The clusters with the latest writes come first. */
  async sumUp(store: Store, returned: readonly StoredArchive[], options: StoreCallOptions): Promise<Unrecorded[]> {
    const sums = [...this.#clusters]
      .map(([clusterName, { earlier, newer, later }]) => ({
        clusterName,
        earlier: earlier - returned.filter(({ cluster }) => cluster === clusterName).length,
        ...(newer > 0 && { newer }),
        later,
      }))
      .filter(({ earlier, newer }) => earlier > 0 || newer)
      .sort((a, b) => Number(b.later?.takenAt ?? 0) - Number(a.later?.takenAt ?? 0))
      .slice(0, MAX_UNRECORDED)
      .map(async ({ later, ...sum }) => ({ ...sum, ...(later && (await describeLater(store, later, options))) }));
    return (await Promise.all(sums)).filter(isUnrecorded);
  }
}

async function describeLater(
  store: Store,
  held: StoredArchive,
  options: StoreCallOptions,
): Promise<Pick<Unrecorded, 'later'>> {
  const { clusterId, createdAt, descent } = (await readFacts(store, held, options)) ?? {};
  // Without its facts, an archive that was copied into this bucket looks new.
  if (clusterId === undefined || !(Date.parse(createdAt ?? '') > 0)) return {};
  return { later: { clusterId, time: timestamp(new Date(createdAt!)), ...(descent && { since: descent.since }) } };
}

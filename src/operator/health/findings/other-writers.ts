/** Another cluster that backs up under this one's name. A rebuild may stop for its archives, or take its data. */
import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import type { AnyCluster } from '../../../api/cluster.ts';
import { type Condition, findCondition } from '../../../api/conditions.ts';
import { describeOtherWriter, findUnrecorded } from '../../resources/stores/unrecorded.ts';
import { describeStoreCommand, namedAs } from '../cluster-state.ts';
import type { Trouble } from '../finding.ts';
import { nameWithKind, type Own } from '../related.ts';
import type { Policy } from '../rows.ts';

export function findSharedPrefix({ status }: Policy): Condition | undefined {
  const archived = findCondition(status?.conditions, CHANGES_ARCHIVED);
  return archived?.reason === 'PrefixShared' ? archived : undefined;
}

/** The count of a store notices snapshots, and the pod of a policy notices changes. Either may be first. */
export function listOtherWriters({ metadata }: AnyCluster, { stores, policies }: Own): Trouble[] {
  // The archives in a read-only store are expected to be another cluster's.
  return stores
    .filter(({ spec }) => !spec.readOnly)
    .flatMap((store): Trouble[] => {
      const { name } = store.metadata;
      const { otherWriter } = findUnrecorded(store, metadata.name) ?? {};
      const message = otherWriter
        ? describeOtherWriter(store, metadata.name, otherWriter)
        : policies
            .filter((policy) => policy.kind === 'RaftSnapshotPolicy' && policy.spec.storeName === name)
            .map(findSharedPrefix)
            .find(Boolean)?.message;
      if (message === undefined) return [];
      const title = `A second cluster writes to store ${name}`;
      return [
        {
          id: 'SecondWriter',
          title,
          message,
          command: describeStoreCommand(namedAs(store)),
          about: nameWithKind(store),
        },
      ];
    });
}

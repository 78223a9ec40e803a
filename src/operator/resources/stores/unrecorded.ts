/** What a store's status says of the archives that have no RaftSnapshot. */
import type { RaftSnapshotStore } from '../../../api/store.ts';

export const findUnrecorded = ({ status }: RaftSnapshotStore, cluster: string) =>
  status?.unrecorded?.find(({ clusterName }) => clusterName === cluster);

export const describeOtherWriter = (
  { metadata }: RaftSnapshotStore,
  cluster: string,
  { clusterId, time }: { readonly clusterId: string; readonly time: string },
): string =>
  `a second cluster named ${cluster}, with the ID ${clusterId}, has written to store ${metadata.name}, last at ${time}. Give its store spec.readOnly or another prefix, and remove its archives, or a rebuild may stop or take its data`;

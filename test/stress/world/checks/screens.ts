/** Renders `status` whenever HEALTH changes. */
import {
  raftCluster,
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../../../src/api/kinds.ts';
import { findBrokenRule } from '../../../operator/health/screen-rules.ts';
import type { World } from '../world.ts';

export const listAround = ({ api }: World) => ({
  runs: [raftRestore, raftRecovery, raftCompaction, raftSnapshot].flatMap((kind) =>
    api.all(kind as typeof raftSnapshot),
  ),
  policies: [...api.all(raftSnapshotPolicy), ...api.all(raftCompactionPolicy)],
  stores: api.all(raftSnapshotStore),
});

export function watchScreens(world: World): void {
  world.api.on(raftCluster, ({ type, object, before }) => {
    const [was, is] = [before, object].map(
      (cluster) => `${cluster?.status?.health?.state} ${cluster?.status?.health?.summary}`,
    );
    if (type !== 'MODIFIED' || was === is) return;
    const broken = findBrokenRule(object, listAround(world), world.time.now());
    if (broken) world.story.fail('unclear-screen', broken.rule, `\n${broken.screen}`);
  });
}

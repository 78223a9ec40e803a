/** Members of a real etcd as the plan of the cluster `c` sees them. Only their names and addresses are those of pods. */

import type { MemberStatus } from '../../../../../src/engines/engine.ts';
import type { MemberView, MemberViews } from '../../../../../src/operator/clusters/cluster/members/cluster-members.ts';
import type { Pods } from '../../../../engines/etcd/pods.ts';

const ordinals = [0, 1, 2];

export async function viewsFrom(pods: Pods): Promise<MemberViews> {
  const asked = ordinals.map(async (ordinal): Promise<[string, MemberView]> => {
    try {
      const status = await pods.engine.status(pods.endpoint(`e-${ordinal}`), { timeoutMs: 1_000 });
      return [`c-${ordinal}`, { status: named(pods, status), failures: 0, at: 0 }];
    } catch (error) {
      return [`c-${ordinal}`, { failures: 9, error: String(error), reason: 'refused' }];
    }
  });
  return new Map(await Promise.all(asked));
}

/** The status with the names and addresses that the members of `c` would have. */
export function named(pods: Pods, status: MemberStatus): MemberStatus {
  const hosts = new Map(
    ordinals.map((ordinal) => [pods.peerUrl(`e-${ordinal}`), `http://c-${ordinal}.c-peers.default.svc:2380`]),
  );
  const members = status.members.map((member) => ({
    ...member,
    name: member.name.replace('e-', 'c-'),
    peerUrls: member.peerUrls.map((url) => hosts.get(url) ?? url),
  }));
  return { ...status, members };
}

/**
 * Members of a real etcd as the plan of the cluster `c` sees them. Only their names and addresses are those of pods.
 */

import { EngineError } from '../../../../../src/base/engine-error.ts';
import type { MemberStatus } from '../../../../../src/engines/engine.ts';
import type { MemberView, MemberViews } from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { ownStorageVersion } from '../../../../compat/real-etcd.ts';
import type { Pods } from '../../../../engines/etcd/pods.ts';
import { until } from '../../../../setup/until.ts';

const ordinals = [0, 1, 2];

/**
 * Forms an etcd of three that leaves the plan nothing to do. A new member passes its probe before it has set its
 * storage version.
 */
export async function formSettled(pods: Pods): Promise<void> {
  await pods.form(ordinals.length);
  await until('all members have set their storage version', async () =>
    [...(await viewsFrom(pods)).values()].every(({ status }) => status?.storageVersion === ownStorageVersion),
  );
}

/** Waits for each member that runs. On a busy machine a slow answer must not pass for a process that has ended. */
export async function viewsFrom(pods: Pods): Promise<MemberViews> {
  const asked = ordinals.map((ordinal) =>
    until(`e-${ordinal} answers or refuses the connection`, async (): Promise<[string, MemberView]> => {
      try {
        const status = await pods.engine.status(pods.endpoint(`e-${ordinal}`));
        return [`c-${ordinal}`, { status: named(pods, status), failures: 0, at: 0 }];
      } catch (error) {
        if (!(error instanceof EngineError) || error.reason !== 'refused') throw error;
        return [`c-${ordinal}`, { failures: 9, error: String(error), reason: error.reason }];
      }
    }),
  );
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

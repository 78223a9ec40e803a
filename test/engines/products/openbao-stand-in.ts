/**
 * OpenBao cannot be installed for the tests. This proxy makes a real Vault answer as the source of OpenBao 2.6.2 does:
 * http/sys_health.go and vault/logical_system.go for the fields, and http/logical.go for a standby, which answers both
 * requests for snapshots itself.
 */
import { buffer } from 'node:stream/consumers';
import { changeJson, type Passed, startFront } from './front.ts';
import type { RealServer } from './real-servers.ts';

export const openBaoVersion = '2.6.2';

const fields: Readonly<Record<string, string>> = {
  '/v1/sys/health':
    'initialized sealed standby replication_performance_mode replication_dr_mode server_time_utc version cluster_name cluster_id',
  '/v1/sys/seal-status':
    'type initialized sealed t n progress nonce recovery_seal version commit_date migration cluster_name cluster_id storage_type',
  '/v1/sys/leader':
    'ha_enabled is_self active_time leader_address leader_cluster_address raft_committed_index raft_applied_index',
};

export interface StandIn {
  /** The address that the server names as that of the active one. Default: its own. */
  readonly leaderUrl?: string;
  /** Makes it a standby of the cluster with this ID. The Vault behind it has the standby's own data. */
  readonly standbyOf?: string;
  /** Like a proxy that keeps no connection open. */
  readonly closes?: boolean;
}

export async function startOpenBao(vault: RealServer, { leaderUrl, standbyOf, closes }: StandIn = {}) {
  const translate = (answer: Passed): Passed => {
    if (answer.path.endsWith('/autopilot/state'))
      return {
        ...answer,
        body: Buffer.from(String(answer.body).replace(/"version":"[^"]*"/g, `"version":"${openBaoVersion}"`)),
      };
    const known = fields[answer.path]?.split(' ');
    if (known === undefined || (answer.path.endsWith('/leader') && answer.status !== 200)) return answer;
    return changeJson(answer, (said) => {
      const all: Record<string, unknown> = {
        ...said,
        version: openBaoVersion,
        commit_date: '2026-08-18T00:00:00Z',
        leader_address: leaderUrl ?? front.url,
        // It leaves out is_self unless it is true.
        is_self: (standbyOf === undefined && said['is_self']) || undefined,
        ...(standbyOf !== undefined && { standby: true, active_time: undefined, cluster_id: standbyOf }),
      };
      return Object.fromEntries(known.map((name) => [name, all[name]]));
    });
  };
  const front = await startFront({
    next: () => vault.url,
    change(answer): Passed {
      const changed = translate(answer);
      return closes ? { ...changed, headers: { ...changed.headers, connection: 'close' } } : changed;
    },
    instead(incoming) {
      if (standbyOf === undefined || incoming.method !== 'POST' || !incoming.url?.includes('/raft/snapshot'))
        return undefined;
      return buffer(incoming)
        .then(() => vault.ask('PUT', 'sys/seal'))
        .then(() => ({ status: 204 }));
    },
  });
  return front;
}

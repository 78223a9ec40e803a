/** Vault, and OpenBao, which has the same API. */
import { countIn, type Json, objectIn, textIn, unexpected } from './connections.ts';
import type { Dialect, PilotedServer, Right, ServerState } from './product.ts';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const rights: Readonly<Record<Right, readonly [path: string, capability: string]>> = {
  save: [SNAPSHOT, 'read'],
  restore: [SNAPSHOT, 'update'],
  force: [`${SNAPSHOT}-force`, 'update'],
};
const policyFor = (right: Right) =>
  `a policy with path "${rights[right][0]}" { capabilities = ["${rights[right][1]}"] }`;

export const vault: Dialect = {
  port: 8200,
  tokenHeader: 'x-vault-token',
  mark: 'sys/seal-status',
  snapshotPath: SNAPSHOT,
  restoreBy: (isForced) => ({ method: 'POST', path: rights[isForced ? 'force' : 'restore'][0] }),
  needs: { save: policyFor('save'), restore: policyFor('restore'), force: policyFor('force') },
  variables: {
    address: ['VAULT_ADDR', 'BAO_ADDR'],
    token: ['VAULT_TOKEN', 'BAO_TOKEN'],
    ca: ['VAULT_CACERT', 'BAO_CACERT'],
    cert: ['VAULT_CLIENT_CERT', 'BAO_CLIENT_CERT'],
    key: ['VAULT_CLIENT_KEY', 'BAO_CLIENT_KEY'],
    serverName: ['VAULT_TLS_SERVER_NAME', 'BAO_TLS_SERVER_NAME'],
  },

  async stateOf(call, mark) {
    const seal = objectIn(mark.json);
    const version = textIn(seal['version']);
    const storage = textIn(seal['storage_type']);
    // Enterprise adds to the name how it uses the storage.
    if (storage !== undefined && !storage.startsWith('raft')) return { role: 'NoLeader', unfit: withoutRaft(storage) };
    if (seal['initialized'] === false) return { role: 'Uninitialized', version };
    if (seal['sealed'] !== false) return { role: 'Sealed', version, isRemoved: seal['removed_from_cluster'] === true };
    const health = objectIn((await call('GET', 'sys/health')).json);
    if (health['replication_dr_mode'] === 'secondary') return { role: 'NoLeader', unfit: secondary };
    const reply = await call('GET', 'sys/leader');
    if (reply.status !== 200) throw unexpected(reply);
    // Vault says since 1.16 whether it is Enterprise. OpenBao began with 2.0, and never says so.
    const isOpenBao = Number.parseInt(version ?? '', 10) >= 2 && 'sealed' in health && !('enterprise' in health);
    const known = { version, isOpenBao, clusterId: textIn(seal['cluster_id']) };
    return { ...known, ...leaderIn(objectIn(reply.json)) };
  },

  async autopilot(call) {
    const reply = await call('GET', 'sys/storage/raft/autopilot/state');
    if (reply.status === 403) return undefined;
    if (reply.status !== 200) throw unexpected(reply);
    const state = objectIn(objectIn(reply.json)['data']);
    return {
      isHealthy: state['healthy'] === true,
      tolerance: countIn(state['failure_tolerance']) ?? 0,
      servers: Object.entries(objectIn(state['servers'])).map(([id, server]) => serverIn(id, objectIn(server))),
    };
  },

  knows: async (call) => (await call('GET', 'auth/token/lookup-self')).status !== 403,

  async may(call, right) {
    const [path, capability] = rights[right];
    const { capabilities } = objectIn((await call('POST', 'sys/capabilities-self', { paths: [path] })).json);
    return Array.isArray(capabilities) ? capabilities.some((one) => one === 'root' || one === capability) : undefined;
  },
};

const withoutRaft = (storage: string) =>
  `keeps its data in the storage "${storage}", and only Vault on integrated storage (raft) has snapshots. ${storage === 'consul' ? 'Back up that Consul instead, with the engine Consul' : 'Back up that storage instead'}`;

const secondary =
  'is a secondary for disaster recovery, which accepts no tokens. Take snapshots of its primary instead';

function leaderIn(said: Json): ServerState {
  const leader = textIn(said['leader_cluster_address'], 512);
  const index = countIn(said['raft_applied_index']);
  if (leader === undefined) return { role: 'NoLeader', index };
  return { role: said['is_self'] === true ? 'Leader' : 'Follower', leader, index };
}

function serverIn(id: string, server: Json): PilotedServer {
  const name = textIn(server['name'], 253) ?? id;
  // Without node_id in its configuration, a server is called by a UUID. Its address has the name of its pod.
  const host = /^[0-9a-f-]{36}$/.test(name)
    ? /^[a-z][\w-]*/.exec(textIn(server['address'], 253) ?? '')?.[0]
    : undefined;
  return {
    id,
    name: host ?? name,
    isLeader: server['status'] === 'leader',
    isVoter: server['status'] !== 'non-voter',
    isHealthy: server['healthy'] === true,
    version: textIn(server['version']),
    index: countIn(server['last_index']),
    term: countIn(server['last_term']),
  };
}

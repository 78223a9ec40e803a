/** Vault, and OpenBao, which has the same API and other standbys. */
import { countIn, objectIn, type ReplyJson, textIn, unexpected } from './connections.ts';
import type { CallServer, Dialect, PilotedServer, Right, ServerState } from './product.ts';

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
  standbys: { isActive: async (call) => (await askLeader(call))['is_self'] === true, findRedirect },

  async stateOf(call, mark) {
    const seal = objectIn(mark.json);
    const health = objectIn((await call('GET', 'sys/health')).json);
    const known = recognise(textIn(seal['version']), health);
    const storage = textIn(seal['storage_type']);
    // Enterprise adds to the name how it uses the storage.
    if (storage !== undefined && !storage.startsWith('raft'))
      return { ...known, role: 'NoLeader', unfit: withoutRaft(storage) };
    if (seal['initialized'] === false) return { ...known, role: 'Uninitialized' };
    if (seal['sealed'] !== false) return { ...known, role: 'Sealed', isRemoved: seal['removed_from_cluster'] === true };
    if (health['replication_dr_mode'] === 'secondary') return { role: 'NoLeader', unfit: secondary };
    const answer = await askLeader(call);
    const isActive = answer['is_self'] === true;
    // A listener with redact_addresses leaves the addresses out here, but not in a redirect. OpenBao has no such
    // setting.
    const leaderUrl =
      textIn(answer['leader_address'], 512) ?? (isActive || known.isOpenBao ? undefined : await findRedirect(call));
    const leader = textIn(answer['leader_cluster_address'], 512) ?? leaderUrl;
    const { ha_connection_healthy: hears } = health;
    return {
      ...known,
      role: isActive ? 'Leader' : leader === undefined ? 'NoLeader' : 'Follower',
      leader,
      leaderUrl,
      hearsLeader: typeof hears === 'boolean' ? hears : undefined,
      autoUnseal: seal['recovery_seal'] === true ? textIn(seal['type']) : undefined,
      clusterId: textIn(seal['cluster_id']),
      index: countIn(answer['raft_applied_index']),
    };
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
    return Array.isArray(capabilities)
      ? capabilities.some((other) => other === 'root' || other === capability)
      : undefined;
  },
};

const withoutRaft = (storage: string) =>
  `keeps its data in the storage "${storage}", and only integrated storage (raft) has snapshots. ${storage === 'consul' ? 'Back up that Consul instead, with the engine Consul' : 'Back up that storage instead'}`;

const secondary =
  'is a secondary for disaster recovery, which accepts no tokens. Take snapshots of its primary instead';

/** Vault says since 1.16 whether it is Enterprise. OpenBao began with 2.0, and never says so. */
function recognise(version: string | undefined, health: ReplyJson): Omit<ServerState, 'role'> {
  const isFrom = (first: string) =>
    /^\d/.test(version ?? '') && version!.localeCompare(first, 'en', { numeric: true }) >= 0;
  const isOpenBao = isFrom('2') && 'sealed' in health && !('enterprise' in health);
  // A proxy may keep sys/health from us. Then the server may be either.
  return { version, isOpenBao, standbysAnswer: isFrom('2.5') && !('enterprise' in health) };
}

async function askLeader(call: CallServer): Promise<ReplyJson> {
  const reply = await call('GET', 'sys/leader');
  if (reply.status !== 200) throw unexpected(reply);
  return objectIn(reply.json);
}

/** A standby redirects before it looks for a token. Any other server refuses this request. */
async function findRedirect(call: CallServer): Promise<string | undefined> {
  const { status, location = '' } = await call('GET', SNAPSHOT);
  return status === 307 ? URL.parse(location)?.origin : undefined;
}

function serverIn(id: string, server: ReplyJson): PilotedServer {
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

/** Nomad and Consul. They say in the same words who leads, and how their servers are. */
import { countIn, objectIn, textIn, unexpected } from './connections.ts';
import type { Dialect } from './product.ts';

const both: Pick<Dialect, 'stateOf' | 'autopilot' | 'knows'> = {
  async stateOf(call) {
    const leader = textIn((await call('GET', 'status/leader')).json, 253);
    if (leader === undefined) return { role: 'NoLeader' };
    const { json: peers } = await call('GET', 'status/peers');
    return {
      role: 'Follower',
      leader,
      peers: Array.isArray(peers) ? peers.flatMap((peer) => textIn(peer, 253) ?? []) : [],
    };
  },

  async autopilot(call) {
    const reply = await call('GET', 'operator/autopilot/health');
    if (isTokenRefusal(reply)) return undefined;
    // 429 says that a server is not healthy.
    if (reply.status !== 200 && reply.status !== 429) throw unexpected(reply);
    const { Healthy, FailureTolerance, Servers } = objectIn(reply.json);
    return {
      isHealthy: Healthy === true,
      tolerance: countIn(FailureTolerance) ?? 0,
      servers: (Array.isArray(Servers) ? Servers : []).map(objectIn).map((server) => ({
        id: textIn(server['ID']) ?? '',
        name: textIn(server['Name'], 253) ?? textIn(server['Address'], 253) ?? 'unknown',
        isLeader: server['Leader'] === true,
        isVoter: server['Voter'] === true,
        isHealthy: server['Healthy'] === true,
        version: textIn(server['Version']),
        index: countIn(server['LastIndex']),
        term: countIn(server['LastTerm']),
      })),
    };
  },

  knows: async (call) => !isTokenRefusal(await call('GET', 'acl/token/self')),
};

/** Nomad takes any token that is no UUID for a signed one, and answers with 500 if it is not. */
export const isTokenRefusal = ({ status, words }: { readonly status: number; readonly words: string }): boolean =>
  status === 403 || (status >= 400 && /ACL token (not found|expired)|failed to parse signed token/.test(words));

export const nomad: Dialect = {
  ...both,
  port: 4646,
  tokenHeader: 'x-nomad-token',
  mark: 'regions',
  snapshotPath: 'operator/snapshot',
  restoreBy: () => ({ method: 'PUT', path: 'operator/snapshot' }),
  needs: {
    save: 'a policy with operator { capabilities = ["snapshot-save"] }, or the type management before Nomad 1.11.3',
    restore: 'the type management',
    force: 'the type management',
  },
  async may(call, right) {
    const { Type, AccessorID, SecretID } = objectIn((await call('GET', 'acl/token/self')).json);
    // Without ACLs, Nomad answers with a token that stands for that.
    if (Type === 'management' || AccessorID === 'acls-disabled' || SecretID === 'acls-disabled') return true;
    return Type === 'client' && right !== 'save' ? false : undefined;
  },
};

const writesAcl = 'a policy with acl = "write"';

export const consul: Dialect = {
  ...both,
  port: 8500,
  tokenHeader: 'x-consul-token',
  mark: 'catalog/datacenters',
  snapshotPath: 'snapshot',
  restoreBy: () => ({ method: 'PUT', path: 'snapshot' }),
  needs: { save: writesAcl, restore: writesAcl, force: writesAcl },
  async may(call) {
    const { json } = await call('POST', 'internal/acl/authorize', [{ Resource: 'acl', Access: 'write' }]);
    const { Allow } = objectIn(Array.isArray(json) ? json[0] : undefined);
    return typeof Allow === 'boolean' ? Allow : undefined;
  },
};

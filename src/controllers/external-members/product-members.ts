/** What the answers of the servers of Vault, Nomad or Consul say about their cluster. Pure. */
import { isIP } from 'node:net';
import { markOpenBao } from '../../api/external.ts';
import type { EngineError } from '../../engines/engine.ts';
import type { Autopilot, PilotedServer, ServerState } from '../../engines/products/product.ts';
import { type Answered, oneOf, serves } from '../../engines/products/servers.ts';
import { counted } from '../units.ts';
import type { ExternalMember, Seen } from './external-members.ts';

type Heard = Answered & { readonly trouble: EngineError | undefined };

export interface ServersSaid {
  /** Of each endpoint, the leader first. */
  readonly answers: readonly Heard[];
  /** Absent if the operator has no token that may read it. */
  readonly autopilot?: Autopilot | undefined;
  /** Why the servers do not accept the token, or what it lacks to take snapshots. */
  readonly refusal?: string;
  readonly lack?: string | undefined;
}

/** How many members the status can list. */
const MOST_MEMBERS = 32;

/** `jobsLogIn`: Jobs get a token by their ServiceAccount, whatever is wrong with that of the operator. */
export function seenOfServers({ answers, autopilot, refusal, lack }: ServersSaid, jobsLogIn: boolean): Seen {
  const serving = answers.filter(({ state }) => serves(state));
  const first = serving[0]?.state;
  if (first === undefined) return silent(answers);
  const ids = new Map(serving.flatMap(({ url, state }) => (state?.clusterId ? [[state.clusterId, url] as const] : [])));
  if (ids.size > 1) {
    const which = [...ids].map(([id, url]) => `${url} leads to cluster ${id}`).join(', ');
    return no(
      'SeveralClusters',
      `spec.external.endpoints name different clusters: ${which}. Create a RaftCluster for each`,
    );
  }
  if (refusal !== undefined && !jobsLogIn) return no('AuthenticationRequired', refusal);
  const piloted = autopilot?.servers.find(({ isLeader }) => isLeader);
  const all = piloted ? autopilot!.servers.map(pilotedMember) : unpiloted(first, answers);
  const members = [...new Map(all.map((one) => [one.name, one])).values()].slice(0, MOST_MEMBERS);
  const versions = piloted
    ? autopilot!.servers.map(({ version }) => version)
    : serving.map(({ state }) => state?.version);
  const notes = [
    ...(piloted ? [healthOf(autopilot!), ...answers.flatMap(({ trouble }) => trouble?.message ?? [])] : []),
    ...[refusal, lack].filter((note) => note !== undefined),
  ];
  return {
    clusterId: first.clusterId,
    members: members.sort((a, b) => (a.name < b.name ? -1 : 1)),
    lack: notes.length === 0 ? undefined : notes.join('; '),
    led: {
      leader: members.find(({ role }) => role === 'Leader')?.name,
      term: piloted?.term,
      index: first.index ?? piloted?.index,
      version: formatVersions(versions, first),
    },
  };
}

function formatVersions(versions: readonly (string | undefined)[], { isOpenBao }: ServerState): string {
  const all = [...new Set(versions.filter((one) => one !== undefined))].sort();
  return (isOpenBao ? all.map(markOpenBao) : all).join(', ').slice(0, 64);
}

const healthOf = ({ isHealthy, tolerance }: Autopilot) =>
  `autopilot finds the cluster ${isHealthy ? 'healthy' : 'not healthy'}, and it survives the loss of ${counted(tolerance, 'more server')}`;

function pilotedMember({ id, name, isLeader, isVoter, isHealthy }: PilotedServer): ExternalMember {
  const role = isLeader ? 'Leader' : isVoter ? 'Follower' : 'Learner';
  // The leader has just answered, whatever autopilot has last noted.
  return isHealthy || isLeader
    ? { id: id.slice(0, 64), name, role, state: 'Serving' }
    : {
        id: id.slice(0, 64),
        name,
        state: 'Dead',
        message: 'autopilot finds it not healthy: it is down, sealed or far behind',
      };
}

/** Without autopilot, Nomad and Consul still list their servers. Of Vault only the leader is known, and what answers at the endpoints. */
function unpiloted({ leader = '', peers }: ServerState, answers: readonly Heard[]): ExternalMember[] {
  const member = (address: string) => ({ id: '', name: nameIn(address) });
  const leads: ExternalMember = { ...member(leader), role: 'Leader', state: 'Serving' };
  if (peers) {
    const message = 'to see how it is, the token needs a policy with read on operator';
    return [...peers.map((peer): ExternalMember => ({ ...member(peer), state: 'Unseen', message })), leads];
  }
  // A single endpoint is mostly a Service, which is no member.
  const others = answers.length === 1 ? [] : answers.filter(({ state }) => state?.role !== 'Leader');
  return [
    ...others.map(
      ({ url, trouble }): ExternalMember =>
        trouble
          ? { ...member(url), state: 'Dead', message: trouble.message }
          : { ...member(url), role: 'Follower', state: 'Serving' },
    ),
    leads,
  ];
}

/** The name of a pod, which its host name begins with, or an IP address with its port. */
function nameIn(address: string): string {
  const { hostname = '', host = '' } = URL.parse(address.includes('://') ? address : `tcp://${address}`) ?? {};
  const name = hostname.startsWith('[') || isIP(hostname) ? host : hostname.split('.', 1)[0];
  return name?.slice(0, 253) || 'unknown';
}

function silent(answers: readonly Heard[]): Seen {
  const { code, message } = oneOf(answers.flatMap(({ trouble }) => trouble ?? []));
  if (code === 'ENGINE_MISTAKEN') return no('WrongEngine', message);
  if (answers.some(({ state }) => state?.role === 'Sealed' || state?.role === 'Uninitialized'))
    return no('Sealed', message);
  if (answers.some(({ state }) => state !== undefined)) return no('QuorumLost', message);
  const isTls = answers.some(({ error }) => error?.reason === 'tls');
  return no(isTls ? 'CertificateNotTrusted' : 'NoAnswer', `no endpoint answers: ${message}`);
}

const no = (reason: string, message: string): Seen => ({ obstacle: { reason, message } });

/** What the answers of the servers of Vault, Nomad or Consul say about their cluster. */
import { isIP } from 'node:net';
import { markOpenBao } from '../../../api/external.ts';
import type { EngineError } from '../../../base/engine-error.ts';
import type { Autopilot, PilotedServer, ServerState } from '../../../engines/products/product.ts';
import { type Answered, oneOf, serves } from '../../../engines/products/troubles.ts';
import { counted } from '../words/units.ts';
import type { ExternalMember, Seen } from './external-members.ts';

type ServerAnswer = Answered & { readonly trouble: EngineError | undefined };

export interface ServerAnswers {
  /** Of each endpoint, the leader first. */
  readonly answers: readonly ServerAnswer[];
  /** If none of them is the active server of Vault: the answer of the server that a standby names. */
  readonly named?: ServerAnswer | undefined;
  /** Absent if the operator has no token that may read it. */
  readonly autopilot?: Autopilot | undefined;
  /** Why the servers do not accept the token, or what it lacks to take snapshots. */
  readonly refusal?: string;
  readonly lack?: string | undefined;
}

/** How many members the status can list. */
const MAX_MEMBERS = 32;

/** `jobsLogIn`: Jobs get a token by their ServiceAccount, whatever is wrong with that of the operator. */
export function seenOfServers(servers: ServerAnswers, jobsLogIn: boolean): Seen {
  const { answers, named, autopilot, refusal, lack } = servers;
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
  const refuted = refuteLeader(servers);
  if (refuted !== undefined) return no('QuorumLost', refuted);
  if (refusal !== undefined && !jobsLogIn) return no('AuthenticationRequired', refusal);
  const piloted = autopilot?.servers.find(({ isLeader }) => isLeader);
  const all = piloted ? autopilot!.servers.map((server) => pilotedMember(server, answers)) : unpiloted(first, answers);
  const members = [...new Map(all.map((member) => [member.name, member])).values()].slice(0, MAX_MEMBERS);
  const versions = piloted
    ? autopilot!.servers.map(({ version }) => version)
    : serving.map(({ state }) => state?.version);
  const notes = [
    ...(piloted ? [healthOf(autopilot!), ...answers.flatMap(({ trouble }) => trouble?.message ?? [])] : []),
    ...(named?.error && !piloted ? [`only a standby says who leads: ${named.error.message}`] : []),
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

/**
 * Why the server that a standby of Vault names does not lead. A standby reads that name from its own data, where it
 * stays after a crash. Undefined if a server says that it leads, or if nothing speaks against the standby.
 */
export function refuteLeader({ answers, named }: ServerAnswers): string | undefined {
  const standby = answers.find(({ state }) => state?.role === 'Follower' && state.peers === undefined);
  if (standby?.state === undefined || [...answers, named].some((answer) => answer?.state?.role === 'Leader'))
    return undefined;
  const { leader = '', leaderUrl = '', hearsLeader } = standby.state;
  const names = [leader, leaderUrl].map(nameIn);
  const listed = answers.find(
    (answer) => answer.trouble && (answer.url === named?.url || names.includes(nameIn(answer.url))),
  );
  const answered = [listed, named].find((answer) => answer?.state && answer.trouble);
  // Silence counts only at an address that users have given, and only if the standby does not hear the leader either.
  const own = (answered ?? (hearsLeader ? undefined : listed))?.trouble;
  if (own === undefined && hearsLeader !== false) return undefined;
  const troubles = new Set([own, ...answers.map(({ trouble }) => trouble)].flatMap((error) => error?.message ?? []));
  const claim = `no server is active: the standby at ${standby.url} still names ${nameIn(leader)}`;
  const why = own ? [...troubles] : ['it gets no answer from that server', ...troubles];
  return `${claim}, but ${why.join('; ')}. Bring back a majority of the servers, and unseal them`;
}

function formatVersions(versions: readonly (string | undefined)[], { isOpenBao }: ServerState): string {
  const all = [...new Set(versions.filter((version) => version !== undefined))].sort();
  return (isOpenBao ? all.map(markOpenBao) : all).join(', ').slice(0, 64);
}

const healthOf = ({ isHealthy, tolerance }: Autopilot) =>
  `autopilot finds the cluster ${isHealthy ? 'healthy' : 'not healthy'}, and it survives the loss of ${counted(tolerance, 'more server')}`;

function pilotedMember(server: PilotedServer, answers: readonly ServerAnswer[]): ExternalMember {
  const { id, name, isLeader, isVoter, isHealthy } = server;
  // Autopilot takes some seconds to notice what a server already says of itself.
  const own = answers.find(({ url, state }) => state?.role === 'Sealed' && nameIn(url) === name)?.trouble;
  if (own && !isLeader) return { id: id.slice(0, 64), name, state: 'Dead', message: own.message };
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

/**
 * Without autopilot, Nomad and Consul still list their servers. Of Vault only the leader is known, and what answers at
 * the endpoints.
 */
function unpiloted({ leader, peers }: ServerState, answers: readonly ServerAnswer[]): ExternalMember[] {
  const member = (address: string) => ({ id: '', name: nameIn(address) });
  // A listener of Vault may redact the address of its server.
  const leads: ExternalMember = { ...member(leader ?? answers[0]!.url), role: 'Leader', state: 'Serving' };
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

function silent(answers: readonly ServerAnswer[]): Seen {
  const { code, message } = oneOf(answers.flatMap(({ trouble }) => trouble ?? []));
  if (code === 'ENGINE_MISTAKEN') return no('WrongEngine', message);
  if (answers.some(({ state }) => state?.role === 'Sealed' || state?.role === 'Uninitialized'))
    return no('Sealed', message);
  if (answers.some(({ state }) => state !== undefined)) return no('QuorumLost', message);
  const isTls = answers.some(({ error }) => error?.reason === 'tls');
  return no(isTls ? 'CertificateNotTrusted' : 'NoAnswer', `no endpoint answers: ${message}`);
}

const no = (reason: string, message: string): Seen => ({ obstacle: { reason, message } });

/** What the answers of an external cluster's members say about the cluster. */
import type { MemberStatus as ListedMember, MemberState, RaftClusterStatus } from '../../../api/cluster.ts';
import type { Explanation } from '../../../api/conditions.ts';
import { EngineError, NotAllowedError } from '../../../base/engine-error.ts';
import type { Access } from '../../../engines/connection-credentials.ts';
import type { Member, MemberStatus } from '../../../engines/engine.ts';
import { whoIsRefused } from '../../../engines/missing-rights.ts';
import { leadsNowhere } from '../../../engines/unreachable.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { type PollAnswer, SILENT_AFTER } from '../../runtime/polls.ts';
import { isBehind } from './external-answers.ts';

/** The answers by the address that was asked. */
export type Answers = ReadonlyMap<string, PollAnswer<MemberStatus>>;

export interface ExternalMember {
  /** The name that the members use, or the ID if the member has no name of its own. */
  readonly name: string;
  readonly id: string;
  readonly state: MemberState;
  readonly status?: MemberStatus;
  /** For Vault, Nomad and Consul, whose servers have no such status. */
  readonly role?: ListedMember['role'];
  /** The address at which it answers. */
  readonly url?: string;
  /** It has a vote, but has never started. */
  readonly isMissed?: boolean;
  readonly message?: string;
  /** Why no address is certain to lead to just this member. */
  readonly elusive?: string;
}

export type Seen =
  | { readonly obstacle: Explanation }
  | {
      /** Nomad and Consul tell none. */
      readonly clusterId: string | undefined;
      readonly members: readonly ExternalMember[];
      /** Why the members do not say who belongs to the cluster, in their own words. */
      readonly refusal?: string;
      /** What the members do not let the operator do. */
      readonly lack?: string | undefined;
      /** What `status.kubernetesId` is to say. */
      readonly kubernetesId?: string | undefined;
      /** For Vault, Nomad and Consul: what their leader says. */
      readonly led?: Pick<RaftClusterStatus, 'leader' | 'term' | 'index' | 'version'>;
    };

const answered = ({ value, failures }: PollAnswer<MemberStatus>) => (failures < SILENT_AFTER ? value : undefined);

/** One way to write an address, with its port. */
function plain(url: string): string {
  if (!URL.canParse(url)) return url;
  const { protocol, hostname, port } = new URL(url);
  return `${protocol}//${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
}

/**
 * Where to ask: at the given addresses, and at those that the members found there report for the others. An old answer
 * counts until there is a newer one, since the only given address may be that of the one member that is down.
 */
export function addressesOf(given: readonly string[], answers: Answers): string[] {
  const own = given.map(plain);
  const clusterId = own.map((url) => answers.get(url)?.value?.clusterId).find((id) => id !== undefined);
  const statuses = [...answers.values()].flatMap(({ value }) =>
    value && value.clusterId === clusterId ? [value] : [],
  );
  const members = newestOf(statuses)?.members ?? [];
  const listed = members.flatMap((member) => {
    const urls = member.clientUrls.filter((url) => !leadsNowhere(url)).map(plain);
    // If several members report the address of one Service, take an address that only this member has.
    return urls.find((url) => members.every((other) => other === member || !reports(other, url))) ?? urls[0] ?? [];
  });
  return [...new Set([...own, ...listed])];
}

function newestOf(all: readonly MemberStatus[]): MemberStatus | undefined {
  return all.length === 0 ? undefined : all.reduce((status, other) => (isNewer(other, status) ? other : status));
}

export interface Given {
  /** The addresses that users have named. */
  readonly endpoints: readonly string[];
  /** The credentials for the members. */
  readonly access?: Access;
  /** The id that the cluster had when it was first seen. */
  readonly before?: string | undefined;
  /** The IDs of all members that have answered at each address so far. */
  readonly met?: ReadonlyMap<string, ReadonlySet<string>>;
}

export function seenIn({ endpoints, access = {}, before, met = new Map() }: Given, answers: Answers): Seen {
  if ([...answers.values()].some(({ value, error }) => value === undefined && error === undefined))
    return no('Asking', 'the members are being asked');
  const all = [...answers].flatMap(([url, answer]) => {
    const status = answered(answer);
    return status ? [{ url, status, at: answer.at ?? 0 }] : [];
  });
  const own = new Set(endpoints.map(plain));
  const named = all.filter(({ url }) => own.has(url));
  const ids = new Map(named.map(({ url, status }) => [status.clusterId, url]));
  if (ids.size > 1) {
    const which = [...ids].map(([id, url]) => `${url} leads to cluster ${id}`).join(', ');
    return no(
      'SeveralClusters',
      `spec.external.endpoints name different clusters: ${which}. Create a RaftCluster for each`,
    );
  }
  // An address on the list of members may belong to another cluster by now.
  const id = [...ids.keys()][0] ?? before;
  const good = all.filter(({ status }) => status.clusterId === id);
  const [first] = good;
  if (first === undefined) return silent(answers, access, endpoints);
  const { clusterId } = first.status;
  if (isKine(first.status))
    return no(
      'WrongEngine',
      `${first.url} is kine, not etcd. It keeps the data of k3s or vcluster in an SQL database, and sends no snapshots. Back up that database instead, and delete this RaftCluster`,
    );
  if (before !== undefined && before !== clusterId)
    return no(
      'AnotherCluster',
      `${first.url} leads to cluster ${clusterId}, but this RaftCluster was for cluster ${before}. If that is right, as after a restore, delete this RaftCluster and create it again: that removes only this record`,
    );
  const newest = newestOf(good.map(({ status }) => status))!;
  const list = newest.members.length > 0 ? newest.members : good.map(({ status }) => itself(status));
  const members = membersOf([...new Map(list.map((member) => [member.id, member])).values()], good, answers, met);
  return { clusterId, members: members.sort((a, b) => (a.name < b.name ? -1 : 1)), refusal: newest.refusal };
}

export interface FoundKubernetes {
  readonly id?: string | undefined;
  readonly hasDeployments: boolean;
}

/**
 * Like `seenIn`, but members with another cluster ID count if they hold the `recorded` Kubernetes: their owner has
 * restored it. `find` tells which one these members hold, as far as that is known.
 */
export function seenWithKubernetes(
  given: Given,
  answers: Answers,
  recorded: string | undefined,
  find: (seen: Seen) => FoundKubernetes | undefined,
): Seen {
  const strict = seenIn(given, answers);
  const isAnother = 'obstacle' in strict && strict.obstacle.reason === 'AnotherCluster';
  const seen = isAnother && recorded !== undefined ? seenIn({ ...given, before: undefined }, answers) : strict;
  const { id, hasDeployments } = find(seen) ?? {};
  if ('obstacle' in seen || (isAnother && id !== recorded)) return strict;
  // An etcd that has lost its data gets another Kubernetes at once. The restore that follows brings the recorded one
  // back.
  return { ...seen, kubernetesId: (hasDeployments ? id : undefined) ?? recorded ?? id };
}

/** kine answers for a database, as a member without an ID. */
const isKine = ({ memberId, members }: MemberStatus) => memberId === '0' && members.some(({ name }) => name === 'kine');

const reports = ({ clientUrls }: Pick<Member, 'clientUrls'>, url: string) =>
  clientUrls.some((each) => plain(each) === url);

type Listed = Pick<Member, 'id' | 'name' | 'clientUrls' | 'isLearner'>;
interface Heard {
  readonly url: string;
  readonly status: MemberStatus;
  readonly at: number;
}

const itself = ({ memberId: id, name, isLearner }: MemberStatus): Listed => ({ id, name, clientUrls: [], isLearner });

function membersOf(
  list: readonly Listed[],
  good: readonly Heard[],
  answers: Answers,
  met: NonNullable<Given['met']>,
): ExternalMember[] {
  /** Whether several members report this address, or have answered there. Then each request may lead to another one. */
  const isShared = (url: string) =>
    list.filter((listed) => reports(listed, url)).length > 1 ||
    list.filter(({ id }) => met.get(url)?.has(id)).length > 1;
  const urlOf = (listed: Listed): Heard | undefined => {
    const rank = ({ url }: Heard) => (isShared(url) ? 0 : reports(listed, url) ? 2 : 1);
    const heard = good.filter(({ status }) => status.memberId === listed.id);
    return heard.sort((a, b) => rank(b) - rank(a) || b.at - a.at)[0];
  };
  // If each member has an address of its own, none of these leads to all members.
  const all = list.every((listed) => urlOf(listed) !== undefined);
  return list.map((listed): ExternalMember => {
    const isOnly = list.every((other) => other === listed || other.name !== listed.name);
    const name = listed.name === '' || !isOnly ? listed.id : listed.name;
    const heard = urlOf(listed);
    if (heard) {
      const { url, status } = heard;
      const isAlone = !isShared(url) && (all || reports(listed, url));
      const elusive = isAlone
        ? undefined
        : `${url} may lead to other members as well. Add the member's own address to spec.external.endpoints`;
      return { name, id: listed.id, url, status, elusive, ...stateOf(status) };
    }
    return { name, id: listed.id, ...unheard(listed, list, answers) };
  });
}

type Unheard = Pick<ExternalMember, 'state' | 'message' | 'elusive' | 'isMissed'>;

function unheard(listed: Listed, list: readonly Listed[], answers: Answers): Unheard {
  const { id, name, clientUrls, isLearner } = listed;
  if (name === '' && clientUrls.length === 0) {
    if (isLearner) return { state: 'Learning', message: 'it was added as a learner, and has never started' };
    const message = `it was added and has never started, and its vote counts: start it, or remove it (etcdctl member remove ${id})`;
    return { state: 'Dead', isMissed: true, message };
  }
  const url = clientUrls.find((each) => answers.has(plain(each)) || !leadsNowhere(each));
  if (url === undefined) {
    const message = `it says that it is at ${clientUrls.join(', ') || 'no address'}: add its address to spec.external.endpoints, and the operator asks it`;
    // Users have named an address where this member has answered, or which no other member reports.
    const given = [...answers].find(([at, { value, failures }]) =>
      failures < SILENT_AFTER ? false : value ? value.memberId === id : !list.some((other) => reports(other, at)),
    );
    if (given === undefined) return { state: 'Unseen', message, elusive: message };
    const silence = `${given[0]} does not answer: ${describeCallError(given[1].error)}`;
    return { state: 'Dead', message: silence, elusive: given[1].value === undefined ? message : undefined };
  }
  const { error, value } = answers.get(plain(url)) ?? {};
  if (value && value.memberId !== id) {
    const other = list.find((listed) => listed.id === value.memberId)?.name || value.memberId;
    const message = `it says that it is at ${url}, which leads to ${other}: add its own address to spec.external.endpoints, and the operator asks it`;
    return { state: 'Unseen', message, elusive: message };
  }
  if (error === undefined) return { state: 'Starting', message: `the operator asks ${url}` };
  const message = `${url} does not answer: ${describeCallError(error)}`;
  // A member that has answered there before is down, and is waited for.
  return { state: 'Dead', message, elusive: value === undefined ? message : undefined };
}

function isNewer(status: MemberStatus, other: MemberStatus): boolean {
  // A learner does not know who the members are, however far its log is.
  if (status.isLearner !== other.isLearner) return other.isLearner;
  return isBehind(other, status);
}

function stateOf(status: MemberStatus): Pick<ExternalMember, 'state' | 'message'> {
  if (status.isLearner) return { state: 'Learning', message: 'it is a learner, and does not vote yet' };
  if (status.leaderId === undefined) return { state: 'Waiting', message: 'it answers, but knows no leader' };
  return { state: 'Serving' };
}

function describeCallError(error: unknown): string {
  const isHung = error instanceof EngineError && error.code === 'ENGINE_UNAVAILABLE' && error.reason === 'timeout';
  return isHung ? 'it accepts connections, but does not answer: it hangs, or is not etcd' : messageOf(error);
}

/** No member answers: why, and what would help. */
function silent(answers: Answers, access: Access, given: readonly string[]): Seen {
  const errors = [...answers].flatMap(([url, { error }]) =>
    error === undefined ? [] : [{ url, error: whoIsRefused(error, 'read the status of members', access) }],
  );
  const failures = errors.map(({ url, error }) => {
    const words = describeCallError(error);
    return words.includes(url) || error instanceof NotAllowedError ? words : `${url}: ${words}`;
  });
  const isTls = (error: unknown) => error instanceof EngineError && error.reason === 'tls';
  const refusal = errors.find(({ error }) => error instanceof NotAllowedError)?.error;
  const words = `no endpoint answers: ${[...new Set(failures)].join('; ')}`;
  if (refusal) return no(isTls(refusal) ? 'CertificateRefused' : 'AuthenticationRequired', words);
  if (errors.some(({ error }) => isTls(error)))
    return no(
      'CertificateNotTrusted',
      `${words}. Put the CA of the members' certificates into ca.crt of a Secret of spec.external.secretNames; if their certificates are for another name, set spec.external.serverName`,
    );
  const portless = given.find((url) => !/:\d+\/?$/.test(url));
  return no('NoAnswer', portless === undefined ? words : `${words}. ${portless} has no port: etcd mostly has 2379`);
}

const no = (reason: string, message: string): Seen => ({ obstacle: { reason, message } });

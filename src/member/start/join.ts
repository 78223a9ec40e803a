/**
 * How a member without data joins a cluster that exists (`--initial-cluster-state existing`): a client has added its
 * addresses (`etcdctl member add`), and any member tells it its id. Log and state then come from the leader.
 */
import type { Log } from '../../base/log.ts';
import { NodeError } from '../flags/node-error.ts';
import { type NodeOptions, requestTimeoutOf } from '../flags/node-options.ts';
import { askToJoin, dial, type JoinAnswer, type JoinRequest, RefusedError } from '../peers/hello.ts';
import type { ReloadingCertificates } from '../peers/member-certificates.ts';
import type { MemberIdentity } from '../peers/member-ids.ts';
import { NameLookups } from '../peers/name-lookups.ts';
import { isVoter } from '../raft/configuration.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';

/** A member without a quorum notices that when a request times out, and then answers from its own state. */
const answerWithinMs = ({ electionMs }: NodeOptions): number => requestTimeoutOf(electionMs) + 3_000;
const askEveryMs = 250;
/** Names of pods that have just been created may not resolve yet. */
const askForMs = 60_000;
const probeTimeoutMs = 1000;

/** How a member without data reaches the others. A call rejects with a `RefusedError` if the other member says no. */
export interface Peers {
  askToJoin(url: string, request: JoinRequest, withinMs: number): Promise<MemberIdentity>;
  /** Whether that member has ever heard from this one. */
  probe(url: string, meeting: Parameters<typeof dial>[1], withinMs: number): Promise<boolean>;
  /** In milliseconds. */
  now(): number;
  wait(ms: number): Promise<void>;
}

export const realPeers = (certificates: ReloadingCertificates | undefined, lookups = new NameLookups()): Peers => ({
  askToJoin: (url, request, withinMs) => askToJoin(url, request, withinMs, certificates, lookups),
  async probe(url, meeting, withinMs) {
    const { channel, welcome } = await dial(url, meeting, withinMs, certificates, lookups);
    channel.close();
    return welcome.knowsYou;
  },
  now: () => performance.now(),
  wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
});

export const lostMember = (why: string, dataDir: string): NodeError =>
  new NodeError(
    'NODE_DATA_LOST',
    `${why}, but ${dataDir} holds no data: this member's data is gone. Starting empty could forget acknowledged writes; replace it with a new member`,
  );

export const removedMember = (id: string, dataDir: string): NodeError =>
  new NodeError(
    'NODE_REMOVED',
    `member ${id} was removed from its cluster and can never come back: to use this machine again, delete ${dataDir} and add a new member`,
  );

/**
 * Asks the members that can be reached right now whether this one has taken part before. If it has, it must not start
 * without data.
 */
export async function refuseWhenKnown(
  { clusterId, memberId: from, genesis }: MemberIdentity,
  { name: self, dataDir, initialAdvertisePeerUrls: peerUrls }: NodeOptions,
  peers: Peers,
): Promise<void> {
  const others = genesis.members.filter(({ id }) => id !== from);
  const answers = await Promise.all(
    others.map(async ({ id: to, name, peerUrls: [url] }) => {
      try {
        const meeting = { purpose: 'probe', clusterId, from, to, peerUrls } as const;
        return (await peers.probe(url!, meeting, probeTimeoutMs)) ? name : undefined;
      } catch (error) {
        if (error instanceof RefusedError && error.why === 'removed') throw removedMember(from, dataDir);
        // Not running, or not yet: members of a new cluster start together.
        return undefined;
      }
    }),
  );
  const witness = answers.find((name) => name !== undefined);
  if (witness !== undefined)
    throw lostMember(`member ${witness} says that ${self} has taken part in this cluster`, dataDir);
}

/** Rejects with NODE_NOT_A_MEMBER, NODE_DATA_LOST or NODE_NO_ANSWER. */
export async function joinCluster(
  options: NodeOptions,
  peers: Peers,
  log: Log,
  withinMs = askForMs,
): Promise<MemberIdentity> {
  const { name, dataDir, initialAdvertisePeerUrls } = options;
  const peerUrls = [...initialAdvertisePeerUrls].sort();
  const urls = options.initialCluster.flatMap((member) => member.peerUrls).filter((url) => !peerUrls.includes(url));
  if (urls.length === 0) throw lostMember('the cluster exists', dataDir);
  const until = peers.now() + withinMs;
  const answerMs = Math.min(withinMs, answerWithinMs(options));
  for (let said = ''; ;) {
    const found = await firstToKnow(urls, { purpose: 'join', name, peerUrls }, answerMs, peers);
    if (!(found instanceof Error)) return found;
    if (found instanceof RefusedError && found.why === 'started') throw lostMember(found.message, dataDir);
    if (found instanceof RefusedError && found.why === 'unknown') {
      throw new NodeError(
        'NODE_NOT_A_MEMBER',
        `${found.message}: add it first (etcdctl member add ${name} --peer-urls=${peerUrls.join(',')}), then start it again`,
      );
    }
    if (peers.now() >= until) {
      throw new NodeError(
        'NODE_NO_ANSWER',
        `none of ${urls.join(', ')} could tell who this member is (${found.message}): a quorum of them has to run`,
        1,
        found,
      );
    }
    if (said !== found.message) log.info('asking the members of the cluster who this one is', { urls, error: found });
    said = found.message;
    await peers.wait(askEveryMs);
  }
}

/** The answer of the first member that knows it; an error if none does. */
async function firstToKnow(
  urls: readonly string[],
  request: JoinRequest,
  withinMs: number,
  peers: Peers,
): Promise<MemberIdentity | Error> {
  const answers = urls.map(async (url) => {
    try {
      return await peers.askToJoin(url, request, withinMs);
    } catch (error) {
      if (error instanceof RefusedError && error.why !== undefined) return error;
      throw error;
    }
  });
  try {
    return await Promise.any(answers);
  } catch (error) {
    return (error as AggregateError).errors[0] as Error;
  }
}

/**
 * The answer of a member to one without data. It considers every change of the membership that was acknowledged before
 * the request. A voter is refused even if it never published its name: it may have acknowledged entries that are lost
 * with its data.
 */
export async function answerJoin(
  { name, peerUrls }: JoinRequest,
  identity: Omit<MemberIdentity, 'memberId'>,
  keyValues: Pick<KeyValues, 'directory'>,
  driver: Pick<MemberDriver, 'linearize' | 'configuration'>,
): Promise<JoinAnswer> {
  let failure: Error | undefined;
  try {
    await driver.linearize();
  } catch (error) {
    failure = error as Error;
  }
  const { clusterId, genesis } = identity;
  const where = peerUrls.join(',');
  const memberId = keyValues.directory.withUrls(peerUrls);
  // Needs no quorum: that a member has taken part stays true.
  if (memberId !== undefined && (keyValues.directory.hasStarted(memberId) || isVoter(driver.configuration(), memberId)))
    return {
      ok: false,
      why: 'started',
      reason: `member ${memberId} at ${where} has taken part in cluster ${clusterId}`,
    };
  if (failure !== undefined) return { ok: false, reason: `not known right now: ${failure.message}` };
  if (memberId === undefined)
    return { ok: false, why: 'unknown', reason: `${where} (${name}) is not a member of cluster ${clusterId}` };
  return { ok: true, clusterId, memberId, genesis };
}

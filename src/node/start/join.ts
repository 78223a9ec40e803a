/**
 * How a member without data joins a cluster that exists (`--initial-cluster-state existing`): a client has added its addresses (`etcdctl
 * member add`), and any member tells it its id. Log and state then come from the leader.
 */
import type { Log } from '../../log.ts';
import { isVoter } from '../../raft/configuration.ts';
import { NodeError } from '../flags/node-error.ts';
import { type NodeOptions, requestTimeoutOf } from '../flags/node-options.ts';
import { askToJoin, type JoinAnswer, type JoinRequest, RefusedError } from '../peers/hello.ts';
import type { Certificates } from '../peers/member-certificates.ts';
import type { MemberIdentity } from '../peers/member-ids.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { KeyValues } from '../state/kv.ts';

/** A member without a quorum notices that when a request times out, and then answers from its own state. */
const answerWithinMs = ({ electionMs }: NodeOptions): number => requestTimeoutOf(electionMs) + 3_000;
const askEveryMs = 250;
/** Names of pods that have just been created may not resolve yet. */
const askForMs = 60_000;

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

/** Rejects with NODE_NOT_A_MEMBER, NODE_DATA_LOST or NODE_NO_ANSWER. */
export async function joinCluster(
  options: NodeOptions,
  certificates: Certificates | undefined,
  log: Log,
): Promise<MemberIdentity> {
  const { name, dataDir, initialAdvertisePeerUrls } = options;
  const peerUrls = [...initialAdvertisePeerUrls].sort();
  const urls = options.initialCluster.flatMap((member) => member.peerUrls).filter((url) => !peerUrls.includes(url));
  if (urls.length === 0) throw lostMember('the cluster exists', dataDir);
  const until = performance.now() + askForMs;
  for (let said = ''; ; ) {
    const found = await firstToKnow(urls, { purpose: 'join', name, peerUrls }, answerWithinMs(options), certificates);
    if (!(found instanceof Error)) return found;
    if (found instanceof RefusedError && found.why === 'started') throw lostMember(found.message, dataDir);
    if (found instanceof RefusedError && found.why === 'unknown') {
      throw new NodeError(
        'NODE_NOT_A_MEMBER',
        `${found.message}: add it first (etcdctl member add ${name} --peer-urls=${peerUrls.join(',')}), then start it again`,
      );
    }
    if (performance.now() > until) {
      throw new NodeError(
        'NODE_NO_ANSWER',
        `none of ${urls.join(', ')} could tell who this member is (${found.message}): a quorum of them has to run`,
        1,
        found,
      );
    }
    if (said !== found.message) log.info('asking the members of the cluster who this one is', { urls, error: found });
    said = found.message;
    await new Promise((resolve) => setTimeout(resolve, askEveryMs));
  }
}

/** The answer of the first member that knows it; an error if none does. */
async function firstToKnow(
  urls: readonly string[],
  request: JoinRequest,
  withinMs: number,
  certificates: Certificates | undefined,
): Promise<MemberIdentity | Error> {
  const asked = urls.map(async (url) => {
    try {
      return await askToJoin(url, request, withinMs, certificates);
    } catch (error) {
      if (error instanceof RefusedError && error.why !== undefined) return error;
      throw error;
    }
  });
  try {
    return await Promise.any(asked);
  } catch (error) {
    return (error as AggregateError).errors[0] as Error;
  }
}

/**
 * The answer of a member to one without data. It considers every change of the membership that was acknowledged before the request. A voter
 * is refused even if it never published its name: it may have acknowledged entries that are lost with its data.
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

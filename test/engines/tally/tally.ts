/**
 * Calls to the members of Tally: JSON over HTTP. They report their status and accept new members, and refuse all else.
 */
import type { EngineType } from '../../../src/api/cluster.ts';
import { EngineError } from '../../../src/base/engine-error.ts';
import type { CallOptions, Endpoint, Engine, Member, MemberStatus, NewMember } from '../../../src/engines/engine.ts';

/** The answer to `GET /member`. */
export interface TallyMember {
  readonly id: string;
  readonly election: string;
  readonly chair: string;
  readonly round: number;
  readonly votes: number;
  readonly release: string;
  /** The ID and `host:port` of each member. */
  readonly voters: readonly (readonly [id: string, address: string])[];
}

const refuse = () => Promise.reject(new EngineError('ENGINE_REFUSED', 'members of Tally know nothing of this'));

export class TallyEngine implements Engine {
  // The API's types only name the engines of the product.
  readonly type = 'Tally' as string as EngineType;
  readonly removeMember = refuse;
  readonly promoteMember = refuse;
  readonly moveLeader = refuse;
  readonly proveWrite = refuse;
  readonly downgrade = refuse;
  readonly compact = refuse;
  readonly defragment = refuse;
  readonly disarm = refuse;
  readonly shut = refuse;
  readonly open = refuse;
  readonly recordsHash = refuse;
  readonly fingerprint = refuse;
  readonly openSnapshot = refuse;
  readonly keys = () => ({
    revision: refuse,
    readQuotaUsage: refuse,
    change: refuse,
    read: () => ({ [Symbol.asyncIterator]: () => ({ next: refuse }) }),
  });

  async status(endpoint: Endpoint, options?: CallOptions): Promise<MemberStatus> {
    const { id, election, chair, round, votes, release, voters } = await ask(endpoint, 'GET', options);
    const members = voters.map(memberOf);
    return {
      memberId: id,
      clusterId: election,
      name: members.find((member) => member.id === id)?.name ?? '',
      leaderId: chair,
      isLearner: false,
      term: round,
      index: votes,
      appliedIndex: votes,
      revision: votes,
      sizeBytes: votes,
      sizeInUseBytes: votes,
      version: release,
      members,
      alarms: [],
      errors: [],
    };
  }

  async members([first]: readonly Endpoint[], options?: CallOptions): Promise<Member[]> {
    return (await ask(first!, 'GET', options)).voters.map(memberOf);
  }

  async addMember([first]: readonly Endpoint[], { peerUrls }: NewMember, options?: CallOptions): Promise<Member> {
    const address = new URL(peerUrls[0]!).host;
    const { voters } = await ask(first!, 'POST', options, address);
    return memberOf(voters.find((voter) => voter[1] === address)!);
  }

  close(): void {}
}

function memberOf([id, address]: TallyMember['voters'][number]): Member {
  return { id, name: address.split('.')[0]!, peerUrls: [`tally://${address}`], clientUrls: [], isLearner: false };
}

async function ask(
  { url }: Endpoint,
  method: 'GET' | 'POST',
  { signal, timeoutMs = 5_000 }: CallOptions = {},
  body?: string,
): Promise<TallyMember> {
  const within = AbortSignal.timeout(timeoutMs);
  const options = { method, body, signal: signal === undefined ? within : AbortSignal.any([signal, within]) };
  const answer = await fetch(new URL('/member', url), options).catch((cause: Error) => {
    throw new EngineError('ENGINE_UNAVAILABLE', cause.message, { cause, reason: 'refused' });
  });
  return (await answer.json()) as TallyMember;
}

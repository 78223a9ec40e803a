/**
 * Holds a connection that claims a member's ID until judge-claim.ts has a verdict, and remembers the copies that it has
 * found.
 */
import type { MemberId } from '../raft/types.ts';
import { type ClaimFacts, judgeClaim, type Party } from './judge-claim.ts';
import { type Channel, signOfLifeEveryMs } from './peer-channel.ts';

export interface Caller extends Party {
  readonly channel: Channel;
}

export interface ClaimWitnesses {
  readonly holderOf: (id: MemberId) => Caller | undefined;
  readonly linkedOf: (id: MemberId) => Party | undefined;
  /** Rejects if no process answers at the member's URL. */
  readonly askUrl: (id: MemberId, givenUp: AbortSignal) => Promise<Party>;
}

export interface ClaimOutcomes {
  /** `atUrl`: the process at the member's URL, if it was asked for. */
  readonly admit: (atUrl: Party | undefined) => void;
  /** `keptAddress`: the address of the process that counts as the member. */
  readonly refuse: (keptAddress: string) => void;
}

const lookEveryMs = 10;
/**
 * Bytes that arrive sooner after a claim may be the last ones of a process that has ended. The dialer waits for two
 * seconds.
 */
const inFlightMs = signOfLifeEveryMs / 2;
const silentAfterMs = 2.5 * signOfLifeEveryMs;
const copiesAtMost = 16;

interface Copy extends Party {
  readonly keptAddress: string;
}

export class IdClaims {
  readonly #witnesses: ClaimWitnesses;
  readonly #copies = new Map<MemberId, readonly Copy[]>();

  constructor(witnesses: ClaimWitnesses) {
    this.#witnesses = witnesses;
  }

  /**
   * For a main connection. Calls one of the outcomes, at once if there is no doubt, or none if the connection ends
   * first.
   */
  judge(id: MemberId, claimant: Caller, outcomes: ClaimOutcomes): void {
    const since = performance.now();
    let atUrl: ClaimFacts['atUrl'];
    const isSettled = () => claimant.channel.isClosed || this.#settle(id, claimant, since, atUrl, outcomes);
    if (isSettled()) return;
    // A machine that has restarted answers this with a reset.
    this.#witnesses.holderOf(id)?.channel.sendSignOfLife();
    const asking = new AbortController();
    void this.#witnesses
      .askUrl(id, asking.signal)
      .catch(() => 'none' as const)
      .then((found) => {
        atUrl = found;
      });
    const timer = setInterval(() => {
      if (!isSettled()) return;
      clearInterval(timer);
      asking.abort();
    }, lookEveryMs);
  }

  /**
   * For the other connections: the address of the member, if the caller is another process. A member always dials the
   * main one first.
   */
  findKeptAgainst(id: MemberId, caller: Party): string | undefined {
    const holder = this.#witnesses.holderOf(id);
    const isOther = holder !== undefined && caller.process !== holder.process;
    return this.#findCopy(id, caller)?.keptAddress ?? (isOther ? holder.address : undefined);
  }

  forget(id: MemberId): void {
    this.#copies.delete(id);
  }

  #findCopy(id: MemberId, party: Party): Copy | undefined {
    return this.#copies.get(id)?.find((copy) => copy.process === party.process);
  }

  #settle(id: MemberId, claimant: Party, since: number, atUrl: ClaimFacts['atUrl'], outcomes: ClaimOutcomes): boolean {
    const caller = this.#witnesses.holderOf(id);
    const holder = caller && {
      ...caller,
      answers: caller.channel.heardAt > since + inFlightMs,
      isSilent: performance.now() - caller.channel.heardAt > silentAfterMs,
    };
    const known = this.#findCopy(id, claimant);
    const linked = this.#witnesses.linkedOf(id);
    const verdict = judgeClaim({ claimant, holder, linked, atUrl, isKnownCopy: known !== undefined });
    if (verdict === 'wait') return false;
    const found = atUrl === 'none' ? undefined : atUrl;
    const others = this.#copies.get(id)?.filter((copy) => copy !== known) ?? [];
    if (verdict === 'admit') {
      if (known) this.#copies.set(id, others);
      outcomes.admit(found);
      return true;
    }
    const keptAddress = known?.keptAddress ?? (holder ?? found)!.address;
    const { address, process } = claimant;
    if (verdict === 'copy') this.#copies.set(id, [{ address, process, keptAddress }, ...others].slice(0, copiesAtMost));
    outcomes.refuse(keptAddress);
    return true;
  }
}

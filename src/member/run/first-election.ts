/**
 * Spares a starting cluster the election timeout: of the voters that are connected, the one with the lowest id starts
 * an election at once. It tries a few times, because others may still be connecting, or a vote may be lost with its
 * connection. Each pause is twice as long as the one before, because on a busy machine votes take longer, too.
 */
import { isVoter, quorumSize } from '../raft/configuration.ts';
import { compareIds } from '../raft/membership.ts';
import type { MemberDriver } from './member-driver.ts';

const firstMs = 100;
const lastMs = 6400;

export interface FirstElectionOptions {
  readonly driver: Pick<MemberDriver, 'memberId' | 'leaderId' | 'configuration' | 'connected'>;
  /** Starts an election if there is no leader. */
  readonly campaign: () => void;
}

export class FirstElection {
  readonly #options: FirstElectionOptions;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: FirstElectionOptions) {
    this.#options = options;
  }

  /** Another member has connected. */
  begin(): void {
    if (this.#options.driver.leaderId() !== undefined) return;
    if (this.#timer === undefined) this.#stand(firstMs);
    else this.#standIn(firstMs);
  }

  /** There is a leader, or the member stops. */
  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #stand(againMs: number): void {
    const { driver, campaign } = this.#options;
    this.#timer = undefined;
    if (driver.leaderId() !== undefined) return;
    const configuration = driver.configuration();
    const there = [driver.memberId, ...driver.connected()].filter((id) => isVoter(configuration, id));
    const enough = there.length >= quorumSize(configuration.voters.length);
    if (enough && driver.memberId === there.sort(compareIds)[0]) campaign();
    if (againMs <= lastMs) this.#standIn(againMs);
  }

  #standIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#stand(2 * ms), ms);
  }
}

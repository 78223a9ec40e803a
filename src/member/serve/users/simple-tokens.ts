/**
 * Tokens of users who signed in with a password. A token lives as long as it is used on any member. Members learn of
 * tokens and of their use from the log, and keep them in their own snapshots.
 *
 * A running member counts time by its steady clock. It needs the time of day only for what it learns late: from a
 * snapshot, or while it catches up after its start.
 *
 * A member that was cut off counts a use from when it learns of it. That can bring back a token that has expired
 * meanwhile.
 */
import { hash } from 'node:crypto';
import type { SignInWatcher } from '../../state/kv.ts';
import type { KeptToken, TokenUse } from '../../state/users/user-changes.ts';

/** The times are of the steady clock. */
interface IssuedToken {
  readonly user: string;
  usedAt: number;
  /** The last use that the other members know of. */
  sharedAt: number;
}

export interface SimpleTokensOptions {
  readonly ttlMs: number;
  /** Entries up to this index were in the log before this member started. */
  readonly startedAt: number;
  /** The steady clock, and the time of day. Both in milliseconds. */
  readonly now: () => number;
  readonly date: () => number;
  /** `takeUses` has something to return. */
  readonly onUnshared: () => void;
}

/**
 * A token in constant use is shared this often in its lifetime. So it may end a tenth earlier on members that did not
 * see its last use.
 */
const SHARES_PER_TTL = 10;
const MAX_USES_PER_ENTRY = 1000;

export class SimpleTokens implements SignInWatcher {
  readonly #options: SimpleTokensOptions;
  /** By digest, roughly in the order in which they expire: a token that is used goes to the end. */
  readonly #issued = new Map<string, IssuedToken>();
  readonly #unshared = new Set<string>();
  #hasCaughtUp = false;

  constructor(options: SimpleTokensOptions) {
    this.#options = options;
  }

  /** From now on, entries are applied about when they are made. */
  onCaughtUp(): void {
    this.#hasCaughtUp = true;
  }

  onSignIn(token: string, user: string, at: number | undefined): void {
    // A stored entry may have no date. Its token may then have expired.
    if (at === undefined && madeAt(token)! <= this.#options.startedAt) return;
    this.onUse([[digestOf(token), user]], at);
  }

  onUse(uses: readonly TokenUse[], at: number | undefined): void {
    const ageMs = this.#hasCaughtUp || at === undefined ? 0 : this.#ageOf(at);
    for (const [digest, held] of this.#issued) {
      if (this.#lives(held)) break;
      this.#issued.delete(digest);
    }
    for (const [digest, user] of uses) this.#hold(digest, user, ageMs);
  }

  onSignOut(user?: string): void {
    for (const [digest, held] of this.#issued)
      if (user === undefined || held.user === user) this.#issued.delete(digest);
  }

  onSnapshot(tokens: readonly KeptToken[]): void {
    // Users may have signed out since, so only the snapshot's tokens count.
    this.#issued.clear();
    for (const [digest, user, at] of tokens) this.#hold(digest, user, this.#ageOf(at));
  }

  listTokens(): KeptToken[] {
    const offset = this.#options.date() - this.#options.now();
    const living = [...this.#issued].filter(([, held]) => this.#lives(held));
    return living.map(([digest, { user, usedAt }]) => [digest, user, Math.round(usedAt + offset)]);
  }

  /** The token's user. A token that is used lives on. */
  userOf(token: string): string | undefined {
    const digest = digestOf(token);
    const held = this.#issued.get(digest);
    if (held === undefined) return undefined;
    this.#issued.delete(digest);
    if (!this.#lives(held)) return undefined;
    held.usedAt = this.#options.now();
    this.#issued.set(digest, held);
    if (held.usedAt - held.sharedAt >= this.#options.ttlMs / SHARES_PER_TTL) {
      this.#unshared.add(digest);
      this.#options.onUnshared();
    }
    return held.user;
  }

  /**
   * Uses to tell the other members of, with tokens that are valid now. If their entry is lost, the next use is returned
   * again.
   */
  takeUses(): TokenUse[] {
    const uses: TokenUse[] = [];
    for (const digest of this.#unshared) {
      if (uses.length === MAX_USES_PER_ENTRY) break;
      this.#unshared.delete(digest);
      const held = this.#issued.get(digest);
      if (held !== undefined && this.#lives(held)) uses.push([digest, held.user]);
    }
    return uses;
  }

  #hold(digest: string, user: string, ageMs: number): void {
    const sharedAt = this.#options.now() - ageMs;
    const held = { user, sharedAt, usedAt: Math.max(sharedAt, this.#issued.get(digest)?.usedAt ?? sharedAt) };
    this.#issued.delete(digest);
    this.#unshared.delete(digest);
    if (this.#lives(held)) this.#issued.set(digest, held);
  }

  #lives({ usedAt }: IssuedToken): boolean {
    return this.#options.now() - usedAt < this.#options.ttlMs;
  }

  #ageOf(at: number): number {
    return Math.max(0, this.#options.date() - at);
  }
}

/** A token has 128 random bits, so it cannot be found from its digest. */
const digestOf = (token: string): string => hash('sha256', token, 'base64url');

/**
 * The index of the entry that made the token: a member that has not applied it cannot know the token yet. Undefined for
 * any other text.
 */
export function madeAt(token: string): number | undefined {
  const [, index] = /^[^.]+\.(\d{1,15})$/.exec(token) ?? [];
  return index === undefined ? undefined : Number(index);
}

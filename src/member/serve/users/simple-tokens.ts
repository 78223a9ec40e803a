/**
 * Tokens of users who signed in with a password. Every member learns of them from the log. A token lives as long as it is used, and each
 * member counts that for itself.
 */
import type { SignInWatcher } from '../../state/kv.ts';

interface Held {
  readonly user: string;
  endsAt: number;
}

export interface SimpleTokensOptions {
  readonly ttlMs: number;
  /** Entries up to this index were in the log before this member started. It cannot know which of their tokens have expired since. */
  readonly startedAt: number;
  readonly now: () => number;
}

export class SimpleTokens implements SignInWatcher {
  readonly #options: SimpleTokensOptions;
  /** In the order in which they expire: a token that is used goes to the end. */
  readonly #held = new Map<string, Held>();

  constructor(options: SimpleTokensOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#held.size;
  }

  onSignIn(token: string, user: string): void {
    if (madeAt(token)! <= this.#options.startedAt) return;
    const now = this.#options.now();
    for (const [old, { endsAt }] of this.#held) {
      if (endsAt > now) break;
      this.#held.delete(old);
    }
    this.#held.set(token, { user, endsAt: now + this.#options.ttlMs });
  }

  onSignOut(user?: string): void {
    for (const [token, held] of this.#held) if (user === undefined || held.user === user) this.#held.delete(token);
  }

  /** The token's user. A token that is used lives on. */
  userOf(token: string): string | undefined {
    const held = this.#held.get(token);
    if (held === undefined) return undefined;
    this.#held.delete(token);
    const now = this.#options.now();
    if (held.endsAt <= now) return undefined;
    held.endsAt = now + this.#options.ttlMs;
    this.#held.set(token, held);
    return held.user;
  }
}

/** The index of the entry that made the token: a member that has not applied it cannot know the token yet. Undefined for any other text. */
export function madeAt(token: string): number | undefined {
  const [, index] = /^[^.]+\.(\d{1,15})$/.exec(token) ?? [];
  return index === undefined ? undefined : Number(index);
}

/**
 * The tokens in a member's own snapshot. They are a field in the section of the users, which `Users` drops
 * when a restore changes root's password.
 */
import { isKeptToken, type KeptToken } from './user-changes.ts';
import type { UsersView } from './users.ts';

export interface KeptTokens {
  /** A new cluster can begin with a copy of a member's snapshot. The tokens are not valid there. */
  readonly clusterId: string;
  readonly tokens: readonly KeptToken[];
}

export function encodeWithTokens(users: UsersView, signedIn: KeptTokens | undefined): Uint8Array | undefined {
  if (signedIn === undefined || signedIn.tokens.length === 0) return users.encode();
  return new TextEncoder().encode(JSON.stringify({ ...users.state, signedIn }));
}

/**
 * `section`: one that `Users.decode` has accepted. Tokens that cannot be read are left out, and their clients sign in
 * again.
 */
export function tokensIn(section: Uint8Array | undefined, clusterId: string): KeptToken[] {
  if (section === undefined) return [];
  const { signedIn } = JSON.parse(new TextDecoder().decode(section)) as { signedIn?: Partial<KeptTokens> | null };
  return signedIn?.clusterId === clusterId && Array.isArray(signedIn.tokens) ? signedIn.tokens.filter(isKeptToken) : [];
}

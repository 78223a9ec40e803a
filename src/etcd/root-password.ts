/**
 * The password that root gets in restored data. Without TLS, the operator can sign in only by password, and the one in
 * an archive may have been lost with its Secret.
 */
import { hash as digest } from 'node:crypto';
import { parsePassword } from '../base/bare-text.ts';

export const ROOT_PASSWORD_VARIABLE = 'RAFTSMAN_RESTORE_ROOT_PASSWORD';

const SALT_BYTES = 16;

/**
 * Hashes the value of that variable, at etcd's default cost. Undefined if it is empty. All members must begin with the
 * same data, so the salt comes from their cluster token.
 */
export async function hashRootPassword(value: string | undefined, token: string): Promise<string | undefined> {
  const password = parsePassword(Buffer.from(value ?? ''));
  if (!password) return undefined;
  const { encodeBase64, hash } = await import('bcryptjs');
  return hash(password, `$2a$10$${encodeBase64(digest('sha256', token, 'buffer'), SALT_BYTES)}`);
}

/**
 * The password that root gets in restored data. Without TLS, the operator can sign in only by password, and the one in
 * an archive may have been lost with its Secret.
 */
import { hash as digest } from 'node:crypto';
import { parsePassword } from '../base/bare-text.ts';

export const ROOT_PASSWORD_VARIABLE = 'RAFTSMAN_RESTORE_ROOT_PASSWORD';

/**
 * Hashes the value of that variable, at etcd's default cost. Undefined if it is empty. All members must begin with the
 * same data, so the salt comes from their cluster token.
 */
export async function hashRootPassword(value: string | undefined, token: string): Promise<string | undefined> {
  const password = parsePassword(Buffer.from(value ?? ''));
  if (!password) return undefined;
  const { hashPassword, SALT_BYTES } = await import('./bcrypt.ts');
  return hashPassword(password, digest('sha256', token, 'buffer').subarray(0, SALT_BYTES), 10);
}

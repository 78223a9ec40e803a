/** Hashes of passwords, as etcd stores them. */
import { bcrypt, bcryptVerify } from 'hash-wasm';

export const SALT_BYTES = 16;
/** bcrypt reads no more. */
const MAX_BYTES = 72;

/** The library refuses an empty password. bcrypt repeats a password with a zero behind it, so one zero is the same. */
const toBytes = (password: string): Buffer => Buffer.from(password || '\0').subarray(0, MAX_BYTES);

export const hashPassword = (password: string, salt: Uint8Array, costFactor: number): Promise<string> =>
  bcrypt({ password: toBytes(password), salt, costFactor });

/** Also false if `hash` is not a valid hash. */
export const matchesHash = (password: string, hash: string): Promise<boolean> =>
  bcryptVerify({ password: toBytes(password), hash }).catch(() => false);

/** Remembers which objects were verified, so that they need no further download while they stay the same. */
import { createHash } from 'node:crypto';
import type { KeptStore } from './kept-store.ts';

export class VerifiedObjects {
  readonly #kept: KeptStore;
  /** By keys: the stamp that each object had when it was verified. */
  readonly #stamps = new Map<string, string>();

  constructor(kept: KeptStore) {
    this.#kept = kept;
  }

  /** Whether the object is good. Calls `verify` unless an earlier result still holds. */
  async confirm(key: string, verify: () => Promise<boolean>, signal: AbortSignal): Promise<boolean> {
    // The stamp comes first: an object that is replaced during the download is then verified again.
    const stamp = await this.#readStamp(key, signal);
    if (stamp !== undefined && stamp === this.#stamps.get(key)) return true;
    this.#stamps.delete(key);
    const isGood = await verify();
    if (isGood && stamp !== undefined) this.#stamps.set(key, stamp);
    return isGood;
  }

  /** Whether the object was verified, and has not changed since. */
  async has(key: string, signal: AbortSignal): Promise<boolean> {
    const stamp = this.#stamps.get(key);
    return stamp !== undefined && stamp === (await this.#readStamp(key, signal));
  }

  forget(key: string): void {
    this.#stamps.delete(key);
  }

  keepOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#stamps.keys()) if (!keys.has(key)) this.#stamps.delete(key);
  }

  /** Changes with the object, and with the encryption keys that open it. Undefined if the store cannot tell. */
  async #readStamp(key: string, signal: AbortSignal): Promise<string | undefined> {
    const found = await this.#kept.store.head(key, { signal });
    if (!found?.etag || found.isCold) return undefined;
    const hash = createHash('sha256').update(`${found.etag} ${found.sizeBytes}`);
    for (const [id, secret] of (await this.#kept.keys?.held()) ?? []) hash.update(id).update(secret);
    return hash.digest('base64');
  }
}

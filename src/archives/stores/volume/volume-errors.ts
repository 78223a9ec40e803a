/** Turns the errors of a file system into messages that say what to do. */

import { StoreError, type StoreErrorCode } from '../store.ts';
import type { StoreOperation } from '../store-operation.ts';

const codes: Readonly<Record<string, StoreErrorCode>> = {
  ENOENT: 'STORE_KEY_MISSING',
  EISDIR: 'STORE_KEY_MISSING',
  ENOTDIR: 'STORE_KEY_MISSING',
  EACCES: 'STORE_ACCESS_DENIED',
  EPERM: 'STORE_ACCESS_DENIED',
  EROFS: 'STORE_NOT_WRITABLE',
  ENOSPC: 'STORE_FULL',
  EDQUOT: 'STORE_FULL',
};

export interface VolumeAttempt {
  readonly verb: StoreOperation['verb'];
  /** Empty if the operation concerns the whole store. */
  readonly key: string;
  readonly location: string;
  /** The volume's name for messages. */
  readonly volume: string;
}

export function translateVolume(cause: unknown, { verb, key, location, volume }: VolumeAttempt): StoreError {
  if (cause instanceof StoreError) return cause;
  const { code = '', message } = cause as { code?: string; message: string };
  const known = codes[code] ?? 'STORE_FAILED';
  const folder = verb === 'write' ? `to ${location}` : location;
  const what = `cannot ${verb} ${key === '' ? folder : `"${key}" in ${location}`}`;
  const text =
    known === 'STORE_KEY_MISSING' && verb !== 'write'
      ? `there is no "${key}" in ${location}`
      : [what, adviceOn(known, volume), message].filter((part) => part !== undefined).join(': ');
  return new StoreError(verb === 'write' && known === 'STORE_KEY_MISSING' ? 'STORE_FAILED' : known, text, { cause });
}

function adviceOn(code: StoreErrorCode, volume: string): string | undefined {
  const user = process.geteuid?.();
  switch (code) {
    case 'STORE_ACCESS_DENIED':
      return `${volume} does not let user ${user} in: give the folder to that user (on a file server: chown -R ${user}), or use a StorageClass whose driver knows fsGroup`;
    case 'STORE_NOT_WRITABLE':
      return `${volume} is read-only: name a claim that can be written, of access mode ReadWriteOnce or ReadWriteMany`;
    case 'STORE_FULL':
      return `${volume} is full: ask for more in its spec.resources.requests.storage, or delete archives there. If archived changes fill it, lower spec.changes.keepDays of their policy, or run raftsman archive delete-changes`;
    default:
      return undefined;
  }
}

/** Lets each reader of a history see through the encryption of Kubernetes, without knowing of keys. */
import type { ChangeHistory } from '../state/state-history.ts';
import { type Decryption, decryptValue } from './decryption.ts';
import { decodeObject } from './stored-object.ts';

/** A value that no key opens stays as it is stored. Only for reading: never write these values into a cluster. */
export function decryptHistory(history: ChangeHistory, decryption: Decryption | undefined): ChangeHistory {
  if (decryption === undefined) return history;
  // With a wrong key, aescbc may give random bytes.
  const decrypt = (key: string, value: Buffer) =>
    decryptValue(value, key, decryption).find((plain) => plain && decodeObject(plain).kind === 'object') ?? value;
  return {
    oldest: history.oldest,
    newest: history.newest,
    changes: (onChange) =>
      history.changes((buffer, record, revision, isDeletion, readValue) =>
        onChange(buffer, record, revision, isDeletion, () =>
          decrypt(buffer.toString('latin1', record.keyAt, record.keyEnd), readValue()),
        ),
      ),
  };
}

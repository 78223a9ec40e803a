/** Decrypts what kube-apiserver has encrypted with a key of its EncryptionConfiguration. */
import { type CipherGCMTypes, createDecipheriv } from 'node:crypto';
import { xsalsa20poly1305 } from '@noble/ciphers/salsa.js';

/** `etcdKey` is the value's key. Each throws if it notices that the secret is wrong. aescbc does not always notice. */
const ciphers = {
  aescbc(secret: Buffer, sealed: Buffer): Buffer {
    const cipher = createDecipheriv(`aes-${secret.length * 8}-cbc`, secret, sealed.subarray(0, 16));
    return Buffer.concat([cipher.update(sealed.subarray(16)), cipher.final()]);
  },
  aesgcm(secret: Buffer, sealed: Buffer, etcdKey: Buffer): Buffer {
    const name = `aes-${secret.length * 8}-gcm` as CipherGCMTypes;
    const cipher = createDecipheriv(name, secret, sealed.subarray(0, 12), { authTagLength: 16 });
    cipher.setAAD(etcdKey).setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(12, -16)), cipher.final()]);
  },
  secretbox(secret: Buffer, sealed: Buffer): Buffer {
    return Buffer.from(xsalsa20poly1305(secret, sealed.subarray(0, 24)).decrypt(sealed.subarray(24)));
  },
};

export type LocalProvider = keyof typeof ciphers;

export interface EncryptionKey {
  readonly provider: LocalProvider;
  readonly name: string;
  readonly secret: Buffer;
}

/** The keys of all resources of a configuration. Several may have the same provider and name. */
export interface Decryption {
  readonly keys: readonly EncryptionKey[];
}

/**
 * For `kms`, `keyName` is the name of the provider. Undefined if the value does not begin as an encrypted one does. A
 * name may have colons, and so may the random bytes after it. This takes the longest name possible: compare it with
 * `isUnderKey`.
 */
export function readEncryptionHead(value: Buffer): { readonly provider: string; readonly keyName: string } | undefined {
  const [text, mark, provider] = /^(k8s:enc:(\w+):v\d+:)[^\p{Cc}\ufffd]*:/u.exec(value.toString('utf8', 0, 1024)) ?? [];
  if (text === undefined || mark === undefined || provider === undefined) return undefined;
  const rest = text.slice(mark.length);
  const names = [...rest.matchAll(/:+/g)].map(({ index }) => rest.slice(0, index));
  const leavesWholeBlocks = (name: string) => (value.length - Buffer.byteLength(`${mark}${name}:`)) % 16 === 0;
  const exact = provider === 'aescbc' ? names.findLast(leavesWholeBlocks) : undefined;
  return { provider, keyName: exact ?? names.at(-1)! };
}

/** Random bytes read as a longer text with a colon after it in fewer than one of ten million values. */
const MAX_BY_CHANCE = 12;

/**
 * Both are `provider:keyName`. With aesgcm and secretbox, about one value in 400 seems to have a longer name than its
 * key has.
 */
export function isUnderKey(ofValue: string, key: string): boolean {
  if (ofValue === key) return true;
  const mayBeLonger = /^(aesgcm|secretbox):/.test(key);
  return mayBeLonger && ofValue.startsWith(`${key}:`) && ofValue.length - key.length - 1 <= MAX_BY_CHANCE;
}

/** One entry for each key whose name the value has: the plain bytes, or undefined if that key does not open it. */
export function decryptValue(value: Buffer, etcdKey: string, { keys }: Decryption): (Buffer | undefined)[] {
  return keys.flatMap(({ provider, name, secret }) => {
    const head = Buffer.from(`k8s:enc:${provider}:v1:${name}:`);
    if (!head.equals(value.subarray(0, head.length))) return [];
    try {
      return [ciphers[provider](secret, value.subarray(head.length), Buffer.from(etcdKey, 'latin1'))];
    } catch {
      return [undefined];
    }
  });
}

/**
 * The state of Vault and OpenBao: records of protobuf with a key and a value, each after its length. Nearly all values
 * are encrypted, and stay so.
 */

import { hash } from 'node:crypto';
import { parseFields } from '../../../base/parse-json.ts';
import type { EntryForm, ProductEntry, StateFacts } from '../types.ts';

export const vaultForm: EntryForm = {
  firstEntry: () => 0,
  entryAt(bytes, at) {
    const record = partAt(bytes, at);
    if (record === undefined) return undefined;
    const fields = bytes.subarray(record.from, record.to);
    const key = fields[0] === 0x0a ? partAt(fields, 1) : undefined;
    if (key === undefined) throw new RangeError('a record of Vault has no key');
    const value = fields[key.to] === 0x12 ? partAt(fields, key.to + 1) : undefined;
    const entry = vaultEntry(fields.subarray(key.from, key.to), fields.subarray(value?.from ?? 0, value?.to ?? 0));
    return { entry, end: record.to };
  },
};

/** The bytes that follow their length. Undefined if they are not all there. */
function partAt(bytes: Buffer, at: number): { readonly from: number; readonly to: number } | undefined {
  let length = 0;
  for (let from = at; from < at + 5;) {
    const byte = bytes[from];
    if (byte === undefined) return undefined;
    length += (byte & 0x7f) * 128 ** (from - at);
    from += 1;
    if (byte < 0x80) return from + length > bytes.length ? undefined : { from, to: from + length };
  }
  throw new RangeError('a length in the state of Vault has more than five bytes');
}

/** OpenBao keeps each namespace in a folder of its own, with the same folders inside. */
const kindIn = /^(?:namespaces\/[^/]+\/)?(sys\/[a-z-]{1,32}(?=\/)|[a-z-]{1,32}(?=\/))/;
/** Secrets, the settings of auth methods, and policies. */
const stamped = ['logical', 'auth', 'sys/policy'];
/** Tokens, leases, counters, logs of replication, and what servers note about themselves. */
const ofServers = /^(sys\/(token|expire|counters|billing)|core|autopilot|wal|index(-\w+)?)\//;
/** Users' settings in those folders. Servers also write some of them again when they start. */
const settings =
  /^(sys\/token\/roles|core\/((local-)?(mounts|auth|audit)|plugin-catalog|namespaces|raft\/autopilot\/configuration))(\/|$)/;

export function vaultEntry(key: Buffer, value: Uint8Array): ProductEntry {
  const path = key.toString();
  const kind = kindIn.exec(path)?.[1] ?? 'other';
  return {
    kind,
    name: () => path,
    lasting: () => (isLasting(path) ? { parts: [key, value], isStamped: stamped.includes(kind) } : undefined),
    facts: kind === 'core' ? (known) => factsIn(path, value, known) : undefined,
  };
}

function isLasting(path: string): boolean {
  const inNamespace = path.replace(/^namespaces\/[^/]+\//, '');
  return !ofServers.test(inNamespace) || settings.test(inNamespace);
}

function factsIn(path: string, value: Uint8Array, known: StateFacts): StateFacts {
  // The root key, encrypted by the unseal keys or by the auto-unseal.
  if (path === 'core/hsm/barrier-unseal-keys')
    return { ...known, seal: { ...known.seal, rootKey: hash('sha256', value).slice(0, 16) } };
  if (path === 'core/seal-config') return { ...known, seal: { ...known.seal, ...sealIn(value) } };
  // Each version that has ever run leaves a key.
  const [, version] = /^core\/versions\/(\d{1,4}\.\d{1,4}\.\d{1,4})$/.exec(path) ?? [];
  const isNewer = version !== undefined && version.localeCompare(known.version ?? '', 'en', { numeric: true }) > 0;
  return isNewer ? { ...known, version } : known;
}

/** Vault has to read this value while it is sealed, so it is not encrypted. */
function sealIn(value: Uint8Array): Omit<NonNullable<StateFacts['seal']>, 'rootKey'> {
  const { type, secret_shares: shares, secret_threshold: threshold } = parseFields(Buffer.from(value).toString());
  if (typeof type !== 'string' || !/^[\w-]{1,32}$/.test(type)) return {};
  const isCount = (count: unknown): count is number => Number.isInteger(count) && Number(count) > 0;
  return type === 'shamir' && isCount(shares) && isCount(threshold) ? { type, shares, threshold } : { type };
}

import type { Product } from '../types.ts';

/** Bytes that `applicationOf` looks at. */
export const applicationBytes = 32;

/**
 * The length of a record, the tag and the length of its key, and the folder of Vault's storage that the key begins
 * with.
 */
const vault = /^[\x80-\xff]{0,4}[^\x80-\xff]\n[\x80-\xff]?[^\x80-\xff](audit|auth|autopilot|core)\//;

/**
 * Recognizes the states of Vault, Consul and Nomad by their first bytes. Vault's is a list of keys and values in the
 * order of the keys, and every Vault has keys in `core/`. The other two begin with a header in MessagePack. Consul's is
 * a map with LastIndex alone. Nomad's is an empty map, and a record follows. Before 1.9.2 that is its time table: type
 * 5, a list of maps with two fields, the first of them Index. Since then it is the index of a table: type 2, a map with
 * two fields, the first of them Key. Anything else can come from any program.
 */
export function applicationOf(head: Uint8Array): Product | 'HashicorpRaft' {
  const text = Buffer.from(head).toString('latin1');
  if (text.startsWith('\x81\xa9LastIndex')) return 'Consul';
  if (text.startsWith('\x80\x05') && text.startsWith('\x82\xa5Index', 2 + listHead(head[2] ?? 0))) return 'Nomad';
  if (text.startsWith('\x80\x02\x82\xa3Key')) return 'Nomad';
  return vault.test(text) ? 'Vault' : 'HashicorpRaft';
}

/** Bytes of a list's head in MessagePack. 1 if it is not a list. */
function listHead(byte: number): number {
  if (byte === 0xdc) return 3;
  return byte === 0xdd ? 5 : 1;
}

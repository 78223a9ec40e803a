/** The states of Vault, Nomad and Consul. Whatever the bytes are, reading them is no error. */
import { ContentsReader } from '../../../../src/archives/format/products/contents.ts';
import { EntrySet } from '../../../../src/archives/format/products/entry-set.ts';
import { consulState, nomadState, packed, vaultState } from '../../../archives/format/products/states.ts';
import { pieces, type Target } from '../target.ts';

export const target: Target = {
  seeds: () => [
    consulState([
      [2, { Key: 'a', Value: Buffer.of(1), ModifyIndex: 300, Session: '' }],
      [15, { ClusterID: 'a', Config: [null] }],
      [22, Buffer.concat([packed('http-route'), packed({ Entry: { Name: 'a', Status: {} } })])],
      [35, Buffer.of(0x0a, 1, 0x61, 0x58, 7)],
    ]),
    nomadState([
      [1, { ID: 'web', JobModifyIndex: 5, Status: 'dead', Meta: { a: true } }],
      [30, { KeyID: 'a', State: 'active', WrappedKeys: [{ ProviderID: 'transit' }] }],
    ]),
    vaultState([
      ['core/seal-config', '{"type":"shamir","secret_shares":5,"secret_threshold":3}'],
      ['core/versions/1.2.3', 'x'],
      ['logical/a/b', 'x'.repeat(200)],
    ]),
  ],
  words: ['ExpirationTime', 'namespaces/', 'core/hsm/barrier-unseal-keys', 'null'],
  async take(input) {
    const set = new EntrySet();
    const reader = new ContentsReader((entry) => {
      set.add(entry);
      entry.name();
    });
    for await (const piece of pieces(input)) reader.write(piece);
    reader.end();
  },
};

/** Values of keys. Any client can write any bytes, so none is refused. */
import assert from 'node:assert';
import { cleanObject } from '../../../../src/archives/kubernetes/clean-object.ts';
import { classifyValue } from '../../../../src/archives/kubernetes/kubernetes-value.ts';
import { formatYaml } from '../../../../src/archives/kubernetes/object-yaml.ts';
import { decodeObject } from '../../../../src/archives/kubernetes/stored-object.ts';
import { withoutOwners } from '../../../../src/archives/kubernetes/without-owners.ts';
import {
  cborObject,
  encryptedObject,
  field,
  jsonObject,
  ownerField,
  protobufObject,
  protobufOfKind,
} from '../../../archives/kubernetes/kubernetes-values.ts';
import { refusedBy, type Target } from '../target.ts';

const decryption = { keys: [{ provider: 'aescbc', name: 'one', secret: Buffer.alloc(32) }] } as const;

export const target: Target = {
  seeds: () => [
    protobufObject(true),
    protobufObject(false),
    protobufOfKind('Pod', [ownerField], field(2, field(2, field(1, Buffer.from('web'))))),
    jsonObject(true),
    cborObject({ apiVersion: 'v1', kind: 'Widget', metadata: { name: 'a', ownerReferences: [{ uid: 'b' }] } }),
    encryptedObject,
  ],
  words: ['k8s\0', '"deletionTimestamp"', '"ownerReferences":[]', 'null', 'Service'],
  async take(input) {
    classifyValue(input);
    const stored = decodeObject(input, { decryption });
    if (stored.kind !== 'object') return;
    formatYaml(stored.object);
    await refusedBy(['ArchiveError'], () => cleanObject(stored));
    const cut = decodeObject(withoutOwners(input));
    assert(cut.kind === 'object' && cut.object.metadata.ownerReferences === undefined);
  },
};

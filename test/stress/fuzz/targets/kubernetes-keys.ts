/** The file of `--encryption-config`. */
import { parseEncryptionConfig } from '../../../../src/archives/kubernetes/encryption-config.ts';
import { refusedBy, type Target } from '../target.ts';

const yaml = `kind: EncryptionConfiguration
resources:
- providers:
  - aescbc: {keys: [{name: one, secret: ${Buffer.alloc(16).toString('base64')}}]}
  - identity: {}
`;

export const target: Target = {
  seeds: () => [yaml, JSON.stringify({ kind: 'Secret', stringData: { file: yaml } })].map((one) => Buffer.from(one)),
  words: ['secretbox', 'kms', '---\n', '&a ', '*a', '<<: ', 'null'],
  take: (input) => refusedBy(['ArchiveError'], () => parseEncryptionConfig(input, 'file')),
};

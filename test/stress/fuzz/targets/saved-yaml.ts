/** The YAML that users save, as a configuration file of etcd and as a manifest. */
import { parseConfigFile } from '../../../../src/member/flags/config-file.ts';
import { objectsIn } from '../../../../src/tools/archive/manifest-objects.ts';
import { refusedBy, type Target } from '../target.ts';

const configuration = `name: no
snapshot-count: 0x10
log-outputs: [stderr, "a\\tb"]
client-transport-security: &tls
  client-cert-auth: yes
peer-transport-security:
  <<: [*tls, {cert-file: 'c'}]
`;
const manifest =
  'kind: List\nitems:\n- kind: Secret\n  stringData:\n    a: |\n      text\n---\n{"spec": {"s3": null}}\n';

export const target: Target = {
  seeds: () => [Buffer.from(configuration), Buffer.from(manifest), Buffer.from(`\ufeff${configuration}`, 'utf16le')],
  words: [
    '---\n',
    '&tls ',
    '*tls',
    '<<: ',
    '? ',
    '!!binary ',
    '!!set ',
    '%YAML 1.1\n',
    'constructor',
    '__proto__',
    '\r',
  ],
  take: async (input) => {
    await refusedBy(['NodeError'], () => parseConfigFile(input, 'file'));
    await refusedBy(['StoreError'], () => objectsIn('file', input));
  },
};

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Addresses } from './addresses.ts';
import type { Access } from './api.ts';
import { type Authority, issue, newAuthority, newSigningKey, type Pair, type Subject } from './certificates.ts';
import { inside } from './places.ts';

export const API_PORT = 6443;
export const NODE_NAME = 'node';
const AUTHORITY_NAME = 'raftsman-local-kubernetes';

const SUBJECTS = {
  admin: { commonName: 'admin', organizations: ['system:masters'] },
  // With these rights, the controller manager acts for all its controllers itself. So it needs no account and token for
  // each.
  'controller-manager': { commonName: 'system:kube-controller-manager', organizations: ['system:masters'] },
  'kubelet-client': { commonName: 'kube-apiserver-kubelet-client', organizations: ['system:masters'] },
  scheduler: { commonName: 'system:kube-scheduler' },
  proxy: { commonName: 'system:kube-proxy' },
  storage: { commonName: 'local-provisioner', organizations: ['system:masters'] },
  dns: { commonName: 'coredns', organizations: ['system:masters'] },
  node: { commonName: `system:node:${NODE_NAME}`, organizations: ['system:nodes'] },
} as const satisfies Record<string, Subject>;

type User = keyof typeof SUBJECTS;

export const serverUrl = ({ node }: Addresses): string => `https://${isIPv6(node) ? `[${node}]` : node}:${API_PORT}`;

function kubeconfig(context: string, addresses: Addresses, authority: Authority, user: string, pair: Pair): string {
  const encoded = (text: string) => Buffer.from(text).toString('base64');
  return stringify(
    {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': context,
      clusters: [
        {
          name: context,
          cluster: { server: serverUrl(addresses), 'certificate-authority-data': encoded(authority.certificate) },
        },
      ],
      users: [
        {
          name: user,
          user: { 'client-certificate-data': encoded(pair.certificate), 'client-key-data': encoded(pair.key) },
        },
      ],
      contexts: [{ name: context, context: { cluster: context, user } }],
    },
    { version: '1.1' },
  );
}

/** The paths of the files from `writeCredentials`, as seen from the cluster's processes. */
export const pki = {
  authority: `${inside.state}/pki/ca.crt`,
  serviceAccountKey: `${inside.state}/pki/sa.key`,
  serviceAccountPublicKey: `${inside.state}/pki/sa.pub`,
  certificate: (name: string) => `${inside.state}/pki/${name}.crt`,
  key: (name: string) => `${inside.state}/pki/${name}.key`,
  kubeconfig: (user: User) => `${inside.state}/pki/${user}.kubeconfig`,
} as const;

/** Creates all keys, certificates and kubeconfigs of a cluster. The file `kubeconfig` in its folder is for the user. */
export function writeCredentials(name: string, folder: string, addresses: Addresses): void {
  const place = (file: string) => join(folder, 'pki', file);
  const secret = (file: string, text: string) => writeFileSync(place(file), text, { mode: 0o600 });
  mkdirSync(join(folder, 'pki'), { recursive: true });

  const authority = newAuthority(AUTHORITY_NAME);
  const context = `raftsman-${name}`;
  secret('ca.crt', authority.certificate);
  // Further nodes get their certificates later.
  secret('ca.key', authority.key);
  const signing = newSigningKey();
  secret('sa.key', signing.key);
  secret('sa.pub', signing.publicKey);

  const pair = (file: string, made: Pair) => {
    secret(`${file}.crt`, made.certificate);
    secret(`${file}.key`, made.key);
  };
  const service = [
    'kubernetes',
    'kubernetes.default',
    'kubernetes.default.svc',
    'kubernetes.default.svc.cluster.local',
  ];
  const hosts = [...service, 'localhost', '127.0.0.1', addresses.node, addresses.firstService];
  pair('apiserver', issue(authority, { commonName: 'kube-apiserver', hosts }));
  pair('kubelet', issue(authority, { commonName: NODE_NAME, hosts: [NODE_NAME, addresses.node] }));

  for (const user of Object.keys(SUBJECTS) as User[]) {
    const made = issue(authority, SUBJECTS[user]);
    pair(user, made);
    secret(`${user}.kubeconfig`, kubeconfig(context, addresses, authority, user, made));
    if (user === 'admin') {
      writeFileSync(join(folder, 'kubeconfig'), kubeconfig(context, addresses, authority, 'admin', made), {
        mode: 0o600,
      });
    }
  }
}

/**
 * Creates what the kubelet and kube-proxy of a further node need, in that node's folder. `first`: the cluster's folder.
 */
export function writeNodeCredentials(
  first: string,
  addresses: Addresses,
  node: { readonly name: string; readonly address: string; readonly folder: string },
): void {
  const text = (file: string) => readFileSync(join(first, 'pki', file), 'utf8');
  const secret = (file: string, text: string) => writeFileSync(join(node.folder, 'pki', file), text, { mode: 0o600 });
  mkdirSync(join(node.folder, 'pki'), { recursive: true });
  const authority = { name: AUTHORITY_NAME, key: text('ca.key'), certificate: text('ca.crt') };
  const server = issue(authority, { commonName: node.name, hosts: [node.name, node.address] });
  const client = issue(authority, { ...SUBJECTS.node, commonName: `system:node:${node.name}` });
  secret('ca.crt', authority.certificate);
  secret('kubelet.crt', server.certificate);
  secret('kubelet.key', server.key);
  secret('node.kubeconfig', kubeconfig(node.name, addresses, authority, 'node', client));
  secret('proxy.kubeconfig', text('proxy.kubeconfig'));
}

/** The administrator's credentials, read from the cluster's folder. */
export function readAccess(folder: string, addresses: Addresses): Access {
  const text = (file: string) => readFileSync(join(folder, 'pki', file), 'utf8');
  return {
    server: serverUrl(addresses),
    authority: text('ca.crt'),
    certificate: text('admin.crt'),
    key: text('admin.key'),
  };
}

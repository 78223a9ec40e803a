/** The certificates and the user with which a person reaches members. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseEndpoints, withCertificates } from '../../engines/endpoints.ts';
import type { Endpoint, EndpointTls } from '../../engines/engine.ts';
import type { MembersNamed } from './source-flags.ts';
import type { Terminal } from './terminal.ts';

/**
 * The files of the CA and of a client's certificate, without their endings, as others keep them on a node. The first
 * that is whole counts.
 */
const layouts = [
  // kubeadm: /etc/kubernetes/pki, and its folder etcd.
  ['etcd/ca', 'apiserver-etcd-client'],
  ['ca', 'healthcheck-client'],
  ['ca', 'peer'],
  ['ca', 'server'],
  // k3s and RKE2: server/tls/etcd.
  ['server-ca', 'client'],
] as const;

export async function readMemberEndpoints(
  { endpoints, tlsFolder, user: typed }: MembersNamed,
  env: Terminal['env'],
): Promise<Endpoint[]> {
  const plain = parseEndpoints(endpoints);
  const user = typed === undefined ? undefined : parseUser(typed, env);
  const tls = tlsFolder === undefined ? undefined : await readOtherLayout(tlsFolder, user !== undefined);
  const secured = tls
    ? plain.map((endpoint) => ({ ...endpoint, tls }))
    : await withCertificates(plain, tlsFolder === undefined ? undefined : [tlsFolder]);
  return user ? secured.map((endpoint) => ({ ...endpoint, user })) : secured;
}

/**
 * Undefined if the folder has the files of a Secret, or none that are known. A user with a password needs only the CA.
 */
async function readOtherLayout(folder: string, hasUser: boolean): Promise<EndpointTls | undefined> {
  const has = (name: string) => existsSync(join(folder, name));
  const read = (name: string) => readFile(join(folder, name));
  if (has('tls.crt')) return undefined;
  const files = layouts.map(([ca, own]) => [`${ca}.crt`, `${own}.crt`, `${own}.key`]).find((names) => names.every(has));
  if (files === undefined) return hasUser && has('ca.crt') ? { ca: await read('ca.crt') } : undefined;
  const [ca, cert, key] = await Promise.all(files.map(read));
  return { ca, cert, key };
}

/** As etcdctl takes it. */
function parseUser(typed: string, env: Terminal['env']): NonNullable<Endpoint['user']> {
  const colon = typed.indexOf(':');
  if (colon >= 0) return { name: typed.slice(0, colon), password: typed.slice(colon + 1) };
  const password = env['ETCDCTL_PASSWORD'];
  if (!password)
    throw new Error(`the user ${typed} needs a password: set ETCDCTL_PASSWORD, or write ${typed}:PASSWORD`);
  return { name: typed, password };
}

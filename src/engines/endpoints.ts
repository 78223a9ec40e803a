/** Reads endpoints from a command line or a Job's request, with the certificates in their folders. */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberAccess } from '../archives/contract/job-requests.ts';
import { parsePassword } from '../base/bare-text.ts';
import { EngineError } from '../base/engine-error.ts';
import { socketFileIn } from '../etcd/endpoint.ts';
import { accessIn, credentialKeys, type Given, productKeys } from './connection-credentials.ts';
import type { Endpoint } from './engine.ts';

/**
 * `URL[,URL…]` as in etcdctl's `--endpoints`; a bare `host:port` means http, and `unix:///path` is a socket of this
 * machine.
 */
export function parseEndpoints(text: string): Endpoint[] {
  const urls = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => (part.includes('://') ? part : `http://${part}`));
  const isOne = (url: string) => /^https?:$/.test(URL.parse(url)?.protocol ?? '') || socketFileIn(url) !== undefined;
  const wrong = urls.find((url) => !isOne(url));
  if (wrong !== undefined || urls.length === 0) {
    throw new EngineError('ENGINE_ENDPOINT_INVALID', `"${wrong ?? text}" is not an endpoint: use http://host:port`);
  }
  return urls.map((url) => ({ url }));
}

/**
 * Adds the client's certificate and the CA that it trusts, from the files that Kubernetes makes of a Secret. The first
 * folder with a certificate counts.
 */
export async function withCertificates(
  endpoints: readonly Endpoint[],
  folders: readonly string[] | undefined,
): Promise<Endpoint[]> {
  if (folders === undefined) return [...endpoints];
  const folder = folders.find((each) => existsSync(join(each, 'tls.crt')));
  if (folder === undefined)
    throw new Error(
      `there is no tls.crt in ${folders}: --tls-dir takes the folder with tls.crt, tls.key and ca.crt of the Secret CLUSTER-client-tls`,
    );
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'tls.crt', 'tls.key'].map((name) => readFile(join(folder, name))),
  );
  return endpoints.map(({ url }) => ({ url, tls: { ca: ca!, cert: cert!, key: key! } }));
}

export async function readEndpoints(access: MemberAccess): Promise<Endpoint[]> {
  const { endpoints, tlsDirs, credentialsDirs, serverName, rootPasswordFile: file } = access;
  const secured = await withCertificates(parseEndpoints(endpoints.join()), tlsDirs);
  const { tls, user } = accessIn(await givenIn(credentialsDirs), serverName);
  const root = file && existsSync(file) ? { name: 'root', password: parsePassword(await readFile(file)) } : undefined;
  return secured.map((endpoint) => ({
    ...endpoint,
    tls: tls ? { ...endpoint.tls, ...tls } : endpoint.tls,
    user: root ?? user,
  }));
}

/** The files of each folder. */
export function givenIn(folders: readonly string[] = []): Promise<Given[]> {
  const given = async (folder: string): Promise<Given> => {
    const there = [...new Set([...credentialKeys, ...productKeys])].filter((key) => existsSync(join(folder, key)));
    return Object.fromEntries(await Promise.all(there.map(async (key) => [key, await readFile(join(folder, key))])));
  };
  return Promise.all(folders.map(given));
}

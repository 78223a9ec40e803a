/** Reads endpoints from the command line of people and Jobs: addresses from a flag, certificates from a folder. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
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
 * Adds the client's certificate and the CA that it trusts, from the files that Kubernetes makes of a Secret. `folders`
 * is one folder, or several separated by commas: the first with a certificate counts.
 */
export async function withCertificates(
  endpoints: readonly Endpoint[],
  folders: string | undefined,
): Promise<Endpoint[]> {
  if (folders === undefined) return [...endpoints];
  const hasOne = (each: string) => existsSync(join(each, 'tls.crt'));
  const folder = [folders, ...folders.split(',')].find(hasOne);
  if (folder === undefined)
    throw new Error(
      `there is no tls.crt in ${folders}: --tls-dir takes the folder with tls.crt, tls.key and ca.crt of the Secret CLUSTER-client-tls`,
    );
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'tls.crt', 'tls.key'].map((name) => readFile(join(folder, name))),
  );
  return endpoints.map(({ url }) => ({ url, tls: { ca: ca!, cert: cert!, key: key! } }));
}

/**
 * Adds the certificates, and the user with a password, that are in `folders`, separated by commas. The first of each
 * counts.
 */
export async function withCredentials(
  endpoints: readonly Endpoint[],
  folders: string | undefined,
  serverName: string | undefined,
): Promise<Endpoint[]> {
  const { tls, user } = accessIn(await givenIn(folders), serverName);
  return endpoints.map((endpoint) => ({
    ...endpoint,
    tls: tls ? { ...endpoint.tls, ...tls } : endpoint.tls,
    user: user ?? endpoint.user,
  }));
}

/** The flags by which a Job is told how to reach members. */
export type AccessFlags = Readonly<
  Partial<Record<'endpoints' | 'tls-dir' | 'credentials-dir' | 'root-password-file' | 'server-name', string>>
>;

export async function readEndpoints(given: AccessFlags): Promise<Endpoint[]> {
  const secured = await withCertificates(parseEndpoints(given.endpoints ?? ''), given['tls-dir']);
  const endpoints = await withCredentials(secured, given['credentials-dir'], given['server-name']);
  const file = given['root-password-file'];
  if (file === undefined || !existsSync(file)) return endpoints;
  const user = { name: 'root', password: parsePassword(await readFile(file)) };
  return endpoints.map((endpoint) => ({ ...endpoint, user }));
}

/** The files of each of `folders`, separated by commas. */
export function givenIn(folders: string | undefined): Promise<Given[]> {
  const given = async (folder: string): Promise<Given> => {
    const there = [...new Set([...credentialKeys, ...productKeys])].filter((key) => existsSync(join(folder, key)));
    return Object.fromEntries(await Promise.all(there.map(async (key) => [key, await readFile(join(folder, key))])));
  };
  return Promise.all((folders?.split(',') ?? []).map(given));
}

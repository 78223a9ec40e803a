import { resolve } from 'node:path';
import { EtcdError } from './errors.ts';
import { status } from './status.ts';

export interface EtcdAddress {
  readonly host: string;
  readonly port: number;
  /** `host:port` as gRPC wants it, IPv6 in brackets. */
  readonly authority: string;
  /** Whether the URL is https. */
  readonly isSecure: boolean;
  /** The path of a Unix socket. It replaces host and port. */
  readonly path?: string;
}

const form = 'write http://host:port, https://host:port or unix:///path';

/**
 * The path in a URL of a Unix socket, as etcd reads it: absolute in `unix:///run/etcd.sock`, relative to the working
 * directory after two slashes.
 */
export const socketFileIn = (url: string): string | undefined => /^unix:\/\/(.+)$/.exec(url)?.[1];

/** Fails with `ETCD_INVALID_ENDPOINT`. The message names the URL and what is wrong with it. */
export function parseEndpoint(url: string): EtcdAddress {
  const refuse = (what: string): never => {
    throw new EtcdError('ETCD_INVALID_ENDPOINT', status.INVALID_ARGUMENT, `endpoint "${url}" ${what}: ${form}`);
  };
  const file = socketFileIn(url);
  if (file !== undefined) {
    const path = resolve(file);
    return { host: 'localhost', port: 0, authority: path, isSecure: false, path };
  }
  let parsed: URL;
  try {
    parsed = new URL(url);
  } catch {
    return refuse('is no URL');
  }
  const { protocol, hostname, pathname } = parsed;
  if (protocol !== 'http:' && protocol !== 'https:') return refuse('has a scheme other than http and https');
  if (pathname !== '/' && pathname !== '') return refuse('has a path');
  const isSecure = protocol === 'https:';
  // `URL` drops the port when it is the default of the scheme.
  const ownPort = isSecure ? 443 : 80;
  if (parsed.port === '' && !new RegExp(`:${ownPort}/?$`).test(url)) return refuse('has no port');
  const port = parsed.port === '' ? ownPort : Number(parsed.port);
  return { host: hostname.replace(/^\[|\]$/g, ''), port, authority: `${hostname}:${port}`, isSecure };
}

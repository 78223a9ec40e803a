import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { lstatSync, rmSync } from 'node:fs';
import type { AddressInfo, Server } from 'node:net';

/**
 * 0.0.0.0 stands for all addresses of both families, as in etcd: a Kubernetes cluster may have no IPv4, and a machine
 * no IPv6.
 */
const everyAddress = ['0.0.0.0', '::'];

/**
 * Listens on every address that the host name resolves to, and fails only if none of them works. Returns the port too:
 * 0 takes a free one.
 */
export async function listenOn<S extends Server>(
  make: () => S,
  { host, port, path }: { readonly host: string; readonly port: number; readonly path?: string | undefined },
): Promise<[S[], number]> {
  if (path !== undefined) return [[await onFile(make(), path)], port];
  const isEvery = host === everyAddress[0];
  const addresses = isEvery ? everyAddress : (await lookup(host, { all: true })).map(({ address }) => address);
  const listening: S[] = [];
  let bound = port;
  let failure = undefined as unknown;
  for (const address of addresses) {
    const server = make();
    try {
      await once(server.listen({ port: bound, host: address, ipv6Only: isEvery }), 'listening');
      listening.push(server);
      bound = (server.address() as AddressInfo).port;
    } catch (error) {
      failure ??= error;
    }
  }
  if (listening.length === 0) throw failure;
  return [listening, bound];
}

/** Removes the socket file that a killed process left behind: it would be in the way. */
async function onFile<S extends Server>(server: S, path: string): Promise<S> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket()) rmSync(path);
  await once(server.listen({ path }), 'listening');
  return server;
}

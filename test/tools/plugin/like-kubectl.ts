/**
 * A server that notes who asks it, proxies that lead to it, and a way to let kubectl and the plugin ask it under the
 * same conditions.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { stringify } from 'yaml';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { newFolder } from '../../setup/folder.ts';
import { compiled } from '../../setup/program.ts';

const oneFile = join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'kubectl-raftsman');

export const root = newAuthority('root');
export const intermediate = newAuthority('intermediate', root);
export const [ann, bob] = [issue(root, { commonName: 'ann' }), issue(root, { commonName: 'bob' })];
export const base64 = (pem: string) => Buffer.from(pem).toString('base64');
export const makeJwt = (exp: number) =>
  [{ alg: 'none' }, { exp }, 'signature']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
export const RENEWED = makeJwt(4_000_000_001);

/** How the list of clusters was asked for. */
export type Seen = Record<string, unknown>;

export type Stage = Awaited<ReturnType<typeof startStage>>;

export async function startStage() {
  const seen: Seen[] = [];
  const sockets = new Set<Duplex>();
  /** The proxy that a connection came through, by the connection's port. */
  const proxied = new Map<number | undefined, string>();
  const answer: http.RequestListener = ({ url = '', headersDistinct: all, headers, socket }, response) => {
    const send = (body: object, status = 200) =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const path = url.split('?')[0]!;
    if (headers.authorization === 'Bearer slow') return;
    if (headers.authorization === 'Bearer refused') return send({ kind: 'Status', code: 401 }, 401);
    if (path.endsWith('/openid-configuration')) return send({ token_endpoint: `${secure}/token` });
    if (path === '/token') return send({ access_token: 'a', id_token: RENEWED, refresh_token: 'next' });
    if (!path.includes('/namespaces/')) return send(discover(path));
    if (!path.endsWith('/raftclusters')) return send({ metadata: { resourceVersion: '1' }, items: [] });
    const tls = socket as TLSSocket;
    seen.push({
      path,
      host: headers.host,
      authorization: headers.authorization,
      certificate: tls.getPeerCertificate?.().subject?.CN,
      serverName: tls.servername || undefined,
      proxy: proxied.get(socket.remotePort),
      ...Object.fromEntries(Object.entries(all).filter(([name]) => name.startsWith('impersonate-'))),
    });
    send({ apiVersion, kind: 'RaftClusterList', metadata: { resourceVersion: '1' }, items: [] });
  };
  const pair = issue(intermediate, { commonName: 'api', hosts: ['127.0.0.1', '0.0.0.0', 'localhost', 'api.test'] });
  const chain = { key: pair.key, cert: pair.certificate + intermediate.certificate };
  const api = https.createServer(
    { ...chain, ca: root.certificate, requestCert: true, rejectUnauthorized: false },
    answer,
  );
  /** Whatever address the client names, a proxy leads only to this server. */
  const tunnel = (client: Duplex, name: string, ready: string | Buffer) => {
    const onward = net.connect(port, '127.0.0.1', () => {
      proxied.set(onward.localPort, name);
      onward.once(
        'close',
        (
          (local) => () =>
            proxied.delete(local)
        )(onward.localPort),
      );
      client.write(ready);
      client.pipe(onward).pipe(client);
    });
    onward.on('error', () => client.destroy());
  };
  const proxy = http.createServer().on('connect', ({ url, headers }, client) => {
    tunnel(client, `CONNECT ${url} ${headers['proxy-authorization'] ?? ''}`.trim(), 'HTTP/1.1 200 OK\r\n\r\n');
  });
  const socks = net.createServer(async (client) => {
    await once(client, 'data');
    client.write(Buffer.of(5, 0));
    const [request] = (await once(client, 'data')) as [Buffer];
    const name = request[3] === 3 ? request.subarray(5, -2).toString() : 'an address';
    tunnel(client, `SOCKS ${name}`, Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
  });
  const servers = [api, http.createServer(answer), proxy, socks] as const;
  const listen = async (server: net.Server) => {
    server.on('connection', (socket) => sockets.add(socket.on('error', () => {})));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  };
  const [port = 0, plainPort, proxyPort, socksPort] = await Promise.all(servers.map(listen));
  const secure = `https://127.0.0.1:${port}`;
  return {
    seen,
    kubectl: await tool('kubectl'),
    /** Stand for the addresses in a case's texts. */
    places: { PORT: port, PLAIN: plainPort, PROXY: proxyPort, SOCKS: socksPort },
    stop() {
      for (const socket of sockets) socket.destroy();
      for (const server of servers) server.close();
    },
  };
}

function discover(path: string): object {
  const [group, version] = apiVersion.split('/');
  if (path.endsWith('/api')) return { kind: 'APIVersions', versions: [] };
  if (path.endsWith('/apis'))
    return { kind: 'APIGroupList', groups: [{ name: group, versions: [{ groupVersion: apiVersion, version }] }] };
  const resources = [{ name: 'raftclusters', kind: 'RaftCluster', namespaced: true, verbs: ['list'] }];
  return { kind: 'APIResourceList', groupVersion: apiVersion, resources };
}

export const SERVER = 'https://127.0.0.1:<PORT>';
export const trusted = { server: SERVER, 'certificate-authority-data': base64(root.certificate) };

export const makeConfig = (user: object = { token: 't' }, cluster: object = trusted, context: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'one',
  contexts: [{ name: 'one', context: { cluster: 'c', user: 'u', ...context } }],
  clusters: [{ name: 'c', cluster }],
  users: [{ name: 'u', user }],
});

export interface Case {
  /** Below the home folder, which is also the current one. Objects are written as YAML. */
  readonly files?: Readonly<
    Record<string, string | Record<string, unknown> | ((fill: (text: string) => string) => Buffer)>
  >;
  readonly env?: Readonly<Record<string, string>>;
  readonly flags?: string;
  /** With a service account, in a mount namespace of its own. */
  readonly inPod?: boolean;
  /** Standard input is a terminal, and this is typed there. */
  readonly typed?: string;
}

const MOUNT_ACCOUNT = `mount -t tmpfs none /var/run && mkdir -p /var/run/secrets/kubernetes.io &&
  ln -s "$HOME/account" /var/run/secrets/kubernetes.io/serviceaccount && exec "$@"`;
const account = { 'account/token': 'of-the-pod', 'account/ca.crt': root.certificate, 'account/namespace': 'runners' };

/** Lists the clusters, in a home folder of its own. `words`: another command for the plugin. */
export function ask(stage: Stage, who: 'kubectl' | 'plugin', given: Case, words = 'status') {
  const home = newFolder();
  const places: Record<string, unknown> = { ...stage.places, HOME: home };
  const fill = (words: string) => words.replace(/<([A-Z]+)>/g, (_, name) => `${places[name]}`);
  for (const [name, content] of Object.entries({ ...account, ...given.files } as NonNullable<Case['files']>)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    const written =
      typeof content === 'function'
        ? content(fill)
        : fill(typeof content === 'string' ? content : stringify(content, { lineWidth: 0 }));
    writeFileSync(join(home, name), written, { mode: 0o700 });
  }
  const variables = {
    PATH: `<HOME>/bin:${dirname(stage.kubectl)}:/usr/sbin:/usr/bin:/sbin:/bin`,
    HOME: home,
    // Where kubectl goes if it finds no server. Else that is port 8080 of this machine.
    KUBERNETES_MASTER: 'http://127.0.0.1:<PORT>',
    ...(given.inPod && { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: '<PORT>' }),
    ...given.env,
  };
  const env = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, fill(value)]));
  let command = [
    ...(who === 'kubectl' ? [stage.kubectl, 'get', 'raftclusters'] : [process.execPath, oneFile, ...words.split(' ')]),
    ...(given.flags ? fill(given.flags).split(' ') : []),
  ];
  if (given.inPod) command = ['unshare', '--mount', 'sh', '-c', MOUNT_ACCOUNT, 'sh', ...command];
  if (given.typed !== undefined) command = ['script', '-qec', `'${command.join("' '")}'`, '/dev/null'];
  stage.seen.length = 0;
  const child = spawn(command[0]!, command.slice(1), { env: { ...compiled, ...env }, cwd: home });
  if (given.typed === undefined) child.stdin.end();
  else child.stdin.write(given.typed);
  const ended = Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)]).then(
    ([[code], stdout, stderr]) => ({ code, said: stdout + stderr, request: stage.seen[0], home }),
  );
  return { child, home, ended };
}

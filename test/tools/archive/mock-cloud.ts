/** A machine with its own home and PATH, whose stores, login servers and metadata servers are all mocks on loopback. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { issueLeaf, newAuthority } from '../../../src/operator/tls/x509.ts';
import { newFolder } from '../../setup/folder.ts';
import { compiled, mainFile } from '../../setup/program.ts';

/**
 * Ends the process before it connects to anything but the mocks, whatever addresses a later version of a library knows.
 */
const onlyMocks = (ports: readonly number[]) => `
const { Socket } = require('node:net');
const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const { host, port } = args.flat()[0];
  if (host === '127.0.0.1' && [${ports}].includes(Number(port))) return connect.apply(this, args);
  console.error('not a mock:', host, port);
  process.exit(99);
};`;

export async function startMockCloud() {
  const home = newFolder();
  const write = (name: string, content: string | object) => {
    const path = join(home, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o700 });
    return path;
  };
  const machine = { hasIdentity: true, isSilent: false };
  /** The credentials that the stores got, and the paths of all other requests. */
  const [shown, asked] = [new Set<string>(), [] as string[]];
  const serve: RequestListener = async (request, response) => {
    const { pathname: path, searchParams: query } = new URL(request.url!, url);
    const { authorization = '' } = request.headers;
    const form = new URLSearchParams(await text(request));
    const json = (body: object, status = 200) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const expiry = { expires_in: 3600, expires_on: Math.floor(Date.now() / 1000) + 3600, token_type: 'Bearer' };
    const grant = (isGood: boolean, token: string) =>
      isGood
        ? json({ access_token: token, ...expiry })
        : json({ error: 'invalid_grant', error_description: 'Refused' }, 400);
    if (/^\/(storage|account)\//.test(path)) {
      shown.add(authorization);
      if (path.startsWith('/storage')) return json({ kind: 'storage#objects' });
      return response
        .writeHead(200, { 'x-ms-request-id': '1' })
        .end('<EnumerationResults><Blobs/></EnumerationResults>');
    }
    asked.push(path);
    if (path === '/token') return grant(form.get('refresh_token') === 'good', 'person');
    if (path.endsWith('/reader@example:generateAccessToken') && authorization === 'Bearer person')
      return json({ accessToken: 'reader', expireTime: new Date(expiry.expires_on * 1000) });
    if (path.endsWith('/openid-configuration'))
      return json({
        issuer: `${tlsUrl}/tenant/v2.0`,
        token_endpoint: `${tlsUrl}/tenant/oauth2/v2.0/token`,
        authorization_endpoint: `${tlsUrl}/tenant/oauth2/v2.0/authorize`,
        jwks_uri: `${tlsUrl}/tenant/keys`,
      });
    if (path === '/tenant/oauth2/v2.0/token') return grant(form.get('client_secret') === 'good', 'application');
    if (machine.isSilent) return undefined;
    if (path.startsWith('/computeMetadata/')) return grant(machine.hasIdentity, 'machine');
    const identity = query.get('client_id') ?? request.headers['x-identity-header'] ?? 'machine';
    return grant(machine.hasIdentity && query.get('resource') === 'https://storage.azure.com', String(identity));
  };
  const lifetime = { notBefore: Date.now() - 60_000, notAfter: Date.now() + 3_600_000 };
  const authority = newAuthority('mock cloud', lifetime);
  const leaf = issueLeaf(authority, { commonName: 'login', hosts: ['127.0.0.1'], usages: ['server'] }, lifetime);
  const servers = [createServer(serve), createTlsServer({ cert: leaf.certificate, key: leaf.key }, serve)];
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  const url: string = `http://127.0.0.1:${ports[0]}`;
  const tlsUrl: string = `https://127.0.0.1:${ports[1]}`;
  const usual = {
    ...compiled,
    HOME: home,
    PATH: join(home, 'bin'),
    NODE_EXTRA_CA_CERTS: write('ca.pem', authority.certificate),
    AWS_EC2_METADATA_DISABLED: 'true',
    GCE_METADATA_HOST: new URL(url).host,
    AZURE_POD_IDENTITY_AUTHORITY_HOST: url,
    AZURE_AUTHORITY_HOST: tlsUrl,
    RAFTSMAN_LOGIN_ENDPOINT: url,
  };
  const places = {
    gcs: { bucket: 'backups', endpoint: url },
    azure: { container: 'backups', endpoint: `${url}/account` },
  };

  /** `secret`: the content of the store's Secret, which the file then has too. */
  function run(
    place: keyof typeof places,
    env: object = {},
    { words = ['list'], secret }: { words?: string[]; secret?: object } = {},
  ) {
    const spec = { [place]: { ...places[place], credentialsSecret: secret && { name: 'keys' } } };
    const items = [
      { kind: 'RaftSnapshotStore', spec },
      { kind: 'Secret', metadata: { name: 'keys' }, stringData: secret },
    ];
    const store = write('store.yaml', { kind: 'List', items });
    const args = [
      '--require',
      write('only-mocks.cjs', onlyMocks(ports)),
      mainFile,
      'archive',
      ...words,
      '--store',
      store,
    ];
    return new Promise<{ status: unknown; err: string; shown: string[]; asked: string[] }>((resolve) =>
      execFile(process.execPath, args, { env: { ...usual, ...env } }, (error, _, err) =>
        resolve({ status: error ? error.code : 0, err, shown: [...shown], asked }),
      ),
    );
  }
  const close = () => {
    for (const server of servers) server.close().closeAllConnections();
  };
  return { url, machine, write, run, close };
}

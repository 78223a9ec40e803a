/**
 * An npm registry on loopback that has only advisories, and Node.js' list of releases. For the packages of Node.js,
 * which a release packs, it leads to the machine's own.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { CANARY } from '../../../hack/audit/audit.ts';
import { run } from '../../../hack/kubernetes/command.ts';
import { lockedNodeVersion } from '../../../hack/release/locked-node.ts';
import { newFolder } from '../../setup/folder.ts';

export const onlyCanary = { [CANARY.name]: CANARY.version };

export const ownNode = { version: `v${lockedNodeVersion()}`, security: true };

/** `vulnerable`: a range of versions for each name. */
export async function serveAdvisories(
  vulnerable: Readonly<Record<string, string>> = onlyCanary,
  status = 200,
  releases: unknown = [ownNode],
) {
  const asked: Record<string, string[]> = {};
  const server = createServer(async (request, response) => {
    if (request.url === '/dist/index.json') return void response.end(JSON.stringify(releases));
    if (/^\/node-(linux|darwin|bin-darwin)-/.test(request.url ?? '')) {
      const own = (await run('npm', ['config', 'get', 'registry'])).trim().replace(/\/$/, '');
      return void response.writeHead(307, { location: own + request.url }).end();
    }
    if (!request.url?.endsWith('/advisories/bulk')) return void response.writeHead(404).end('{}');
    Object.assign(asked, JSON.parse(gunzipSync(await buffer(request)).toString()));
    const found = Object.entries(vulnerable)
      .filter(([name]) => name in asked)
      .map(([name, range], id) => [
        name,
        [{ id, title: 'A flaw', url: 'https://example.com/flaw', severity: 'low', vulnerable_versions: range }],
      ]);
    response.writeHead(status).end(JSON.stringify(Object.fromEntries(found)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const registry = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    npm_config_registry: registry,
    NPM_CONFIG_REGISTRY: registry,
    npm_config_noproxy: '127.0.0.1',
    npm_config_cache: newFolder(),
    NODEJS_ORG_MIRROR: `${registry}/dist/`,
    no_proxy: '127.0.0.1',
  };
  return { asked, env, close: () => server.close().closeAllConnections() };
}

/**
 * One table of variables and addresses. The product's own command and `raftsman archive save` run each row against the
 * same real server.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { productPrograms } from '../../../hack/kubernetes/products.ts';
import { type Product, products } from '../../../src/api/external.ts';
import { startFront } from '../../engines/products/front.ts';
import { RealServer } from '../../engines/products/real-servers.ts';
import { run } from '../../member/members.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';

type Env = Record<string, string>;
const folder = newFolder();
let count = 0;

function write(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}

const root = newAuthority('root');
const intermediate = newAuthority('intermediate', root);
const other = newAuthority('other');
const server = issue(intermediate, { commonName: 'server', hosts: ['127.0.0.1', 'behind.test'] });
const tls = { ...server, certificate: server.certificate + intermediate.certificate };
const client = issue(root, { commonName: 'client' });
const file = {
  ca: write('cas/below/root.pem', root.certificate),
  cas: join(write('cas/other.pem', other.certificate), '..'),
  intermediate: write('intermediate.pem', intermediate.certificate),
  other: write('others/other.pem', other.certificate),
  others: join(folder, 'others'),
  cert: write('client.pem', client.certificate),
  key: write('client.key', client.key),
  missing: join(folder, 'missing'),
};

/** Without the proxies and CAs of the machine that runs the tests. */
const clean: Env = {
  ...Object.fromEntries(
    Object.keys(process.env)
      .filter((name) => /_proxy$|^(SSL_CERT|VAULT|BAO|NOMAD|CONSUL)_/i.test(name))
      .map((name) => [name, '']),
  ),
  HOME: folder,
};

const commands = { Vault: 'operator raft snapshot save', Nomad: 'operator snapshot save', Consul: 'snapshot save' };

async function saveTheirs(product: Product, env: Env, ...flags: string[]) {
  const path = join(folder, `${count++}.snap`);
  const program = join(await productPrograms(), product.toLowerCase());
  const args = [...commands[product].split(' '), ...flags, path];
  return new Promise<{ isSaved: boolean; path: string; stderr: string }>((resolve) =>
    execFile(program, args, { env: { HOME: folder, ...env }, cwd: folder }, (error, _, stderr) =>
      resolve({ isSaved: !error, path, stderr }),
    ),
  );
}

async function saveOurs(engine: string, env: Env, ...flags: string[]) {
  const path = join(folder, `${count++}.snap`);
  const { code, stderr } = await run(['archive', 'save', `--engine=${engine}`, ...flags, path], { ...clean, ...env });
  return { isSaved: code === 0, path, stderr };
}

/** A forward proxy. It alone knows the host behind.test, which is this machine. */
async function startProxy() {
  const asked: string[] = [];
  const proxy = createServer((incoming, outgoing) => {
    asked.push(incoming.url!);
    const { port, pathname, search } = new URL(incoming.url!);
    const { method, headers } = incoming;
    const options = { host: '127.0.0.1', port, path: pathname + search, method, headers, agent: false };
    incoming.pipe(request(options, (answer) => answer.pipe(outgoing.writeHead(answer.statusCode!, answer.headers))));
  }).on('connect', ({ url = '' }, socket) => {
    asked.push(url);
    const behind = connect(Number(url.split(':')[1]), '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const one of [socket, behind]) one.on('error', () => {});
    socket.pipe(behind).pipe(socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    asked,
    [Symbol.dispose]: () => proxy.close().closeAllConnections(),
  };
}

/** The ways to one server. */
type Ways = Record<'plain' | 'secure' | 'named' | 'verifying' | 'prefixed' | 'socket' | 'proxy' | 'token', string>;

/**
 * `saves`: both commands do, with equal requests. `fails`: both do, and ours has these words. `refused`: only ours
 * fails, and names the variable. `lenient`: only theirs fails. In `env`, ADDR and TOKEN stand for the product's
 * variables, and a name that begins with _ gets its prefix.
 */
type Outcome = 'saves' | 'lenient' | { readonly fails: string } | { readonly refused: string };
type Row = readonly [title: string, env: (ways: Ways) => Env, outcome: Outcome];

const wrong = '00000000-0000-0000-0000-00000000000f';
const behind = (url: string) => url.replace('127.0.0.1', 'behind.test');

const common: readonly Row[] = [
  ['an address and a token', () => ({}), 'saves'],
  ['a wrong token', () => ({ TOKEN: wrong }), { fails: '_TOKEN' }],
  ['a Unix socket', (w) => ({ ADDR: w.socket }), 'saves'],
  ['TLS without a CA', (w) => ({ ADDR: w.secure }), { fails: '_CACERT' }],
  ['CACERT', (w) => ({ ADDR: w.secure, _CACERT: file.ca }), 'saves'],
  ['an intermediate CA', (w) => ({ ADDR: w.secure, _CACERT: file.intermediate }), 'saves'],
  ['a CACERT that is missing', (w) => ({ ADDR: w.secure, _CACERT: file.missing }), { fails: '_CACERT names' }],
  ['CAPATH', (w) => ({ ADDR: w.secure, _CAPATH: file.cas }), 'saves'],
  ['CACERT before CAPATH', (w) => ({ ADDR: w.secure, _CACERT: file.other, _CAPATH: file.cas }), { fails: '_CACERT' }],
  ['SSL_CERT_FILE', (w) => ({ ADDR: w.secure, SSL_CERT_FILE: file.ca }), 'saves'],
  ['another name in the certificate', (w) => ({ ADDR: w.named, _CACERT: file.ca }), { fails: '_TLS_SERVER_NAME' }],
  ['TLS_SERVER_NAME', (w) => ({ ADDR: w.named, _CACERT: file.ca, _TLS_SERVER_NAME: 'their.test' }), 'saves'],
  [
    'a client certificate',
    (w) => ({ ADDR: w.verifying, _CACERT: file.ca, _CLIENT_CERT: file.cert, _CLIENT_KEY: file.key }),
    'saves',
  ],
  [
    'a client certificate without its key',
    (w) => ({ ADDR: w.verifying, _CACERT: file.ca, _CLIENT_CERT: file.cert }),
    { fails: '_CLIENT_KEY' },
  ],
  ['HTTP_PROXY', (w) => ({ ADDR: behind(w.plain), HTTP_PROXY: w.proxy }), 'saves'],
  ['https_proxy', (w) => ({ ADDR: behind(w.secure), _CACERT: file.ca, https_proxy: w.proxy }), 'saves'],
  [
    'a proxy without a scheme',
    (w) => ({ ADDR: behind(w.plain), http_proxy: w.proxy.slice('http://'.length) }),
    'saves',
  ],
  ['a proxy, and an address of this machine', (w) => ({ HTTP_PROXY: w.proxy }), 'saves'],
];

const withUser = (url: string) => url.replace('//', '//ann:p%40ss@');

const own: Readonly<Record<Product, readonly Row[]>> = {
  Vault: [
    ['a slash at the end', (w) => ({ ADDR: `${w.plain}/` }), 'saves'],
    ['a path', (w) => ({ ADDR: `${w.prefixed}/below/here` }), 'saves'],
    ['a wrong path', (w) => ({ ADDR: `${w.prefixed}/other` }), { fails: 'VAULT_ADDR' }],
    ['no scheme', (w) => ({ ADDR: w.plain.slice('http://'.length) }), 'lenient'],
    ['a user in the address', (w) => ({ ADDR: withUser(w.plain) }), 'saves'],
    ['AGENT_ADDR before ADDR', (w) => ({ ADDR: w.secure, _AGENT_ADDR: w.plain }), 'saves'],
    ['SKIP_VERIFY', (w) => ({ ADDR: w.named, _SKIP_VERIFY: '1' }), 'saves'],
    ['SKIP_VERIFY=false', (w) => ({ ADDR: w.secure, _SKIP_VERIFY: 'false' }), { fails: 'VAULT_CACERT' }],
    ['SKIP_VERIFY=yes', () => ({ _SKIP_VERIFY: 'yes' }), { fails: 'VAULT_SKIP_VERIFY' }],
    ['CACERT_BYTES', (w) => ({ ADDR: w.secure, _CACERT_BYTES: root.certificate }), 'saves'],
    [
      'CACERT before CACERT_BYTES',
      (w) => ({ ADDR: w.secure, _CACERT: file.ca, _CACERT_BYTES: other.certificate }),
      'saves',
    ],
    [
      'CAPATH before CACERT_BYTES',
      (w) => ({ ADDR: w.secure, _CAPATH: file.cas, _CACERT_BYTES: other.certificate }),
      'saves',
    ],
    ['NAMESPACE and MFA', () => ({ _NAMESPACE: 'team/', _MFA: 'totp:123456' }), 'saves'],
    ['HEADERS', () => ({ _HEADERS: '{"X-Team":"shop"}' }), 'saves'],
    ['HEADERS that are no JSON', () => ({ _HEADERS: 'X-Team: shop' }), { fails: 'VAULT_HEADERS' }],
    ['PROXY_ADDR', (w) => ({ _PROXY_ADDR: w.proxy }), 'saves'],
    ['its own HTTP_PROXY', (w) => ({ ADDR: w.secure, _CACERT: file.ca, _HTTP_PROXY: w.proxy }), 'saves'],
    [
      'limits that a snapshot does not have',
      () => ({ _CLIENT_TIMEOUT: '1ms', _MAX_RETRIES: '0', _RATE_LIMIT: '1' }),
      'saves',
    ],
    ['DISABLE_REDIRECTS at the active server', () => ({ _DISABLE_REDIRECTS: 'true' }), 'saves'],
    ['SRV_LOOKUP with a port', () => ({ _SRV_LOOKUP: 'true' }), 'saves'],
    ['WRAP_TTL, which a snapshot does not have', () => ({ _WRAP_TTL: '5m' }), 'saves'],
    [
      'the token of a login',
      (w) => ({ TOKEN: '', HOME: join(write('login/.vault-token', `${w.token}\n`), '..') }),
      'saves',
    ],
    [
      'a token helper',
      (w) => ({
        TOKEN: '',
        _CONFIG_PATH: write(
          'helped',
          `# token_helper = "/old"\ntoken_helper = "${write('helper', `#!/bin/sh\n[ "$1" = get ] && printf ${w.token}`)}"`,
        ),
      }),
      'saves',
    ],
    [
      'a token helper that is missing',
      () => ({ TOKEN: '', _CONFIG_PATH: write('helpless', `token_helper = "${file.missing}"`) }),
      { fails: 'token_helper' },
    ],
    [
      'the variables of an OpenBao beside it',
      (w) => ({ TOKEN: '', BAO_ADDR: w.secure, BAO_TOKEN: w.token }),
      { fails: 'VAULT_TOKEN' },
    ],
  ],
  Nomad: [
    ['a path', (w) => ({ ADDR: `${w.plain}/ui/jobs` }), 'saves'],
    ['a user in the address', (w) => ({ ADDR: withUser(w.plain) }), 'saves'],
    ['HTTP_AUTH', () => ({ _HTTP_AUTH: 'ann:p:ss' }), 'saves'],
    ['SKIP_VERIFY', (w) => ({ ADDR: w.named, _SKIP_VERIFY: 'true' }), 'saves'],
    ['SKIP_VERIFY=yes', () => ({ _SKIP_VERIFY: 'yes' }), { refused: 'NOMAD_SKIP_VERIFY is "yes"' }],
    ['its own region', () => ({ _REGION: 'global' }), 'saves'],
    ['an unknown region', () => ({ _REGION: 'us' }), { fails: 'only global: correct NOMAD_REGION' }],
    ['NAMESPACE, which a snapshot does not have', () => ({ _NAMESPACE: 'team' }), 'saves'],
  ],
  Consul: [
    ['no scheme', (w) => ({ ADDR: w.plain.slice('http://'.length) }), 'saves'],
    ['a path, which only a newer consul takes', (w) => ({ ADDR: `${w.prefixed}/below/here` }), 'lenient'],
    ['HTTP_SSL', (w) => ({ ADDR: w.secure.slice('https://'.length), _HTTP_SSL: 'true', _CACERT: file.ca }), 'saves'],
    ['HTTP_SSL=yes', () => ({ _HTTP_SSL: 'yes' }), { refused: 'CONSUL_HTTP_SSL is "yes"' }],
    [
      'HTTP_SSL before http://, as only a newer consul has it',
      (w) => ({ ADDR: w.secure.replace('https', 'http'), _HTTP_SSL: 'true', _CACERT: file.ca }),
      'lenient',
    ],
    ['HTTP_SSL_VERIFY=false', (w) => ({ ADDR: w.named, _HTTP_SSL_VERIFY: 'false' }), 'saves'],
    ['HTTP_AUTH', () => ({ _HTTP_AUTH: 'ann' }), 'saves'],
    ['TOKEN_FILE before TOKEN', (w) => ({ TOKEN: wrong, _HTTP_TOKEN_FILE: write('token', `${w.token}\n`) }), 'saves'],
    ['a TOKEN_FILE that is missing', () => ({ _HTTP_TOKEN_FILE: file.missing }), { fails: 'CONSUL_HTTP_TOKEN_FILE' }],
    ['NAMESPACE, which a snapshot does not have', () => ({ _NAMESPACE: 'team' }), 'saves'],
  ],
};

const compared = 'authorization x-team x-vault-token x-vault-namespace x-vault-mfa x-nomad-token x-consul-token'.split(
  ' ',
);

describe.each(products)('%s', (product) => {
  const stack = new AsyncDisposableStack();
  const fronts: Awaited<ReturnType<typeof startFront>>[] = [];
  let proxy: Awaited<ReturnType<typeof startProxy>>;
  let ways: Ways;

  beforeAll(async () => {
    const real = stack.use(await RealServer.begun(product));
    const start = async (options: object) => {
      fronts.push(stack.use(await startFront({ next: () => real.url, ...options })));
      return fronts.at(-1)!.url;
    };
    proxy = stack.use(await startProxy());
    ways = {
      plain: await start({}),
      secure: await start({ tls }),
      named: await start({ tls: issue(root, { commonName: 'server', hosts: ['their.test'] }) }),
      verifying: await start({ tls, clientCa: root.certificate }),
      prefixed: await start({ prefix: '/below/here' }),
      socket: await start({ socket: join(folder, `${product}.sock`) }),
      proxy: proxy.url,
      token: real.token,
    };
  });
  afterAll(() => stack.disposeAsync());

  /** The last request for a snapshot, and the way that it took. */
  function takeRequest() {
    const all = fronts.flatMap(({ url, seen }) => seen.splice(0).map((one) => ({ ...one, url })));
    const { url, path = '', headers = {} } = all.findLast((one) => /\/snapshot(\?|$)/.test(one.path)) ?? {};
    const { pathname, searchParams } = new URL(path, 'http://any');
    const sent = compared.map((name) => (headers as Env)[name]);
    return { url, pathname, region: searchParams.get('region'), sent, isProxied: proxy.asked.splice(0).length > 0 };
  }

  test.each([...common, ...own[product]])('%s', async (_, given, outcome) => {
    const prefix = product.toUpperCase();
    const expand = (name: string) =>
      /^(ADDR|TOKEN)$/.test(name)
        ? `${prefix}${product === 'Consul' ? '_HTTP' : ''}_${name}`
        : name.replace(/^_/, `${prefix}_`);
    const all = Object.entries({ ADDR: ways.plain, TOKEN: ways.token, ...given(ways) });
    const env = Object.fromEntries(all.map(([name, value]) => [expand(name), value]));
    takeRequest();
    const theirs = await saveTheirs(product, env);
    const theirRequest = takeRequest();
    const ours = await saveOurs(product, env);
    if (typeof outcome === 'string') expect(ours).toMatchObject({ isSaved: true, stderr: '' });
    else expect(ours).toMatchObject({ isSaved: false, stderr: expect.stringContaining(Object.values(outcome)[0]!) });
    const doTheySave = outcome === 'saves' || (outcome !== 'lenient' && 'refused' in outcome);
    expect(theirs.isSaved ? 'saved' : `failed: ${theirs.stderr}`).toMatch(doTheySave ? /^saved/ : /^failed/);
    if (outcome === 'saves') expect(takeRequest()).toEqual(theirRequest);
  });
});

const listServers = async (path: string) =>
  JSON.stringify(JSON.parse((await run(['archive', 'inspect', path])).stdout)).match(/127\.0\.0\.1:\d+/g);

test('NOMAD_REGION saves that region, through a server of another one', async () => {
  await using eu = await RealServer.start('Nomad', { region: 'eu', acl: {} });
  await using us = await RealServer.start('Nomad', { region: 'us', acl: {} });
  await until('both regions', async () => {
    await eu.ask('PUT', `agent/join?address=127.0.0.1:${us.ports[2]}`);
    return eu.ask('GET', 'status/leader?region=us');
  });
  const env = { NOMAD_ADDR: eu.url, NOMAD_REGION: 'us' };
  for (const { path } of [await saveTheirs('Nomad', env), await saveOurs('Nomad', env)])
    expect(new Set(await listServers(path))).toEqual(new Set([`127.0.0.1:${us.ports[1]}`]));
});

test.each(['Nomad', 'Consul'] as const)(
  '--stale saves the last survivor of %s, as its own -stale does',
  async (product) => {
    const two = (name: string) =>
      product === 'Nomad'
        ? { name, server: { enabled: true, bootstrap_expect: 2 } }
        : { node_name: name, bootstrap_expect: 2 };
    const master = { acl: { enabled: true, default_policy: 'deny', tokens: { agent_master: 'joiner' } } };
    await using survivor = await RealServer.start(product, { ...two('a'), ...(product === 'Consul' && master) });
    await using lost = await RealServer.start(product, { ...two('b'), ...(product === 'Consul' && master) });
    const gossip = `127.0.0.1:${lost.ports[2]}`;
    await until('the join', async () =>
      product === 'Nomad'
        ? (await survivor.ask('PUT', `agent/join?address=${gossip}`)).num_joined > 0
        : survivor.ask('PUT', `agent/join/${gossip}`, undefined, 'joiner'),
    );
    await survivor.begin();
    await survivor.put('item', 'kept');
    // A follower learns of the last commit only with the next message.
    await survivor.put('later', 'kept');
    await lost.crash();
    await until('the loss', async () => !(await survivor.ask('GET', 'status/leader?stale')));
    const infix = product === 'Nomad' ? 'NOMAD' : 'CONSUL_HTTP';
    const env = { [`${infix}_ADDR`]: survivor.url, [`${infix}_TOKEN`]: survivor.token };
    expect((await saveOurs(product, env)).stderr).toContain(
      `knows no leader. To keep the data that it has, run raftsman archive save --engine ${product} --stale`,
    );
    const [theirs, ours] = [await saveTheirs(product, env, '-stale'), await saveOurs(product, env, '--stale')];
    expect([theirs, ours]).toMatchObject([{ isSaved: true }, { isSaved: true }]);
    const inspect = async (path: string) => JSON.parse((await run(['archive', 'inspect', path])).stdout).contents.kinds;
    expect(await inspect(ours.path)).toEqual(await inspect(theirs.path));
    expect(await inspect(ours.path)).toContainEqual(
      expect.objectContaining({ kind: product === 'Nomad' ? 'Variables' : 'KVS' }),
    );
  },
);

test('VAULT_DISABLE_REDIRECTS keeps both commands from going on to the active server', async () => {
  await using active = await RealServer.begun('Vault');
  await using standby = await RealServer.start('Vault');
  await standby.follow(active);
  const env = { VAULT_ADDR: standby.url, VAULT_TOKEN: active.token };
  expect(await saveOurs('Vault', env)).toMatchObject({ isSaved: true });
  const kept = { ...env, VAULT_DISABLE_REDIRECTS: 'true' };
  expect([await saveTheirs('Vault', kept), await saveOurs('Vault', kept)]).toMatchObject([
    { isSaved: false },
    { isSaved: false, stderr: expect.stringContaining('VAULT_DISABLE_REDIRECTS forbids it') },
  ]);
});

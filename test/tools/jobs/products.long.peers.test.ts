/** The Jobs, the command line and the operator's polls with real servers of Vault, Nomad and Consul. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { run as runProgram } from '../../../hack/kubernetes/command.ts';
import { productPrograms, productVersions } from '../../../hack/kubernetes/products.ts';
import { type Product, products } from '../../../src/api/external.ts';
import { changeJson, type Passed, startFront } from '../../engines/products/front.ts';
import { RealServer } from '../../engines/products/real-servers.ts';
import { run } from '../../member/members.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { at, folder, job, newKey, save, secret, status, store } from './product-jobs.ts';

const servers = {} as Record<Product, RealServer>;
let programs: string;

beforeAll(async () => {
  programs = await productPrograms();
  await Promise.all(
    products.map(async (product) => {
      servers[product] = await RealServer.begun(product);
      for (let n = 0; n < 20; n++) await servers[product].put(`item-${n}`, `secret-value-${n}`);
    }),
  );
});
afterAll(async () => {
  await Promise.all(Object.values(servers).map((server) => server.stop()));
});

const isSnapshot = ({ path, status }: Passed) => path.endsWith('/snapshot') && status === 200;
const tryArchive = (product: Product, key: string, more = {}) =>
  job({ verb: 'try', key, engine: product, program: join(programs, product.toLowerCase()), ...more });

/** The policies of the manual's table. */
const least: Record<Product, string> = {
  Vault: ['snapshot', 'autopilot/state']
    .map((path) => `path "sys/storage/raft/${path}" { capabilities = ["read"] }`)
    .join('\n'),
  Nomad: 'operator {\n policy = "read"\n capabilities = ["snapshot-save"]\n}',
  Consul: 'acl = "write"\noperator = "read"',
};
const useless: Record<Product, string> = {
  Vault: 'path "shop/*" { capabilities = ["read"] }',
  Nomad: 'node { policy = "read" }',
  Consul: 'key_prefix "" { policy = "read" }',
};
const stored = { Vault: 'logical', Nomad: 'Variables', Consul: 'KVS' } as const;

describe.each(products)('%s', (product) => {
  test('the least rights are enough for a snapshot and the status, and a restore test compares the data', async () => {
    const server = servers[product];
    const token = await server.tokenWith(least[product]);
    const seen = await until('autopilot', async () => {
      const found = await status(product, [server.url], [{ token }]);
      return 'led' in found && found.lack?.includes('finds the cluster healthy') && found;
    });
    expect(seen).toMatchObject({
      members: [{ role: 'Leader', state: 'Serving' }],
      led: { version: productVersions[product], index: expect.any(Number), term: expect.any(Number) },
      lack: 'autopilot finds the cluster healthy, and it survives the loss of 0 more servers',
    });

    const saved = await save({ ...server, token });
    expect(saved).toMatchObject({ engine: product, engineVersion: productVersions[product] });
    expect(saved.kinds?.find(({ kind }) => kind === stored[product])?.entries).toBeGreaterThanOrEqual(20);
    expect(saved.kinds!.reduce((sum, { bytes }) => sum + bytes, 0)).toBeGreaterThan(saved.stateBytes! - 20);
    expect(JSON.stringify(saved)).not.toContain('item-');
    const { key, checksum, kinds, engineVersion, clusterId } = saved;
    const read = await job({ verb: 'verify', key, engine: product, checksum });
    expect([read.kinds, read.engineVersion, read.clusterId]).toEqual([kinds, engineVersion, clusterId]);

    const prefix = product === 'Vault' ? 'sys/policy/policy-' : 'shop/item-1';
    const { comparison } = await tryArchive(product, key, { count: [{ prefix }, { key: 'none' }] });
    expect(comparison).toMatchObject({ missing: 0, counts: [product === 'Vault' ? 1 : 11, 0] });
    expect(comparison!.entries).toBeGreaterThan(20);
    const facts = JSON.parse(readFileSync(join(store, key.replace(/snap$/, 'json')), 'utf8'));
    expect(facts).toMatchObject({ engineVersion, verification: { mode: 'Restore' } });
  });

  test('an encrypted archive goes back into the running cluster, and only then does the comparison say so', async () => {
    const server = servers[product];
    const env = {
      RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim' }, encryption: { secretName: 'keys' } }),
      RAFTSMAN_STORE_KEYS: secret({ one: Buffer.alloc(32, 7).toString('base64') }),
    };
    const then = await server.all();
    const { key } = await save(server, newKey(), env);
    await server.put('item-0', 'wrong');
    await server.put('later', 'wrong');
    await server.delete('item-1');
    const look = await job({ verb: 'compare', key, ...at(server) }, env);
    expect(look.comparison).toMatchObject({ missing: 2, newer: 2, isOfAnother: false, needsForce: false });
    const before = await save(server, newKey(), env);
    expect(await job({ verb: 'send', key, ...at(server) }, env)).toMatchObject({ key });
    const after = await job({ verb: 'compare', key, before: before.key, ...at(server) }, env);
    expect(after.comparison).toMatchObject({ isApplied: true, missing: 0, newer: 0, behind: [] });
    expect(await server.all()).toEqual(then);
  });

  test('a missing token, one without the policy and an unknown one are told apart, and not tried again', async () => {
    const server = servers[product];
    const token = await server.tokenWith(useless[product]);
    const unknown = '00000000-0000-0000-0000-00000000000f';
    const words = [];
    for (const one of [undefined, token, unknown, 'junk']) {
      const { error } = await save({ ...server, token: one });
      expect(error).toMatchObject({ code: 'ENGINE_FORBIDDEN', permanent: true });
      words.push(error.message);
    }
    expect(words).toEqual([
      expect.stringMatching(/needs a token to take snapshots: put one with a policy .* spec.external.secretNames$/),
      expect.stringMatching(/^the token may not take snapshots: it needs a policy with/),
      expect.stringMatching(/does not know the token: it has expired/),
      expect.stringMatching(/does not know the token/),
    ]);
    expect(await status(product, [server.url], [{ token: unknown }])).toMatchObject({
      obstacle: { reason: 'AuthenticationRequired' },
    });
    expect(await status(product, [server.url], [{ token }])).toMatchObject({ members: [{ role: 'Leader' }] });
  });

  test('a body that a proxy cuts short with status 200 is asked for again, and the store never has it', async () => {
    const server = servers[product];
    let cuts = 1;
    using front = await startFront({
      next: () => server.url,
      change: (one) => (isSnapshot(one) && cuts-- > 0 ? { ...one, body: one.body.subarray(0, -9) } : one),
    });
    const { key, checksum } = await save({ ...server, url: front.url });
    expect(cuts).toBe(-1);
    expect(await job({ verb: 'verify', key, engine: product })).toMatchObject({ checksum });
  });

  test('another product at the address is named, and gets no token', async () => {
    const other = servers[products[(products.indexOf(product) + 1) % 3]!];
    using front = await startFront({ next: () => other.url });
    const { error } = await save({ product, url: front.url, token: 'not-for-them' });
    expect(error.message).toContain(`is ${other.product}, not ${product}: correct spec.external.engine`);
    expect(JSON.stringify(front.seen)).not.toContain('not-for-them');
    expect(await status(product, [other.url])).toMatchObject({ obstacle: { reason: 'WrongEngine' } });
  });

  test('the archive of another product is not sent', async () => {
    const other = servers[products[(products.indexOf(product) + 1) % 3]!];
    const { key } = await save(other);
    expect((await job({ verb: 'send', key, ...at(servers[product]) })).error).toMatchObject({
      code: 'ARCHIVE_NOT_SENT',
      message: expect.stringContaining(`it holds the state of ${other.product}`),
    });
  });

  test('by hand, the product’s variables say where it is, and its own command takes the file', async () => {
    const { url, token } = servers[product];
    const { certificate, ...authority } = newAuthority('theirs');
    const tls = issue({ certificate, ...authority }, { commonName: 'server', hosts: ['their.name'] });
    using front = await startFront({ next: () => url, tls });
    const all = product.toUpperCase();
    const [address, tokenName] =
      product === 'Consul' ? ['CONSUL_HTTP_ADDR', 'CONSUL_HTTP_TOKEN'] : [`${all}_ADDR`, `${all}_TOKEN`];
    const file = join(folder, `${product}.snap`);
    const command = ['archive', 'save', '--engine', product.toLowerCase(), file];
    const env = { [address]: front.url, [tokenName]: token };
    expect((await run(command, env)).stderr).toContain(`into a file that ${all}_CACERT names`);
    const trust = {
      [`${all}_CACERT`]: join(secret({ ca: certificate }), 'ca'),
      [`${all}_TLS_SERVER_NAME`]: 'their.name',
    };
    expect((await run(command, { ...env, ...trust })).stdout).toMatch(new RegExp(`${product} state with \\d+ entries`));
    const { contents } = JSON.parse((await run(['archive', 'inspect', file])).stdout);
    const inspect = {
      Vault: 'operator raft snapshot inspect',
      Nomad: 'operator snapshot inspect',
      Consul: 'snapshot inspect',
    };
    const theirs = await runProgram(join(programs, product.toLowerCase()), [...inspect[product].split(' '), file]);
    expect(theirs).toMatch(/Index\s+(= )?\d+/);
    // Consul 1.7 does not count.
    if (product === 'Nomad')
      for (const { kind, entries } of contents.kinds) expect(theirs).toMatch(new RegExp(`^${kind} +${entries} `, 'm'));
  });
});

/** The tar ends where the header of its last file was. */
function withoutSealed(archive: Buffer): Buffer {
  const tar = gunzipSync(archive);
  return gzipSync(Buffer.concat([tar.subarray(0, tar.lastIndexOf('SHA256SUMS.sealed')), Buffer.alloc(1024)]));
}

describe('Vault', () => {
  test('logs in by an AppRole, again if the token ends midway, and leaves no token behind', async () => {
    const vault = servers.Vault;
    await vault.ask('POST', 'sys/auth/robots', { type: 'approle' });
    await vault.ask('PUT', 'sys/policies/acl/backup', { policy: least.Vault });
    await vault.ask('POST', 'auth/robots/role/backup', { token_policies: ['backup'] });
    const { role_id } = (await vault.ask('GET', 'auth/robots/role/backup/role-id')).data;
    const { secret_id } = (await vault.ask('POST', 'auth/robots/role/backup/secret-id')).data;
    const issued: string[] = [];
    using front = await startFront({
      next: () => vault.url,
      async change(one) {
        if (!one.path.endsWith('/login') || one.status !== 200) return one;
        const token = JSON.parse(one.body.toString()).auth.client_token;
        if (issued.push(token) === 1) await vault.ask('POST', 'auth/token/revoke', { token });
        return one;
      },
    });
    const by = (files: Record<string, string>) =>
      job({
        verb: 'save',
        key: newKey(),
        ...at({ product: 'Vault', url: front.url }),
        loginPath: 'robots/',
        credentialsDirs: [secret(files)],
      });
    expect(await by({ role_id, secret_id })).toMatchObject({ engine: 'Vault' });
    expect(issued).toHaveLength(2);
    await expect(vault.ask('GET', 'auth/token/lookup-self', undefined, issued[1])).rejects.toThrow('403');
    expect((await by({ role_id, secret_id: 'old' })).error.message).toContain('refuses the login at auth/robots');
  });

  test('on other storage, and as a secondary for disaster recovery, it is told that there are no snapshots', async () => {
    await using memory = await RealServer.start('Vault', { storage: { inmem: {} } });
    await until('an answer', () => memory.ask('GET', 'sys/seal-status'));
    expect(await status('Vault', [memory.url])).toMatchObject({
      obstacle: { reason: 'WrongEngine', message: expect.stringContaining('in the storage "inmem"') },
    });
    // Only Enterprise replicates. This is the answer that its manual describes.
    const secondary = (one: Passed) => ({
      ...one,
      status: 472,
      body: Buffer.from('{"replication_dr_mode":"secondary"}'),
    });
    using front = await startFront({
      next: () => servers.Vault.url,
      change: (one) => (one.path.endsWith('/health') ? secondary(one) : one),
    });
    expect((await save({ ...servers.Vault, url: front.url })).error.message).toContain('Take snapshots of its primary');
  });

  test('of a restore test runs no autopilot, with which it may hang when it gets the archive', async () => {
    const { key } = await save(servers.Vault);
    const [program, log] = [join(folder, 'logging-vault'), join(folder, 'vault.log')];
    writeFileSync(program, `#!/bin/sh\nexec '${join(programs, 'vault')}' "$@" 2>'${log}'\n`, { mode: 0o755 });
    const { comparison } = await job({ verb: 'try', key, engine: 'Vault', program });
    expect(comparison).toMatchObject({ missing: 0 });
    expect(readFileSync(log, 'utf8')).toContain('stopping raft active node');
    expect(readFileSync(log, 'utf8')).not.toContain('starting autopilot');
  });

  test('an archive without sealed checksums does not crash it, and convert keeps them', async () => {
    const { key } = await save(servers.Vault);
    const [original, sealed, plain] = [join(store, key), join(folder, 'sealed.snap'), join(folder, 'plain.snap')];
    const keys = ['--keys', secret({ one: Buffer.alloc(32, 7).toString('base64') })];
    await run(['archive', 'convert', ...keys, '--key-id=one', original, sealed]);
    await run(['archive', 'convert', ...keys, sealed, plain]);
    expect(readFileSync(sealed).equals(readFileSync(original))).toBe(false);
    expect(readFileSync(plain).equals(readFileSync(original))).toBe(true);
    writeFileSync(original, withoutSealed(readFileSync(original)));
    const then = await servers.Vault.all();
    await servers.Vault.put('later', 'wrong');
    await job({ verb: 'send', key, ...at(servers.Vault) });
    await until('the data', async () => expect(await servers.Vault.all()).toEqual(then) ?? true);
  });
});

// These mostly wait, and change nothing that another one reads.
describe('beside each other', () => {
  test.concurrent('a comparison does not take an archive for restored that never was', async () => {
    await using server = await RealServer.begun('Consul');
    const { key } = await save(server);
    await server.put('later', 'stays');
    const before = await save(server);
    const { comparison } = await job({ verb: 'compare', key, before: before.key, ...at(server) });
    expect(comparison).toMatchObject({ isApplied: false, newer: 1 });
  });

  test.concurrent.each<[string, Product, (answer: Passed) => Passed, string]>([
    [
      'a seal that has failed',
      'Vault',
      (one) => ({ ...one, body: withoutSealed(one.body) }),
      'lacks SHA256SUMS.sealed',
    ],
    ['another checksum', 'Nomad', (one) => ({ ...one, headers: { digest: 'sha-256=AAAA' } }), 'has said sha-256=AAAA'],
    ['another index', 'Consul', (one) => ({ ...one, headers: { 'x-consul-index': '7777' } }), 'has said 7777'],
  ])('an archive with %s does not count, however whole it is', async (_, product, change, words) => {
    using front = await startFront({
      next: () => servers[product].url,
      change: (one) => (isSnapshot(one) ? change(one) : one),
    });
    const { error } = await save({ ...servers[product], url: front.url }, `bad/${product}/n-0badcafe.snap`);
    expect(error).toMatchObject({
      code: 'ENGINE_SNAPSHOT_CORRUPT',
      permanent: false,
      message: expect.stringContaining(words),
    });
    const left = readdirSync(store, { recursive: true }).filter((name) => String(name).startsWith(`bad/${product}/`));
    expect(left).toEqual([]);
  });

  test.concurrent('a standby of Vault leads to the active server, also behind a load balancer, and one that cannot is explained', async () => {
    // This autopilot has to look, because it gives the standby its vote.
    await using active = await RealServer.begun('Vault', { autopilot_update_interval: '5s' });
    await using standby = await RealServer.start('Vault');
    await standby.follow(active);
    expect(await save({ ...active, url: standby.url })).toMatchObject({ engine: 'Vault' });
    expect(await status('Vault', [standby.url, active.url])).toMatchObject({
      members: expect.arrayContaining([
        expect.objectContaining({ role: 'Leader' }),
        expect.objectContaining({ role: 'Follower' }),
      ]),
    });
    expect(await status('Vault', [standby.url, servers.Vault.url])).toMatchObject({
      obstacle: { reason: 'SeveralClusters' },
    });

    // A name that only the servers know: here, a port on which nothing listens.
    const nowhere = `http://127.0.0.1:${await freePort()}`;
    const hidden = (one: Passed) => {
      if (one.path.endsWith('/leader')) return changeJson(one, (said) => ({ ...said, leader_address: nowhere }));
      return one.status === 307 ? { ...one, headers: { location: `${nowhere}${one.path}` } } : one;
    };
    using alone = await startFront({ next: () => standby.url, change: hidden });
    expect((await save({ ...active, url: alone.url })).error.message).toMatch(
      new RegExp(`is a standby, and sends us on to ${nowhere}, .* Service NAME-active`),
    );
    for (const servers of [2, 3, 11]) {
      let turn = 0;
      using balancer = await startFront({
        next: () => (++turn % servers === 0 ? active : standby).url,
        change: hidden,
      });
      expect(await save({ ...active, url: balancer.url })).toMatchObject({ engine: 'Vault' });
    }

    // The leader steps down while it sends, and its stream ends there.
    const voters = async () => (await active.ask('GET', 'sys/storage/raft/autopilot/state')).data.voters;
    await until('the vote of the standby', async () => (await voters()).length === 2);
    let hasLed = false;
    using stepping = await startFront({
      next: () => active.url,
      async change(one) {
        if (!isSnapshot(one) || hasLed) return one;
        hasLed = true;
        await active.ask('PUT', 'sys/step-down');
        await until(
          'the new leader',
          async () => (await active.ask('GET', 'sys/leader')).leader_address === standby.url,
        );
        return { ...one, body: one.body.subarray(0, one.body.length >> 1) };
      },
    });
    expect([await save({ ...active, url: stepping.url }), hasLed]).toMatchObject([{ engine: 'Vault' }, true]);

    await standby.ask('PUT', 'sys/seal', undefined, active.token);
    expect((await save({ ...active, url: standby.url })).error).toMatchObject({
      permanent: false,
      message: expect.stringContaining('is sealed: unseal it'),
    });
    expect(await status('Vault', [standby.url])).toMatchObject({ obstacle: { reason: 'Sealed' } });
  });

  test.concurrent('a restore test of Vault tries the unseal keys, as vault operator init printed them, and says if they are others', async () => {
    const { key } = await save(servers.Vault);
    const printed = servers.Vault.keys.map(
      (one, n) => `Unseal Key ${n + 1}: ${Buffer.from(one, 'hex').toString('base64')}\r\n`,
    );
    const keys = (text: string) => ({ unsealDir: secret({ 'unseal-keys': text }) });
    expect((await tryArchive('Vault', key, keys(printed.join('')))).comparison).toMatchObject({
      missing: 0,
      isUnsealed: true,
    });
    const others = `${'ab'.repeat(32)}01\n${'cd'.repeat(32)}02`;
    expect((await tryArchive('Vault', key, keys(others))).error).toMatchObject({
      code: 'VAULT_STAYS_SEALED',
      permanent: true,
    });
  });

  test.concurrent('a restore test of Vault uses an auto-unseal, and the server that it unseals never becomes active', async () => {
    const { url, token } = servers.Vault;
    await servers.Vault.ask('POST', 'sys/mounts/transit', { type: 'transit' });
    await servers.Vault.ask('POST', 'transit/keys/unseal', {});
    const transit = { address: url, token, key_name: 'unseal', mount_path: 'transit/', disable_renewal: 'true' };
    await using auto = await RealServer.start('Vault', { seal: { transit } });
    await auto.begin({ recovery_shares: 1, recovery_threshold: 1 });
    await auto.put('a', 'secret-value');
    // A server that became active would open this log at once.
    const audit = join(folder, 'audit.log');
    await auto.ask('PUT', 'sys/audit/file', { type: 'file', options: { file_path: audit } });
    const { key, seal } = await save(auto);
    expect(seal).toMatchObject({ type: 'transit' });
    await auto.stop();
    rmSync(audit);
    const block = `seal "transit" {\n${Object.entries(transit)
      .map(([name, value]) => `${name} = "${value}"\n`)
      .join('')}}`;
    const { comparison } = await tryArchive('Vault', key, { unsealDir: secret({ 'seal.hcl': block }) });
    expect(comparison).toMatchObject({ missing: 0, isUnsealed: true });
    expect(readdirSync(folder)).not.toContain('audit.log');
  });

  test.concurrent('a new Vault takes the archive of another one only by force, and the old keys open it', async () => {
    await using old = await RealServer.begun('Vault');
    const written = Object.fromEntries(Array.from({ length: 20 }, (_, n) => [`item-${n}`, `secret-value-${n}`]));
    for (const [name, value] of Object.entries(written)) await old.put(name, value);
    const { key } = await save(old);
    // The next test shows what it does if it runs on.
    await old.stop();
    await using vault = await RealServer.begun('Vault');
    await vault.put('new', 'one');
    const look = await job({ verb: 'compare', key, ...at(vault) });
    expect(look).toMatchObject({
      seal: { type: 'shamir', shares: 3, threshold: 2 },
      comparison: { isOfAnother: true, hasOtherKeys: true, needsForce: true },
    });
    const reader = await vault.tokenWith(least.Vault);
    const weak = await job({ verb: 'compare', key, ...at({ ...vault, token: reader }) });
    expect(weak.comparison?.lack).toContain('sys/storage/raft/snapshot-force');
    const before = await save(vault);
    expect((await job({ verb: 'send', key, ...at(vault) })).error.message).toContain('different set of unseal keys');
    await job({ verb: 'send', key, force: true, ...at(vault) });
    await until('the seal', async () => (await vault.ask('GET', 'sys/seal-status')).sealed);
    const both = { credentialsDirs: [secret({ token: vault.token }), secret({ token: old.token })] };
    vault.token = old.token;
    await vault.unseal(old.keys);
    expect(await until('the data', () => vault.all())).toEqual(written);
    const after = await job({
      verb: 'compare',
      key,
      before: before.key,
      ...at({ ...vault, token: undefined }),
      ...both,
    });
    expect(after.comparison).toMatchObject({ isApplied: true, missing: 0 });
  });

  test.concurrent('a Vault that runs on removes the server that has its archive, and the status does not ask for keys', async () => {
    const { key } = await save(servers.Vault);
    await using copy = await RealServer.begun('Vault');
    const [self] = (await copy.ask('GET', 'sys/storage/raft/configuration')).data.config.servers;
    await job({ verb: 'send', key, force: true, ...at(copy) });
    await until('the seal', async () => (await copy.ask('GET', 'sys/seal-status')).sealed);
    // Until its own cluster has a leader, a server turns to the one that the archive names. A missing voter makes that
    // time last.
    const voters = [
      { id: self.node_id, address: self.address },
      { id: 'missing', address: '127.0.0.1:1' },
    ];
    writeFileSync(join(copy.data, 'raft/peers.json'), JSON.stringify(voters));
    await copy.unseal(servers.Vault.keys);
    await until('the removal', async () => {
      const seal = await copy.ask('GET', 'sys/seal-status');
      return seal.sealed && seal.removed_from_cluster;
    });
    await expect(copy.unseal(servers.Vault.keys)).rejects.toThrow('node was removed');
    expect(await status('Vault', [copy.url])).toMatchObject({
      obstacle: { reason: 'Sealed', message: expect.stringMatching(/was removed .* no key unseals it/) },
    });
  });
});

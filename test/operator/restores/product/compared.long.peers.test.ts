/**
 * What restores and restore tests compare, with real servers: each kind of data that users can store, and Nomad's keys.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { productPrograms } from '../../../../hack/kubernetes/products.ts';
import type { Product } from '../../../../src/api/external.ts';
import { type Admin, RealServer } from '../../../engines/products/real-servers.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { addTransitKey, runAt, save, tryOut } from './product-jobs.ts';
import { RestartedServer } from './restarted-server.ts';

/** Stores version `n` of something. */
type Write = (server: Admin, n: number) => Promise<unknown>;

const plugin = { Name: 'node', Driver: 'docker', CSIPluginConfig: { ID: 'disks', Type: 'node', MountDir: '/csi' } };
const pluginJob = { ID: 'csi', Type: 'system', TaskGroups: [{ Name: 'all', Tasks: [plugin] }] };

const writes: Readonly<Record<Product, Readonly<Record<string, Write>>>> = {
  Consul: {
    Intention: (consul, n) =>
      consul.ask('POST', 'connect/intentions', { SourceName: `web-${n}`, DestinationName: 'db', Action: 'deny' }),
    'ConfigEntry of a service': (consul, n) =>
      consul.ask('PUT', 'config', { Kind: 'service-defaults', Name: 'web', Protocol: n === 1 ? 'tcp' : 'http' }),
    ConfigEntry: (consul, n) =>
      consul.ask('PUT', 'config', { Kind: 'proxy-defaults', Name: 'global', Config: { a: n, b: 'x', c: [1], d: 4 } }),
    Register: (consul, n) =>
      consul.ask('PUT', 'catalog/register', {
        Node: 'outside',
        Address: '127.0.0.9',
        Service: { Service: 'db', Port: 5432 + n, Meta: { a: '1', b: '2', c: '3' } },
      }),
    Autopilot: (consul, n) => consul.ask('PUT', 'operator/autopilot/configuration', { MaxTrailingLogs: 300 + n }),
    ConnectCAConfig: (consul, n) =>
      consul.ask('PUT', 'connect/ca/configuration', {
        Provider: 'consul',
        Config: { LeafCertTTL: `${n + 9}h`, RotationPeriod: '2160h', IntermediateCertTTL: '8760h' },
      }),
  },
  Nomad: {
    async CSIVolume(nomad, n) {
      if (n === 1) await nomad.ask('POST', 'jobs', { Job: pluginJob });
      const RequestedCapabilities = [{ AccessMode: 'single-node-writer', AttachmentMode: 'file-system' }];
      const Secrets = { a: `${n}`, b: '2', c: '3' };
      const Volumes = [{ ID: 'disk', Namespace: 'default', PluginID: 'disks', Secrets, RequestedCapabilities }];
      await nomad.ask('PUT', 'volume/csi/disk', { Volumes });
    },
    async JobVersion(nomad, n) {
      if (n > 1) await nomad.ask('DELETE', `job/csi/versions/tag-${n - 1}/tag`);
      await nomad.ask('POST', `job/csi/versions/tag-${n}/tag`, { Version: 0 });
    },
    SchedulerConfig: (nomad, n) =>
      nomad.ask('PUT', 'operator/scheduler/configuration', { MemoryOversubscriptionEnabled: n === 1 }),
  },
  Vault: {
    core: (vault, n) => vault.ask('POST', 'sys/mounts/shop/tune', { max_lease_ttl: `${n}h` }),
    'sys/token': (vault, n) => vault.ask('POST', 'auth/token/roles/ci', { token_period: `${n}h` }),
    'sys/quotas': (vault, n) => vault.ask('POST', 'sys/quotas/rate-limit/all', { rate: 10_000 + n }),
    sys: (vault, n) =>
      vault.ask('POST', 'sys/policies/password/pin', {
        policy: `length = ${n + 8}\nrule "charset" { charset = "0123456789" }`,
      }),
  },
};

async function begin(product: Product, more = ''): Promise<RestartedServer> {
  const server = await RestartedServer.start(product, more);
  await server.begin();
  await server.put('a', 'secret');
  return server;
}

test.concurrent.each(['Consul', 'Nomad', 'Vault'] as const)(
  '%s: a change of any kind of data is seen, and a restore counts only once it has undone it',
  async (product) => {
    await using server = await begin(product, product === 'Consul' ? 'connect { enabled = true }' : '');
    for (const [kind, write] of Object.entries(writes[product]))
      await until(kind, () => write(server, 1).then(() => true));
    const first = await save(server);
    expect((await tryOut(product, first)).comparison).toMatchObject({ missing: 0 });
    for (const [kind, write] of Object.entries(writes[product])) {
      const key = await save(server);
      await write(server, 2);
      const { comparison } = await runAt(server, 'compare', key);
      expect([kind, comparison?.newer]).toEqual([kind, 1]);
    }
    const before = await save(server);
    const unsent = await runAt(server, 'compare', first, { before });
    expect(unsent.comparison).toMatchObject({ isApplied: false });
    await runAt(server, 'send', first);
    await until('an answer', () => server.all());
    const sent = await runAt(server, 'compare', first, { before });
    expect(sent.comparison).toMatchObject({ isApplied: true, missing: 0, newer: 0 });
  },
);

test.concurrent('a Nomad without the KMS of the archive passes neither test nor restore, and does with it', async () => {
  await using kms = await RealServer.begun('Vault');
  const [right, wrong] = [await addTransitKey(kms, 'right'), await addTransitKey(kms, 'wrong')];
  const keyring = right('keyring', 'active = true');
  await using old = await begin('Nomad', keyring);
  const key = await save(old);
  await old.stop();

  const tried = await Promise.all(
    [undefined, wrong('keyring', 'active = true'), keyring].map((block) =>
      tryOut('Nomad', key, block === undefined ? {} : { secret: { 'seal.hcl': block } }),
    ),
  );
  const code = 'SERVER_CANNOT_DECRYPT';
  expect(tried).toMatchObject([
    {
      error: {
        code,
        permanent: true,
        message: expect.stringContaining('block keyring "transit" into the key seal.hcl'),
      },
    },
    { error: { code, message: expect.stringMatching(/cannot unwrap the keys .* message authentication failed/) } },
    { comparison: { missing: 0, keyring: { answer: 'Usable' } } },
  ]);

  await using nomad = await begin('Nomad');
  expect((await runAt(nomad, 'compare', key)).comparison?.keyring).toMatchObject({ lackedKms: 'keyring "transit"' });
  const before = await save(nomad);
  await runAt(nomad, 'send', key);
  nomad.token = old.token;
  const compare = async () => (await runAt(nomad, 'compare', key, { before })).comparison;
  await expect(nomad.all()).rejects.toThrow('500');
  expect(await compare()).toMatchObject({ isApplied: true, keyring: { answer: 'Unusable' } });
  await nomad.restart(keyring);
  expect(await until('the variables', () => nomad.all())).toEqual({ a: 'secret' });
  expect(await compare()).toMatchObject({ isApplied: true, keyring: { answer: 'Usable' } });
});

test.concurrent('the Consul of a restore test has no peering and no time limits, if it knows these settings', async () => {
  await using consul = await RealServer.begun('Consul');
  const [program, log] = ['consul', 'settings'].map((name) => join(newFolder(), name)) as [string, string];
  // It stands in for a newer Consul: it accepts all settings and notes them. The real one gets only the first file.
  const script = `#!/bin/sh
[ "$1" = validate ] && exit 0
for one; do [ -f "$one" ] && { cat "$one"; echo; }; done > '${log}'
exec '${join(await productPrograms(), 'consul')}' "$1" "$2" "$3"`;
  writeFileSync(program, script, { mode: 0o755 });
  expect((await tryOut('Consul', await save(consul), { program })).comparison).toMatchObject({ missing: 0 });
  const settings = readFileSync(log, 'utf8').trim().split('\n');
  expect(Object.assign({}, ...settings.map((one) => JSON.parse(one)))).toMatchObject({
    connect: { enabled: false },
    peering: { enabled: false },
    http_config: { read_timeout: '24h', write_timeout: '24h' },
  });

  // Without a verdict on its settings, it is not started.
  writeFileSync(program, script.replace('exit 0', 'exit 137'));
  expect((await tryOut('Consul', await save(consul), { program })).error.message).toContain(
    'cannot check its settings',
  );
});

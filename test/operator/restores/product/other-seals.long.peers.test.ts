/** Real Vaults get the archive of a Vault with other keys, and are opened by the steps that the restore names. */
import { createReadStream, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { productPrograms } from '../../../../hack/kubernetes/products.ts';
import { tryArchive } from '../../../../src/engines/products/throw-away.ts';
import { describeUnsealing } from '../../../../src/operator/restores/product/keys-advice.ts';
import { recipe } from '../../../e2e/pages.ts';
import { RealServer } from '../../../engines/products/real-servers.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { addTransitKey, runAt, save, store, tryOut } from './product-jobs.ts';
import { RestartedServer } from './restarted-server.ts';

type Block = Awaited<ReturnType<typeof addTransitKey>>;
let kms: RealServer;
const transit = {} as Record<'old' | 'new', Block>;
const gone = {} as Record<'keys' | 'transit', { key: string; keys: readonly string[]; token: string }>;

const sealStatus = (vault: RestartedServer) => until('Vault to answer', () => vault.ask('GET', 'sys/seal-status'));

async function unseal(vault: RestartedServer, keys: readonly string[], migrate = false): Promise<boolean> {
  await sealStatus(vault);
  for (const key of keys) if (!(await vault.ask('PUT', 'sys/unseal', { key, migrate })).sealed) return true;
  return false;
}

/** `seal`: the block of an auto-unseal, or how many unseal keys it has and takes. */
async function begin(seal: string | readonly [number, number]): Promise<RestartedServer> {
  const isAuto = typeof seal === 'string';
  const vault = await RestartedServer.start('Vault', isAuto ? seal : '');
  await sealStatus(vault);
  const init = isAuto
    ? { recovery_shares: 3, recovery_threshold: 2 }
    : { secret_shares: seal[0], secret_threshold: seal[1] };
  const { keys, recovery_keys, root_token } = await vault.ask('PUT', 'sys/init', init);
  [vault.keys, vault.token] = [isAuto ? recovery_keys : keys, root_token];
  if (!isAuto) await unseal(vault, keys);
  await until('Vault to lead', () => vault.ask('POST', 'sys/mounts/shop', { type: 'kv' }));
  return vault;
}

beforeAll(async () => {
  kms = await RealServer.begun('Vault');
  [transit.old, transit.new] = [await addTransitKey(kms, 'old'), await addTransitKey(kms, 'new')];
  for (const name of ['keys', 'transit'] as const) {
    await using old = await begin(name === 'keys' ? [3, 2] : transit.old('seal'));
    await old.put('a', 'of the old one');
    gone[name] = { key: await save(old), keys: old.keys, token: old.token };
  }
});
afterAll(() => kms.stop());

interface Row {
  readonly archive: keyof typeof gone;
  readonly seal: () => Parameters<typeof begin>[0];
  readonly advice: RegExp;
  /** The configuration for the restart. */
  readonly restart?: () => string;
  readonly unseal?: 'plain' | 'migrate';
}
const disabled = () => transit.old('seal', 'disabled = "true"');

test.concurrent.each<[string, Row]>([
  ['the same key counts', { archive: 'keys', seal: () => [3, 2], advice: /2 of the 3 .* open it$/, unseal: 'plain' }],
  [
    'one unseal key',
    {
      archive: 'keys',
      seal: () => [1, 1],
      advice: /asks for 1 of the 1 keys until it restarts: .* restart each server first, and then unseal it$/,
      restart: () => '',
      unseal: 'plain',
    },
  ],
  [
    'more unseal keys',
    { archive: 'keys', seal: () => [5, 4], advice: /restart each server first/, restart: () => '', unseal: 'plain' },
  ],
  [
    'an auto-unseal in place of unseal keys',
    {
      archive: 'keys',
      seal: () => transit.new('seal'),
      advice: /restart each server first, and then run vault operator unseal -migrate/,
      restart: () => transit.new('seal'),
      unseal: 'migrate',
    },
  ],
  [
    'unseal keys in place of an auto-unseal',
    {
      archive: 'transit',
      seal: () => [3, 2],
      advice: /give each server the seal "transit" block .* as its only seal, and restart each server/,
      restart: () => transit.old('seal'),
    },
  ],
  [
    'unseal keys that it is to keep',
    {
      archive: 'transit',
      seal: () => [3, 2],
      advice: /disabled = "true", restart each server, and run vault operator unseal -migrate/,
      restart: disabled,
      unseal: 'migrate',
    },
  ],
  ['the same auto-unseal', { archive: 'transit', seal: () => transit.old('seal'), advice: /it unseals itself/ }],
  [
    'another key of its auto-unseal that it is to keep',
    {
      archive: 'transit',
      seal: () => transit.new('seal'),
      advice: /Otherwise it stays sealed: .* disabled = "true"/,
      restart: () => transit.new('seal') + disabled(),
      unseal: 'migrate',
    },
  ],
])('a new Vault with %s has the old data after the steps that the restore names', async (_, row) => {
  const old = gone[row.archive];
  await using vault = await begin(row.seal());
  const { seal, comparison } = await runAt(vault, 'compare', old.key);
  expect(comparison?.hasOtherKeys).toBe(true);
  expect(describeUnsealing(false, seal, comparison?.presentSeal)).toMatch(row.advice);
  const before = await save(vault);
  await runAt(vault, 'send', old.key, { force: true });
  if (row.restart ?? row.unseal) await until('the seal', async () => (await sealStatus(vault)).sealed === true);
  if (row.restart) {
    // The restart is needed.
    for (const migrate of [false, true]) expect(await unseal(vault, old.keys, migrate).catch(() => false)).toBe(false);
    await vault.restart(row.restart());
  }
  if (row.unseal) expect(await unseal(vault, old.keys, row.unseal === 'migrate')).toBe(true);
  vault.token = old.token;
  expect(await until('the data', () => vault.all())).toEqual({ a: 'of the old one' });
  const after = await runAt(vault, 'compare', old.key, { before });
  expect(after.comparison).toMatchObject({ isApplied: true, isProven: true, missing: 0, newer: 0 });
});

test.concurrent('the policy of the manual may restore, also an archive with other keys', async () => {
  const policy = /<<HCL\n(.*)HCL/s.exec(recipe('let-vault-restore'))![1]!;
  await using vault = await begin([3, 2]);
  const backup = { product: vault.product, url: vault.url, token: await vault.tokenWith(policy) };
  await vault.put('a', 'right');
  const key = await save(backup);
  await vault.put('a', 'wrong');
  for (const one of [key, gone.keys.key])
    expect((await runAt(backup, 'compare', one)).comparison).not.toHaveProperty('lack');
  expect(await runAt(backup, 'send', key)).toMatchObject({ key });
  await until('the data', async () => (await vault.all())['a'] === 'right');
  expect(await runAt(backup, 'send', gone.keys.key, { force: true })).toMatchObject({ key: gone.keys.key });
});

test.concurrent('a restore test takes from the Secret what opens this archive, or says what is missing', async () => {
  const [keys, block] = [{ 'unseal-keys': gone.keys.keys.join('\n') }, { 'seal.hcl': transit.old('seal') }];
  for (const { key } of Object.values(gone))
    expect((await tryOut('Vault', key, { secret: { ...keys, ...block } })).comparison?.isUnsealed).toBe(true);
  const errors = [
    (await tryOut('Vault', gone.keys.key, { secret: block })).error,
    (await tryOut('Vault', gone.transit.key, { secret: keys })).error,
  ];
  expect(errors).toMatchObject([
    { code: 'SERVER_CANNOT_DECRYPT', message: expect.stringContaining('Put those keys into the key unseal-keys') },
    { code: 'SERVER_CANNOT_DECRYPT', message: expect.stringContaining('block seal "transit" into the key seal.hcl') },
  ]);
});

test.concurrent('the Vault of a restore test waits for an archive that takes longer than a listener allows by default', async () => {
  const path = join(store, gone.keys.key);
  async function* chunks() {
    yield* createReadStream(path, { end: 99 });
    // Vault's http_read_timeout is 30 s.
    await sleep(33_000);
    yield* createReadStream(path, { start: 100 });
  }
  const names: unknown[] = [];
  await tryArchive({
    ...{ product: 'Vault', program: join(await productPrograms(), 'vault'), folder: newFolder(), env: {} },
    archive: { sizeBytes: statSync(path).size, chunks },
    serverId: 'any',
    reading: () => (entry) => void names.push(entry.name()),
    signal: new AbortController().signal,
  });
  expect(names).toContainEqual(expect.stringMatching(/^logical\/.*\/a$/));
});

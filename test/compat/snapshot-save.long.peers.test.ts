/**
 * Tests `etcdctl snapshot save` with an embedded member. As with an etcd, the result is a file that etcd's own tools
 * can restore.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { etcdTools } from '../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, etcdVersions } from '../../hack/kubernetes/parts.ts';
import type { Fingerprint } from '../../src/base/fingerprint.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { PutRequest, type RequestOp } from '../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { SecuredEtcd } from '../engines/etcd/secured.ts';
import { patientClient } from '../etcd/client.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { type Single, startSingle } from '../etcd/single.ts';
import { everyKey, openData } from '../member/data.ts';
import { newFolder } from '../setup/folder.ts';
import { archive } from '../tools/archive/run.ts';

const [newest, , five, seven] = etcdVersions;
const folder = newFolder();

let tools: Awaited<ReturnType<typeof etcdTools>>;
beforeAll(async () => {
  tools = await etcdTools(newest);
});

const bytes = (text: string): Buffer => Buffer.from(text);

interface Saved {
  readonly file: string;
  readonly held: Fingerprint;
  /** etcd's hash over all keys with their history. */
  readonly hash: number;
  readonly keys: ReturnType<typeof everyKey>;
}

/** Saves a member that has only what `fill` has written. */
async function save(
  name: string,
  fill: (
    client: ReturnType<typeof patientClient>,
    ctl: (...args: string[]) => Promise<string>,
    single: Single,
  ) => unknown,
): Promise<Saved> {
  const file = join(folder, name);
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  const engine = new EmbeddedEngine();
  const ctl = async (...args: string[]) => etcdctl(tools.etcdctl, single.url, args);
  try {
    await fill(client, ctl, single);
    const held = await engine.fingerprint({ url: single.url });
    const { hash } = await single.keyValues.hash();
    expect(await ctl('snapshot', 'save', file)).toBe(`Snapshot saved at ${file}\nServer version 3.6.0\n`);
    return { file, held, hash, keys: everyKey(single.keyValues) };
  } finally {
    engine.close();
    client.close();
    await single.close();
  }
}

const status = (etcdutl: string, file: string) =>
  JSON.parse(execFileSync(etcdutl, ['snapshot', 'status', file, '-w', 'json'], { encoding: 'utf8' })) as unknown;

/** Restores the file with etcd's own tool, and starts an etcd with it. */
async function restored(version: EtcdVersion, { file, held }: Pick<Saved, 'file' | 'held'>) {
  const etcd = await SecuredEtcd.start({ version, isSecure: false, snapshot: file });
  const [url] = etcd.urls as [string];
  try {
    expect(await etcd.engine.fingerprint({ url })).toEqual(held);
  } catch (error) {
    await etcd.close();
    throw error;
  }
  const ctl = async (...args: string[]) => etcdctl(etcd.tools.etcdctl, url, args);
  return { etcd, ctl };
}

describe('a snapshot of a member with all kinds of data', () => {
  let saved: Saved;
  let lease: string;
  let content: unknown;
  const contentOf = async (ctl: (...args: string[]) => Promise<string>) => ({
    past: JSON.parse(await ctl('get', 'key 1', '--rev=9', '-w', 'json')).kvs,
    kvs: JSON.parse(await ctl('get', '', '--prefix', '-w', 'json')).kvs,
    leased: await ctl('lease', 'timetolive', lease, '--keys').then((said) => said.replace(/remaining\(\d+s\)/, '')),
    anna: JSON.parse(await ctl('user', 'get', 'anna', '-w', 'json')).roles,
    reader: JSON.parse(await ctl('role', 'get', 'reader', '-w', 'json')).perm,
  });

  beforeAll(async () => {
    saved = await save('everything', async (client, ctl) => {
      for (let at = 0; at < 600; at++)
        await client.put({ key: bytes(`key ${at % 170}`), value: Buffer.alloc((at * 7) % 5_000, at) });
      await client.put({ key: Buffer.from([0xff, 0]), value: Buffer.alloc(1_000_000, 'large') });
      await ctl('del', 'key 2', 'key 3');
      lease = /lease ([0-9a-f]+)/.exec(await ctl('lease', 'grant', '3600'))![1]!;
      await ctl('put', `--lease=${lease}`, 'leased', 'x');
      for (const line of [
        'role add reader',
        'role grant-permission reader read key kez',
        'user add root:first',
        'user add anna:secret',
        'user grant-role root root',
        'user grant-role anna reader',
      ])
        await ctl(...line.split(' '));
      content = await contentOf(ctl);
    });
  });

  test('ends with its SHA-256, and etcdutl reports the same of it as of etcd’s', async () => {
    const file = readFileSync(saved.file);
    expect(file.length % 4096).toBe(32);
    expect(createHash('sha256').update(file.subarray(0, -32)).digest().equals(file.subarray(-32))).toBe(true);
    const { revision, keys } = saved.held;
    const told = { revision, totalSize: file.length - 32 };
    // The version in 3.5 counts keys differently, and prints no version.
    expect(status(tools.etcdutl, saved.file)).toMatchObject({ ...told, totalKey: keys, version: '3.6.0' });
    expect(status((await etcdTools(five)).etcdutl, saved.file)).toMatchObject(told);
  });

  test.each([newest, five, seven])('etcd %s restores every key, its history, leases and users', async (version) => {
    const { etcd, ctl } = await restored(version, saved);
    try {
      expect(await contentOf(ctl)).toEqual(content);
      const [{ HashKV }] = JSON.parse(await ctl('endpoint', 'hashkv', '-w', 'json')) as [{ HashKV: { hash: number } }];
      expect(HashKV.hash).toBe(saved.hash);
      await ctl('auth', 'enable');
      expect(await ctl('--user=anna:secret', 'get', 'key 12', '--keys-only')).toBe('key 12\n\n');
      await expect(ctl('--user=anna:secret', 'put', 'key 12', 'x')).rejects.toThrow('permission denied');
    } finally {
      await etcd.close();
    }
  });
});

test('each write that a client makes meanwhile is in it whole or not at all', async () => {
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  const engine = new EmbeddedEngine();
  const file = join(folder, 'meanwhile');
  try {
    for (let at = 0; at < 40; at++) await client.put({ key: bytes(`${at}`), value: Buffer.alloc(500_000, at) });
    const before = single.keyValues.revision;
    const saving = etcdctl(tools.etcdctl, single.url, ['snapshot', 'save', file]);
    let isSaved = false;
    const saved = saving.then(() => {
      isSaved = true;
    });
    for (let at = 0; !isSaved; at++) await client.put({ key: bytes(`${at % 50}`), value: bytes(`meanwhile ${at}`) });
    await saved;
    const { revision } = status(tools.etcdutl, file) as { revision: number };
    expect(revision).toBeGreaterThanOrEqual(before);
    expect(single.keyValues.revision).toBeGreaterThan(revision);
    const held = await engine.fingerprint({ url: single.url }, revision, { timeoutMs: 60_000 });
    const { etcd } = await restored(newest, { file, held });
    await etcd.close();
  } finally {
    engine.close();
    client.close();
    await single.close();
  }
});

test.each<readonly [string, Parameters<typeof save>[1]]>([
  ['without a key', () => {}],
  ['with one key', (client) => client.put({ key: bytes('a'), value: bytes('1') })],
  ['with an empty value alone', (client) => client.put({ key: bytes('a') })],
  [
    'with values of a megabyte',
    async (client) => {
      for (let at = 0; at < 12; at++)
        await client.put({ key: bytes(`${at}`), value: Buffer.alloc(1_000_000 + at, at) });
    },
  ],
  [
    'after a compaction whose space is not freed yet',
    async (client, _, { keyValues }) => {
      const all = Array.from({ length: 70 }, (_, at) => ({
        request: { $case: 'requestPut', value: withDefaults(PutRequest, { key: bytes(`${at}`), value: bytes('x') }) },
      })) as RequestOp[];
      for (let at = 0; at < 130; at++) await client.txn({ success: all });
      for (let at = 0; at < 70; at += 2) await client.deleteRange({ key: bytes(`${at}`) });
      await client.compact(keyValues.revision - 5);
    },
  ],
  [
    'whose last key was deleted and compacted',
    async (client, _, { keyValues }) => {
      await client.put({ key: bytes('a') });
      await client.deleteRange({ key: bytes('a') });
      await client.compact(keyValues.revision, true);
    },
  ],
])('of a member %s is restored by etcd, and by a member of ours', async (name, fill) => {
  const saved = await save(name.replaceAll(' ', '-'), fill);
  expect(status(tools.etcdutl, saved.file)).toMatchObject({ totalKey: saved.held.keys });
  const { etcd, ctl } = await restored(newest, saved);
  try {
    // The restored etcd accepts writes.
    expect(await ctl('put', 'new', 'x')).toBe('OK\n');
  } finally {
    await etcd.close();
  }
  const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${saved.file}`];
  expect(everyKey(await openData(join(folder, `${name} again`), flags))).toEqual(saved.keys);
});

test('raftsman archive save notices that it talks to an etcd', async () => {
  const etcd = await SecuredEtcd.start({ isSecure: false });
  try {
    const [url] = etcd.urls as [string];
    await etcd.ctl('', 'put', 'a', '1');
    const file = join(folder, 'found-out.snap');
    expect(await archive('save', '--engine=Embedded', '--endpoints', url, file)).toMatchObject({
      status: 1,
      err: `raftsman archive save: ${url} is an etcd, not a member of Raftsman's own engine: add --engine Etcd [ENGINE_MISTAKEN]\n`,
    });
    expect(await archive('save', '--endpoints', url, file)).toMatchObject({ status: 0, err: '' });
    expect(JSON.parse((await archive('inspect', file)).out)).toMatchObject({ engine: 'Etcd', keys: 1 });
  } finally {
    await etcd.close();
  }
});

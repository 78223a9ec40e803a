/** The data of a member of the embedded engine whose cluster gets another lineage, on real files. */

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import {
  type Lineage,
  lineageVariable,
  parseAlarmVerdict,
  parseLastWords,
  raisedAbove,
  shutId,
  tokenOf,
} from '../../../src/base/lineage.ts';
import { createLog } from '../../../src/base/log.ts';
import { embeddedProfile } from '../../../src/engines/embedded/embedded-profile.ts';
import { PutRequest } from '../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import { parseFlags } from '../../../src/member/flags/node-options.ts';
import { identityOf } from '../../../src/member/peers/member-ids.ts';
import { makeDataDir, markRemoved, readDataDir } from '../../../src/member/start/bootstrap.ts';
import { chooseData } from '../../../src/member/start/choose-data.ts';
import type { Peers } from '../../../src/member/start/join.ts';
import { isDisarmed, lastLineOf, readLogEnd } from '../../../src/member/start/last-words.ts';
import { realFiles } from '../../../src/member/start/renew-data.ts';
import { encodeEntry } from '../../../src/member/state/kv-entries.ts';
import { type DataPaths, dataPaths } from '../../../src/member/storage/data-dir.ts';
import { realDisk } from '../../../src/member/storage/disk.ts';
import { ValueFile } from '../../../src/member/storage/value-file.ts';
import { newFolder } from '../../setup/folder.ts';
import { everyKey } from '../data.ts';

const choosing: Lineage = { number: 2, members: ['m1', 'm2'], origin: { logEnd: true } };
const surviving: Lineage = { number: 3, revision: 1_000_000, members: ['m1'], origin: { survivor: 'm1' } };

const valueFiles: ValueFile[] = [];
afterEach(() => Promise.all(valueFiles.splice(0).map((file) => file.close())));

function optionsOf(lineage?: Lineage, env: Record<string, string> = {}) {
  const flags = [
    '--name=m1',
    `--initial-cluster-token=${tokenOf('token', lineage)}`,
    '--initial-cluster-state=existing',
    '--initial-cluster=m1=http://m1:2380,m2=http://m2:2380',
    '--initial-advertise-peer-urls=http://m1:2380',
    `--data-dir=${paths.root}`,
  ];
  const parsed = parseFlags(flags, lineage === undefined ? {} : { [lineageVariable]: JSON.stringify(lineage), ...env });
  if (parsed.help) throw new Error('no help was asked for');
  const log = createLog({ write: () => {} });
  // Even these few values leave memory.
  const values = new ValueFile({ folder: paths.root, dataBytes: 0, keptBytes: 64 });
  valueFiles.push(values);
  return { options: parsed.options, log, values, onDiskFailure: () => {}, onDiskWrite: () => {} };
}

const put = (key: string) =>
  encodeEntry(
    'put',
    1,
    1,
    PutRequest.encode(withDefaults(PutRequest, { key: Buffer.from(key), value: Buffer.alloc(2_000, 'x') })).finish(),
  );

let paths: DataPaths;
/** Two writes, each in a batch of its own. The member knows only the first one as committed. */
beforeEach(async () => {
  paths = dataPaths(newFolder());
  const open = optionsOf();
  await makeDataDir(paths, identityOf(open.options), open);
  const { wal } = await readDataDir(paths, open);
  const hardState = { term: 2, vote: null, commit: 1 };
  await wal.append({ entries: [{ index: 1, term: 2, kind: 'normal', data: put('first key') }] });
  await wal.append({ hardState, entries: [{ index: 2, term: 2, kind: 'normal', data: put('second key') }] });
  await wal.close();
});
afterEach(() => rmSync(paths.root, { recursive: true, force: true }));

const segment = () => join(paths.wal, readdirSync(paths.wal)[0]!);

/** Changes a byte of this key in the log. */
function damageKey(key: string): void {
  const bytes = readFileSync(segment());
  bytes[bytes.indexOf(key)]! ^= 0xff;
  writeFileSync(segment(), bytes);
}

/** How long the member has waited for the others, of which none runs. */
let waitedMs: number;
const silent: Peers = {
  askToJoin: () => Promise.reject(new Error('connection refused')),
  probe: () => Promise.reject(new Error('connection refused')),
  now: () => waitedMs,
  wait: async (ms) => {
    waitedMs += ms;
  },
};

/** Resolves with the state that was made. */
async function start(open: ReturnType<typeof optionsOf>, peers = silent) {
  waitedMs = 0;
  const files = realFiles(paths, open);
  await chooseData(open.options, { disk: realDisk, log: open.log, files, peers });
  return files.begun;
}

/** Why the member ends. It leaves its data as they are. */
async function ends(lineage: Lineage): Promise<string> {
  const before = readFileSync(segment());
  const said = await start(optionsOf(lineage)).then(() => '', lastLineOf);
  expect(readFileSync(segment()).equals(before)).toBe(true);
  expect(readdirSync(paths.root)).toContain('member');
  return said;
}

describe('while the survivor is chosen, a member ends', () => {
  test('with the last entry of its log', async () => {
    expect(parseLastWords(await ends(choosing))).toEqual({ logEnd: { lineage: 1, term: 2, index: 2 } });
  });

  test('with the last whole entry, if the end of the log is torn', async () => {
    const bytes = readFileSync(segment());
    // The sectors behind the first one never reached the disk.
    bytes.fill(0, Math.ceil(bytes.indexOf('second key') / 512) * 512);
    writeFileSync(segment(), bytes);
    expect(parseLastWords(await ends(choosing))).toEqual({ logEnd: { lineage: 1, term: 2, index: 1 } });
  });

  test('with file and offset of damage', async () => {
    damageKey('first key');
    const damage = { file: segment(), at: expect.any(Number), why: expect.any(String) };
    expect(parseLastWords(await ends(choosing))).toEqual({ damage });
    expect(parseLastWords(await ends(surviving))).toEqual({ damage });
  });

  test('with the reason why it is no survivor', async () => {
    expect(await ends({ ...choosing, members: ['m2'] })).toMatch(/RECOVERY_WAITS: .* with the data of m2/);
    await markRemoved(paths);
    expect(await ends(choosing)).toMatch(/LOG_DAMAGED: .* its member was removed/);
  });
});

describe('the survivor', () => {
  test('begins its new data with its whole log, at a raised revision, and keeps clients out', async () => {
    const open = optionsOf(surviving);
    for (const isFirst of [true, false]) {
      const begun = await start(open);
      expect(begun !== undefined).toBe(isFirst);
      const { keyValues, wal, identity } = await readDataDir(paths, open, begun);
      await wal.close();
      expect(everyKey(keyValues).map(({ key }) => key)).toEqual(['first key', 'second key']);
      expect([keyValues.revision, keyValues.alarms.isShut]).toEqual([1_000_000, true]);
      expect(identity.genesis.members.map(({ name }) => name)).toEqual(['m1']);
    }
    expect(readdirSync(paths.root).sort()).toEqual(['before-1', 'member']);
  });

  test('begins as much above the raised revision as its log had more than the operator knew', async () => {
    const open = optionsOf({ ...surviving, revision: raisedAbove(2, 2) });
    const begun = await start(open);
    const { keyValues, wal } = await readDataDir(paths, open, begun);
    await wal.close();
    expect(keyValues.revision).toBe(raisedAbove(2, 2) + 1);
  });

  test('is named to the others, which say how far their data reach', async () => {
    const said = await ends({ ...surviving, members: ['m2'] });
    expect(said).toContain('(lineage 3 begins without m1)');
    expect(parseLastWords(said)).toEqual({ old: { lineage: 1, revision: 3 } });
  });
});

describe('a member that cannot make the new data', () => {
  const ofArchive: Lineage = { number: 2, members: ['m1', 'm2'], origin: { archive: { key: 'a' } } };

  test.each<[string, Lineage, Record<string, string>, RegExp]>([
    ['without an archive', ofArchive, {}, /begins with an archive, and this member was given none/],
    ['with an archive that is gone', ofArchive, { RAFTSMAN_RESTORE_ARCHIVE: 'gone.tar.gz' }, /gone\.tar\.gz/],
    ['of a lineage that has begun', { number: 2 }, {}, /lineage 2 exists already/],
    [
      'out of data that were never shut',
      { number: 2, origin: { aside: 1, until: 1 } },
      {},
      /before the cluster was shut/,
    ],
  ])('%s says within seconds that they are lost, and joins when the others let it', async (_, lineage, env, cause) => {
    const open = optionsOf(lineage, env);
    const said = await start(open).then(() => '', lastLineOf);
    expect(embeddedProfile.crash(said)).toEqual({ verdict: 'lost', text: expect.stringMatching(cause) });
    expect(waitedMs).toBeLessThan(5_000);
    expect(readdirSync(paths.root)).toEqual(['member']);

    const welcoming = { ...silent, askToJoin: async () => identityOf(open.options) };
    await expect(start(open, welcoming)).rejects.toMatchObject({ code: 'NODE_DATA_ASIDE' });
    await start(open, welcoming);
    expect(readdirSync(paths.root)).toEqual(['before-1', 'member']);
  });
});

test.each([false, true])(
  'a member leaves a failed attempt, unless an uncommitted entry ends its alarm: %s',
  async (ends) => {
    const open = optionsOf(surviving);
    const { wal } = await readDataDir(paths, open, await start(open));
    const disarm = encodeEntry('door', 1, 1, Buffer.from(JSON.stringify({ type: 'open', memberId: shutId })));
    await wal.append({ entries: [{ index: 2, term: 1, kind: 'normal', data: ends ? disarm : put('refused') }] });
    await wal.close();
    const back = optionsOf({ number: 4, origin: { untouched: 1 } }, { RAFTSMAN_KEEP_ASIDE: '{"below":4,"keep":[1]}' });
    const said = await start(back).then(() => '', lastLineOf);
    expect([parseAlarmVerdict(said)?.keptLineage, readdirSync(paths.root)]).toEqual(
      ends ? [3, ['before-1', 'member']] : [undefined, ['member']],
    );
  },
);

test.each([false, true])('a member has the ids of its flags, unless it ends all leases: %s', async (endsLeases) => {
  await start(optionsOf(surviving));
  const open = optionsOf({ number: 4, origin: { aside: 3, until: surviving.revision! }, endsLeases });
  const { wal, identity } = await readDataDir(paths, open, await start(open));
  await wal.close();
  expect(identity.clusterId !== identityOf(open.options).clusterId).toBe(endsLeases);
});

test('a member deletes the data that its cluster’s record gives up', async () => {
  await start(optionsOf(surviving));
  await start(optionsOf(surviving, { RAFTSMAN_KEEP_ASIDE: '{"below":3,"keep":[1]}' }));
  expect(readdirSync(paths.root)).toEqual(['before-1', 'member']);
  await start(optionsOf(surviving, { RAFTSMAN_KEEP_ASIDE: '{"below":3,"keep":[]}' }));
  expect(readdirSync(paths.root)).toEqual(['member']);
});

test.each<Lineage>([surviving, { number: 3, origin: { untouched: 1 } }])(
  'data of version 0.1, whose ids only the flags tell, lead to %j',
  async (lineage) => {
    rmSync(paths.genesis);
    const open = optionsOf(lineage);
    const { wal, keyValues, restored } = await readDataDir(paths, open, await start(open));
    await wal.close();
    expect(everyKey(keyValues).length + restored.entries.length).toBe(2);
  },
);

describe('only what was read counts as damage', () => {
  afterEach(() => void jest.restoreAllMocks());

  /** Fails the call with this number among those for a path with this end. */
  function failOnce(method: 'list' | 'read' | 'stream', end: string, call = 1): void {
    const real = realDisk[method].bind(realDisk) as (path: string, offset: number) => unknown;
    const error = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });
    const failing = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(error) }) };
    let calls = 0;
    jest.spyOn(realDisk, method).mockImplementation(((path: string, offset: number) => {
      if (!path.endsWith(end) || ++calls !== call) return real(path, offset);
      return method === 'stream' ? failing : Promise.reject(error);
    }) as never);
  }

  test.each([
    ['list', '/wal', 1, [isDisarmed, readLogEnd]],
    ['read', '.wal', 1, [isDisarmed, readLogEnd]],
    ['read', 'meta.json', 1, [isDisarmed, readLogEnd]],
    ['read', 'meta.json', 2, [isDisarmed, readLogEnd]],
    ['stream', 'state.bin', 1, [readLogEnd]],
  ] as const)('a failed %s of %s does not, at call %d', async (method, end, call, readers) => {
    await start(optionsOf(surviving));
    for (const read of readers) {
      failOnce(method, end, call);
      await expect(read(paths)).rejects.not.toMatchObject({ code: expect.stringMatching(/LOG_DAMAGED|WAL_MISSING/) });
      jest.restoreAllMocks();
    }
    expect(await isDisarmed(paths)).toBe(false);
  });

  const ofSnapshot = (name: string) => join(paths.snapshots, readdirSync(paths.snapshots)[0]!, name);

  test.each<[string, () => void]>([
    ['a log without files', () => rmSync(segment())],
    ['a missing state', () => rmSync(ofSnapshot('state.bin'))],
    ['a wrong state', () => writeFileSync(ofSnapshot('state.bin'), Buffer.alloc(500, 'x'))],
    ['a wrong meta.json', () => writeFileSync(ofSnapshot('meta.json'), '{')],
  ])('%s does', async (_, damage) => {
    await start(optionsOf(surviving));
    damage();
    await expect(isDisarmed(paths)).rejects.toMatchObject({ code: 'LOG_DAMAGED' });
  });
});

/** The disk of an etcd member whose cluster gets other data: each state in which a start can find it, on real files. */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { cp, open } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { EtcdFile } from '../../../../src/archives/state/embedded/etcd-file.ts';
import { openEtcdHistory } from '../../../../src/archives/state/etcd/etcd-history.ts';
import { type Lineage, parseLastWords, volumeReportIn } from '../../../../src/base/lineage.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { makeMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { isShut } from '../../../../src/tools/jobs/prepare/renew-member.ts';
import { sampleMeta } from '../../../archives/format/samples.ts';
import { put } from '../../../member/mvcc/operations.ts';
import { newFolder } from '../../../setup/folder.ts';

const members = ['c-0', 'c-1', 'c-2'];
const initialCluster = members.map((name) => `${name}=http://${name}:2380`).join(',');
const last = 1_000_000_000;
const later = 2_000_000_000;

const samples = newFolder();
const message = join(newFolder(), 'termination');
let disk: string;
/**
 * Data of the first lineage with ten keys, as a member leaves them that clients were kept out of, and one that they
 * were not.
 */
beforeAll(async () => {
  const store = new MvccStore();
  for (let key = 0; key < 10; key++) store.put(put(`k${key}`, `value ${key}`));
  const state = Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment: {} }).slices()]);
  for (const shut of [true, false]) {
    const member = { name: 'c-1', initialCluster, token: 'token', revision: last, isShut: shut };
    await makeMember(join(samples, shut ? 'shut' : 'open'), member, async (file) => {
      const etcd = new EtcdFile(sampleMeta(0), file);
      await etcd.write(state);
      await etcd.end();
    });
  }
});

beforeEach(async () => {
  disk = newFolder();
  await cp(join(samples, 'shut'), join(disk, 'etcd'), { recursive: true });
});

const second: Lineage = { number: 2, revision: later, members, origin: { aside: 1, until: last } };

const ofArchive: Lineage = { ...second, origin: { archive: { key: 'gone.tar.gz' } } };

async function prepare(lineage: Lineage | undefined, env: Record<string, string> = {}) {
  let said = '';
  const say = (text: string) => {
    said += text;
  };
  const given = {
    POD_NAME: 'c-1',
    RAFTSMAN_TERMINATION_LOG: message,
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing',
    RAFTSMAN_JOINING: '',
    RAFTSMAN_INITIAL_CLUSTER: initialCluster,
    ...(lineage && { RAFTSMAN_LINEAGE: JSON.stringify(lineage) }),
    ...env,
  };
  const argv = ['prepare', `--data-dir=${join(disk, 'etcd')}`, '--token=token/2'];
  const status = await runJob(argv, given, { stdout: say, stderr: say });
  return { status, last: said.trimEnd().split('\n').at(-1) ?? '' };
}

const folders = () => readdirSync(disk).sort();
const markOf = (folder: string) => JSON.parse(readFileSync(join(disk, folder, 'member/lineage'), 'utf8')) as unknown;

/** What both the old and the new data have to be. */
async function expectRenewed(): Promise<void> {
  expect(folders()).toEqual(['before-1', 'etcd']);
  expect([markOf('etcd'), await isShut(join(disk, 'etcd'))]).toMatchObject([{ number: 2 }, true]);
  for (const folder of ['before-1', 'etcd']) {
    await using file = await open(join(disk, folder, 'member/snap/db'));
    const history = await openEtcdHistory(file);
    expect([folder, history.newest]).toEqual([folder, folder === 'etcd' ? later : last]);
    expect((await history.fingerprint(history.newest, { folder: disk })).keys).toBe(10);
  }
}

describe('a member whose cluster gets another lineage', () => {
  test('makes its data of the old ones, which stay, and starts with them from then on', async () => {
    expect(await prepare(second)).toMatchObject({ status: 0 });
    await expectRenewed();
    expect(await prepare(second)).toMatchObject({ status: 0 });
    await expectRenewed();
  });

  test('has other ids if it ends all leases, so that a member that keeps them is not its peer', async () => {
    const firstLogOf = async (lineage: Lineage) => {
      disk = newFolder();
      await cp(join(samples, 'shut'), join(disk, 'etcd'), { recursive: true });
      await prepare(lineage);
      const logs = join(disk, 'etcd/member/wal');
      // A log begins with the ids of its member and its cluster.
      return readFileSync(join(logs, readdirSync(logs)[0]!)).toString('hex', 0, 64);
    };
    const plain = await firstLogOf(second);
    expect(await firstLogOf(second)).toBe(plain);
    expect(await firstLogOf({ ...second, endsLeases: true })).not.toBe(plain);
  });

  test.each<[string, () => void]>([
    [
      'while it made the new data',
      () => {
        renameSync(join(disk, 'etcd'), join(disk, 'next-2.tmp'));
        rmSync(join(disk, 'next-2.tmp/member/lineage'));
        rmSync(join(disk, 'next-2.tmp/member/wal'), { recursive: true });
        renameSync(join(disk, 'before-1'), join(disk, 'etcd'));
      },
    ],
    [
      'before it moved the old ones',
      () => {
        renameSync(join(disk, 'etcd'), join(disk, 'next-2'));
        renameSync(join(disk, 'before-1'), join(disk, 'etcd'));
      },
    ],
    ['between the two renames', () => renameSync(join(disk, 'etcd'), join(disk, 'next-2'))],
  ])('goes on after it was killed %s', async (_, goBack) => {
    await prepare(second);
    goBack();
    expect(folders()).not.toEqual(['before-1', 'etcd']);
    expect(await prepare(second)).toMatchObject({ status: 0 });
    await expectRenewed();
  });

  test.each<[string, Lineage, RegExp]>([
    ['that others begin', { ...second, members: ['c-0'] }, /lineage 2 begins without c-1/],
    ['that has begun', { number: 2 }, /lineage 2 exists already/],
    ['of an archive, without a store', ofArchive, /STORE_SPEC_INVALID/],
    ['that goes back to data that it never had', { number: 5, origin: { untouched: 4 } }, /no data of lineage 4/],
    ['at a revision that it lacks', { ...second, origin: { aside: 1, until: last + 1 } }, /and 1000000001 is wanted/],
    [
      'made of data that it never had',
      { ...second, number: 5, origin: { aside: 4, until: 7 } },
      /no data of lineage 4/,
    ],
  ])('ends as a lost one for a lineage %s, and joins when the operator has added it', async (_, lineage, why) => {
    const lost = await prepare(lineage);
    expect(lost).toEqual({
      status: 1,
      last: expect.stringMatching(/^ETCD_DATA_LOST: the disk of c-1 holds only earlier/),
    });
    expect(lost.last).toMatch(why);
    expect(folders()).toEqual(['etcd']);
    for (let start = 0; start < 2; start++) {
      expect(await prepare(lineage, { RAFTSMAN_JOINING: 'c-1' })).toMatchObject({ status: 0 });
      expect([folders(), markOf('etcd')]).toEqual([['before-1', 'etcd'], { number: lineage.number }]);
      expect(readdirSync(join(disk, 'etcd/member'))).toEqual(['lineage']);
    }
  });

  test('takes no data that may lack changes: clients were not kept out when its member ended', async () => {
    rmSync(join(disk, 'etcd'), { recursive: true });
    await cp(join(samples, 'open'), join(disk, 'etcd'), { recursive: true });
    expect((await prepare(second)).last).toMatch(/its member ended before the cluster was shut/);
    expect(folders()).toEqual(['etcd']);
  });

  test.each(['shut', 'open'])('leaves a failed attempt only if clients were kept out of it: %s', async (sample) => {
    await prepare(second);
    await cp(join(samples, sample), join(disk, 'etcd'), { recursive: true });
    const ended = await prepare({ ...second, number: 3 }, { RAFTSMAN_KEEP_ASIDE: '{"below":3,"keep":[1]}' });
    expect([/ended the alarm of lineage 2/.test(ended.last), markOf('etcd')]).toMatchObject(
      sample === 'open' ? [true, { number: 2 }] : [false, { number: 3 }],
    );
  });

  test('ends as a lost one if the archive is gone, and leaves nothing half-made', async () => {
    const store = { RAFTSMAN_STORE: '{"volume":{"claimName":"claim"}}', RAFTSMAN_STORE_MOUNT: newFolder() };
    expect((await prepare(ofArchive, store)).last).toMatch(/^ETCD_DATA_LOST: .*gone\.tar\.gz/);
    expect(folders()).toEqual(['etcd']);
  });

  test('makes no data once the operator has added it anew: they would have an id that was removed', async () => {
    expect(await prepare(second, { RAFTSMAN_JOINING: 'c-1' })).toMatchObject({ status: 0 });
    expect([folders(), readdirSync(join(disk, 'etcd/member'))]).toEqual([['before-1', 'etcd'], ['lineage']]);
    const said = readFileSync(message, 'utf8');
    expect([volumeReportIn(said)?.aside.length, parseLastWords(said)]).toEqual([
      1,
      { old: { lineage: 1, revision: last } },
    ]);
  });

  test('reports its volume at each start, with the users that its data began with', async () => {
    const report = () => volumeReportIn(readFileSync(message, 'utf8'));
    await prepare(undefined);
    const { presentBytes } = report()!;
    expect(report()).toEqual({ freeBytes: expect.any(Number), presentBytes, aside: [] });
    expect(presentBytes).toBeGreaterThan(16_000);
    for (let start = 0; start < 2; start++) {
      await prepare(second);
      expect(report()).toMatchObject({ aside: [{ lineage: 1 }], begunWith: { lineage: 2, usersOn: false } });
    }
  });

  test('begins its log at the index that it is told, and can say where that log ends', async () => {
    await prepare({ ...second, index: later });
    const { last: words } = await prepare({ number: 3, origin: { logEnd: true } });
    expect(parseLastWords(words)).toEqual({ logEnd: { lineage: 2, term: 1, index: later } });
  });

  test('takes no damaged data', async () => {
    writeFileSync(join(disk, 'etcd/member/wal/0000000000000000-0000000000000000.wal'), '');
    expect((await prepare(second)).last).toMatch(/^ETCD_DATA_LOST: .* has no first record/);
    expect(folders()).toEqual(['etcd']);
  });

  test.each([undefined, { ...second, number: 1 }])('never goes back to an earlier one', async (earlier) => {
    await prepare(second);
    const { status, last: words } = await prepare(earlier as Lineage | undefined);
    expect([status, words]).toEqual([1, expect.stringMatching(/LINEAGE/)]);
    await expectRenewed();
  });
});

describe('data that were replaced', () => {
  test('are deleted as the cluster’s record says, also while clients are kept out', async () => {
    await prepare(second);
    await prepare(second, { RAFTSMAN_KEEP_ASIDE: '{"below":2,"keep":[1]}' });
    expect(folders()).toEqual(['before-1', 'etcd']);
    await prepare(second, { RAFTSMAN_KEEP_ASIDE: '{"below":2,"keep":[]}' });
    expect(folders()).toEqual(['etcd']);
  });
});

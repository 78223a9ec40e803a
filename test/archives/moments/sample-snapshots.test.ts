/** A question reads the facts of few old snapshots, and gets the answer that all of them would give. */
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { type Moment, momentMissing } from '../../../src/archives/format/moment.ts';
import { readPast } from '../../../src/archives/moments/cluster-past.ts';
import { planSpan } from '../../../src/archives/moments/plan-span.ts';
import type { Span } from '../../../src/archives/moments/sample-snapshots.ts';
import { tryPlans } from '../../../src/archives/moments/try-plans.ts';
import { type ArchiveFacts, keyOfFacts } from '../../../src/archives/stores/archive-facts.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';
import { addEarlierCopies } from './many-snapshots.ts';

const { signal } = new AbortController();
const prefix = 'prod/demo/';

afterEach(() => {
  jest.restoreAllMocks();
});

/** The newest snapshot is of minute 3, and has revision 4 unless `told` says otherwise. */
async function fill(count: number, change?: (number: number) => Partial<ArchiveFacts>, told = {}) {
  const bucket = new Bucket();
  const cluster = Object.assign(new ArchivedCluster(bucket), { told });
  const key = await cluster.write('/a=1', '/b=1', '/b').snapshot({ compact: false });
  addEarlierCopies(bucket.path, key, count - 1, change);
  return { bucket, cluster };
}

async function countReads(bucket: Bucket, line: string): Promise<number> {
  const reads = jest.spyOn(VolumeStore.prototype, 'get').mockClear();
  const { status, err } = await archive(...line.split(' '), ...(await bucket.flags()), '--cluster', 'prod/demo');
  expect({ status, err }).toMatchObject({ status: 0 });
  return reads.mock.calls.length;
}

describe('a store of 2,000 snapshots, beside one of 200', () => {
  let buckets: Bucket[];
  beforeAll(async () => {
    buckets = [(await fill(200)).bucket, (await fill(2_000)).bucket];
  });

  test.each([
    'get /a',
    'get /a --at last',
    'get /a --at 3',
    'get /b --at before-deletion',
    'diff --since 2 --until 4',
    'log',
    'usage',
  ])('takes at most twice the reads for: %s', async (line) => {
    const [few, many] = [await countReads(buckets[0]!, line), await countReads(buckets[1]!, line)];
    expect(many).toBeLessThanOrEqual(2 * few);
  });

  test('takes at most twice the reads without facts, as archive save leaves it', async () => {
    const countFor = async (count: number) => {
      const bucket = new Bucket();
      const key = await new ArchivedCluster(bucket).write('/a=1').snapshot();
      await bucket.remove(keyOfFacts(key)!);
      addEarlierCopies(bucket.path, key, count - 1);
      return countReads(bucket, 'get /a');
    };
    expect(await countFor(2_000)).toBeLessThanOrEqual(2 * (await countFor(200)));
  });

  test('is not sampled for data that are restored', async () => {
    const line = `export --raise-revision=false --to ${join(newFolder(), 'db')}`;
    expect(await countReads(buckets[1]!, line)).toBeGreaterThan(1_000);
  });
});

describe('600 snapshots of three histories, of which some are damaged', () => {
  const timeOf = (number: number) => minute(3 - 60 * (599 - number));
  const revisionOf = (number: number) => (number < 37 ? 10 * number + 5 : 1e9 * (number < 213 ? 1 : 2) + 10 * number);
  let store: VolumeStore;
  beforeAll(async () => {
    const change = (number: number) => ({
      revision: revisionOf(number),
      compactedRevision: revisionOf(number) - 4,
      clusterId: number < 37 ? 'a1' : number < 213 ? 'b1' : 'c1',
      ...(number % 50 === 3 && { damaged: true }),
    });
    ({ store } = (await fill(600, change, { revision: revisionOf(599), compactedRevision: revisionOf(599) })).bucket);
  });

  /** The archives that are tried, until `isRight` accepts one. */
  async function listTried(moment: Moment, focus: Span | undefined, isRight = (_key: string) => true) {
    const tried: string[] = [];
    await tryPlans({ store, prefix, signal, focus }, moment, async ({ objects: [key] }) => {
      tried.push(key);
      if (!isRight(key)) throw momentMissing('it lacks the moment');
    });
    return tried;
  }

  test('have the same histories in a sample', async () => {
    const [whole, sample] = await Promise.all(
      [undefined, {}].map((focus) => readPast(store, prefix, { signal, focus })),
    );
    const outline = ({ histories }: typeof whole & {}) => histories.map(({ id, first, last }) => ({ id, first, last }));
    expect(outline(sample!)).toEqual(outline(whole!));
    expect(sample!.histories.flatMap(({ snapshots }) => snapshots).length).toBeLessThan(250);
  });

  test.each([5, 36, 103, 212, 301, 399])('give the same archive for a moment near snapshot %d', async (number) => {
    const [revision, time] = [revisionOf(number) - 1, timeOf(number) - 1];
    for (const moment of [{ kind: 'revision', revision } as const, { kind: 'time', time } as const]) {
      expect(await listTried(moment, { until: moment })).toEqual(await listTried(moment, undefined));
      const planFor = (focus?: Span) => planSpan(store, prefix, { until: moment }, { signal, focus });
      expect(await planFor({ until: moment })).toEqual(await planFor());
    }
  });

  test('are all known between the ends of a list of changes', async () => {
    const focus = { since: { time: timeOf(230) }, until: { revision: revisionOf(330) } };
    const { snapshots } = (await readPast(store, prefix, { signal, focus })).histories[0]!;
    expect(snapshots.filter(({ time }) => time >= timeOf(230) && time <= timeOf(330))).toHaveLength(101);
  });

  test('are all read if the samples lack a moment', async () => {
    const moment = { kind: 'revision', revision: revisionOf(290) } as const;
    const isRight = (key: string) => key.includes(`-${timeOf(293) / 60_000}-`);
    expect(isRight((await listTried(moment, { until: moment }, isRight)).at(-1)!)).toBe(true);
  });
});

test('the search for an old deletion skips no snapshot, and tries none twice', async () => {
  const bucket = new Bucket();
  const cluster = Object.assign(new ArchivedCluster(bucket), { now: -20_000 });
  await cluster.archive();
  for (let n = 0; n < 240; n++) cluster.write(`a=${n}`);
  await cluster.archive();
  cluster.now = 0;
  addEarlierCopies(bucket.path, await cluster.snapshot(), 239, (number) => ({
    revision: number + 2,
    compactedRevision: 1,
  }));
  const listBases = async (focus?: Span) => {
    const bases: string[] = [];
    const search = tryPlans(
      { store: bucket.store, prefix, signal, focus },
      { kind: 'beforeDeletion', key: 'b' },
      (plan) => {
        bases.push(plan.objects[0]);
        throw momentMissing('it has no deletion');
      },
    );
    await expect(search).rejects.toMatchObject({ code: 'ARCHIVE_MOMENT_MISSING' });
    return bases;
  };
  const whole = await listBases();
  expect(whole).toHaveLength(240);
  expect(await listBases({})).toEqual(whole);
});

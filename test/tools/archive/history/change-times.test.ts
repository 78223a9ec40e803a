/** The times beside listed changes, from the samples of the real operator's memory and the real follower's ledger. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { AnyCluster } from '../../../../src/api/cluster.ts';
import { findAtTime } from '../../../../src/archives/moments/find-moment.ts';
import { joinTimes, type RevisionTimes, thinTimes } from '../../../../src/base/revision-times.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { RevisionMemory } from '../../../../src/operator/compaction/revision-history.ts';
import { changeData, timeText } from '../../../../src/tools/archive/change-lines.ts';
import { makeTimeLookup } from '../../../../src/tools/archive/history/change-times.ts';
import { Ledger } from '../../../../src/tools/changes/ledger.ts';
import { momentIn } from '../../../../src/tools/plugin/flags/moment-words.ts';

/** A KeyValue with only the key "k". */
const record = Buffer.from('0a016b', 'hex');
const START = Date.parse('2027-01-04T10:00:00Z');

/** When each revision was made, from the second on. */
type Writes = readonly number[];
const revisionAt = (writes: Writes, time: number) => 1 + writes.filter((one) => one <= time).length;
const endOf = (writes: Writes) => writes.at(-1)! + 45_000;

/** An operator with many clusters of five members asks and samples less often. An answer takes `latency`. */
function sampleByOperator(writes: Writes, clusters: number, phase: number, latency: number): RevisionTimes {
  const [cluster, memory] = [{ metadata: { uid: 'u' } } as Live<AnyCluster>, new RevisionMemory()];
  const pollMs = Math.max(3_000, Math.min(20_000, 50 * clusters));
  for (let now = START + 900; now < endOf(writes); now += 1000 * Math.ceil(clusters / 100)) {
    const asked = now - latency - ((now - latency + phase) % pollMs);
    memory.note(cluster, 'id', revisionAt(writes, asked), new Date(now));
  }
  return memory.recordOf(cluster)!.times;
}

/** After its pause, the pod receives two revisions at a time. */
function sampleByFollower(writes: Writes, pause: { from: number; ms: number }): RevisionTimes {
  const ledger = new Ledger({ clusterId: 'id', folder: 'f', revision: 1, safeUntil: 0, witnesses: [] });
  for (let time = START + 7, step = 0; time < endOf(writes); time += 250, step++) {
    if (time >= START + pause.from && time < START + pause.from + pause.ms) continue;
    const revision = revisionAt(writes, time);
    if (step % 20 === 0) ledger.noteReading({ time, at: time, revision });
    const changes = [ledger.revision + 1, ledger.revision + 2]
      .filter((one) => one <= revision)
      .map((one) => ({ revision: one, sub: 0, isDeletion: false, record }));
    if (changes.length > 0) ledger.add(changes, time);
  }
  return ledger.cut(0)!.times;
}

/** The times of each write as people and programs get them, and as `restore` reads them. */
function listPrinted(writes: Writes, times: RevisionTimes) {
  const lookUp = makeTimeLookup(joinTimes(times, writes.length + 1));
  return writes.flatMap((made, at) => {
    const [revision, time] = [at + 2, lookUp(at + 2)];
    const text = timeText(time).replace(/^[<>]/, '');
    const change = { revision, time, what: 'put', key: Buffer.of(), version: 1, bytes: 0, lease: undefined } as const;
    const { madeAfter, madeBy = '' } = changeData(change) as Record<string, string>;
    if (text === '-') return [];
    return {
      revision,
      made,
      madeAfter,
      madeBy,
      text,
      ...(momentIn(['before', text], endOf(writes)) as { time: number }),
    };
  });
}

/** 0 if the restore is refused. */
function resolve(times: RevisionTimes, time: number): number {
  try {
    return findAtTime(times, time).revision;
  } catch (error) {
    if ((error as { code?: string }).code !== 'ARCHIVE_MOMENT_MISSING') throw error;
    return 0;
  }
}

const anyWrites = fc
  .array(fc.oneof(fc.nat(900), fc.nat(6_000), fc.nat(40_000)), { minLength: 1, maxLength: 25, size: 'max' })
  .map((pauses) => pauses.map((_, at) => pauses.slice(0, at + 1).reduce((sum, one) => sum + one + 1, START + 30_000)));
const [anyPhase, anyLatency] = [fc.nat(20_000), fc.nat(800)];
const noPause = { from: 0, ms: 0 };

test('a restore to before a listed time never has that change, whichever samples the list and the restore have', async () => {
  const anyPause = fc.record({ from: fc.integer({ min: 1_000, max: 120_000 }), ms: fc.nat(120_000) });
  const anyFleet = fc.constantFrom(1, 1, 100, 300, 1_000);
  const property = fc.property(
    fc.tuple(anyWrites, anyFleet, anyPhase, anyLatency, anyPause, fc.nat(40)),
    ([writes, clusters, phase, latency, pause, savedCount]) => {
      const polled = sampleByOperator(writes, clusters, phase, latency);
      const [late, prompt] = [sampleByFollower(writes, pause), sampleByFollower(writes, noPause)];
      const call = { time: endOf(writes), revision: writes.length + 1 };
      const exact = writes.map((time, at) => ({ time, revision: at + 2 }));
      const lists = [polled, [...polled.slice(0, savedCount), call], thinTimes(polled, 8), late, prompt];
      const printed = lists.flatMap((times) => listPrinted(writes, times));
      const findNewest = (time: number) => Math.max(...[polled, late, prompt, exact].map((all) => resolve(all, time)));
      expect(printed.filter(({ revision, time }) => findNewest(time) >= revision)).toEqual([]);
      expect(printed.filter((one) => one.madeAfter !== one.text || Date.parse(one.madeBy) < one.made)).toEqual([]);
    },
  );
  await fc.assert(property, { seed: 20270104, numRuns: 100 });
});

test('usually each change has a time, at most 15 seconds early, which a restore accepts', async () => {
  const property = fc.property(anyWrites, anyPhase, anyLatency, (writes, phase, latency) => {
    for (const times of [sampleByOperator(writes, 1, phase, latency), sampleByFollower(writes, noPause)]) {
      const printed = listPrinted(writes, times);
      expect(printed).toHaveLength(writes.length);
      expect(printed.filter(({ made, time }) => made - time > 15_000)).toEqual([]);
      // The follower has no sample from before its last look at the quiet cluster.
      const known = printed.filter(({ time }) => time >= times[0]!.time);
      expect(known.filter(({ time }) => resolve(times, time) === 0)).toEqual([]);
    }
  });
  await fc.assert(property, { seed: 20270104, numRuns: 30 });
});

// biome-ignore format: a table
test.each([
  ['no sample before it', [[60, 5]], '-'],
  ['no sample after it', [[60, 4]], '-'],
  ['a quiet time before it', [[0, 4], [60, 4], [61, 5]], '2027-01-04T10:00:54Z'],
  ['other writes before it', [[57, 3], [60, 4], [63, 5]], '2027-01-04T10:00:55Z'],
  ['no sample for long', [[60, 4], [600, 5]], '>2027-01-04T10:00:39Z'],
  ['a pod that catches up', [[60.5, 1], [600.5, 3], [600.6, 4], [600.7, 5]], '>2027-01-04T10:00:39Z'],
  ['a pod that has caught up', [[60.5, 1], [600.5, 3], [600.6, 4], [620.5, 4], [621.5, 5]], '2027-01-04T10:10:15Z'],
])('the time of a change with %s', (_, samples, text) => {
  const times = samples.map(([seconds, revision]) => ({ time: START + seconds! * 1000, revision: revision! }));
  expect(timeText(makeTimeLookup(times)(5))).toBe(text);
});

test('a change right after a restore gets no time from before it, which would bring back the data that were replaced', () => {
  // biome-ignore format: a table
  const samples = [[50, 4], [60, 4], [70, 1e9 + 3], [73, 1e9 + 4], [90, 1e9 + 4], [91, 1e9 + 5]];
  const lookUp = makeTimeLookup(
    samples.map(([seconds, revision]) => ({ time: START + seconds! * 1000, revision: revision! })),
  );
  expect([3, 4, 5].map((revision) => timeText(lookUp(1e9 + revision)))).toEqual(['-', '-', '2027-01-04T10:01:24Z']);
});

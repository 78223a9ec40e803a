/**
 * After any disasters, a store answers with the true data, or refuses with advice that leads to true data. `SEEDS=`
 * runs more.
 */

import { expect, test } from '@jest/globals';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { ArchiveError } from '../../../src/archives/format/types.ts';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { createLog } from '../../../src/base/log.ts';
import { Keeping } from '../../../src/tools/changes/keeping/keeping.ts';
import { Chance } from '../../stress/soak/random.ts';
import { TestClock } from '../../tools/changes/keeping/stores.ts';
import { minute } from '../changes/archived-cluster.ts';
import { Disasters, type TrueHistory, type TrueState } from './disasters.ts';
import { atMinute, atRevision, find, last, withShortLists } from './find.ts';

const dataOf = ({ history, revision }: Omit<TrueState, 'at'>) => history.cluster.fingerprints.get(revision);
const tally = { answered: 0, ambiguous: 0, advised: 0, offered: 0 };

async function ask(world: Disasters, moment: Moment, clusterId?: string) {
  world.story.push(`asked for ${JSON.stringify({ ...moment, clusterId })}`);
  try {
    const found = await find(world.bucket, moment, { keys: world.keys, clusterId });
    tally.answered++;
    return { found };
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    expect(error.code).toMatch(world.keyNumber > 1 ? /MISSING|AMBIGUOUS/ : /MOMENT_MISSING|AMBIGUOUS/);
    world.story.push(error.message);
    if (error.code === 'ARCHIVE_HISTORY_AMBIGUOUS') tally.ambiguous++;
    return { refusal: error };
  }
}

/** The newest revision of a history that the store knows of. 0 if it knows none. */
const storedOf = ({ snapshots }: Disasters, history: TrueHistory): number =>
  Math.max(history.stored, ...snapshots.filter((one) => one.history === history).map(({ revision }) => revision!));

const toMinutes = (time: string): number => (Date.parse(time) - minute(0)) / 60_000;

const stateAt = ({ states }: Disasters, time: number) => states.findLast(({ at }) => at <= time)!;

async function checkTime(world: Disasters, time: number): Promise<void> {
  const { found, refusal } = await ask(world, atMinute(time));
  if (found) return expect(found.data).toEqual(dataOf(stateAt(world, time)));
  // One history ran at a time.
  expect(refusal.code).not.toBe('ARCHIVE_HISTORY_AMBIGUOUS');
  await followAdvice(world, refusal);
}

/** A user asks for each of the nearest moments, in the history that the refusal names. */
async function followAdvice(world: Disasters, { message }: Error): Promise<void> {
  const clusterId = /in history ([\w-]+)/.exec(message)?.[1];
  const advice = /The nearest moments? .*?(\. |; |$)/.exec(message)?.[0] ?? '';
  for (const [, revision, time, own] of advice.matchAll(/revision (\d+) \((\S+)\)(?: of history ([\w-]+))?/g)) {
    const { found, refusal } = await ask(world, atRevision(Number(revision)), own ?? clusterId);
    if (refusal?.code === 'ARCHIVE_KEY_MISSING') continue;
    // Only the search within another history finds that no snapshot leads to its very end.
    if (own && refusal?.message.includes('The nearest moment')) {
      await followAdvice(world, refusal);
      continue;
    }
    const { history } = stateAt(world, toMinutes(time!));
    expect(found?.data).toEqual(dataOf({ history, revision: Number(revision) }));
    tally.advised++;
  }
}

async function checkRevision(world: Disasters, state: TrueState): Promise<void> {
  if (state.revision > storedOf(world, state.history)) return;
  for (const clusterId of [undefined, state.history.cluster.name]) {
    const { found, refusal } = await ask(world, atRevision(state.revision), clusterId);
    if (found) return expect(found.data).toEqual(dataOf(state));
    await followAdvice(world, refusal);
  }
}

async function checkLast(world: Disasters): Promise<void> {
  const hasSnapshot = (one: TrueHistory) => world.snapshots.some(({ history }) => history === one);
  const known = world.histories.filter((one) => hasSnapshot(one) || storedOf(world, one) > 1);
  const newest = known.at(-1)!;
  const { found, refusal } = await ask(world, last);
  if (world.keyNumber === 1) {
    const { kind } = await findBackups(world.bucket.store, 'prod/demo/', {
      keys: world.keys,
      signal: new AbortController().signal,
    });
    expect(kind === 'None').toBe(known.length === 0);
    if (found) expect(kind).toBe('One');
    if (refusal?.code === 'ARCHIVE_HISTORY_AMBIGUOUS') expect(kind).toBe('Unclear');
  }
  if (found) {
    expect(found.data).toEqual(dataOf({ history: newest, revision: storedOf(world, newest) }));
    // A cluster that was created again never passes for the lost one.
    const own = world.histories
      .slice(0, world.histories.indexOf(newest) + 1)
      .filter(({ since }) => since === newest.since);
    if (own.every(({ began }) => began === 'empty' || began === 'wentBack'))
      expect(world.snapshots.filter((one) => !own.includes(one.history) && one.keys)).toEqual([]);
    return;
  }
  await followAdvice(world, refusal);
  if (refusal.code !== 'ARCHIVE_HISTORY_AMBIGUOUS') return;
  for (const [at, history] of world.histories.entries()) {
    const isLost = world.histories[at + 1]?.began === 'empty' && history.began !== 'byOwner' && hasSnapshot(history);
    if (!isLost) continue;
    const named = await ask(world, last, history.cluster.name);
    if (named.found) expect(named.found.data).toEqual(dataOf({ history, revision: storedOf(world, history) }));
    else await followAdvice(world, named.refusal);
  }
}

/**
 * With the pod's report, a list that ends early changes the last moment into a refusal at most. A whole list changes
 * nothing.
 */
async function checkShortLists(world: Disasters, chance: Chance): Promise<void> {
  if (world.isSuspended) return;
  const { cluster, stored } = world.present;
  const safe = { folder: `prod.changes/demo/${cluster.name}/`, revision: stored, time: minute(cluster.now) };
  const { found } = await ask(world, last);
  const options = { keys: world.keys, safe };
  if (found) expect((await find(world.bucket, last, options)).data).toEqual(found.data);
  const end = stored - chance.below(3);
  world.story.push(`lists end before revision ${end}`);
  const store = withShortLists(world.bucket.store, (name) => name.folder === safe.folder && name.last >= end);
  const short = await find({ store }, last, options).catch((error) => expect(error).toBeInstanceOf(ArchiveError));
  if (short) expect(short.data).toEqual(found?.data ?? dataOf({ history: world.present, revision: stored }));
}

/** What the pod reports, from which the operator makes the status. */
async function readReport({ bucket: { store }, keys, present: { cluster, tail, undated } }: Disasters) {
  const clock = Object.assign(new TestClock(), { time: minute(cluster.now), loops: 2 });
  const home = { store, keys, keepDays: 7, packing: async () => cluster.packing };
  const keeping = new Keeping({ prefix: 'prod.changes/demo/', home, clock, log: createLog({ write: () => {} }) });
  const stopping = new AbortController();
  keeping.noteStored({ key: tail!.key, sizeBytes: 1 });
  const running = keeping.run(stopping.signal);
  await clock.pass(5_000);
  stopping.abort();
  await running;
  return keeping.report({ undated });
}

async function checkOffered(world: Disasters, chance: Chance): Promise<void> {
  if (world.isSuspended) return;
  const report = await readReport(world);
  const { anyMomentSince, needsSnapshotAfter, gaps = [], undated = [] } = report;
  if (anyMomentSince === undefined || needsSnapshotAfter !== undefined) return;
  world.story.push(`asked the pod: ${JSON.stringify(report)}`);
  const [since, { now }] = [toMinutes(anyMomentSince), world.present.cluster];
  for (const time of [since, now, ...[1, 2, 3].map(() => Math.min(now, since + chance.below(now - since + 1) + 0.5))]) {
    if ([...gaps, ...undated].some(({ from, until }) => toMinutes(from) < time && time < toMinutes(until))) continue;
    expect((await ask(world, atMinute(time))).found?.data).toEqual(dataOf(stateAt(world, time)));
    tally.offered++;
  }
}

const first = Array.from({ length: Number(process.env['SEEDS'] || 30) }, (_, at) => at + 1);
/** These have found faults. */
const seeds = [...new Set([...first, 84, 100, 140, 150])];

test.each(seeds)('seed %d', async (seed) => {
  const chance = new Chance(seed);
  const world = new Disasters(chance);
  await world.run(10 + chance.below(20));
  try {
    await checkLast(world);
    await checkOffered(world, chance);
    for (let left = 6; left > 0; left--) {
      await checkTime(world, chance.below(world.present.cluster.now) + 0.5);
      await checkRevision(world, chance.pick(world.states));
    }
    await checkShortLists(world, chance);
  } catch (error) {
    throw new Error([...world.story, error].join('\n'), { cause: error });
  }
});

test('the seeds reach each kind of outcome', () => {
  for (const count of Object.values(tally)) expect(count).toBeGreaterThan(20);
});

/**
 * Measures what archived changes add to a restore. A restore here is what its pods run: the Job that finds and verifies
 * the moment, the init container of a member, and the member up to its first answered write. The store is a folder.
 */

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { Moment } from '../../src/archives/format/moment.ts';
import { atRevision, lastMoment } from '../../test/tools/jobs/job-arguments.ts';
import { type Base, changesPerHour, writeChangeObjects } from './archived-changes.ts';
import type { EngineName } from './bare.ts';
import { withDatabase } from './database.ts';
import { rebuild } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { commandOf, prefix, type RestoreFigures, restore, runJob, storeIn, withFolder } from './pod-processes.ts';
import { median, row, title } from './table.ts';

export async function benchRebuild(
  rounds: number,
  engines: readonly EngineName[],
  { megabytes = 512, changes = 100_000 } = {},
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `A restore of ${megabytes} MB, and with ${changes} changes of 1 KiB behind them: seconds, medians of ${rounds}`,
  );
  printHead();
  for (const engine of engines)
    await withFolder(async (folder) => {
      const [alone, followed] = [join(folder, 'alone'), join(folder, 'followed')];
      const base = await saveFilled(engine, alone, megabytes);
      cpSync(alone, followed, { recursive: true });
      await writeChangeObjects(followed, base, { first: base.revision + 1, count: changes, from: base.time });
      const [without, more] = await compare(engine, rounds, [
        { name: 'snapshot', store: alone, moment: lastMoment, revision: base.revision },
        { name: 'with changes', store: followed, moment: lastMoment, revision: base.revision + changes },
      ]);
      const added = more!.map(({ all }, round) => all - without![round]!.all);
      verdicts.push(judge(rebuild[engine].added, added));
    });
  return verdicts;
}

/** The data take most of a quota of 72 MiB. */
export async function benchBusy(rounds: number, engines: readonly EngineName[]): Promise<Verdict[]> {
  const [verdicts, count]: [Verdict[], number] = [[], 20 * changesPerHour];
  title(`A restore of 60 MB, and with changes of five and ten times the quota: seconds, medians of ${rounds}`);
  printHead();
  for (const engine of engines)
    await withFolder(async (store) => {
      const base = await saveFilled(engine, store, 60);
      await writeChangeObjects(store, base, { first: base.revision + 1, count, from: base.time });
      const [none, half, all] = await compare(
        engine,
        rounds,
        [0, 5, 10].map((times) => ({
          name: `${times} quotas`,
          store,
          moment: atRevision(base.revision + (count * times) / 10),
        })),
      );
      const ratios = (to: readonly RestoreFigures[], of: (one: RestoreFigures) => number) =>
        to.map((one, round) => of(all![round]!) / of(one));
      verdicts.push(
        judge(
          rebuild[engine].busyMemory,
          ratios(none!, ({ peak, member }) => Math.max(peak, member)),
        ),
        judge(
          rebuild[engine].busyDisk,
          ratios(none!, ({ disk }) => disk),
        ),
        judge(
          rebuild[engine].busyTime,
          ratios(half!, (one) => one.all),
        ),
      );
    });
  return verdicts;
}

export async function benchWeek(rounds: number, engines: readonly EngineName[], hours = 168): Promise<Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `A restore of a snapshot and one hour of changes, in a store with ${hours} more: seconds, medians of ${rounds}`,
  );
  printHead();
  for (const engine of engines)
    await withFolder(async (folder) => {
      const storeOf = (name: string) => join(folder, name);
      const [empty, alone, before, after] = [storeOf('empty'), storeOf('alone'), storeOf('before'), storeOf('after')];
      // A restored cluster has revisions so high that a week fits before them.
      await saveFilled(engine, empty, 1);
      let base!: Base;
      await restoreMoment(engine, { store: empty, moment: lastMoment }, async (url) => {
        base = await save(engine, url, alone);
      });
      const [count, revision] = [hours * changesPerHour, base.revision + changesPerHour];
      await writeChangeObjects(alone, base, { first: base.revision + 1, count: changesPerHour, from: base.time });
      for (const store of [before, after]) cpSync(alone, store, { recursive: true });
      const hourMs = 3_600_000;
      const week = { count, isLocked: true };
      await writeChangeObjects(before, base, {
        ...week,
        first: base.revision + 1 - count,
        from: base.time - hours * hourMs,
      });
      await writeChangeObjects(after, base, { ...week, first: revision + 1, from: base.time + hourMs });
      const moment = atRevision(revision);
      const [without, ...others] = await compare(engine, rounds, [
        { name: 'the hour', store: alone, moment, revision },
        { name: 'week before', store: before, moment: lastMoment, revision },
        { name: 'week after', store: after, moment, revision },
      ]);
      const ratios = (figure: keyof RestoreFigures) =>
        without!.map((one, round) => Math.max(...others.map((other) => other[round]![figure])) / one[figure]);
      verdicts.push(judge(rebuild[engine].weekTime, ratios('all')), judge(rebuild[engine].weekMemory, ratios('peak')));
    });
  return verdicts;
}

interface Source {
  readonly store: string;
  readonly moment: Moment;
  /** The revision that the restore must find. */
  readonly revision?: number;
}

const printHead = () =>
  row('', '', 'job moment', 'member data', 'first write', 'all', 'Jobs, MiB', 'member, MiB', 'its disk, MiB');

/** Restores from each source in turn. Resolves to the rounds of each. */
async function compare(engine: EngineName, rounds: number, sources: readonly (Source & { name: string })[]) {
  const taken = sources.map((): RestoreFigures[] => []);
  for (let round = 0; round < rounds; round++)
    for (const [at, source] of sources.entries()) taken[at]!.push(await restoreMoment(engine, source));
  for (const [at, { name }] of sources.entries()) {
    const of = (figure: keyof RestoreFigures) => median(taken[at]!.map((one) => one[figure])).toFixed(2);
    row(engine, name, of('moment'), of('data'), of('start'), of('all'), of('peak'), of('member'), of('disk'));
  }
  return taken;
}

const restoreMoment = (engine: EngineName, source: Source, use?: (url: string) => Promise<void>) =>
  restore(
    { engine, store: storeIn(source.store) },
    { verb: 'moment', prefix, moment: source.moment },
    async (url, { revision }) => {
      if (revision !== (source.revision ?? revision))
        throw new Error(`the Job found revision ${revision}, and not ${source.revision}`);
      await use?.(url);
    },
  );

async function saveFilled(engine: EngineName, store: string, megabytes: number): Promise<Base> {
  let base!: Base;
  await withDatabase(await commandOf(engine), megabytes * 1e6, 'mixed', async (url) => {
    base = await save(engine, url, store);
  });
  return base;
}

async function save(engine: EngineName, url: string, store: string): Promise<Base> {
  const save = { verb: 'save', endpoints: [url], engine, key: `${prefix}a-00000000.snap` } as const;
  const {
    clusterId = '',
    revision = 0,
    createdAt = '',
  } = (await runJob({ engine, store: storeIn(store) }, save)).result;
  return { prefix, engine, clusterId, revision, time: Date.parse(createdAt) };
}

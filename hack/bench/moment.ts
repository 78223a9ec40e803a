/** What a restore to a time costs in all its pods, with one member, beside the way by hand. */

import { join } from 'node:path';
import type { JobRequest } from '../../src/archives/contract/job-requests.ts';
import { writeChangeObjects } from './archived-changes.ts';
import type { EngineName } from './bare.ts';
import { withConfinements } from './confine.ts';
import { fill } from './database.ts';
import { moment } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { peerTool } from './peer.ts';
import { type Pods, placeIn, prefix, runJob, startMember, storeIn, withFolder } from './pod-processes.ts';
import { type Cost, restoreAndCompare, restoreByHand, Setting } from './setting.ts';
import { median, row, title } from './table.ts';

/** Of 1 KiB each: a fiftieth of the data. */
const CHANGES_PER_MEGABYTE = 20;

interface Backup {
  readonly pods: Pods;
  readonly job: JobRequest<'moment'>;
  readonly stateBytes: number;
}

/** Each engine gets the same keys. */
const withFilled = <T>(engine: EngineName, megabytes: number, use: (url: string) => Promise<T>): Promise<T> =>
  withFolder(async (folder) => {
    const place = await placeIn(folder);
    await using member = await startMember({ engine, store: {} }, place);
    await member.write();
    await member.waitFor('its data', (client) => fill(client, megabytes * 1e6, 'mixed', 'keys').then(() => true));
    return await use(place.url);
  });

async function backUp(pods: Pods, folder: string, megabytes: number): Promise<Backup> {
  const { engine } = pods;
  const archive = { engine, key: `${prefix}a-00000000.snap` };
  const { result } = await withFilled(engine, megabytes, (url) =>
    runJob(pods, { verb: 'save', endpoints: [url], ...archive }),
  );
  await runJob(pods, { verb: 'verify', note: 'Checksum', ...archive });
  const { clusterId = '', revision = 0, createdAt = '', stateBytes = 0 } = result;
  const [time, count] = [Date.parse(createdAt), Math.round(CHANGES_PER_MEGABYTE * megabytes)];
  // All within a second, since a Job refuses a time in the future.
  const span = { first: revision + 1, count, from: time, apartMs: 1000 / count };
  await writeChangeObjects(folder, { prefix, engine, clusterId, revision, time }, span);
  return { pods, stateBytes, job: { verb: 'moment', prefix, moment: { kind: 'time', time: time + 990 } } };
}

export const benchMoment = (rounds: number, engines: readonly EngineName[], megabytes: number) =>
  withFolder((folder) =>
    withConfinements(async (confine) => {
      const setting = new Setting(confine, 'jobMemory');
      const restorePeer = await prepareByHand(setting, folder, megabytes);
      const verdicts: Verdict[] = [];
      title(`A restore of ${megabytes} MB to a time, with Zstd: medians of ${rounds}`);
      row(''.padEnd(20), 'processor s', 'seconds', 'times read', 'written');
      for (const engine of engines) {
        const own = join(folder, engine);
        const store = {
          ...storeIn(own),
          RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'c' }, compression: 'Zstd' }),
        };
        const backup = await backUp({ engine, store, wrap: setting.wrap }, own, megabytes);
        setting.costs.clear();
        for (let round = 0; round < rounds; round++) {
          await setting.measure(engine, () => restoreAndCompare(setting, backup.pods, backup.job));
          await setting.measure('by hand', () => restorePeer(backup));
        }
        verdicts.push(...report(setting, backup));
      }
      return verdicts;
    }),
  );

async function prepareByHand(setting: Setting, folder: string, megabytes: number) {
  const saved = join(folder, 'saved.db');
  await withFilled('Etcd', megabytes, async (url) =>
    setting.run(await peerTool('etcdctl'), `--endpoints=${url}`, 'snapshot', 'save', saved),
  );
  await setting.run('zstd', '--rm', saved);
  return ({ pods }: Backup) => restoreByHand(setting, { ...pods, engine: 'Etcd' }, saved);
}

function report({ costs }: Setting, { pods, stateBytes }: Backup): Verdict[] {
  for (const [name, rounds] of costs) {
    const of = (figure: keyof Cost, unit = 1) => (median(rounds.map((one) => one[figure])) / unit).toFixed(1);
    row(name.padEnd(20), of('processor'), of('seconds'), of('readBytes', stateBytes), of('writtenBytes', stateBytes));
  }
  const [ours = [], theirs = []] = costs.values();
  const limits = moment[pods.engine];
  return [
    ...(['readBytes', 'writtenBytes'] as const).map((bytes) =>
      judge(
        limits[bytes],
        ours.map((one) => one[bytes] / stateBytes),
      ),
    ),
    judge(
      limits.byHand,
      ours.map((one, round) => one.processor / theirs[round]!.processor),
    ),
  ];
}

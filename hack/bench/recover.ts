/** Compares a checked backup and restore with unchecked ones by hand, and the engines' new members and restarts. */

import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { until } from '../../test/setup/until.ts';
import type { EngineName } from './bare.ts';
import { withConfinements } from './confine.ts';
import { fill } from './database.ts';
import { DELAY_MS, startFarStore } from './far-store.ts';
import { recover } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { peerTool } from './peer.ts';
import {
  type MemberPlace,
  type Pods,
  placeIn,
  prefix,
  runJob,
  startMember,
  storeIn,
  withFolder,
} from './pod-processes.ts';
import { type Cost, restoreAndCompare, restoreByHand, Setting } from './setting.ts';
import { median, row, title } from './table.ts';

export async function benchRecover(rounds: number, megabytes: number): Promise<Verdict[]> {
  await using far = await startFarStore();
  return await withFolder((folder) =>
    withConfinements(async (confine) => {
      const near = {
        ...storeIn(join(folder, 'store')),
        RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'c' }, compression: 'Zstd' }),
      };
      const places = { Etcd: await placeIn(join(folder, 'etcd')), Embedded: await placeIn(join(folder, 'embedded')) };
      const engines = ['Etcd', 'Embedded'] as const;
      for (const engine of engines) {
        await using member = await startMember({ engine, store: {} }, places[engine]);
        await member.write();
        await member.waitFor('its data', (client) => fill(client, megabytes * 1e6, 'mixed', 'keys').then(() => true));
      }
      const [free, cloud] = [new Setting(confine, 'free'), new Setting(confine, 'cloud')];
      for (const [setting, store] of [
        [free, near],
        [cloud, far.env],
      ] as const) {
        for (let round = 0; round < (setting.limits === 'cloud' ? 1 : rounds); round++)
          for (const engine of engines)
            await measureRound(setting, { engine, store, wrap: setting.wrap }, places[engine], round);
        const how =
          setting.limits === 'cloud'
            ? `a cloud's volume, pods' memory, and a bucket ${DELAY_MS} ms away, once`
            : `no limits, medians of ${rounds}`;
        title(`${megabytes} MB with Zstd: ${how}`);
        row(''.padEnd(20), 'processor s', 'seconds', 'disk reads');
        for (const [name, costs] of [...setting.costs].sort()) {
          const of = (figure: keyof Cost) => median(costs.map((one) => one[figure]));
          row(name.padEnd(20), of('processor').toFixed(1), of('seconds').toFixed(1), of('reads'));
        }
      }
      return judgeAll(free, cloud, megabytes);
    }),
  );
}

function judgeAll(free: Setting, cloud: Setting, megabytes: number): Verdict[] {
  const ratios = (work: string, engine: EngineName, other: string, figure: keyof Cost = 'processor') =>
    free.costs
      .get(`${work}, ${engine}`)!
      .map((one, round) => one[figure] / free.costs.get(`${work}, ${other}`)![round]![figure]);
  return [
    ...(['save', 'restore'] as const).flatMap((work) =>
      (['Etcd', 'Embedded'] as const).flatMap((engine) => [
        judge(recover[work][engine].time, ratios(work, engine, 'by hand')),
        judge(
          recover[work][engine].reads,
          cloud.costs.get(`${work}, ${engine}`)!.map(({ reads }) => (1000 * reads) / megabytes),
        ),
      ]),
    ),
    judge(recover.join, ratios('join', 'Embedded', 'Etcd')),
    judge(recover.restart, ratios('restart', 'Embedded', 'Etcd', 'seconds')),
  ];
}

const measureRound = (setting: Setting, pods: Pods, place: MemberPlace, round: number): Promise<void> =>
  withFolder(async (folder) => {
    const { engine } = pods;
    const [key, saved] = [`--key=${prefix}${engine}${round}-00000000.snap`, join(folder, 'saved.db')];
    let checksum = '';
    // Files that another cgroup has cached would cost this one no read.
    if (setting.limits === 'cloud')
      await setting.run(
        'find',
        place.dataDir,
        '-type',
        'f',
        ...'-exec dd of={} oflag=nocache conv=notrunc,fdatasync count=0 ;'.split(' '),
      );
    {
      await using member = await startMember(pods, place, ['--snapshot-count=10', '--snapshot-catchup-entries=1']);
      const measure = (name: string, work: () => Promise<unknown>) => setting.measure(name, work, member.pid);
      await measure(`restart, ${engine}`, member.write);
      // Otherwise the snapshot that is due after the filling would count as part of the next work.
      if (engine === 'Embedded' && round === 0 && setting.limits === 'free')
        await member.waitFor('a snapshot', (client) => client.defragment().then(() => true));
      await measure(`save, ${engine}`, async () => {
        checksum = `--checksum=${(await runJob(pods, ['save', `--endpoints=${place.url}`, `--engine=${engine}`, key])).result.checksum}`;
        await runJob(pods, ['verify', '--note=Checksum', `--engine=${engine}`, key, checksum]);
      });
      if (engine === 'Etcd')
        await measure('save, by hand', async () => {
          await setting.run(await peerTool('etcdctl'), `--endpoints=${place.url}`, 'snapshot', 'save', saved);
          await setting.run('zstd', '--rm', saved);
        });
      if (setting.limits === 'free') await measure(`join, ${engine}`, () => addMember(pods, place));
    }
    if (engine === 'Etcd') await setting.measure('restore, by hand', () => restoreByHand(setting, pods, saved));
    await setting.measure(`restore, ${engine}`, () => restoreAndCompare(setting, pods, ['verify', key, checksum]));
  });

const addMember = (pods: Pods, leader: MemberPlace): Promise<void> =>
  withFolder(async (folder) => {
    const [place, client] = [await placeIn(folder), new EtcdClient({ endpoints: [leader.url], deadlineMs: 60_000 })];
    try {
      const { member } = await until('a learner is let in', () => client.memberAdd([place.peer], true));
      const { raftAppliedIndex } = await client.status();
      const flags = [
        '--name=n',
        `--initial-cluster=m=${leader.peer},n=${place.peer}`,
        '--initial-cluster-state=existing',
      ];
      {
        await using learner = await startMember(pods, place, flags);
        await learner.waitFor('its data', async (own) => (await own.status()).raftAppliedIndex >= raftAppliedIndex);
      }
      await client.memberRemove(member!.ID);
    } finally {
      client.close();
    }
  });

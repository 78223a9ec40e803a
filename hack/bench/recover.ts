/** Compares checked snapshots and restores with unchecked ones by hand, and the engines' new members and restarts. */

import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { until } from '../../test/setup/until.ts';
import type { EngineName } from './bare.ts';
import { withConfinements } from './confine.ts';
import { fill, fillWithSmallKeys } from './database.ts';
import { DELAY_MS, startFarStore } from './far-store.ts';
import { recover } from './figures.ts';
import { addUsersAndLeases, measureInPlace } from './in-place.ts';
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

export const recoverMeasures = ['snapshot', 'restore', 'in-place', 'join', 'restart'] as const;
type Work = (typeof recoverMeasures)[number];
export const recoverShapes = Object.keys(recover);

export interface RecoverOptions {
  readonly rounds: number;
  readonly engines: readonly EngineName[];
  /** Default: all. */
  readonly measures: ReadonlySet<string> | undefined;
  /** Default: all. */
  readonly shape: string | undefined;
  /** The number of small keys. The other shapes grow with it. */
  readonly keys: number;
}

/** So that a new member gets a snapshot. An embedded member would write all its data again for each ten entries. */
const shortLog = {
  Etcd: ['--snapshot-count=10', '--snapshot-catchup-entries=1'],
  Embedded: ['--snapshot-catchup-entries=1'],
} as const;

/** One shape of data, and what is measured with it. */
interface Run {
  readonly shape: string;
  readonly setting: Setting;
  readonly engines: readonly EngineName[];
  readonly works: readonly Work[];
  /** Undefined: small keys. */
  readonly megabytes: number | undefined;
}

export const benchRecover = (options: RecoverOptions): Promise<Verdict[]> =>
  withConfinements(async (confine) => {
    const { engines, measures, keys } = options;
    const verdicts: Verdict[] = [];
    for (const shape of options.shape ? [options.shape] : recoverShapes) {
      const works = recoverMeasures.filter((work) => work in recover[shape]! && (measures?.has(work) ?? true));
      if (works.length === 0) continue;
      const isCloud = shape === 'cloud';
      // On the cloud's volume, etcd's database must be larger than its memory.
      const megabytes = shape === 'small-keys' ? undefined : (keys * (isCloud ? 600 : 300)) / 400_000;
      const run = { shape, setting: new Setting(confine, isCloud ? 'cloud' : 'free'), engines, works, megabytes };
      const rounds = isCloud ? 1 : options.rounds;
      await measureShape(run, keys, rounds);
      const how = isCloud ? `a cloud's volume, pods' memory, and a bucket ${DELAY_MS} ms away` : 'no limits';
      title(`${megabytes ? `${megabytes} MB` : `${keys} small keys`} with Zstd, ${how}: medians of ${rounds}`);
      verdicts.push(...report(run));
    }
    return verdicts;
  });

const measureShape = (run: Run, keys: number, rounds: number): Promise<void> =>
  withFolder(async (folder) => {
    const { setting, engines, megabytes } = run;
    await using far = setting.limits === 'cloud' ? await startFarStore() : undefined;
    const store = far?.env ?? {
      ...storeIn(join(folder, 'store')),
      RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'c' }, compression: 'Zstd' }),
    };
    const places = new Map<EngineName, MemberPlace>();
    // The way by hand needs an etcd in any case.
    for (const engine of new Set(['Etcd', ...engines] as const)) {
      const place = await placeIn(join(folder, engine));
      places.set(engine, place);
      await using member = await startMember({ engine, store: {} }, place, shortLog[engine]);
      await member.write();
      await member.waitFor('its data', async (client) => {
        await (megabytes ? fill(client, megabytes * 1e6, 'mixed', 'keys') : fillWithSmallKeys(client, keys));
        await addUsersAndLeases(client);
        // Otherwise the snapshot that is due after the filling would count as part of the next work.
        if (engine === 'Embedded') await client.defragment();
        return true;
      });
    }
    for (let round = 0; round < rounds; round++)
      for (const [engine, place] of places)
        await measureRound(run, { engine, store, wrap: setting.wrap }, place, round);
  });

function report({ shape, setting: { costs, limits }, engines, works, megabytes }: Run): Verdict[] {
  const byHand = (work: Work) => costs.get(`${work === 'in-place' ? 'restore' : work}, by hand`)!;
  const print = (name: string, rounds: readonly Cost[], peer: readonly Cost[]) => {
    const of = (figure: keyof Cost) => median(rounds.map((one) => one[figure]));
    const ratio = median(rounds.map((one, round) => one.processor / peer[round]!.processor));
    row(name.padEnd(20), of('processor').toFixed(1), ratio.toFixed(2), of('seconds').toFixed(1), of('reads'));
  };
  row(''.padEnd(20), 'processor s', 'to by hand', 'seconds', 'disk reads');
  return works.flatMap((work) => {
    const peer = byHand(work);
    print(`${work}, by hand`, peer, peer);
    return engines.flatMap((engine) => {
      const [rounds, aim] = [costs.get(`${work}, ${engine}`), recover[shape]![work]![engine]];
      if (!rounds || !aim) return [];
      print(`${work}, ${engine}`, rounds, peer);
      const figure = work === 'restart' ? 'seconds' : 'processor';
      const of = (one: Cost, round: number) =>
        limits === 'cloud' ? (1000 * one.reads) / megabytes! : one[figure] / peer[round]![figure];
      return judge(aim, rounds.map(of));
    });
  });
}

const measureRound = ({ setting, engines, works }: Run, pods: Pods, place: MemberPlace, round: number): Promise<void> =>
  withFolder(async (folder) => {
    const { engine } = pods;
    const [key, saved] = [`${prefix}${engine}${round}-00000000.snap`, join(folder, 'saved.db')];
    const restores = works.includes('restore') || works.includes('in-place');
    const saves = restores || works.includes('snapshot');
    // An etcd starts and joins without our help.
    const whose = engine === 'Etcd' ? 'by hand' : engine;
    let checksum = '';
    if (setting.limits === 'cloud') await dropCache(setting, place.dataDir);
    {
      await using member = await startMember(pods, place, shortLog[engine]);
      const measure = (name: string, work: () => Promise<unknown>) => setting.measure(name, work, member.pid);
      await measure(`restart, ${whose}`, member.write);
      if (saves && engines.includes(engine))
        await measure(`snapshot, ${engine}`, async () => {
          const { result } = await runJob(pods, { verb: 'save', endpoints: [place.url], engine, key });
          checksum = result.checksum;
        });
      if (saves && engine === 'Etcd')
        await measure('snapshot, by hand', async () => {
          await setting.run(await peerTool('etcdctl'), `--endpoints=${place.url}`, 'snapshot', 'save', saved);
          await setting.run('zstd', '--rm', saved);
        });
      if (works.includes('join')) await measure(`join, ${whose}`, () => addMember(pods, place));
    }
    if (restores && engine === 'Etcd')
      await setting.measure('restore, by hand', () => restoreByHand(setting, pods, saved));
    if (!engines.includes(engine)) return;
    const verify = { verb: 'verify', key, checksum } as const;
    if (works.includes('restore'))
      await setting.measure(`restore, ${engine}`, () => restoreAndCompare(setting, pods, verify));
    if (works.includes('in-place')) {
      // Clients still write while this Job runs.
      const { result } = await runJob(pods, { ...verify, engine });
      await measureInPlace(setting, `in-place, ${engine}`, pods, place, result);
    }
  });

/** Files that another cgroup has cached would cost this one no read. */
const dropCache = (setting: Setting, folder: string) =>
  setting.run('find', folder, ...'-type f -exec dd of={} oflag=nocache conv=notrunc,fdatasync count=0 ;'.split(' '));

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

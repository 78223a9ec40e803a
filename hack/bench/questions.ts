/** What questions to `raftsman archive` cost, beside the last release. */
import { readdirSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { addEarlierCopies } from '../../test/archives/moments/many-snapshots.ts';
import { releasedProgram } from '../../test/member/released-program.ts';
import { released } from '../../test/setup/last-release.ts';
import { mainFile } from '../../test/setup/program.ts';
import { fill } from './database.ts';
import { questions } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { fillStore } from './object-history.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { processorMicroseconds } from './spent.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';
import { startMembers } from './undo-members.ts';

/** Ten a second. */
const CHANGES_OF_A_DAY = 864_000;
/** With their Secrets, about 9,000 pods. */
const PODS_BYTES = 32e6;
const DATABASE_BYTES = 280e6;

type Costs = Record<'time' | 'peak' | 'files', number[]>;
type Cost = Record<keyof Costs, number>;

export async function benchQuestions(rounds: number, etcdctl: string): Promise<readonly Verdict[]> {
  const programs = [mainFile, await releasedProgram()] as const;
  const folder = temporaryFolder('raftsman-bench-questions-');
  title(`raftsman archive get, beside ${released.version}: medians of ${rounds}`);
  row('', 'seconds', released.version, 'MiB', released.version, 'files, MB', released.version);
  async function compare(name: string, ...words: string[]): Promise<Costs> {
    const runs: (readonly [Cost, Cost])[] = [];
    for (let round = 0; round < rounds; round++)
      runs.push([await ask(programs[0], words), await ask(programs[1], words)] as const);
    const both = (figure: keyof Costs) => [0, 1].map((at) => median(runs.map((run) => run[at]![figure])).toFixed(2));
    row(name, ...both('time'), ...both('peak'), ...both('files'));
    const ratio = (figure: keyof Costs) => runs.map(([now, before]) => now[figure] / before[figure]);
    return { time: ratio('time'), files: ratio('files'), peak: runs.map(([now]) => now.peak) };
  }
  const { source, name } = await fillStore(folder, 'Etcd', await startMembers('Etcd'), CHANGES_OF_A_DAY);
  const members = await startMembers('Etcd');
  const [{ url }] = members.endpoints as [{ url: string }];
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  const save = async (file: string) => {
    await output(etcdctl, [`--endpoints=${url}`, 'snapshot', 'save', join(folder, file)], 600_000);
    return join(folder, file);
  };
  try {
    const day = await compare('behind a day', ...source, name, '--in', 'busy');
    const metadata = { name: 'kube-system' };
    const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata }));
    await client.put({ key: Buffer.from('/registry/namespaces/kube-system'), value });
    await fill(client, PODS_BYTES, 'mixed', 'keys');
    const pods = await save('pods.db');
    const yaml = await compare('pods as YAML', pods, 'pods', '-oyaml');
    const json = await compare('pods as JSON', pods, 'pods', '-ojson');
    await fill(client, DATABASE_BYTES, 'mixed');
    const live = await compare('from members', '--endpoints', url, '--engine=Etcd', 'ns/kube-system', '-oyaml');
    const file = await compare('from a .db', await save('large.db'), 'ns/kube-system', '-oyaml');
    return [
      judge(questions.dayTime, day.time),
      judge(questions.dayFiles, day.files),
      judge(questions.yamlTime, yaml.time),
      judge(questions.yamlMemory, yaml.peak),
      judge(questions.jsonMemory, json.peak),
      judge(questions.membersTime, live.time),
      judge(questions.fileTime, file.time),
      judge(questions.fileFiles, file.files),
      await benchManySnapshots(rounds),
    ];
  } finally {
    client.close();
    await members.close();
    removeFolder(folder);
  }
}

/** The cluster has one key, so that the choice among its snapshots is all that grows. */
async function benchManySnapshots(rounds: number): Promise<Verdict> {
  const folder = temporaryFolder('raftsman-bench-snapshots-');
  const members = await startMembers('Etcd');
  const [{ url }] = members.endpoints as [{ url: string }];
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  const manifest = join(folder, 'store.yaml');
  const store = ['--store', manifest, '--mount', folder];
  const spend = async (count: number) => {
    const before = processorMicroseconds(process.pid, 'children');
    await ask(mainFile, [...store, '--cluster', `bench/of-${count}`, '/key']);
    return (processorMicroseconds(process.pid, 'children') - before) / 1e6;
  };
  try {
    writeFileSync(manifest, 'kind: RaftSnapshotStore\nmetadata: {name: s}\nspec: {volume: {claimName: c}}\n');
    await client.put({ key: Buffer.from('/key') });
    for (const count of [200, 2_000]) {
      const key = `bench/of-${count}/a-00000000.snap`;
      await output(process.execPath, [mainFile, 'archive', 'save', '--endpoints', url, ...store, '--key', key], 60_000);
      addEarlierCopies(folder, key, count - 1);
    }
    const runs: [few: number, many: number][] = [];
    for (let round = 0; round < rounds; round++) runs.push([await spend(200), await spend(2_000)]);
    row('', 'processor, 200', '2,000');
    row('among snapshots', ...[0, 1].map((at) => median(runs.map((run) => run[at]!)).toFixed(2)));
    return judge(
      questions.manySnapshots,
      runs.map(([few, many]) => many / few),
    );
  } finally {
    client.close();
    await members.close();
    removeFolder(folder);
  }
}

async function ask(program: string, words: readonly string[]): Promise<Cost> {
  let files = 0;
  const onLook = (pid: number) => {
    files = Math.max(files, measureNameless(pid) / 1e6);
  };
  const [time, peak] = await watched(process.execPath, [program, 'archive', 'get', ...words], {
    isQuiet: true,
    onLook,
  });
  return { time, peak, files };
}

/** The bytes of the temporary files that a process has open. They have no names. */
function measureNameless(pid: number): number {
  try {
    const links = readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`);
    return links
      .filter((link) => readlinkSync(link).endsWith('(deleted)'))
      .reduce((sum, link) => sum + statSync(link).size, 0);
  } catch {
    // It has closed one meanwhile.
    return 0;
  }
}

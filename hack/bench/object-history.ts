/** Measures `archive log --diff` of one object among a million archived changes, beside the list of all of them. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { mainFile } from '../../test/setup/program.ts';
import { writeChangeObjects } from './archived-changes.ts';
import type { EngineName } from './bare.ts';
import { objectHistory } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';
import type { Members } from './undo-members.ts';

const CHANGES = 1_000_000;
const WITHIN_MS = 600_000;
const prefix = 'bench/theirs/';

export async function benchObjectHistory(
  rounds: number,
  engines: readonly EngineName[],
  startMembers: (engine: EngineName) => Promise<Members>,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(`raftsman archive log in ${CHANGES.toLocaleString('en')} archived changes: medians of ${rounds}`);
  row('', 'all, s', 'one object, s', 'ratio', 'its MiB');
  for (const engine of engines) {
    const folder = temporaryFolder('raftsman-bench-history-');
    try {
      const { source, name } = await fillStore(folder, engine, await startMembers(engine));
      const log = (...words: string[]) =>
        watched(process.execPath, [mainFile, 'archive', 'log', ...source, ...words], { isQuiet: true });
      const runs: Record<'all' | 'one' | 'ratio' | 'peak', number>[] = [];
      for (let round = 0; round < rounds; round++) {
        const [all] = await log();
        const [one, peak] = await log(name, '--in', 'busy', '--diff');
        runs.push({ all, one, ratio: one / all, peak });
      }
      const figures = (['all', 'one', 'ratio', 'peak'] as const).map((figure) => runs.map((run) => run[figure]));
      row(engine, ...figures.map((values) => median(values).toFixed(2)));
      verdicts.push(judge(objectHistory[engine].time, figures[2]!), judge(objectHistory[engine].memory, figures[3]!));
    } finally {
      removeFolder(folder);
    }
  }
  return verdicts;
}

export async function fillStore(folder: string, engine: EngineName, members: Members, count = CHANGES) {
  const [{ url }] = members.endpoints as [{ url: string }];
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  const manifest = join(folder, 'store.yaml');
  const store = ['--store', manifest, '--mount', folder];
  try {
    await writeFile(manifest, 'kind: RaftSnapshotStore\nmetadata: {name: s}\nspec: {volume: {claimName: c}}\n');
    await mkdir(join(folder, prefix), { recursive: true });
    const { header } = await client.put({
      key: Buffer.from('/registry/namespaces/kube-system'),
      value: Buffer.from('{}'),
    });
    const save = [mainFile, 'archive', 'save', '--endpoints', url, ...store, '--key', `${prefix}a-00000000.snap`];
    await output(process.execPath, save, WITHIN_MS);
    const { revision, clusterId } = header!;
    const time = Date.now();
    const base = { prefix, engine, clusterId: BigInt(clusterId).toString(16), revision, time };
    await writeChangeObjects(folder, base, { first: revision + 1, count, from: time });
    return { source: [...store, '--cluster', prefix.slice(0, -1)], name: `pod/web-${revision + 1}-7` };
  } finally {
    client.close();
    await members.close();
  }
}

/**
 * Measures `raftsman archive get` of one object and `usage` beside `archive verify`, and whether their memory and that
 * of `export` grow.
 */
import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { mainFile } from '../../test/setup/program.ts';
import type { EngineName } from './bare.ts';
import { fill } from './database.ts';
import { archiveGet } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';
import type { Members } from './undo-members.ts';

const withinMs = 600_000;

export async function benchArchiveGet(
  rounds: number,
  engines: readonly EngineName[],
  startMembers: (engine: EngineName) => Promise<Members>,
  megabytes = 1000,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(`raftsman archive get of one object, beside archive verify: medians of ${rounds}`);
  row('', 'MB', 'get, s', 'verify, s', 'ratio', 'get, MiB', 'export, s', 'export, MiB', 'usage, s', 'usage, MiB');
  for (const engine of engines) {
    const measure = async (size: number) => {
      const runs = await measureSize(await startMembers(engine), size * 1e6, rounds);
      const figures = (['get', 'verify', 'ratio', 'peak', 'exported', 'exportPeak', 'usage', 'usagePeak'] as const).map(
        (name) => median(runs.map((one) => one[name])),
      );
      row(engine, size, ...figures.map((figure) => figure.toFixed(2)));
      return runs;
    };
    const [small, large] = [await measure(megabytes / 4), await measure(megabytes)];
    const smallPeak = median(small.map(({ peak }) => peak));
    const smallExportPeak = median(small.map(({ exportPeak }) => exportPeak));
    const measureValues = async (size: number) => measureUsagePeak(await startMembers(engine), size * 1e6);
    const usageGrowth = (await measureValues(megabytes / 2)) / (await measureValues(megabytes / 8));
    verdicts.push(
      judge(
        archiveGet[engine].usageTime,
        large.map(({ usage, verify }) => usage / verify),
      ),
      judge(archiveGet[engine].usageMemory, [usageGrowth]),
      judge(
        archiveGet[engine].time,
        large.map(({ ratio }) => ratio),
      ),
      judge(
        archiveGet[engine].memory,
        large.map(({ peak }) => peak / smallPeak),
      ),
      judge(
        archiveGet[engine].exportMemory,
        large.map(({ exportPeak }) => exportPeak / smallExportPeak),
      ),
    );
  }
  return verdicts;
}

async function measureSize(members: Members, bytes: number, rounds: number) {
  const folder = temporaryFolder('raftsman-bench-get-');
  const run = (...words: string[]) => watched(process.execPath, [mainFile, 'archive', ...words]);
  try {
    const archive = join(folder, 'archive.tar.gz');
    const [{ url }] = members.endpoints as [{ url: string }];
    await fillKubernetes(url, bytes);
    await output(process.execPath, [mainFile, 'archive', 'save', '--endpoints', url, archive], withinMs);
    await members.close();
    const runs = [];
    for (let round = 0; round < rounds; round++) {
      const [verify] = await run('verify', archive);
      const [get, peak] = await run('get', archive, 'configmap/app', '--in', 'shop', '-o', 'yaml');
      const [exported, exportPeak] = await run('export', archive, '--force', '--to', join(folder, 'snapshot.db'));
      const [usage, usagePeak] = await run('usage', archive);
      runs.push({ get, verify, ratio: get / verify, peak, exported, exportPeak, usage, usagePeak });
    }
    return runs;
  } finally {
    await members.close();
    removeFolder(folder);
  }
}

/** With the same keys at each size, since `usage` keeps their names. */
async function measureUsagePeak(members: Members, bytes: number, keys = 2000): Promise<number> {
  const [{ url }] = members.endpoints as [{ url: string }];
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  try {
    const value = Buffer.alloc(Math.ceil(bytes / keys));
    for (let at = 0; at < keys; at++) await client.put({ key: Buffer.from(`/values/${at}`), value });
    return (await watched(process.execPath, [mainFile, 'archive', 'usage', '--endpoints', url]))[1];
  } finally {
    client.close();
    await members.close();
  }
}

async function fillKubernetes(url: string, bytes: number): Promise<void> {
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  const put = (path: string, kind: string, metadata: object) =>
    client.put({
      key: Buffer.from(`/registry/${path}`),
      value: Buffer.from(JSON.stringify({ apiVersion: 'v1', kind, metadata })),
    });
  try {
    await put('namespaces/kube-system', 'Namespace', { name: 'kube-system' });
    await fill(client, bytes, 'mixed');
    await put('configmaps/shop/app', 'ConfigMap', { name: 'app', namespace: 'shop' });
  } finally {
    client.close();
  }
}

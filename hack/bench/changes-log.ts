/**
 * Measures how soon `raftsman archive log` has listed 100,000 changes. After a mistake, this is the first thing that
 * people wait for.
 */
import { join } from 'node:path';
import { EtcdClient } from '../../src/etcd/client.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { mainFile } from '../../test/setup/program.ts';
import type { EngineName } from './bare.ts';
import { changesLog } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';
import type { Members } from './undo-members.ts';

const changes = 100_000;
const [keys, valueBytes, perTransaction] = [10_000, 300, 100];
const withinMs = 600_000;

export async function benchChangesLog(
  rounds: number,
  engines: readonly EngineName[],
  startMembers: (engine: EngineName) => Promise<Members>,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(`raftsman archive log lists ${changes.toLocaleString('en')} changes: seconds, medians of ${rounds}`);
  row('', 'seconds');
  for (const engine of engines) {
    const folder = temporaryFolder('raftsman-bench-log-');
    const members = await startMembers(engine);
    try {
      const archive = join(folder, 'archive.tar.gz');
      const [{ url }] = members.endpoints as [{ url: string }];
      await change(url);
      await output(process.execPath, [mainFile, 'archive', 'save', '--endpoints', url, archive], withinMs);
      await members.close();
      const seconds: number[] = [];
      for (let round = 0; round < rounds; round++)
        seconds.push((await watched(process.execPath, [mainFile, 'archive', 'log', archive]))[0]);
      verdicts.push(judge(changesLog[engine], seconds));
      row(engine, median(seconds).toFixed(2));
    } finally {
      await members.close();
      removeFolder(folder);
    }
  }
  return verdicts;
}

async function change(url: string): Promise<void> {
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  const value = Buffer.alloc(valueBytes, 'value ');
  try {
    for (let at = 0; at < changes; at += perTransaction) {
      const key = (n: number) => Buffer.from(`/registry/pods/shop/web-${(at + n) % keys}`);
      await client.txn({ success: Array.from({ length: perTransaction }, (_, n) => putOp({ key: key(n), value })) });
    }
  } finally {
    client.close();
  }
}

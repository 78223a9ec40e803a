/** Measures how soon a Job has put 100,000 keys back, and whether a client that writes meanwhile is refused. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EngineType } from '../../src/api/engine.ts';
import { formatRequest, type RequestOf } from '../../src/archives/contract/job-requests.ts';
import type { PutBackResult } from '../../src/archives/contract/job-result.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { putOp } from '../../src/etcd/requests.ts';
import { mainFile } from '../../test/setup/program.ts';
import type { EngineName } from './bare.ts';
import { putKeys } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';
import { type Members, startMembers } from './undo-members.ts';
import { writeMeanwhile } from './write-meanwhile.ts';

const [keys, valueBytes, perTransaction] = [100_000, 1024, 100];

export async function benchPutKeys(rounds: number, engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `A Job puts ${keys.toLocaleString('en')} keys of 1 KiB back, without the wait for its check: medians of ${rounds}`,
  );
  row('', 'seconds', 'peak MiB', 'refused', 'slowest ms');
  for (const engine of engines) {
    const found: Awaited<ReturnType<typeof measure>>[] = [];
    for (let round = 0; round < rounds; round++) {
      const folder = temporaryFolder('raftsman-bench-put-keys-');
      const members = await startMembers(engine);
      try {
        found.push(await measure(members, folder));
      } finally {
        await members.close();
        removeFolder(folder);
      }
    }
    const all = (figure: keyof (typeof found)[number]) => found.map((one) => one[figure]);
    verdicts.push(judge(putKeys[engine].seconds, all('seconds')), judge(putKeys[engine].refused, all('refused')));
    const rest = (['peak', 'refused', 'slowestMs'] as const).map((figure) => median(all(figure)).toFixed(0));
    row(engine, median(all('seconds')).toFixed(2), ...rest);
  }
  return verdicts;
}

async function measure({ engine, endpoints }: Members, folder: string) {
  const urls = endpoints.map(({ url }) => url);
  const client = new EtcdClient({ endpoints: urls, deadlineMs: 60_000 });
  try {
    const value = Buffer.alloc(valueBytes, 'value ');
    for (let at = 0; at < keys; at += perTransaction) {
      const put = (_: unknown, n: number) => putOp({ key: Buffer.from(`/shop/${at + n}`), value });
      await client.txn({ success: Array.from({ length: perTransaction }, put) });
    }
    const { header } = await client.deleteRange({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
    const message = join(folder, 'result.json');
    const runJob = async (acknowledge?: RequestOf<'put-back'>['acknowledge']) => {
      const request = formatRequest({
        verb: 'put-back',
        endpoints: urls,
        engine: engine.type as EngineType,
        moment: { kind: 'revision', revision: header!.revision - 1 },
        selection: { keys: { prefix: '/shop/' } },
        acknowledge,
      });
      const [seconds, peak] = await watched('sh', [
        ...['-c', 'exec env "$@" 2>"$0"', join(folder, 'log')],
        ...[`RAFTSMAN_TERMINATION_LOG=${message}`, 'RAFTSMAN_PROGRESS_PORT=0', 'RAFTSMAN_CHECK_AFTER_MS=0'],
        // The heap that Node takes under a Job's default limit of 512 MiB.
        ...[process.execPath, '--max-old-space-size=256', mainFile, 'job', ...request],
      ]);
      return { seconds, peak, ...(JSON.parse(readFileSync(message, 'utf8')) as PutBackResult).putBack };
    };
    const { acknowledge, base } = await runJob();
    const stop = new AbortController();
    const writing = writeMeanwhile(client, stop.signal, 5_000);
    const { seconds, peak, written } = await runJob({ plan: acknowledge, base }).finally(() => stop.abort());
    if (written?.count !== keys) throw new Error(`${written?.count} of ${keys} keys came back`);
    return { seconds, peak, ...(await writing) };
  } finally {
    client.close();
  }
}

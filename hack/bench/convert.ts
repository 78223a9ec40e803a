/**
 * Compares the conversion of a snapshot that etcdctl has saved with a restore of the same file by etcd's own tool and
 * `sha256sum`.
 */

import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { etcdTools } from '../kubernetes/go-build.ts';
import { makeSnapshot } from './database.ts';
import { convert, promises } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { peerVersion } from './peer.ts';
import { median, row, title } from './table.ts';
import { timed, watched } from './timed.ts';

const withinMs = 1_800_000;
/** The first size only serves to compare the memory: the start of the program is a large part of its time. */
const sizes = [200_000_000, 2_000_000_000] as const;

/** `raftsman`: the path of the command. */
export async function benchConvert(raftsman: string, rounds: number): Promise<readonly Verdict[]> {
  const tools = await etcdTools(peerVersion());
  const folder = temporaryFolder('raftsman-bench-convert-');
  const verdicts: Verdict[] = [];
  const memory: number[] = [];
  try {
    title('A snapshot of etcdctl becomes a verified archive: seconds, medians');
    row('MB', 'archive MB', 'convert', 'etcdutl', 'sha256sum', 'ratio', 'peak MiB');
    for (const size of sizes) {
      const database = join(folder, 'saved.db');
      await makeSnapshot(tools, size, database);
      const [restored, archive] = [join(folder, 'restored'), join(folder, 'archive.tar.gz')];
      const restore = ['snapshot', 'restore', database, `--data-dir=${restored}`];
      const taken: { ours: number; etcdutl: number; sum: number; peak: number; archive: number }[] = [];
      for (let round = 0; round < rounds; round++) {
        const ours = async () => {
          const [seconds, peak] = await watched(raftsman, ['archive', 'convert', database, archive]);
          const { size: bytes } = statSync(archive);
          rmSync(archive);
          return { ours: seconds, peak, archive: bytes };
        };
        const theirs = async () => {
          const seconds = await timed(() => output(tools.etcdutl, restore, withinMs));
          rmSync(restored, { recursive: true });
          return { etcdutl: seconds, sum: await timed(() => output('sha256sum', [database], withinMs)) };
        };
        // The disk may still be busy with the program before, so the order alternates.
        if (round % 2 === 0) taken.push({ ...(await ours()), ...(await theirs()) });
        else taken.push({ ...(await theirs()), ...(await ours()) });
      }
      const of = (figure: keyof (typeof taken)[number]) => median(taken.map((one) => one[figure]));
      const ratios = taken.map(({ ours, etcdutl: restoring, sum }) => ours / (restoring + sum));
      if (size !== sizes[0]) verdicts.push(judge(convert, ratios));
      memory.push(of('peak'));
      row(
        Math.round(statSync(database).size / 1e6),
        Math.round(of('archive') / 1e6),
        ...[of('ours'), of('etcdutl'), of('sum'), median(ratios)].map((figure) => figure.toFixed(2)),
        Math.round(of('peak')),
      );
      rmSync(database);
    }
    verdicts.push(judge(promises.convertingMemory, [memory.at(-1)! - memory[0]!]));
    return verdicts;
  } finally {
    removeFolder(folder);
  }
}

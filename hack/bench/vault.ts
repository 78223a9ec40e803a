/** Compares the Job that archives a large Vault with the command of Vault itself. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatRequest } from '../../src/archives/contract/job-requests.ts';
import { RealServer } from '../../test/engines/products/real-servers.ts';
import { productPrograms } from '../kubernetes/products.ts';
import { toStderr } from '../kubernetes/progress.ts';
import { promises, vault as toVault } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';
import { watched } from './timed.ts';

const [secrets, secretBytes] = [2_000, 500_000];

/** `raftsman`: the path of the command. */
export async function benchVault(raftsman: string, rounds: number): Promise<readonly Verdict[]> {
  const program = join(await productPrograms(toStderr()), 'vault');
  const folder = temporaryFolder('raftsman-bench-vault-');
  try {
    await using vault = await RealServer.begun('Vault');
    const value = randomBytes(secretBytes / 2).toString('hex');
    const writers = Array.from({ length: 4 }, async (_, first) => {
      for (let n = first; n < secrets; n += 4) await vault.put(`item-${n}`, value);
    });
    await Promise.all(writers);
    const [file, store] = [join(folder, 'own.snap'), join(folder, 'store')];
    writeFileSync(join(folder, 'token'), vault.token);
    const env = [
      `VAULT_TOKEN=${vault.token}`,
      'RAFTSMAN_STORE={"volume":{"claimName":"claim"}}',
      `RAFTSMAN_STORE_MOUNT=${store}`,
      `RAFTSMAN_TERMINATION_LOG=${join(folder, 'result')}`,
      'RAFTSMAN_PROGRESS_PORT=0',
    ];
    const theirs = () =>
      watched('env', [...env, program, 'operator', 'raft', 'snapshot', 'save', `-address=${vault.url}`, file]);
    const save = formatRequest({
      verb: 'save',
      engine: 'Vault',
      endpoints: [vault.url],
      credentialsDirs: [folder],
      key: 'ns/c/n.snap',
    });
    const ours = () => watched('env', [...env, raftsman, 'job', ...save]);
    const taken: { readonly ours: number; readonly theirs: number; readonly peak: number }[] = [];
    for (let round = 0; round < rounds; round++) {
      rmSync(store, { recursive: true, force: true });
      mkdirSync(store);
      // The disk may still be busy with the program before, so the order alternates.
      const first = round % 2 === 0 ? await theirs() : undefined;
      const [seconds, peak] = await ours();
      taken.push({ ours: seconds, peak, theirs: (first ?? (await theirs()))[0] });
    }
    const of = (figure: keyof (typeof taken)[number]) => median(taken.map((one) => one[figure]));
    const ratios = taken.map((one) => one.ours / one.theirs);
    title('A Job saves and verifies a Vault, beside vault operator raft snapshot save: seconds, medians');
    row('MB', 'Job', 'vault', 'ratio', 'peak MiB');
    const seconds = [of('ours'), of('theirs'), median(ratios)].map((figure) => figure.toFixed(2));
    row(Math.round(statSync(file).size / 1e6), ...seconds, Math.round(of('peak')));
    const peaks = taken.map(({ peak }) => peak);
    return [judge(toVault, ratios), judge(promises.vaultMemory, peaks)];
  } finally {
    removeFolder(folder);
  }
}

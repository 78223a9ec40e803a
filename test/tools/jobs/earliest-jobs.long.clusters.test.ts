/**
 * Jobs of Raftsman 0.1.0 and 0.2.0 know only the engine's own format, and do not ask for it. One may still run after an upgrade.
 * @needs history tar
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { writeData } from '../../e2e/data.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { programAt } from '../../member/first-release.ts';
import { newFolder } from '../../setup/folder.ts';

let member: Single;
beforeAll(async () => {
  member = await startSingle();
  await writeData(member, 'early', 30);
});
afterAll(() => member?.close());

test.each([
  ['0.1.0', 'd2f7ab2'],
  ['0.2.0', '4b578f91'],
])('a Job of %s fails, and stores nothing', async (_, commit) => {
  const store = newFolder();
  const outcome = join(newFolder(), 'termination');
  const env = {
    RAFTSMAN_STORE: '{"volume":{"claimName":"claim"}}',
    RAFTSMAN_STORE_MOUNT: store,
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_TERMINATION_LOG: outcome,
  };
  const save = ['job', 'save', '--key=c/a.snap', '--engine=Embedded', `--endpoints=${member.url}`];
  const job = promisify(execFile)(process.execPath, [await programAt(commit), ...save], { env });
  await expect(job).rejects.toThrow();
  expect(readFileSync(outcome, 'utf8')).toContain('is no member of an embedded cluster');
  expect(readdirSync(store, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())).toEqual([]);
});

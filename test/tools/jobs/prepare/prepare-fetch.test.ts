/**
 * The init container of an embedded member whose cluster gets the data of an archive, when that archive is not there.
 */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { embeddedProfile } from '../../../../src/engines/embedded/embedded-profile.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { newFolder } from '../../../setup/folder.ts';

const message = join(newFolder(), 'termination');
const store = { RAFTSMAN_STORE: '{"volume":{"claimName":"claim"}}', RAFTSMAN_STORE_MOUNT: newFolder() };
let disk: string;
beforeEach(() => {
  disk = newFolder();
  for (const folder of ['member/wal', 'before-1/wal']) mkdirSync(join(disk, folder), { recursive: true });
});

function fetch(env: Record<string, string>): Promise<number> {
  const given = {
    POD_NAME: 'c-1',
    RAFTSMAN_LINEAGE: JSON.stringify({ number: 3, origin: { archive: { key: 'gone.tar.gz' } } }),
    RAFTSMAN_TERMINATION_LOG: message,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const flags = ['--key=gone.tar.gz', `--output=${disk}/restore.tar.gz`, `--if-older=${disk}`, '--engine=Embedded'];
  return runJob(['fetch', ...flags], { ...given, ...env }, { stdout: () => {}, stderr: () => {} });
}

test.each([
  ['the archive is gone', store, 'gone.tar.gz'],
  ['it has no store', {}, 'RAFTSMAN_STORE'],
])(
  'if %s, it ends as a lost member does, and lets the member join once the operator has added it',
  async (_, env, cause) => {
    expect(await fetch({ ...env, RAFTSMAN_JOINING: 'c-11' })).toBe(1);
    const crash = embeddedProfile.crash(readFileSync(message, 'utf8'));
    expect(crash).toEqual({ verdict: 'lost', text: expect.stringContaining(cause) });
    expect(await fetch({ ...env, RAFTSMAN_JOINING: 'c-0,c-1' })).toBe(0);
    expect(readdirSync(disk)).toEqual(['before-1', 'member']);
  },
);

test('it makes room for the archive first', async () => {
  await fetch({ ...store, RAFTSMAN_KEEP_ASIDE: '{"below":2,"keep":[]}' });
  expect(readdirSync(disk)).toEqual(['member']);
});

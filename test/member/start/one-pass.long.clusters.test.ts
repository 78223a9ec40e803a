/** Kubernetes starts a killed member again without its init container, so nothing is fetched anew. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { until } from '../../setup/until.ts';
import { sources, stopForRestore } from './replaced-member.ts';

const NODE_OPTIONS = `--import=${join(import.meta.dirname, 'killed-at-write.ts')}`;

test.each(sources)('a member that is killed at any write of a restore from %s ends with its data', async (source) => {
  await using restore = await stopForRestore(source);
  const { member } = restore;
  let kills = 0;
  for (; ; kills++) {
    await restore.reset();
    restore.start({ NODE_OPTIONS, KILL_AT: `${kills + 1}` });
    await until('the member to end or serve', () => !member.isRunning || restore.answers());
    if (member.isRunning) break;
    expect(await member.ended()).toBeNull();
    restore.start();
    await restore.expectRestored();
  }
  expect(kills).toBeGreaterThan(20);
});

import { expect, test } from '@jest/globals';
import { adviseOnLoss } from '../../../../src/tools/plugin/history/loss-advice.ts';
import { clusterOf } from '../../../operator/resources/objects.ts';

/** The commands for a drop whose deletion is compacted. */
async function advise(keysBefore: number, lastBeforeGap?: number, prefix = ''): Promise<string[]> {
  const commands: string[] = [];
  const session = {
    flags: {},
    ref: (name: string) => ({ namespace: 'default', name }),
    screen: { tell: (_: string, ...more: string[]) => commands.push(...more) },
  };
  await adviseOnLoss(session as never, {
    cluster: clusterOf(),
    whole: { history: { oldest: 90, newest: 90, *changes() {} } } as never,
    deletions: { prefix, from: 91, to: 90 },
    drop: { snapshotName: 'full', revision: 10, keysBefore, keysAfter: 0, isHeld: true, lastBeforeGap } as never,
  });
  return commands.flatMap((command) => /restore c -n default (.*)/.exec(command)?.[1] ?? []);
}

test.each<[number, number | undefined, string, string]>([
  [1000, undefined, '', 'snapshot full --prefix=/'],
  [1000, 50, '', 'revision 50 --prefix=/'],
  [800_000, undefined, '', 'snapshot full'],
  [800_000, 50, '', 'revision 50'],
  [800_000, 50, '/shop/', 'revision 50 --prefix=/shop/'],
])('%i compacted keys, a gap after %s, and the prefix "%s": restore %s', async (keys, gap, prefix, words) => {
  expect(await advise(keys, gap, prefix)).toEqual([words]);
});

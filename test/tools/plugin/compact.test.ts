import { expect, test } from '@jest/globals';
import type { PluginCommand } from '../../../src/tools/plugin/flags/plugin-flags.ts';
import { compact } from '../../../src/tools/plugin/runs.ts';
import { Failure, type Session } from '../../../src/tools/plugin/session.ts';
import { clusterOf, condition, now } from '../../operator/resources/objects.ts';

function run(disarmed?: boolean): Promise<void> {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const status = { disarmed, conditions, completionTime: now.toISOString() };
  const session = {
    now: 0,
    flags: {},
    cluster: async () => clusterOf('c'),
    client: { create: async (_: unknown, manifest: object) => ({ ...manifest, status }) },
    screen: { print() {}, columns: 100 },
  };
  return compact(session as unknown as Session, { words: ['c'], flags: {} } as unknown as PluginCommand);
}

test('compact fails only if the cluster still refuses writes, and then leads to the cure in status', async () => {
  await run();
  await run(true);
  const failure = await run(false).catch((error) => error);
  expect(failure).toBeInstanceOf(Failure);
  expect(JSON.stringify([failure, failure.message])).toContain('kubectl raftsman status c -n default');
});

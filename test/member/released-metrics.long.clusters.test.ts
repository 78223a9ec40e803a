/** @needs history */
import { expect, test } from '@jest/globals';
import { mainFile } from '../setup/program.ts';
import { bytes, programIn, TestCluster } from './members.ts';
import { releasedProgram } from './released-program.ts';

/** Which handles, requests and collections a process has had differs from run to run. */
const varying = /^nodejs_(active_\w+|gc_\w+)\{/;

async function listSeries(program: string): Promise<string[]> {
  const cluster = await TestCluster.create(1);
  try {
    const member = cluster.members[0]!;
    member.program = programIn(program);
    await cluster.start();
    await member.client.put({ key: bytes('k'), value: bytes('v') });
    const text = await (await fetch(`${member.clientUrl}/metrics`)).text();
    return text
      .split('\n')
      .filter((line) => line !== '' && !varying.test(line))
      .map((line) => (line.startsWith('#') ? line : line.replace(/ \S+$/, '').replace(/(version|id)="[^"]*"/g, '$1')))
      .sort();
  } finally {
    await cluster.end();
  }
}

test('a member serves the metrics of the last release, with their types and labels', async () => {
  const before = await listSeries(await releasedProgram());
  expect(before).toContain('process_resident_memory_bytes');
  expect(await listSeries(mainFile)).toEqual(before);
});

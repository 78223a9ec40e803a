/** Types every command of the tutorial, and compares the data. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { until } from '../setup/until.ts';
import { differences, readData, writeData } from './data.ts';
import { anywhere } from './namespace.ts';
import { commandsOf, pageOf, type Reader, recipe } from './pages.ts';
import { onCluster } from './target.ts';

const page = pageOf('docs/start/tutorial.md');

export async function followTutorial(reader: Reader): Promise<void> {
  const kubectl = anywhere().in('tutorial');
  const untyped = new Set([...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block));
  const step = (heading: string) => {
    const blocks = commandsOf(page, heading);
    for (const block of blocks) untyped.delete(block);
    return blocks;
  };
  // Each block gets a new shell, so it needs again what the earlier ones have exported.
  const [exported] = /export .*\n/.exec(recipe('copy-plugin'))!;
  const type = (block: string) => reader.type(`HOME=$PWD\n${exported}${block}`);
  try {
    await type(step('1. Install')[0]!);
    await type(recipe('copy-plugin'));
    expect(await type(step('2. Create a cluster')[0]!)).toContain('Needs you: No backup');
    const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'tutorial', 300));
    // A busy machine can cost a cluster its leader at any moment. A reader would then repeat a write.
    await until('the first keys', () => type(step('3. Connect')[0]!));
    expect(await type(step('4. Schedule snapshots')[0]!)).toMatch(/^demo-minutely-\S+ +(complete|verified) /m);

    const [, look] = step('5. Delete by mistake');
    await until('the mistake', () => type(recipe('tutorial-mistake')));
    const damaged = await onCluster(kubectl, 'demo', readData);
    const expected = new Map(written.expected).set('/orders/1', Buffer.from('paid').toString('hex'));
    expect(differences(expected, damaged.items)).toEqual([]);
    const shop = { '/shop/apples': '3', '/shop/pears': '5', '/shop/plums': '8' };
    const changes = await type(look!);
    for (const key of Object.keys(shop)) expect(changes).toMatch(new RegExp(` delete +${key}$`, 'm'));

    // The plugin asks only in a terminal.
    const [undo, read] = step('6. Undo');
    writeFileSync(join(reader.folder, 'undo.sh'), undo!);
    const asked = await type(`printf 'y\\n' | script -qec 'bash -eu undo.sh' /dev/null`);
    expect(asked).toMatch(/members'\s+old\s+revisions.*\[y\/N\]/s);
    expect(await type(read!)).toBe(/^```text\n(.*?)^```/ms.exec(page)![1]);
    for (const [key, value] of Object.entries(shop)) expected.set(key, Buffer.from(value).toString('hex'));
    const restored = await onCluster(kubectl, 'demo', readData);
    expect(differences(expected, restored.items)).toEqual([]);
    // One transaction: a restore of the whole cluster would raise the revision by a billion.
    expect(restored.revision).toBe(damaged.revision + 1);

    untyped.delete(recipe('tutorial-clean-up'));
    await type(recipe('tutorial-clean-up'));
    expect(await kubectl.list('raftclusters')).toEqual([]);
    expect([...untyped]).toEqual([]);
  } finally {
    reader.leave();
    await kubectl.run(['delete', 'namespace', kubectl.namespace, '--ignore-not-found', '--wait=false']);
  }
}

/** Types the README's commands that come after the install, and compares the restored data. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { until } from '../setup/until.ts';
import { watchArchiving } from './archiving.ts';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { commandsOf, manifestOn, pageOf, type Reader, recipe } from './pages.ts';
import { onCluster } from './target.ts';

export async function followReadme(reader: Reader, kubectl: Kubectl): Promise<void> {
  await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
  expect(commandsOf(pageOf('README.md'), 'Install it')).toEqual([recipe('install-on-kind'), recipe('quick-start')]);
  writeFileSync(join(reader.folder, 'demo.yaml'), manifestOn('README.md'));
  const type = (block: string) => reader.type(`HOME=$PWD\nPATH=~/.local/bin:$PATH\n${block}`);
  await type(recipe('copy-plugin'));
  const [create, put, restore] = recipe('quick-start').split(/^(.* etcdctl put .*\n)sleep .*\n/m);
  await type(create!);
  // A busy machine can cost a cluster its leader at any moment. A reader would then repeat the write.
  await until('the first key', () => type(put!));
  const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'readme', 300));
  // In place of the page's fixed wait, which a busy machine can exceed.
  const pod = await watchArchiving(kubectl, 'demo');
  await pod.untilStored(written.revision).finally(pod.close);
  expect(await type(restore!)).toContain(/^## Install it\n.*?^```text\n(.*?)^```/ms.exec(pageOf('README.md'))![1]);
  await type('kubectl raftsman snapshot demo-restored --store backups');
  await type("kubectl wait raftclusters --all --for=jsonpath='{.status.health.state}'=Healthy --timeout=3m");
  const listed = await type('kubectl get raftclusters');
  for (const name of ['demo', 'demo-restored'])
    expect(listed).toMatch(new RegExp(`^${name} +True +3/3 .*Healthy`, 'm'));
  const expected = new Map(written.expected).set('/shop/apples', Buffer.from('3').toString('hex'));
  const restored = await onCluster(kubectl, 'demo-restored', readData);
  expect(differences(expected, restored.items)).toEqual([]);
}

/** Types the README's commands that come after the install, and compares the restored data. */
import { expect } from '@jest/globals';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { commandsOf, pageOf, type Reader } from './pages.ts';
import { onCluster } from './target.ts';

export async function followReadme(reader: Reader, kubectl: Kubectl): Promise<void> {
  await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
  const [, story, ...more] = commandsOf(pageOf('README.md'), 'Install it');
  expect(more).toEqual([]);
  const [created, rest] = story!.split(/^(?=kubectl apply -f examples\/store)/m);
  await reader.type(created!);
  const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'readme', 300));
  const said = await reader.type(rest!);
  for (const name of ['demo', 'demo-restored']) expect(said).toMatch(new RegExp(`^${name} +True +3/3 `, 'm'));
  const restored = await onCluster(kubectl, 'demo-restored', readData);
  expect(differences(written.expected, restored.items)).toEqual([]);
}

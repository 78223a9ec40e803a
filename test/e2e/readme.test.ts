/** Follows the README on a Kubernetes without Raftsman. The commands are unchanged. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { nameImages, registry } from './anew.ts';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { kubeconfig, localName, newNamespace, removeNamespace } from './namespace.ts';
import { withoutRaftsman } from './operator.ts';
import { commandsOf, pageOf, Reader, withoutDocker } from './pages.ts';
import { onCluster } from './target.ts';

let kubectl: Kubectl;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-readme');
  await Promise.all([withoutRaftsman(), nameImages(localName())]);
});

afterAll(() => removeNamespace(kubectl));

test('the README leads from a clone to a cluster, a backup and a restored cluster with the same data', async () => {
  const reader = await Reader.of(kubeconfig(), { REGISTRY: registry });
  try {
    await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
    const [install, story, ...more] = commandsOf(pageOf('README.md'), 'Install it');
    expect(more).toEqual([]);
    await reader.type(withoutDocker(install!));
    const [created, rest] = story!.split(/^(?=kubectl apply -f examples\/store)/m);
    await reader.type(created!);
    const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'readme', 300));
    const said = await reader.type(rest!);
    for (const name of ['demo', 'demo-restored']) expect(said).toMatch(new RegExp(`^${name} +True +3/3 `, 'm'));
    const restored = await onCluster(kubectl, 'demo-restored', readData);
    expect(differences(written.expected, restored.items)).toEqual([]);
  } finally {
    reader.leave();
  }
}, 900_000);

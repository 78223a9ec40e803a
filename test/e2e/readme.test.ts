/** Follows the README on a Kubernetes without Raftsman, with the chart of the work tree. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { nameImages, registry } from './anew.ts';
import type { Kubectl } from './kubectl.ts';
import { kubeconfig, localName, newNamespace, removeNamespace } from './namespace.ts';
import { withoutRaftsman } from './operator.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { followReadme } from './readme.ts';

let kubectl: Kubectl;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-readme');
  await Promise.all([withoutRaftsman(), nameImages(localName())]);
});

afterAll(() => removeNamespace(kubectl));

test('the README leads from a clone to a cluster, a backup and a restored cluster with the same data', async () => {
  const reader = await Reader.of(kubeconfig(), { REGISTRY: registry });
  try {
    await reader.type(withoutBuild(recipe('install-from-readme')));
    await followReadme(reader, kubectl);
  } finally {
    reader.leave();
  }
});

test("the example in Helm's notes gives a ready cluster when it is pasted", async () => {
  const reader = await Reader.of(kubeconfig());
  await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
  const notes = await reader.type('helm get notes raftsman --namespace raftsman-system');
  const [pasted] = /^ *kubectl apply .*?\n\n/ms.exec(notes)!;
  expect(await reader.type(pasted)).toContain('first condition met');
});

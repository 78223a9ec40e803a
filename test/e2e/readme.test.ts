/**
 * Follows the README with the chart of the work tree, on three nodes without Raftsman whose volumes attach to one node
 * at a time. The namespace has a company's rules for pods.
 */
import { beforeAll, expect, test } from '@jest/globals';
import { nameImages } from './anew.ts';
import type { Kubectl } from './kubectl.ts';
import { kubeconfig, localName, newNamespace } from './namespace.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { followReadme } from './readme.ts';
import { nodesOfMembers, threeNodes } from './three-nodes.ts';

let kubectl: Kubectl;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-readme');
  const rules = {
    ResourceQuota: { hard: { 'limits.cpu': '16', 'limits.memory': '8Gi' } },
    LimitRange: {
      limits: [
        {
          type: 'Container',
          min: { cpu: '50m', memory: '64Mi' },
          max: { cpu: '2', memory: '1Gi' },
          default: { cpu: '1', memory: '512Mi' },
          defaultRequest: { cpu: '100m', memory: '128Mi' },
        },
      ],
    },
  };
  for (const [kind, spec] of Object.entries(rules))
    await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'company' }, spec }));
  await nameImages(localName());
});

test('the README leads from a clone to a cluster, a backup and a restored cluster with the same data', async () => {
  const reader = await Reader.of(kubeconfig());
  try {
    await reader.type(withoutBuild(recipe('install-on-kind')));
    await followReadme(reader, kubectl);
    for (const cluster of ['demo', 'demo-restored']) expect(await nodesOfMembers(kubectl, cluster)).toEqual(threeNodes);
    const classes = (await kubectl.list('persistentvolumeclaims')).map(({ spec }) => spec?.['storageClassName']);
    expect(new Set(classes)).toEqual(new Set(['attached']));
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

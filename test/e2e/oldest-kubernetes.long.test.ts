/**
 * Follows the README on a whole node of the oldest Kubernetes that it names.
 * @needs go root debian conda
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Cluster } from '../../hack/kubernetes/cluster.ts';
import { oldestKubernetes, readyKubernetes } from '../../hack/kubernetes/parts.ts';
import { newKubernetes } from './anew.ts';
import { Kubectl } from './kubectl.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { followReadme } from './readme.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await newKubernetes({ release: oldestKubernetes });
});

afterAll(() => cluster?.stop());

test(`on Kubernetes ${oldestKubernetes}, the README leads to a restored cluster with the same data`, async () => {
  const { kubeconfig, programs } = cluster;
  const kubectl = new Kubectl({ kubectl: await programs.path('kubectl'), kubeconfig, namespace: 'default' });
  const version = `v${readyKubernetes[oldestKubernetes]}`;
  expect(JSON.parse(await kubectl.run(['get', '--raw=/version'])).gitVersion).toContain(version);
  expect(await kubectl.run(['get', 'nodes', '--output=jsonpath={..nodeInfo.kubeletVersion}'])).toContain(version);
  await kubectl.run(['label', 'namespace', 'default', 'pod-security.kubernetes.io/enforce=restricted']);

  const reader = await Reader.of(kubeconfig);
  try {
    await reader.type(withoutBuild(recipe('install-on-kind')));
    await followReadme(reader, kubectl);
  } finally {
    reader.leave();
  }
});

/** Follows the README on a node whose pods and Services have only IPv6. */
import { isIPv6 } from 'node:net';
import { expect, test } from '@jest/globals';
import { nameImages } from './anew.ts';
import { lacksServerTime, recordJobPods } from './job-pods.ts';
import { kubeconfig, localName, newNamespace } from './namespace.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { followReadme } from './readme.ts';

test('with only IPv6, the README leads to a restored cluster with the same data', async () => {
  const kubectl = await newNamespace('e2e-ipv6');
  await nameImages(localName());
  const reader = await Reader.of(kubeconfig());
  const jobPods = await recordJobPods(kubectl);
  try {
    await reader.type(withoutBuild(recipe('install-on-kind')));
    await followReadme(reader, kubectl);
    expect(jobPods.list().map(({ verb }) => verb)).toContain('save');
    expect(jobPods.list().filter((pod) => pod.hasFailed || lacksServerTime(pod))).toEqual([]);
  } finally {
    jobPods.stop();
    reader.leave();
  }

  const output = '--output=jsonpath={..podIPs[*].ip} {..hostIPs[*].ip} {..clusterIPs[*]}';
  const addresses = (await kubectl.run(['get', 'pods,services', '--all-namespaces', output])).split(' ');
  expect(addresses.filter((one) => one !== 'None' && !isIPv6(one))).toEqual([]);
});

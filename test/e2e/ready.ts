/**
 * Runs before each end-to-end test file. It waits for the node that `setup.ts` starts, installs the operator, and reads
 * its log afterwards.
 */
import { basename } from 'node:path';
import { afterAll, beforeAll, expect } from '@jest/globals';
import { nothingWasRefused, withOperator } from './operator.ts';
import { findNode, type Layout, startOwnNode } from './setup.ts';

/** They begin with a Kubernetes without Raftsman. */
const installByThemselves = [
  'ipv6.long.test.ts',
  'network-policies.long.test.ts',
  'oldest-kubernetes.long.test.ts',
  'readme.test.ts',
  'release.long.test.ts',
  'same-cluster.long.test.ts',
  'three-nodes.long.test.ts',
  'upgrade.test.ts',
  'upgrade-restores.long.test.ts',
  'upgrade-skipping.long.test.ts',
  'company.long.test.ts',
  'velero.long.test.ts',
];

/** They need another network or more nodes, or leave firewall rules or programs that would disturb the next file. */
const ownNodes: Readonly<Record<string, Layout>> = {
  'ipv6.long.test.ts': { isIPv4: false },
  'kubelet-alone.long.test.ts': {},
  'network-policies.long.test.ts': {},
  'readme.test.ts': { hasThreeNodes: true },
  'three-nodes.long.test.ts': { hasThreeNodes: true },
  'velero.long.test.ts': {},
};

const file = basename(expect.getState().testPath!);
// These make their own Kubernetes, with kubeadm.
if (!file.startsWith('kubeadm')) {
  const removeNode = await (ownNodes[file] ? startOwnNode(ownNodes[file]) : findNode());
  if (!installByThemselves.includes(file)) beforeAll(withOperator);
  afterAll(nothingWasRefused);
  if (removeNode) afterAll(removeNode);
}

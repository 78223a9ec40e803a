/**
 * What the kubelet repairs without the operator: a frozen Job for changes, and members that crash while kube-apiserver
 * is away.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { running } from '../../hack/kubernetes/further-nodes.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { patienceMs, until } from '../setup/until.ts';
import { findFollowPod, policyWithChanges, untilArchived } from './archiving.ts';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster, processesOf, signalProcesses } from './live-cluster.ts';
import { example, localName, newNamespace } from './namespace.ts';

/**
 * After this time, the kubelet of these tests has dropped what no volume keeps in its cache. Others take up to six
 * minutes.
 */
const FORGETS_MS = 130_000;

let kubectl: Kubectl;
let clusters: LiveCluster[] = [];
let formedAt: number;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-kubelet-alone');
  await kubectl.apply(example('store-volume.yaml'));
  await kubectl.run(['create', 'secret', 'generic', 'own', '--from-literal=zone=a']);
  const podTemplate = { env: [{ name: 'ZONE', valueFrom: { secretKeyRef: { name: 'own', key: 'zone' } } }] };
  clusters = await Promise.all(
    ['Embedded', 'Etcd'].map(async (type) => {
      const name = type.toLowerCase();
      const spec = { replicas: 1, engine: { type }, storage: { size: '1Gi' }, podTemplate };
      await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name }, spec }));
      const cluster = await LiveCluster.of(kubectl, name);
      await cluster.calm(1);
      return cluster;
    }),
  );
  formedAt = performance.now();
}, 2 * patienceMs);

afterAll(() => Promise.all(clusters.map((cluster) => cluster.close())));

const targetOf = async (cluster: LiveCluster) => ({ url: (await cluster.urls())[0]!, ...cluster.connection() });

async function countRestarts(pod: string): Promise<number> {
  return Number(await kubectl.run(['get', 'pod', pod, '-o', 'jsonpath={.status.containerStatuses[0].restartCount}']));
}

test('a Job for changes that runs only now and then stays, and a frozen one is restarted and archives what it has missed', async () => {
  await kubectl.apply(policyWithChanges('embedded', 2));
  await untilArchived(kubectl, 'embedded');
  const { name, processes } = await findFollowPod(kubectl, 'embedded');
  // Together the stalls are longer than the probe's patience.
  for (let stalls = 0; stalls < 3; stalls++) {
    signalProcesses(processes, 'SIGSTOP');
    await delay(55_000);
    signalProcesses(processes, 'SIGCONT');
    await delay(1_000);
  }
  signalProcesses(processes, 'SIGSTOP');
  expect(await countRestarts(name)).toBe(0);

  const { revision } = await writeData(await targetOf(clusters[0]!), 'frozen', 10);
  await until('a restart', async () => (await countRestarts(name)) === 1, { everyMs: 2_000, withinMs: 180_000 });
  await untilArchived(
    kubectl,
    'embedded',
    ({ archivedRevision = 0, gaps = 0 }) => archivedRevision >= revision && gaps === 0,
  );
}, 600_000);

/** Only that of this file's own Kubernetes. */
function findApiServer(): number[] {
  const own = readlinkSync(`/proc/${running(localName()).sandbox.pid}/ns/pid`);
  const isIt = (pid: string) => {
    try {
      const [program] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      return program!.endsWith('/kube-apiserver') && readlinkSync(`/proc/${pid}/ns/pid`) === own;
    } catch {
      return false;
    }
  };
  return readdirSync('/proc').filter(isIt).map(Number);
}

const parentOf = (pid: number) => Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);

test('members of both engines that crash while kube-apiserver does not answer come back with their data', async () => {
  const members = await Promise.all(
    clusters.map(async (cluster) => {
      const target = await targetOf(cluster);
      const { expected } = await writeData(target, 'alone', 10);
      return { target, expected, uid: (await cluster.pods())[0]!.metadata.uid };
    }),
  );
  await delay(Math.max(0, formedAt + FORGETS_MS - performance.now()));
  const apiServer = findApiServer();
  expect(apiServer).toHaveLength(1);
  signalProcesses(apiServer, 'SIGSTOP');
  try {
    const killed = members.flatMap(({ uid }) => processesOf(uid));
    signalProcesses(killed, 'SIGKILL');
    for (const { target, expected, uid } of members) {
      await until('a new process', () => processesOf(uid).some((pid) => !killed.includes(pid)), { withinMs: 90_000 });
      const { items } = await until('its data', () => readData(target));
      expect(
        differences(
          expected,
          items.filter(({ key }) => expected.has(key)),
        ),
      ).toEqual([]);
    }
  } finally {
    // nsenter stops when its child does.
    signalProcesses([...apiServer, ...apiServer.map(parentOf)], 'SIGCONT');
  }
  for (const cluster of clusters) await cluster.calm(1);
});

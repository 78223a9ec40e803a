/**
 * cert-manager's own controllers give the example a new CA, while clients write to a cluster of each engine.
 * @needs go root
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { type EngineType, engineTypes } from '../../src/api/engine.ts';
import { patientClient } from '../etcd/client.ts';
import { until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace, root } from './namespace.ts';
import { Writers } from './writers.ts';

const CHANGE_MS = 600_000;
let kubectl: Kubectl;
let controllers: ChildProcess;
let crds: string;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-cert-manager');
  const cwd = join(root, 'hack/kubernetes/build-cert-manager');
  const module = await run('go', ['mod', 'download', '-json', 'github.com/cert-manager/cert-manager'], { cwd });
  crds = `--filename=${JSON.parse(module).Dir}/deploy/crds`;
  await kubectl.run(['apply', '--server-side', crds]);
  await kubectl.run(['wait', '--for=condition=Established', crds]);
  controllers = spawn(await tool('cert-manager'), [kubeconfig(), kubectl.namespace], { stdio: 'ignore' });
});

afterAll(async () => {
  controllers?.kill('SIGKILL');
  await removeNamespace(kubectl);
  await kubectl.run(['delete', crds]);
});

/** As `cmctl renew`. */
async function renew(name: string): Promise<void> {
  const value = {
    type: 'Issuing',
    status: 'True',
    reason: 'ManuallyTriggered',
    lastTransitionTime: new Date().toISOString(),
  };
  const patch = JSON.stringify([{ op: 'add', path: '/status/conditions/-', value }]);
  await kubectl.run(['patch', 'certificate', name, '--subresource=status', '--type=json', '-p', patch]);
  await kubectl.run(['wait', `certificate/${name}`, '--for=jsonpath={.status.revision}=2', '--timeout=120s']);
}

async function create(type: EngineType): Promise<LiveCluster> {
  const name = type.toLowerCase();
  const changes = {
    'Policy: Never': 'Policy: Always',
    'name: secured\nspec:': `name: ${name}\nspec:\n  engine: {type: ${type}}`,
  };
  await kubectl.apply(example('cluster-tls-cert-manager.yaml', changes));
  await ready(kubectl, name);
  return LiveCluster.of(kubectl, name);
}

async function readKeys(url: string, connection: ReturnType<LiveCluster['connection']>): Promise<Set<string>> {
  const client = patientClient({ endpoints: [url], deadlineMs: 10_000, ...connection });
  const { kvs } = await client.range({ key: Buffer.of(0), rangeEnd: Buffer.of(0) }).finally(() => client.close());
  return new Set(kvs.map(({ value }) => Buffer.from(value).toString()));
}

async function comeThrough(cluster: LiveCluster): Promise<void> {
  const writers = new Writers(cluster);
  const written = (since = Date.now()) =>
    until('a write', () => writers.acknowledged.some(({ sentAt }) => sentAt > since));
  try {
    await written();
    const old = cluster.connection().tls!;
    await renew(`${cluster.name}-server-tls`);
    await until('clients have the new CA', () => String(cluster.connection().tls!.ca) !== String(old.ca));
    if (cluster.name === 'etcd') {
      await cluster.untilCondition('CertificatesReady', { message: /change to certificates of the new CA/ }, CHANGE_MS);
      await written();
      await kubectl.in('raftsman-system').run(['delete', 'pod', '--selector=app.kubernetes.io/component=operator']);
      await cluster.until(
        'to mount no copy',
        CHANGE_MS,
        async () => !JSON.stringify(await cluster.pods()).includes('carried'),
      );
    }
    const readAll = async () => Promise.all((await cluster.urls()).map((url) => readKeys(url, cluster.connection())));
    await until('all members accept the new certificates', readAll, { withinMs: CHANGE_MS });
    await cluster.calm(3, CHANGE_MS);
    await written();
    await writers.end();
    for (const keys of await readAll()) expect(writers.acknowledged.filter(({ key }) => !keys.has(key))).toEqual([]);
    for (const url of await cluster.urls())
      await expect(readKeys(url, { tls: { ...old, ca: cluster.connection().tls!.ca } })).rejects.toThrow();
    // That would be the restart that does not wait for a majority.
    expect(await kubectl.run(['get', 'events'])).not.toContain('trusts only earlier CAs');
  } finally {
    await writers.end();
    await cluster.close();
  }
}

test('one certificate of a new CA takes the whole cluster there. No write is lost, and the old CA is refused', async () => {
  const clusters: LiveCluster[] = [];
  for (const type of engineTypes) clusters.push(await create(type));
  await renew('raft-ca');
  await Promise.all(clusters.map(comeThrough));
}, 1_200_000);

/**
 * A restarted operator finds its clusters as it has left them. With a thousand, one needless write each would load
 * Kubernetes.
 */
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { standInApi } from '../../../hack/bench/stand-in-api.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { configMaps } from '../../../src/kube/kinds.ts';
import { needsApply } from '../../../src/kube/needs-apply.ts';
import { until } from '../../setup/until.ts';
import { kinds, type Plane, plane, small } from '../resources/plane.ts';

/** Longer than the operator takes to ask each member again. */
const QUIET_MS = 4_000;

let server: Plane;
beforeAll(async () => {
  server = await plane('restarted-operator');
});
afterAll(async () => {
  await server?.stop();
});

async function untilQuiet(client: KubeClient): Promise<void> {
  let [requests, since] = [-1, 0];
  await until('the operator sends no more requests', () => {
    if (client.requests !== requests) [requests, since] = [client.requests, performance.now()];
    return performance.now() - since > QUIET_MS;
  });
}

test('it writes nothing for clusters at rest', () =>
  server.on('rest', async (ground) => {
    const { operatorClient: client } = ground;
    const specs = { plain: {}, secured: { tls: {} }, etcd: { engine: { type: 'Etcd', version: versions.etcd } } };
    for (const [name, spec] of Object.entries(specs))
      await ground.create(kinds.cluster, name, { ...small, replicas: 1, ...spec });
    for (const name of Object.keys(specs)) await ground.condition(kinds.cluster, name, 'Ready', { status: 'True' });
    await untilQuiet(client);
    await ground.stopOperator();

    const spies = (['create', 'replace', 'apply', 'patch', 'delete'] as const).map((verb) => jest.spyOn(client, verb));
    const listWrites = () => spies.flatMap(({ mock }) => mock.calls.map((call) => JSON.stringify(call)));
    await ground.startOperator();
    await untilQuiet(client);
    expect(listWrites()).toEqual([]);

    // So it was at work, and its writes are seen.
    await ground.client.delete(configMaps, { namespace: ground.namespace, name: 'plain-config' });
    await until(() => listWrites().some((call) => call.includes('plain-config')));
  }));

test("the benchmark's API server records an apply as the real one does", async () => {
  const [namespace, standIn] = [await server.namespace('apply'), await standInApi()];
  const withAnnotations = (annotations: Record<string, string>) =>
    ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name: 'c', annotations } }) as const;
  const wanted = withAnnotations({ stays: '1' });
  try {
    for (const { client } of [server, standIn]) {
      const { uid } = (await client.apply(configMaps, withAnnotations({ stays: '1', goes: '2' }))).metadata;
      const live = await client.apply(configMaps, { ...wanted, metadata: { ...wanted.metadata, uid } });
      expect([live.metadata.annotations, needsApply(wanted, live)]).toEqual([{ stays: '1' }, false]);
    }
  } finally {
    await standIn.close();
  }
});

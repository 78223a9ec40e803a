/**
 * Pods that differ from their template: a real LimitRange gives them a limit, and a real webhook a first container and
 * a mirror.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { type Pod, pods } from '../../../src/kube/kinds.ts';
import { clientOf, put } from '../resources/data.ts';
import { kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
let webhook: Server;

function create(group: string, kind: string, metadata: { name: string; namespace?: string }, rest: object) {
  const type = { group, version: 'v1', kind, plural: `${kind.toLowerCase()}s`, namespaced: 'namespace' in metadata };
  return server.client.create(type, { apiVersion: group ? `${group}/v1` : 'v1', kind, metadata, ...rest });
}

beforeAll(async () => {
  server = await plane('admitted', { alone: true });
  // The API server has a network namespace of its own. This is our end of the link to it.
  const { hostname, port } = server.connection.server;
  const link = connect(Number(port), hostname);
  await once(link, 'connect');
  const address = link.localAddress!;
  link.destroy();
  const authority = newAuthority('webhook');
  const { certificate: cert, key } = issue(authority, { commonName: 'webhook', hosts: [address] });
  webhook = createServer({ cert, key }, async (incoming, answer) => {
    const { request, ...review } = (await json(incoming)) as { request: { uid: string; object: Pod } };
    const { image, securityContext } = request.object.spec.containers![0] as {
      image: string;
      securityContext?: object;
    };
    const proxy = { name: 'proxy', image: 'proxy:1', securityContext, resources: { limits: { memory: '8Mi' } } };
    const patch = [
      { op: 'replace', path: '/spec/containers/0/image', value: `mirror.test/${image}` },
      { op: 'add', path: '/spec/containers/0', value: proxy },
    ];
    const response = { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) };
    answer.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }));
  }).listen(0, address);
  await once(webhook, 'listening');
  const clientConfig = {
    url: `https://${address}:${(webhook.address() as AddressInfo).port}`,
    caBundle: btoa(authority.certificate),
  };
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
  await create(
    'admissionregistration.k8s.io',
    'MutatingWebhookConfiguration',
    { name: 'company' },
    {
      webhooks: [
        { name: 'pods.company.test', clientConfig, rules, sideEffects: 'None', admissionReviewVersions: ['v1'] },
      ],
    },
  );
});
afterAll(async () => {
  await server?.stop();
  webhook?.close();
});

const single = { ...small, replicas: 1, storage: { size: '10Gi' } };

test.concurrent('members that outgrow the limit of a LimitRange get a warning', () =>
  server.on('limited', async (ground) => {
    const limits = [{ type: 'Container', default: { memory: '256Mi' } }];
    await create('', 'LimitRange', { name: 'usual', namespace: ground.namespace }, { spec: { limits } });
    await ground.create(kinds.cluster, 'c', { ...single, engine: { type: 'Etcd', version: versions.etcd } });
    await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const client = clientOf(ground, 'c', 1);
    // The log takes twice the size of these values in memory.
    for (let at = 0; at < 150; at++) await put(client, `key-${at}`, 'x'.repeat(1e6));
    client.close();
    const { status } = await ground.condition(kinds.cluster, 'c', 'Undersized', { reason: 'MemoryLow' }, 180_000);
    expect(findCondition(status?.conditions, 'Undersized')?.message).toContain(
      'is not set, but members run with 256Mi',
    );
  }));

test.concurrent('with a rewritten image, a change of settings waits for no snapshot', () =>
  server.on('mirrored', async (ground) => {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', single);
    const { status } = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 'broken', schedule: '0 0 29 2 *' });
    expect(status?.image).toBe('mirror.test/raftsman:test');
    await client.patch(
      kinds.cluster,
      { namespace, name: 'c' },
      { spec: { podTemplate: { resources: { limits: { memory: '1Gi' } } } } },
    );
    await ground.until(pods, 'c-0', (pod) => pod?.spec.containers?.[1]?.resources?.limits?.['memory'] === '1Gi');
    expect((await client.listAll(kinds.snapshot, { namespace })).items).toEqual([]);
  }));

/** What a real garbage collector cannot be made to do. The twins in test/e2e meet the real one. */
import { expect, test } from '@jest/globals';
import { parseObjectKey } from '../../../../src/archives/kubernetes/object-keys.ts';
import type { LiveKeys } from '../../../../src/engines/live-keys.ts';
import { CollectorMemory, listReferences } from '../../../../src/tools/put-back/objects/collector-memory.ts';
import { PastObjects } from '../../../../src/tools/put-back/objects/past-objects.ts';
import { kubernetes, store } from './stored-facts.ts';

const web = store('deployments/shop/web');
const format = (kind: string, namespace: string, name: string, uid = 'u') =>
  JSON.stringify({ apiVersion: 'v1', kind, metadata: { name, namespace, uid } });

test('workloads, custom resources and known owners are proven, under each version that names them', () => {
  const [widget, parent] = [store('shop.test/widgets/shop/a'), store('configmaps/shop/parent')];
  const ownerReferences = [widget, parent].map(({ kind, name, uid }) => ({ apiVersion: 'v2', kind, name, uid }));
  const all = [web, widget, parent, store('configmaps/shop/child', { metadata: { ownerReferences } })];
  const references = listReferences(new PastObjects([...all, store('jobs/shop/stays')]), new Set(all));
  expect(references.map(({ owner }) => `${owner.name} ${owner.apiVersion}`).sort()).toEqual([
    'a v1',
    'a v2',
    'parent v2',
    'web v1',
  ]);
});

test("OpenShift's workloads are proven too", () => {
  const config = { ...web, ...parseObjectKey('/kubernetes.io/', '/openshift.io/deploymentconfigs/shop/web') };
  expect(listReferences(new PastObjects([config]), new Set([config]))).toMatchObject([{ object: config }]);
});

test.each([
  { when: 'the collector forgets', keeps: [web.uid], remembered: [], probes: 3 },
  { when: 'the collector never forgets', keeps: [], remembered: [web], probes: 5 },
  { when: 'no collector runs', remembered: [web], probes: 1 },
  { when: 'Roles are encrypted', role: 'k8s:enc:aescbc:v1:one:x', remembered: [web], probes: 0 },
])('an owner is safe only with proof, and no probe stays: $when', async ({ keeps, role, ...expected }) => {
  const values = new Map([
    [web.key, format('Deployment', 'shop', 'web', web.uid)],
    ['/registry/roles/kube-system/a', role ?? format('Role', 'kube-system', 'a')],
  ]);
  let probes = 0;
  const live = {
    async *read(range: { key?: string; prefix?: string }) {
      for (const [key, value] of values)
        if (key.startsWith(range.key ?? range.prefix!)) yield { key, value: Buffer.from(value), modRevision: 1 };
    },
    async change([{ key, value }]: [{ key: string; value?: Buffer }]) {
      values.delete(key);
      if (value) {
        probes++;
        const probe = JSON.parse(value.toString());
        const { metadata } = probe;
        if (keeps)
          metadata.ownerReferences = metadata.ownerReferences.filter(({ uid }: typeof web) =>
            keeps.some((one) => one === uid),
          );
        if (metadata.ownerReferences.length > 0) values.set(key, JSON.stringify(probe));
      }
      return { found: [{ isWritten: true }] };
    },
  } as unknown as LiveKeys;
  const collector = new CollectorMemory(live, kubernetes, async () => {});
  const remembered = await collector.refresh(listReferences(new PastObjects([web]), new Set([web])));
  expect({ remembered, probes, keys: values.size }).toEqual({
    remembered: expected.remembered,
    probes: expected.probes,
    keys: 2,
  });
});

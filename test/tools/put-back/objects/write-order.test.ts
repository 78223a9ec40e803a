import { expect, test } from '@jest/globals';
import type { ObjectFacts } from '../../../../src/tools/put-back/objects/object-facts.ts';
import { PastObjects } from '../../../../src/tools/put-back/objects/past-objects.ts';
import { orderWrites } from '../../../../src/tools/put-back/objects/write-order.ts';
import { defineWidgets, encrypt, formatName, store } from './stored-facts.ts';

/** A line for each wave: its pause, and its families. `existing` is not written. */
function order(objects: readonly ObjectFacts[], existing: readonly ObjectFacts[] = []): string[] {
  const past = new PastObjects([...objects, ...existing]);
  return orderWrites(past, new Set(past.all.filter((one) => objects.includes(one)))).map(
    ({ pauseMs, families }) => `${pauseMs} ${families.map((family) => family.map(formatName).join(' > ')).join(', ')}`,
  );
}

const widget = store('shop.test/widgets/shop/db');
const set = store('statefulsets/shop/db', { owners: [widget] });
const revision = store('controllerrevisions/shop/db-1', { owners: [set] });

test('a whole namespace: CRDs, claims, accounts, settings, owners, deeper levels, unreadable values, the Namespace, webhooks', () => {
  const account = store('serviceaccounts/shop/ci');
  expect(
    order([
      store('apiregistration.k8s.io/apiservices/v1.shop.test'),
      store('validatingwebhookconfigurations/shop'),
      store('namespaces/shop'),
      encrypt('secrets/shop/sealed'),
      store('configmaps/shop/deepest', { owners: [revision] }),
      revision,
      set,
      store('services/specs/shop/db', { owners: [widget] }),
      store('secrets/shop/password', { owners: [widget] }),
      widget,
      store('deployments/shop/web'),
      store('configmaps/shop/app'),
      store('secrets/shop/pull'),
      store('secrets/shop/token', { owners: [account] }),
      account,
      store('persistentvolumeclaims/shop/data-db-0', { owners: [set] }),
      store('persistentvolumes/disk'),
      defineWidgets(),
    ]),
  ).toEqual([
    '0 CustomResourceDefinition/widgets.shop.test',
    '2000 PersistentVolume/disk',
    '0 PersistentVolumeClaim/data-db-0',
    '0 ServiceAccount/ci > Secret/token',
    '0 ConfigMap/app, Secret/pull',
    '0 Deployment/web, Widget/db > Secret/password > Service/db > StatefulSet/db',
    '1000 ControllerRevision/db-1',
    '1000 ConfigMap/deepest',
    '0 Secret/sealed',
    '1000 Namespace/shop',
    '0 APIService/v1.shop.test, ValidatingWebhookConfiguration/shop',
  ]);
});

const [one, other] = [store('deployments/shop/one'), store('deployments/shop/other')];

// biome-ignore format: a table
test.each<[string, ObjectFacts[], ObjectFacts[], string[]]>([
  ['a single object needs no pause', [store('namespaces/shop')], [], ['0 Namespace/shop']],
  ['an owner that exists is not waited for', [set, revision], [widget], ['0 StatefulSet/db > ControllerRevision/db-1']],
  ['an object follows both of its owners', [one, other, store('secrets/shop/a', { owners: [one, other] })], [], ['0 Deployment/one, Deployment/other', '1000 Secret/a']],
  ['an object follows its encrypted owner', [encrypt('secrets/shop/a'), store('configmaps/shop/b', { owners: [encrypt('secrets/shop/a')] })], [], ['0 Secret/a', '1000 ConfigMap/b']],
  ['a CRD follows its owner, and its objects follow it', [widget, { ...defineWidgets(), owners: [{ kind: 'ClusterRole', name: 'a', uid: 'clusterroles/a' }] }, store('clusterroles/a')], [], ['0 ClusterRole/a', '1000 CustomResourceDefinition/widgets.shop.test', '2000 Widget/db']],
  ['an object that owns itself is written', [store('deployments/shop/one', { owners: [one] })], [], ['0 Deployment/one']],
  ['a circle of owners is written', [store('deployments/shop/one', { owners: [other] }), store('deployments/shop/other', { owners: [one] })], [], ['0 Deployment/one', '1000 Deployment/other']],
])('%s', (_title, objects, existing, waves) => {
  expect(order(objects, existing)).toEqual(waves);
});

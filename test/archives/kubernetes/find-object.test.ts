import { expect, test } from '@jest/globals';
import { findObject } from '../../../src/archives/kubernetes/find-object.ts';
import type { DigestedRecord } from '../../../src/archives/state/digest/digest-file.ts';
import type { OnChange } from '../../../src/archives/state/state-history.ts';

const spec = { group: 'shop.test', names: { kind: 'Widget', plural: 'widgets', shortNames: ['wd'] } };
const crd = Buffer.from(
  JSON.stringify({ apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: {}, spec }),
);
const paths = [
  'namespaces/kube-system',
  'namespaces/roles',
  'configmaps/namespaces/kube-system',
  'deployments/shop/web',
  'deployments/roles/web',
  'services/specs/shop/web',
  'serving.knative.dev/services/shop/web',
  'shop.test/widgets/shop/web',
  'apiextensions.k8s.io/customresourcedefinitions/widgets.shop.test',
];
const historyOf = (...prefixes: string[]) => ({
  *changes(onChange: OnChange) {
    for (const key of prefixes.flatMap((prefix) => paths.map((path) => Buffer.from(prefix + path))))
      yield onChange(key, { keyAt: 0, keyEnd: key.length } as DigestedRecord, 1, false, () => crd);
  },
});

test.each([
  ['deployments/shop/web', ['Deployment/web', 'deploy/web', 'deployments.apps/web', 'deployments.v1.apps/web']],
  ['services/specs/shop/web', ['service/web', 'svc/web']],
  ['shop.test/widgets/shop/web', ['widget/web', 'wd/web', 'widgets.shop.test/web']],
  ['namespaces/roles', ['ns/roles', 'roles']],
])('%s is found by each name that kubectl takes', async (path, names) => {
  for (const typed of names)
    expect(await findObject(historyOf('/registry/'), typed, { namespace: 'shop' })).toHaveProperty(
      'key',
      `/registry/${path}`,
    );
});

test.each([
  [[], 'deploy/web', {}, 'hold no Kubernetes'],
  [['/a/', '/b/'], 'deploy/web', {}, 'Set --etcd-prefix to one of: /a/, /b/'],
  [['/a/', '/b/'], 'deploy/web', { etcdPrefix: 'a' }, 'Name the namespace with --in'],
  [['/a/'], 'deploy/wep', { namespace: 'shop' }, 'Did you mean deployment/web in shop?'],
])('below %j, %s with %j is refused with advice', async (prefixes, typed, options, message) => {
  await expect(findObject(historyOf(...prefixes), typed, options)).rejects.toThrow(message);
});

import { expect, test } from '@jest/globals';
import { notFound } from '../../../../src/operator/resources/words/not-found.ts';
import { clusterOf } from '../objects.ts';

const shop = { namespace: 'shop' };

test.each<[string, readonly [name: string, namespace: string][], string]>([
  ['demo', [['demo', 'prod']], 'RaftCluster "demo" does not exist in namespace "shop"'],
  ['dmeo', [['demo', 'shop']], 'RaftCluster "dmeo" does not exist in namespace "shop" (did you mean "demo"?)'],
  ['demo', [['billing', 'shop']], 'RaftCluster "demo" does not exist in namespace "shop"'],
])(
  'a missing object is looked up in one namespace only, and so are similar names: %s beside %j',
  (name, there, said) => {
    const others = there.map(([other, namespace]) => clusterOf(other, {}, undefined, { namespace }));
    expect(notFound('RaftCluster', { ...shop, name }, others)).toBe(said);
  },
);

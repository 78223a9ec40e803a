/** What `restore --from-namespace` orders. No operator runs. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { restore } from '../../../../src/tools/plugin/restore/restore.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { Place, small } from '../../../operator/web-ui/world.ts';
import { start } from '../typing.ts';

let server: Plane;
let production: Place;
let staging: Place;
const resources = { requests: { memory: '1Gi' } };
const users = { enabled: true };
const flags = { 'max-txn-ops': '512', 'auto-compaction-retention': '1h' };
const engine = { type: 'Etcd', quotaBytes: 2 ** 32, flags, etcd: { users } };

beforeAll(async () => {
  server = await plane('plugin-clone');
  [production, staging] = await Promise.all([Place.in(server, 'clone-from'), Place.in(server, 'clone-into')]);
  const podTemplate = { resources, serviceAccountName: 'production' };
  await production.put(kinds.cluster, 'demo', { storage: { size: '7Gi' }, engine, podTemplate });
  await staging.put(kinds.cluster, 'demo', small);
  for (const place of [production, staging]) await place.put(kinds.store, 's', { volume: { claimName: 's' } });
});
afterAll(() => server?.stop());

const type = async (words: string, from = production.namespace, place = staging) =>
  start(place, restore, `restore demo ${words} --from-namespace ${from}`).ended;
const specOf = async (words: string, from?: string) => parse((await type(`${words} --dry-run`, from)).printed).spec;

test('a new cluster is like the source, and not like the local cluster of its name', async () => {
  const { source, target } = await specOf('last snapshot --into copy');
  expect(source.newest).toMatchObject({ namespace: production.namespace, clusterName: 'demo', storeName: 's' });
  expect(target.newCluster.spec).toMatchObject({ storage: { size: '7Gi' }, engine: { type: 'Etcd' } });
  expect(target.newCluster.spec.podTemplate).toEqual({ resources });
});

test.each([
  ['another namespace', () => staging],
  ['its own namespace', () => production],
])('another engine keeps the quota, the users and the shared flags of a cluster in %s', async (_, place) => {
  const words = 'newest backup --store s --into copy --engine embedded --dry-run';
  const { printed, told } = await type(words, production.namespace, place());
  const manifest = parse(printed);
  const copy = manifest.spec.target.newCluster.spec.engine;
  expect(copy).toMatchObject({ type: 'Embedded', quotaBytes: 2 ** 32, embedded: { users } });
  expect(copy.flags).toEqual({ 'max-txn-ops': '512' });
  expect(told).toContain('engine.flags.auto-compaction-retention');
  await server.client.apply(kinds.restore, manifest, { dryRun: true });
});

test('a source that is not in this Kubernetes needs a size', async () => {
  await expect(type('last moment --into copy', 'far')).rejects.toThrow(/far\/demo does not exist here.*--size/);
  expect((await specOf('last moment --into copy --size 2Gi', 'far')).target.newCluster.spec).toEqual({
    storage: { size: '2Gi' },
  });
});

test('a moment comes from the store, unless the namespace is the own one', async () => {
  const moment = { clusterName: 'demo', revision: 5 };
  expect((await specOf('revision 5', 'far')).source).toEqual({
    moment: { ...moment, storeName: 's', namespace: 'far' },
  });
  expect((await specOf('revision 5', staging.namespace)).source).toEqual({ moment });
});

test.each([
  ['undo', 'far', 'no snapshot or undo'],
  ['snapshot nightly', 'far', 'no snapshot or undo'],
  ['last moment', 'far/demo', 'use the name of a namespace'],
  ['last moment --into staging/demo', 'far', '-n staging --into demo --from-namespace'],
])('refuses %s from %s', (words, from, message) => expect(type(words, from)).rejects.toThrow(message));

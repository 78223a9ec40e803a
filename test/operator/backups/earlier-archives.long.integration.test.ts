/** Archives that a store had before this Kubernetes cluster knew it, with a real API server and real Jobs. */
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { factsText } from '../../../src/archives/stores/archive-facts.ts';
import { DAY_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { until } from '../../setup/until.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('earlier-archives');
});
afterAll(() => server?.stop());

/** One archive a day in the folder `right`. Resolves to a function that counts them. */
async function fill(on: Ground, days: number, spec: object = {}): Promise<() => number> {
  await createClaim(on, 'v');
  const folder = `${on.node.disk('v')}/right/${on.namespace}/c`;
  mkdirSync(folder, { recursive: true });
  for (let day = 1; day <= days; day++) {
    const id = hash('sha256', String(day));
    const name = `${folder}/p-${Math.floor((Date.now() - day * DAY_MS) / MINUTE_MS)}-${id.slice(0, 8)}`;
    writeFileSync(`${name}.snap`, 'data');
    writeFileSync(`${name}.json`, factsText({ sizeBytes: 4, revision: 9000 - day, keys: 5, clusterId: 'cafe' }));
  }
  await on.create(kinds.store, 's', { volume: { claimName: 'v', path: 'right' }, ...spec });
  await on.until(kinds.store, 's', (one) => one?.status?.earlierArchives === 'Returned');
  return () => readdirSync(folder).filter((name) => name.endsWith('.snap')).length;
}

const countRecords = async ({ client, namespace }: Ground) =>
  (await client.listAll(kinds.snapshot, { namespace })).items.length;
const waitForRecords = (on: Ground, count: number) =>
  until(`${count} records`, async () => (await countRecords(on)) === count);
const patchStore = ({ client, namespace }: Ground, patch: Record<string, object>) =>
  client.patch(kinds.store, { namespace, name: 's' }, patch);
const keepTwo = (on: Ground) =>
  on.create(kinds.policy, 'p', { clusterName: 'c', storeName: 's', schedule: '@daily', retention: { last: 2 } });

test('all archives of a year get their records, although one Job cannot report that many', () =>
  server.on('year', async (on) => {
    await fill(on, 365);
    expect(await countRecords(on)).toBe(365);
  }));

test('archives that retention has left are counted, and Owned deletes them once the old cluster has been silent', () =>
  server.on('left', async (on) => {
    const countArchives = await fill(on, 4);
    await keepTwo(on);
    await waitForRecords(on, 2);
    await patchStore(on, { metadata: { annotations: { 'raftsman.dev/check': '1' } } });
    await on.until(kinds.store, 's', (one) => one?.status?.unrecorded?.[0]?.earlier === 2);
    await patchStore(on, { spec: { earlierArchives: 'Owned' } });
    await on.until(kinds.policy, 'p', (one) => one?.status?.retention?.snapshots === 4);
    expect(countArchives()).toBe(4);
    await on.stopOperator();
    on.clock.aheadMs = 3 * DAY_MS;
    await on.startOperator();
    await waitForRecords(on, 2);
    expect(countArchives()).toBe(2);
  }));

test('a corrected place is searched, but its archives are owned only when a user asks again', () =>
  server.on('typo', async (on) => {
    const countArchives = await fill(on, 3, { volume: { claimName: 'v', path: 'wrong' }, earlierArchives: 'Owned' });
    await patchStore(on, { spec: { volume: { path: 'right' } } });
    await waitForRecords(on, 3);
    on.clock.aheadMs = 3 * DAY_MS;
    await keepTwo(on);
    await waitForRecords(on, 2);
    expect(countArchives()).toBe(3);
    await patchStore(on, { metadata: { annotations: { 'raftsman.dev/find-archives': '1' } } });
    await until(() => countArchives() === 2);
  }));

/**
 * A second cluster with production's files. Two namespaces whose folders are copied to each other stand in for two
 * Kubernetes clusters.
 * @needs root conda history
 */
import { cpSync, readdirSync, statSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { until } from '../../setup/until.ts';
import { archiving, createCluster, waitForReason, write } from '../changes/archiving.ts';
import { everythingOf } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

let server: Plane;
let production: Ground;
beforeAll(async () => {
  server = await plane('rehearsal');
  production = await server.ground('production');
  await Promise.all([volumeStore(production), createCluster(production, 'c')]);
  await production.create(kinds.policy, 'p', policy);
  await waitForReason(production, 'p', 'Archiving');
  await write(production, 'c', 'real');
  await until(() => describeFiles(production).some((one) => /0002-from-\S+\.log /.test(one)));
  await takeSnapshot(production, 'first');
});
afterAll(async () => {
  await production?.stop();
  await server?.stop();
});

const policy = { ...archiving, clusterName: 'c', retention: { last: 1 } };
const listKeys = async (on: Ground) => Object.keys(await everythingOf(on, 'c-0'));

async function takeSnapshot(on: Ground, name: string): Promise<void> {
  await on.create(kinds.snapshot, name, { clusterName: 'c', storeName: 'archives' });
  await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
}

/** With the times of folders, which show a file that was written and deleted again. */
function describeFiles({ node }: Ground): string[] {
  const folder = node.disk('archives');
  return ['.', ...readdirSync(folder, { recursive: true })].map(
    (name) => `${name} ${statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.mtimeMs}`,
  );
}

function share(from: Ground, to: Ground): void {
  const locate = ({ node, namespace }: Ground) => `${node.disk('archives')}/${namespace}`;
  const options = {
    recursive: true,
    force: false,
    preserveTimestamps: true,
    filter: (path: string) => !/\/\.[^/]*$/.test(path),
  };
  for (const end of ['', '.changes']) cpSync(locate(from) + end, locate(to) + end, options);
}

/** Resolves to the files that the store had before. */
async function applyFiles(on: Ground, more: object): Promise<string[]> {
  await createClaim(on, 'archives');
  share(production, on);
  const before = describeFiles(on);
  await on.create(kinds.store, 'archives', { volume: { claimName: 'archives' }, earlierArchives: 'Owned', ...more });
  await on.create(kinds.policy, 'p', policy);
  await on.create(kinds.cluster, 'c', {
    ...small,
    replicas: 1,
    autoRestore: { storeName: 'archives', mode: 'Automatic' },
  });
  return before;
}

async function restoreLast(on: Ground): Promise<void> {
  const source = { moment: { clusterName: 'c', storeName: 'archives', last: true } };
  await on.create(kinds.restore, 'r', { source, target: { cluster: { name: 'c' } } });
  await on.condition(kinds.restore, 'r', 'Complete', { status: 'True' });
}

test('with a read-only store it gets the data at once, and changes no file', () =>
  server.on('careful', async (on) => {
    const { client, namespace } = on;
    const before = await applyFiles(on, { readOnly: true });
    await on.until(
      kinds.cluster,
      'c',
      (one) => one?.status?.health?.summary === 'No new backups: the store is read-only',
    );
    expect(await listKeys(on)).toEqual(['real']);
    await on.condition(kinds.policy, 'p', 'Ready', { reason: 'StoreReadOnly' });
    await waitForReason(on, 'p', 'StoreReadOnly');
    await on.create(kinds.snapshot, 'mine', { clusterName: 'c', storeName: 'archives' });
    await on.condition(kinds.snapshot, 'mine', 'Complete', { reason: 'StoreReadOnly' });
    await write(on, 'c', 'rehearsed');
    await restoreLast(on);
    expect(await listKeys(on)).toEqual(['real']);
    const name = (await production.get(kinds.policy, 'p'))!.status!.lastSnapshotName!;
    await client.patch(
      kinds.snapshot,
      { namespace, name },
      { metadata: { annotations: { 'raftsman.dev/expired': 'true' } } },
    );
    await on.until(kinds.snapshot, name, (one) => one === undefined);
    expect(describeFiles(on)).toEqual(before);
  }));

test('without it, the second cluster continues the past, while production names it and keeps its own last moment', () =>
  server.on('careless', async (on) => {
    await applyFiles(on, {});
    await on.condition(kinds.cluster, 'c', 'Progressing', { reason: 'StoreNotQuiet' });
    await restoreLast(on);
    await write(on, 'c', 'rehearsed');
    const policy = (await on.until(kinds.policy, 'p', (one) =>
      Boolean(one?.status?.snapshotsForChanges && one.status.changes?.earlier),
    ))!;
    const cluster = (await on.get(kinds.cluster, 'c'))!;
    const { clusterId } = cluster.status!;
    const { items } = await on.client.listAll(kinds.snapshot, { namespace: on.namespace });
    expect(
      items.filter(
        ({ spec, metadata }) => spec.clusterName === 'c' && !metadata.annotations?.['raftsman.dev/found-by-store'],
      ),
    ).toHaveLength(1);
    const runs = [...items, (await on.get(kinds.restore, 'r'))!];
    const { restored, restorableSpans } = clusterDetails(cluster, { runs, policies: [policy], stores: [] }, Date.now());
    expect(restored).toMatch(/^restored at \d.* with the data of \d/);
    expect(Date.parse(restorableSpans![0]!.from)).toBeLessThan(Date.parse(cluster.metadata.creationTimestamp));

    await takeSnapshot(on, 'theirs');
    share(on, production);
    const ref = { namespace: production.namespace, name: 'archives' };
    await production.client.patch(kinds.store, ref, { metadata: { annotations: { 'raftsman.dev/check': '1' } } });
    await production.until(
      kinds.store,
      'archives',
      (one) => one?.status?.unrecorded?.[0]?.otherWriter?.clusterId === clusterId,
    );
    await until(async () => (await production.events('archives')).includes('PrefixShared'));
    await restoreLast(production);
    expect(await listKeys(production)).toEqual(['real']);
  }));

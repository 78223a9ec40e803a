/**
 * The Job for changes through the life of clusters, with a real API server, and real members, Jobs and archives on a
 * stand-in node.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { CHANGES_ARCHIVED } from '../../../src/api/changes.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { parseChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { jobs, namespaces, networkPolicies, pods } from '../../../src/kube/kinds.ts';
import { CHANGES } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { clientOf, put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { archiving, createCluster, listJobs, waitForJobs, waitForReason, waitForRevision, write } from './archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('changes-long');
});
afterAll(() => server?.stop());

const edit = ({ client, namespace }: Ground, kind: keyof typeof kinds, name: string, spec: object) =>
  client.patch(kinds[kind] as typeof kinds.policy, { namespace, name }, { spec });

/** A cluster "c" whose changes a policy "p" archives. Resolves to the folder of the store. */
async function begin(on: Ground, policy: object = {}, cluster: object = {}): Promise<string> {
  const [folder] = await Promise.all([volumeStore(on), createCluster(on, 'c', cluster)]);
  await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c', ...policy });
  await on.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
  await waitForReason(on, 'p', 'Archiving');
  return folder;
}

/** The revisions of cluster "c" that are in a store. */
function listRevisions({ namespace }: Ground, folder: string): number[] {
  const keys = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((key) =>
    key.startsWith(join(`${namespace}.changes`, 'c/')),
  );
  const revisions = keys
    .flatMap((key) => parseChangeKey(key) ?? [])
    .flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, at) => first + at));
  return [...new Set(revisions)].sort((a, b) => a - b);
}

test('under a writing client, a new cluster replaces the Job: a pod always runs, and no revision is missing', () =>
  server.on('replace', async (on) => {
    const { client, namespace } = on;
    const [folder] = await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    await on.create(kinds.policy, 'all', { ...archiving, clusterSelector: {} });
    await waitForReason(on, 'all', 'Archiving');
    const writer = clientOf(on, 'c', 1);
    const counts = new Set<number>();
    let [isDone, written] = [false, 0];
    const writing = until(
      async () => {
        await put(writer, 'key', String(++written));
        const { items } = await client.listAll(pods, { namespace, labelSelector: CHANGES });
        counts.add(
          items.filter(({ metadata, status }) => status?.phase === 'Running' && !metadata.deletionTimestamp).length,
        );
        return isDone;
      },
      { withinMs: 600_000 },
    );
    await createCluster(on, 'd');
    await waitForJobs(on, 'c,d');
    await on.until(kinds.policy, 'all', (one) =>
      /2 of 2/.test(findCondition(one?.status?.conditions, CHANGES_ARCHIVED)?.message ?? ''),
    );
    isDone = true;
    await writing;
    writer.close();
    expect([...counts].sort()).toEqual([1, 2]);
    const revisions = await until(() => listRevisions(on, folder).at(-1)! > written && listRevisions(on, folder));
    expect(revisions.filter((revision) => revision > 1)).toEqual(Array.from({ length: written }, (_, at) => at + 2));
    expect((await on.get(kinds.policy, 'all'))?.status?.changes).toMatchObject({ gaps: 0, atRisk: expect.any(String) });
  }));

test('an operator with an image that cannot be pulled leaves the Job at work, and replaces it once the image is there', async () => {
  const settings = { image: 'raftsman:test', imagePullPolicy: 'Never' as const };
  await server.on(
    'image',
    async (on) => {
      await begin(on);
      const [old] = await listJobs(on);
      await on.stopOperator();
      // The members are not to be replaced.
      await edit(on, 'cluster', 'c', { paused: true });
      on.node.badImages.add('raftsman:bad');
      settings.image = 'raftsman:bad';
      await on.startOperator();
      await waitForReason(on, 'p', 'JobOutdated');
      await write(on, 'c', 'a');
      await waitForRevision(on, 'p', 2);

      await on.stopOperator();
      settings.image = 'raftsman:good';
      await on.startOperator();
      await until(async () => (await listJobs(on)).every(({ metadata }) => metadata.uid !== old?.metadata.uid));
      const [job] = await waitForJobs(on, 'c');
      expect(job?.spec['template']).toMatchObject({ spec: { containers: [{ image: 'raftsman:good' }] } });
      await waitForReason(on, 'p', 'Archiving');
    },
    { operator: { settings } },
  );
});

test('the Job goes while the policy is suspended or the cluster hibernates, comes back when it is deleted, and goes with the cluster', () =>
  server.on('life', async (on) => {
    const { client, namespace } = on;
    await begin(on);
    await edit(on, 'policy', 'p', { suspend: true });
    await Promise.all([waitForJobs(on), waitForReason(on, 'p', 'Suspended')]);
    await write(on, 'c', 'a', 'b');
    await edit(on, 'policy', 'p', { suspend: false });
    expect((await waitForRevision(on, 'p', 3)).status?.changes?.gaps).toBe(0);

    await edit(on, 'cluster', 'c', { replicas: 0 });
    await Promise.all([waitForJobs(on), waitForReason(on, 'p', 'ClusterHibernated')]);
    await edit(on, 'cluster', 'c', { replicas: 1 });
    await waitForReason(on, 'p', 'Archiving');

    const [job] = await waitForJobs(on, 'c');
    await client.delete(jobs, { namespace, name: job!.metadata.name }, { propagationPolicy: 'Background' });
    await until(async () => (await listJobs(on)).some(({ metadata }) => metadata.uid !== job!.metadata.uid));
    await write(on, 'c', 'c');
    await waitForRevision(on, 'p', 4);

    await client.delete(kinds.cluster, { namespace, name: 'c' });
    const [, { status }] = await Promise.all([waitForJobs(on), waitForReason(on, 'p', 'ClusterNotFound')]);
    expect(status?.changes).toMatchObject({ archivedRevision: 4, gaps: 0 });
    expect(status?.changes).not.toHaveProperty('atRisk');
  }));

test('history that was compacted during a pause is told as a gap, and a snapshot is taken after it', () =>
  server.on('gap', async (on) => {
    await begin(on);
    await edit(on, 'policy', 'p', { suspend: true });
    await waitForJobs(on);
    await until(
      async () =>
        (await on.client.listAll(pods, { namespace: on.namespace, labelSelector: CHANGES })).items.length === 0,
    );
    await write(on, 'c', 'a', 'b', 'c', 'd');
    await on.create(kinds.compaction, 'x', { clusterName: 'c', keepRevisions: 1 });
    await on.condition(kinds.compaction, 'x', 'Complete', { status: 'True' });
    on.clock.aheadMs += 300_000;
    await edit(on, 'policy', 'p', { suspend: false });
    await on.until(kinds.policy, 'p', (one) => one?.status?.retention?.snapshots === 2);
    const { status } = await waitForReason(on, 'p', 'Archiving');
    expect(status?.changes).toMatchObject({ gaps: 1, lastGaps: [{ afterRevision: 1 }] });
    expect(await on.events('p')).toContain('ChangesGap');
  }));

test('a compaction waits until a pod has archived what it removes', () =>
  server.on('compact', async (on) => {
    await begin(on);
    on.node.badImages.add('raftsman:test');
    await on.client.delete(
      jobs,
      { namespace: on.namespace, name: (await listJobs(on))[0]!.metadata.name },
      { propagationPolicy: 'Background' },
    );
    const waitForStuckPod = () =>
      until(async () => {
        const { items } = await on.client.listAll(pods, { namespace: on.namespace, labelSelector: CHANGES });
        return items.length === 1 && items[0]?.status?.containerStatuses?.[0]?.state?.waiting && items[0];
      });
    const stuck = await waitForStuckPod();
    await write(on, 'c', 'a', 'b', 'c', 'd');
    await on.create(kinds.compaction, 'x', { clusterName: 'c', keepRevisions: 1 });
    await on.condition(kinds.compaction, 'x', 'Complete', { reason: 'WaitingForChanges' });
    on.node.badImages.clear();
    await on.client.delete(pods, { namespace: on.namespace, name: stuck.metadata.name });
    const done = await on.condition(kinds.compaction, 'x', 'Complete', { status: 'True' });
    expect(done.status?.compactedRevision).toBe(4);
    expect((await waitForRevision(on, 'p', 5)).status?.changes?.gaps).toBe(0);
  }));

test('a cluster with certificates and a NetworkPolicy is followed for two policies, into a store for copies too', () =>
  server.on(
    'tls',
    async (on) => {
      const away = await volumeStore(on, 'away');
      const networkPolicy = { enabled: true, clients: [{ podSelector: { matchLabels: { app: 'api' } } }] };
      await begin(on, { copies: [{ storeName: 'away' }] }, { tls: { mode: 'Managed' }, networkPolicy });
      const [job] = await listJobs(on);
      await on.create(kinds.policy, 'q', { ...archiving, clusterName: 'c' });
      expect((await waitForReason(on, 'q', 'Archiving')).status?.changes?.job).toBe(job?.metadata.name);
      await until(() => readdirSync(away, { recursive: true, encoding: 'utf8' }).some((key) => parseChangeKey(key)));
      const selector = JSON.stringify({ podSelector: { matchLabels: { 'changes.raftsman.dev/c': 'true' } } });
      await on.until(networkPolicies, 'c', (one) => JSON.stringify(one?.['spec']).includes(selector));
      expect(job?.spec['template']).toMatchObject({ metadata: { labels: { 'changes.raftsman.dev/c': 'true' } } });
      await on.until(networkPolicies, 'archives.changes', (one) => one !== undefined);
      for (const name of ['p', 'q']) await on.client.delete(kinds.policy, { namespace: on.namespace, name });
      await waitForJobs(on);
      await on.until(networkPolicies, 'archives.changes', (one) => one === undefined);
      await on.until(networkPolicies, 'c', (one) => !JSON.stringify(one?.['spec']).includes(selector));
    },
    {
      operator: {
        settings: { image: 'raftsman:test', imagePullPolicy: 'Never', operatorNamespace: 'raftsman-system' },
      },
    },
  ));

test('a quota that refuses the Job is named, and a namespace with a running Job can be deleted', () =>
  server.on('quota', async (on) => {
    const { client, namespace } = on;
    const quotas = { group: '', version: 'v1', kind: 'ResourceQuota', plural: 'resourcequotas', namespaced: true };
    await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    const hard = { 'count/jobs.batch': '0' };
    await client.create(quotas, {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { namespace, name: 'none' },
      spec: { hard },
    } as never);
    await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c' });
    const { status } = await waitForReason(on, 'p', 'JobNotStarting');
    expect(findCondition(status?.conditions, CHANGES_ARCHIVED)?.message).toContain('quota: none');
    await client.delete(quotas, { namespace, name: 'none' });
    await waitForReason(on, 'p', 'Archiving');
    await client.delete(namespaces, { name: namespace });
    await until(async () => (await client.find(namespaces, { name: namespace })) === undefined, { withinMs: 180_000 });
  }));

/** A policy with `changes`, with a real API server, and real members, Jobs and archives on a stand-in node. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { BASE } from '../../../src/operator/resources/labels.ts';
import { until } from '../../setup/until.ts';
import { everythingOf } from '../resources/data.ts';
import { kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { afterArchivedMistake, last, newCluster, restore } from '../restores/changes/archiving.ts';
import { archiving, createCluster, waitForJobs, waitForReason, waitForRevision, write } from './archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('changes');
});
afterAll(() => server?.stop());

test('a new policy gets a Job and one snapshot, shows how far changes are archived, and loses the Job with spec.changes', () =>
  server.on('story', async (on) => {
    const { client, namespace } = on;
    await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c' });
    const [job] = await waitForJobs(on, 'c');
    expect(job?.spec['template']).toMatchObject({ spec: { automountServiceAccountToken: false } });
    await on.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
    await waitForReason(on, 'p', 'Archiving');
    await write(on, 'c', 'a', 'b');
    const { status } = await waitForRevision(on, 'p', 3);
    const { clusterId } = (await on.get(kinds.cluster, 'c'))!.status!;
    expect(status?.changes).toMatchObject({ clusterId, archivedRevision: 3, gaps: 0, job: job?.metadata.name });
    expect(status?.changes?.atRisk).toMatch(/^\d+s$/);
    const { items } = await client.listAll(kinds.snapshot, { namespace });
    expect(items.map(({ metadata, status }) => [metadata.annotations?.[BASE], status?.keptFor])).toEqual([
      ['true', 'last,moments'],
    ]);

    await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { changes: null } });
    await waitForJobs(on);
    const after = await on.until(
      kinds.policy,
      'p',
      (one) => !one?.status?.changes && !one?.status?.snapshotsForChanges,
    );
    expect(after?.status?.conditions?.map(({ type }) => type)).toEqual(['Ready']);
    await until(async () => (await on.events('p')).includes('ChangesStopped'));
  }));

test('when its snapshots are deleted with their archives, a policy says so and takes another, and the last moment can be restored', () =>
  server.on('deleted', async (on) => {
    const { client, namespace } = on;
    const archived = await afterArchivedMistake(on, {});
    archived.client.close();
    await waitForReason(on, 'p', 'Archiving');
    for (const { metadata } of (await client.listAll(kinds.snapshot, { namespace })).items)
      await client.patch(kinds.snapshot, metadata, { metadata: { annotations: { 'raftsman.dev/expired': 'true' } } });
    const { status } = await waitForReason(on, 'p', 'NeedsSnapshot');
    expect(status?.changes?.anyMomentSince).toBeUndefined();
    // A policy takes one snapshot a minute at most.
    on.clock.aheadMs += 61_000;
    await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { failedHistoryLimit: 2 } });
    await waitForReason(on, 'p', 'Archiving');
    await write(on, 'c', 'later');
    await waitForRevision(on, 'p', archived.bad.revision + 1);
    const { reason, conditions } = await restore(on, 'r', last, newCluster('back', {}));
    expect(reason).toBe('Succeeded');
    expect(await everythingOf(on, 'back-0')).toEqual({ ...archived.bad.data, later: 'value @7' });
    expect(conditions?.find(({ type }) => type === 'Verified')?.message).toContain('authentication is off');
  }));

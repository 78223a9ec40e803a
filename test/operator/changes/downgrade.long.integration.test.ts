/**
 * The operator of 0.3.0 with a policy that archives changes, and with its Job.
 * @needs root conda history
 */
import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseChangeKey } from '../../../src/archives/changes/change-keys.ts';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { installKinds, without } from '../../api/install-kinds.ts';
import { until } from '../../setup/until.ts';
import { kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { startReleased } from '../restores/released-operator.ts';
import { archiving, createCluster, listJobs, waitForJobs, waitForReason, waitForRevision, write } from './archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('changes-downgrade', { alone: true });
});
afterAll(() => server?.stop());

test.each([
  ['stay', false],
  ['lose the fields', true],
])('if the CRDs %s, it deletes no snapshot and no change, and leaves the Job at work', (_, dropsFields) =>
  server.on(dropsFields ? 'dropped' : 'kept', async (on) => {
    const { client, namespace } = on;
    const [folder] = await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    const listKeys = () =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((key) => /\.(snap|log)$/.test(key));
    await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c', retention: { last: 1 } });
    const base = (await on.until(kinds.policy, 'p', (one) => one?.status?.retention?.snapshots === 1))!.status!
      .lastSnapshotName!;
    await waitForReason(on, 'p', 'Archiving');
    const [job] = await listJobs(on);
    await on.stopOperator();
    const before = listKeys();
    if (dropsFields) {
      await installKinds(client, (crd) => without(crd, ['changes', 'snapshotsForChanges']));
      await on.until(kinds.policy, 'p', (one) => one?.spec.changes === undefined);
    }

    const stopReleased = await startReleased(server, on);
    try {
      // By retention.last alone, this snapshot would push the base out.
      const order = { clusterName: 'c', storeName: 'archives', deletionPolicy: 'Delete' };
      await on.create(kinds.snapshot, 'later', order, { labels: { [POLICY]: 'p' } });
      await on.until(kinds.policy, 'p', (one) => one?.status?.retention?.wouldDelete?.names[0] === base);
      await until(async () => (await on.events('p')).includes('SpecNotKnown'));
      await write(on, 'c', 'a', 'b');
      await until(() => listKeys().some((key) => parseChangeKey(key)?.last === 3));
    } finally {
      await stopReleased();
    }
    expect(listKeys()).toEqual(expect.arrayContaining(before));
    expect((await listJobs(on)).map(({ metadata }) => metadata.uid)).toEqual([job?.metadata.uid]);

    if (dropsFields) await installKinds(client);
    await on.startOperator();
    if (dropsFields)
      await until(
        async () =>
          (await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { changes: archiving.changes } })).spec
            .changes,
      );
    await waitForJobs(on, 'c');
    expect((await waitForRevision(on, 'p', 3)).status?.changes?.gaps).toBe(0);
    await on.until(kinds.snapshot, base, (one) => one?.status?.keptFor === 'moments');
  }),
);

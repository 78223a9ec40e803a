/** `status.health` of a cluster whose members the operator does not run. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { freePort } from '../../setup/ports.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-external-health');
});
afterAll(() => server?.stop());

test('an external cluster that does not answer needs you, and its status says when a snapshot is due', () =>
  server.on('silent', async (ground) => {
    await ground.create(kinds.cluster, 'c', { external: { endpoints: [`http://127.0.0.1:${await freePort()}`] } });
    await ground.create(kinds.policy, 'p', { clusterName: 'c', storeName: 's', schedule: '@yearly' });
    const cluster = await ground.until(
      kinds.cluster,
      'c',
      (one) => one?.status?.health?.state === 'NeedsYou' && one.status.snapshotDueTime !== undefined,
    );
    expect(cluster?.status).toMatchObject({
      health: {
        summary: 'The operator cannot ask its members',
        command: `kubectl describe raftcluster c -n ${ground.namespace}`,
      },
      snapshotDueTime: expect.stringMatching(/-01-01T00:00:00Z$/),
    });
  }));

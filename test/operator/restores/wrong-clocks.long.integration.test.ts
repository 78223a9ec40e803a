/**
 * The operator, its Jobs and a member each have a wrong clock. Only the API server and this test have the right one.
 */

import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { configMaps, secrets } from '../../../src/kube/kinds.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { clientOf, everythingOf, put } from '../resources/data.ts';
import { createClaim, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { newCluster, restore, roomy } from './changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('wrong-clocks');
});
afterAll(() => server?.stop());

/** The variable that makes `Date` wrong in a process. */
function shiftClock(seconds: number) {
  const file = join(newFolder(), 'clock.cjs');
  const now = `() => Real.now() + ${seconds * 1000}`;
  writeFileSync(
    file,
    `const Real = Date, now = ${now};
    globalThis.Date = new Proxy(Real, {
      construct: (_, given) => new Real(...(given.length ? given : [now()])),
      get: (_, name) => (name === 'now' ? now : Real[name]),
    });`,
  );
  return { name: 'NODE_OPTIONS', value: `--require=${file}` };
}

/** What a kubelet and the controller manager give to each pod. */
async function publishApiServer({ client, namespace }: Ground) {
  const data = { 'ca.crt': `${(await server.connection.credentials()).tls.ca}` };
  await client.apply(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name: 'kube-root-ca.crt' },
    data,
  });
  const { hostname, port } = new URL(server.connection.server);
  return [
    { name: 'KUBERNETES_SERVICE_HOST', value: hostname },
    { name: 'KUBERNETES_SERVICE_PORT', value: port },
  ];
}

async function archiveChanges(ground: Ground, ofMember: object[], ofJobs: object[]) {
  await ground.create(kinds.cluster, 'c', { ...roomy, podTemplate: { env: ofMember } });
  await createClaim(ground, 's');
  await ground.create(kinds.store, 's', { volume: { claimName: 's' }, podTemplate: { env: ofJobs } });
  await ground.create(kinds.policy, 'p', {
    clusterName: 'c',
    storeName: 's',
    schedule: '0 0 29 2 *',
    changes: { everySeconds: 1 },
  });
  const { status } = await ground.condition(kinds.policy, 'p', 'ChangesArchived', { status: 'True' });
  return findCondition(status?.conditions, 'ChangesArchived')!;
}

/** Nothing may be written around the chosen time, which is exact to a poll of the members. */
async function stayQuiet(seconds: number) {
  const end = Date.now() + seconds * 1000;
  await until(async () => Date.now() > end);
}

test.concurrent.each([
  [-120, -50, 90],
  [120, 50, -90],
])(
  'a restore to a time has the good value with the operator %i s ahead, Jobs %i s and the member %i s',
  (operator, jobs, member) =>
    server.on(
      `clocks${operator}`,
      async (ground) => {
        const api = await publishApiServer(ground);
        const archived = await archiveChanges(ground, [shiftClock(member), ...api], [shiftClock(jobs), ...api]);
        expect(archived.reason).toBe('Archiving');
        const etcd = clientOf(ground, 'c', 1);
        await put(etcd, 'setting', 'good');
        const good = await everythingOf(ground, 'c-0');
        await stayQuiet(9);
        const time = timestamp(new Date());
        await stayQuiet(2);
        await put(etcd, 'setting', 'wrong');
        etcd.close();
        const wrong = await everythingOf(ground, 'c-0');
        const { status } = (await ground.get(kinds.cluster, 'c'))!;
        expect(Math.abs(status!.operatorClockAheadSeconds! - operator)).toBeLessThan(5);

        const succeeded = { reason: 'Succeeded' };
        const fromStore = { moment: { clusterName: 'c', storeName: 's', time } };
        expect(await restore(ground, 'stored', fromStore, newCluster('stored', {}))).toMatchObject(succeeded);
        expect(await everythingOf(ground, 'stored-0')).toEqual(good);
        const inPlace = { cluster: { name: 'c' } };
        const back = await restore(ground, 'oops', { moment: { clusterName: 'c', time } }, inPlace);
        expect([back.reason, back.notInMembers]).toEqual(['Succeeded', undefined]);
        expect(await everythingOf(ground, 'c-0')).toEqual(good);
        // It would ask for an acknowledgement if the restore before it seemed to be the later one.
        expect(await restore(ground, 'again', { moment: { clusterName: 'c', revision: 3 } }, inPlace)).toMatchObject(
          succeeded,
        );
        expect(await everythingOf(ground, 'c-0')).toEqual(wrong);
      },
      { nodeAheadMs: operator * 1000 },
    ),
);

test.concurrent('a Job with a wrong clock that cannot ask the API server is reported', () =>
  server.on('cut-off', async (ground) => {
    expect(await archiveChanges(ground, [], [shiftClock(-20)])).toMatchObject({
      reason: 'ClockDiffers',
      message: expect.stringMatching(/\d+ s behind the API server's/),
    });
  }));

test.concurrent.each([480, -480])('certificates are valid by both clocks if the operator is %i s ahead', (seconds) =>
  server.on(
    `certificates${seconds}`,
    async (ground) => {
      await ground.create(kinds.cluster, 'c', { ...roomy, tls: { mode: 'Managed' } });
      const secret = await ground.until(secrets, 'c-client-tls', (one) => one !== undefined);
      for (const name of ['tls.crt', 'ca.crt']) {
        const { validFromDate } = new X509Certificate(Buffer.from(secret!.data![name]!, 'base64'));
        expect(validFromDate.getTime()).toBeLessThan(Math.min(Date.now(), ground.clock.now()));
      }
    },
    { nodeAheadMs: seconds * 1000 },
  ),
);

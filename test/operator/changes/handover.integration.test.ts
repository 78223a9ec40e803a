/**
 * The Job for changes hands over to a new one, with a real API server, a real S3 server, and real members and Jobs.
 *
 * @needs root conda go
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { secrets } from '../../../src/kube/kinds.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { until } from '../../setup/until.ts';
import { everythingOf } from '../resources/data.ts';
import { kinds, type Plane, plane } from '../resources/plane.ts';
import { last, newCluster, restore } from '../restores/changes/archiving.ts';
import { archiving, createCluster, listJobs, waitForJobs, waitForRevision, write } from './archiving.ts';

let server: Plane;
let s3: S3Server;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('changes-handover'), startS3()]);
});
afterAll(() => Promise.all([server?.stop(), s3?.close()]));

const keyOf = (number: number) => ({ accessKeyId: `key-${number}`, secretAccessKey: `secret-${number}` });

test('B3 C1: each renewed key reaches it while the old one works, it lasts ten hours at most, and no change is missed', () =>
  server.on('handover', async (on) => {
    const { client, namespace } = on;
    const save = (number: number) => {
      const { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY } = keyOf(number);
      const data = { AWS_ACCESS_KEY_ID: btoa(AWS_ACCESS_KEY_ID), AWS_SECRET_ACCESS_KEY: btoa(AWS_SECRET_ACCESS_KEY) };
      return client.apply(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys', namespace }, data });
    };
    await s3.know(keyOf(0));
    await save(0);
    const place = {
      bucket: s3.bucket,
      endpoint: s3.endpoint,
      forcePathStyle: true,
      credentialsSecret: { name: 'keys' },
    };
    await Promise.all([on.create(kinds.store, 's', { s3: place }), createCluster(on, 'c')]);
    await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c', storeName: 's' });
    await on.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
    let written = 0;
    /** Clients write all the while. */
    const expectHandover = async (cause: () => Promise<unknown>) => {
      const [before] = await waitForJobs(on, 'c');
      await cause();
      await until('only another Job', async () => {
        await write(on, 'c', `key-${written++}`);
        const all = await listJobs(on);
        return all.length === 1 && all[0]!.metadata.uid !== before!.metadata.uid;
      });
    };

    for (let number = 1; number <= 3; number++) {
      await s3.know(keyOf(number - 1), keyOf(number));
      await expectHandover(() => save(number));
      await s3.know(keyOf(number));
    }
    await expectHandover(async () => {
      on.clock.aheadMs += 10 * 3_600_000;
      await client.patch(kinds.policy, { namespace, name: 'p' }, { spec: { failedHistoryLimit: 2 } });
    });
    on.clock.aheadMs = 0;
    await write(on, 'c', 'last');
    expect((await waitForRevision(on, 'p', written + 2)).status?.changes?.gaps).toBe(0);
    expect(await restore(on, 'r', last, newCluster('back', {}))).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(on, 'back-0')).toEqual(await everythingOf(on, 'c-0'));
  }));

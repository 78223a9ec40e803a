/** A cluster goes back to a time, with a real API server and a real member. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { timestamp } from '../../../src/api/timestamp.ts';
import { configMaps } from '../../../src/kube/kinds.ts';
import { decodeRecord, recordRefOf } from '../../../src/operator/resources/space/revision-record.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { dataAt, put } from '../resources/data.ts';
import { kinds, type Plane, plane, small } from '../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-restore-time');
});
afterAll(() => server?.stop());

const MINUTE_MS = 60_000;

test.concurrent.each([
  ['a time before the last write', 5, 2],
  ['a time long after the last write', 20, 3],
])('%s is restored after the operator has restarted', (_, minutesAfter, revision) =>
  server.on(`time-${revision}`, async (ground) => {
    const { client, clock, node } = ground;
    clock.aheadMs = -60 * MINUTE_MS;
    await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1 });
    const cluster = await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    const endpoint = { url: node.endpoint('c-0') };
    const etcd = patientClient({ endpoints: [endpoint.url] });
    // The operator saves samples once a minute.
    let skippedMs = 0;
    clock.monotonic = () => performance.now() + skippedMs;
    const write = async (written: number) => {
      await put(etcd, 'setting', `${written}`);
      const { time } = await until(`revision ${written} is saved`, async () => {
        skippedMs += 10_000;
        const record = decodeRecord(cluster, await client.find(configMaps, recordRefOf(cluster)));
        return record?.times.find((one) => one.revision === written);
      });
      return { revision: written, time, data: await dataAt(endpoint) };
    };
    const first = await write(2);
    clock.aheadMs = -30 * MINUTE_MS;
    const wanted = [first, await write(3)].find((one) => one.revision === revision)!;
    etcd.close();
    await ground.stopOperator();
    clock.aheadMs = 0;
    await ground.startOperator();

    const time = timestamp(new Date(wanted.time + minutesAfter * MINUTE_MS));
    await ground.create(kinds.restore, 'oops', {
      source: { moment: { clusterName: 'c', time } },
      target: { cluster: { name: 'c' } },
    });
    const ended = await ground.until(kinds.restore, 'oops', (one) => one?.status?.completionTime !== undefined);
    const { conditions, moment } = ended!.status!;
    expect(conditions).toContainEqual(expect.objectContaining({ type: 'Complete', status: 'True' }));
    expect([moment?.revision, Date.parse(moment!.time!)]).toEqual([revision, wanted.time]);
    expect(await dataAt(endpoint)).toEqual(wanted.data);
  }),
);

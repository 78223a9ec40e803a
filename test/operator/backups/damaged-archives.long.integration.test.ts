/** A damaged base of archived changes, with a real API server, and real members, Jobs and archives. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { keyOfFacts, parseFacts } from '../../../src/archives/stores/archive-facts.ts';
import { VERIFY } from '../../../src/operator/resources/labels.ts';
import { archiving, createCluster, waitForRevision, write } from '../changes/archiving.ts';
import { everythingOf } from '../resources/data.ts';
import { kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { newCluster, restore } from '../restores/changes/archiving.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('damaged-archives');
});
afterAll(() => server?.stop());

test.concurrent.each([
  ['changed', (bytes: Buffer) => Buffer.concat([bytes.subarray(0, -8), Buffer.from('12345678')])],
  ['cut', (bytes: Buffer) => bytes.subarray(0, -8)],
])('an archive that was %s is replaced, offers no moment, and counts again once it is repaired', (how, damage) =>
  server.on(how, async (on) => {
    const { client, namespace } = on;
    const [disk] = await Promise.all([volumeStore(on), createCluster(on, 'c')]);
    await on.create(kinds.policy, 'p', { ...archiving, clusterName: 'c' });
    const before = await on.until(kinds.policy, 'p', (one) => one?.status?.changes?.anyMomentSince !== undefined);
    const [name, since] = [before!.status!.lastSnapshotName!, before!.status!.changes!.anyMomentSince!];
    const { status } = await on.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
    const file = join(disk, status!.key!);
    const whole = readFileSync(file);
    const readNoted = () => parseFacts(readFileSync(keyOfFacts(file)!, 'utf8'));
    const verify = (request: string) =>
      client.patch(kinds.snapshot, { namespace, name }, { metadata: { annotations: { [VERIFY]: request } } });
    await write(on, 'c', 'a');

    // A policy takes one snapshot a minute at most.
    on.clock.aheadMs += 61_000;
    writeFileSync(file, damage(whole));
    await verify('Checksum');
    await on.until(kinds.snapshot, name, (one) => one?.status?.damaged === true);
    expect(readNoted()).toMatchObject({ damaged: true, sizeBytes: whole.length, cluster: 'c' });
    await on.until(kinds.policy, 'p', (one) => (one?.status?.changes?.anyMomentSince ?? '') > since);
    await write(on, 'c', 'b');
    await waitForRevision(on, 'p', 3);
    const last = { moment: { clusterName: 'c', storeName: 'archives', last: true } };
    expect(await restore(on, 'r', last, newCluster('back', {}))).toMatchObject({ reason: 'Succeeded' });
    expect(await everythingOf(on, 'back-0')).toEqual(await everythingOf(on, 'c-0'));

    writeFileSync(file, whole);
    await verify('Checksum-2');
    await on.until(kinds.snapshot, name, (one) => one?.status?.damaged === undefined);
    expect(readNoted()).not.toHaveProperty('damaged');
  }),
);

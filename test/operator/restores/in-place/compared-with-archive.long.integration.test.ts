/**
 * A single member has no other to differ from, so only the comparison with its archive shows wrong data.
 *
 * @needs root conda go
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { TakenFacts } from '../../../../src/archives/format/types.ts';
import { EmbeddedEngine } from '../../../../src/engines/embedded/embedded-engine.ts';
import { EtcdProtocol } from '../../../../src/engines/etcd-protocol.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { verify, written } from '../../../archives/format/samples.ts';
import { patientClient } from '../../../etcd/client.ts';
import { everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../../resources/plane.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-compared-with-archive');
});
afterEach(() => {
  jest.restoreAllMocks();
});
afterAll(async () => {
  await server?.stop();
});

/** The archive of a new cluster with this value, and with a key that the default rules delete after a restore. */
async function archiveWith(ground: Ground, folder: string, name: string, engine: object, value: string) {
  await ground.create(kinds.cluster, name, { ...small, replicas: 1, storage: { size: '1Gi' }, engine });
  await ground.condition(kinds.cluster, name, 'Ready', { status: 'True' });
  const client = patientClient({ endpoints: [ground.node.endpoint(`${name}-0`)] });
  await put(client, 'key', value);
  await client.call(methods.leaseGrant, { ID: '7', TTL: 60 });
  await client.put({ key: Buffer.from('lock'), lease: '7' });
  await ground.create(kinds.snapshot, name, { clusterName: name, storeName: 'archives' });
  const { status } = await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
  await client.call(methods.leaseRevoke, { ID: '7' });
  await put(client, 'key', 'later');
  client.close();
  const state: Buffer[] = [];
  const onState = (chunk: Uint8Array) => void state.push(Buffer.from(chunk));
  const { meta } = await verify(readFileSync(join(folder, status!.key!)), { onState });
  return { meta, facts: meta.raftsman as TakenFacts, state: Buffer.concat(state) };
}

test.each([{ type: 'Embedded' }, { type: 'Etcd', version: versions.etcd }])(
  '$type: a single member whose restored data differ by one value gets its old data back',
  (engine) =>
    server.on(`compared-${engine.type.toLowerCase()}`, async (ground) => {
      const folder = await volumeStore(ground);
      const [own, other] = await Promise.all([
        archiveWith(ground, folder, 'c', engine, 'one'),
        archiveWith(ground, folder, 'd', engine, 'two'),
      ]);
      expect(own.facts).toMatchObject({ revision: other.facts.revision, keys: 2 });
      const reading = jest.spyOn((engine.type === 'Etcd' ? EtcdProtocol : EmbeddedEngine).prototype, 'fingerprint');

      /** Restores the state of `own`, from an archive that has the digests of `claimed`. */
      async function restore(name: string, claimed: typeof own, isEarly: boolean) {
        const { hash, recordsHash } = claimed.facts;
        const digests = isEarly ? { hash, recordsHash: undefined, sum: 'ab'.repeat(32) } : { hash, recordsHash };
        const raftsman = { ...own.facts, ...digests };
        writeFileSync(join(folder, name), await written(own.state, { ...own.meta, raftsman } as never));
        reading.mockClear();
        const source = { archive: { storeName: 'archives', key: name } };
        await ground.create(kinds.restore, name, { source, target: { cluster: { name: 'c' } } });
        const ended = await ground.until(kinds.restore, name, (one) => one?.status?.completionTime !== undefined);
        const { reason, message } = findCondition(ended?.status?.conditions, 'Complete')!;
        await ground.until(kinds.cluster, 'c', (one) => one?.status?.operation === undefined);
        const data = Object.values(await everythingOf(ground, 'c-0')).map((text) => text.split(' @')[0]);
        return { reason, message, data, readsKeys: reading.mock.calls.length > 0 };
      }

      const message = expect.stringContaining('the data of c-0 differ from what was verified');
      const refused = { reason: 'Failed', message, data: ['later'] };
      expect(await restore('wrong', other, false)).toMatchObject(refused);
      expect(await restore('wrong-early', other, true)).toMatchObject(refused);
      expect(await restore('right', own, false)).toMatchObject({
        reason: 'Succeeded',
        data: ['one'],
        readsKeys: false,
      });
      expect(await restore('early', own, true)).toMatchObject({ reason: 'Succeeded', data: ['one'], readsKeys: true });
    }),
);

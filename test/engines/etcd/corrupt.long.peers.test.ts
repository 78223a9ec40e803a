import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { Pods } from './pods.ts';

const marker = Buffer.from('what every member must hold');
const later = Buffer.from('a value of a later transaction');

/** Free pages of the database can hold old copies of the value, so all of them are replaced. */
function replaceAll(bytes: Buffer, from: Buffer, to: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(from); at >= 0; at = bytes.indexOf(from, at + 1)) {
    to.copy(bytes, at);
    count++;
  }
  return count;
}

const follows = ({ leaderId, memberId }: MemberStatus) => leaderId !== memberId;

const within = { timeoutMs: 60_000, everyMs: 50 } as const;

describe.each([
  // Since 3.6, the alarm names the member that differs from the majority.
  [etcdVersions[0], 'compact-hash-check-time', true],
  [etcdVersions[2], 'experimental-compact-hash-check-time', false],
] as const)('members of etcd %s', (version, interval, says) => {
  test('raise an alarm after a compaction if one of them has different data', async () => {
    const pods = await Pods.of({ version, engine: { flags: { [interval]: '1s' } } });
    const clients: EtcdClient[] = [];
    const clientOf = (name: string): EtcdClient => {
      const client = patientClient({ endpoints: [pods.endpoint(name).url] });
      clients.push(client);
      return client;
    };
    try {
      await pods.form(3);
      const client = clientOf('e-0');
      await client.put({ key: Buffer.from('k'), value: marker });
      const statuses = await Promise.all(['e-0', 'e-1', 'e-2'].map((name) => pods.engine.status(pods.endpoint(name))));
      const victim = `e-${statuses.findIndex(follows)}`;
      const other = `e-${statuses.findLastIndex(follows)}`;
      const { memberId } = statuses[Number(victim.slice(2))]!;
      const file = join(pods.disk(victim), 'etcd/member/snap/db');
      await until('the value is in the file', () => readFileSync(file).includes(marker), within);
      // A transaction's pages are in the file before it is committed. Killed then, the member would write the value
      // again from its log.
      await client.put({ key: Buffer.from('l'), value: later });
      await until('a later transaction has begun', () => readFileSync(file).includes(later), within);
      await pods.kill(victim);
      const bytes = readFileSync(file);
      // bbolt has no checksums for its contents, so the member starts and does not notice the change.
      expect(replaceAll(bytes, marker, Buffer.from('what only one member says..'))).toBeGreaterThan(0);
      writeFileSync(file, bytes);
      // etcd names a member only if both others have the same hash. So the other follower ends its compaction before
      // the victim begins.
      const at = pods.endpoint(other);
      const { header } = await clientOf(other).put({ key: Buffer.from('n'), value: Buffer.from('1') });
      await pods.engine.compact([at], header!.revision, { physical: true });
      await pods.start(victim);
      const alarms = async () => (await pods.engine.status(at)).alarms;
      await until('an alarm shows', async () => (await alarms()).length > 0, within);
      expect((await alarms())[0]).toEqual({ type: 'Corrupt', memberId: says ? memberId : '0' });
    } finally {
      for (const client of clients) client.close();
      await pods.close();
    }
  });
});

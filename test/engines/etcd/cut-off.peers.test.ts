/** A member that reaches none of the others still answers, from the data that it has. */
import { expect, test } from '@jest/globals';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { archiveOfAny } from '../../../src/engines/snapshot-archive.ts';
import { toArchiveResult } from '../../../src/tools/jobs/archive-result.ts';
import { patientClient } from '../../etcd/client.ts';
import { PeerProxy } from '../../member/proxy.ts';
import { electionFlags, quickElections } from '../../setup/elections.ts';
import { until } from '../../setup/until.ts';
import { SecuredEtcd } from './secured.ts';

test('a snapshot comes from a member that is cut off only if no other member has newer data', async () => {
  const ways: PeerProxy[] = [];
  const way = async (from: number, to: number) => ways.push(await PeerProxy.listen(from, to));
  const flags = electionFlags(quickElections);
  const etcd = await SecuredEtcd.start({ isSecure: false, count: 3, flags, way });
  const { engine, urls } = etcd;
  const members = urls.map((url) => ({ url }));
  const others = patientClient({ endpoints: urls.slice(1) });
  const take = (endpoints: readonly Endpoint[]) =>
    archiveOfAny(engine, endpoints, { cluster: 'c', now: new Date() }, async ({ chunks, summary }) => {
      for await (const _ of chunks);
      return toArchiveResult('', summary()).revision;
    });
  try {
    await others.put({ key: Buffer.from('k'), value: Buffer.from('old') });
    const { memberId } = await engine.status(members[0]!);
    const { members: list } = await others.memberList();
    const at = list.find(({ ID }) => BigInt(ID).toString(16) === memberId)!.peerURLs[0]!;
    for (const one of ways) {
      one.refuses = (said) => at.endsWith(`:${one.port}`) || said.includes(`X-Server-From: ${memberId}`);
      one.cut();
    }
    await until('it is alone', async () => (await engine.status(members[0]!)).leaderId === undefined);
    const { revision: known } = await engine.status(members[0]!);
    // Until they have elected a leader, etcd refuses writes or lets them time out.
    const { header } = await until('the others take a write', () =>
      others.put({ key: Buffer.from('k'), value: Buffer.from('new') }),
    );
    expect(header!.revision).toBeGreaterThan(known!);
    expect(await take(members)).toBe(header!.revision);
    await Promise.all([etcd.kill('m1'), etcd.kill('m2')]);
    expect(await take(members)).toBe(known);
  } finally {
    others.close();
    await etcd.close();
    await Promise.all(ways.map((one) => one.close()));
  }
});

/**
 * Changes of users and roles pass the alarm that keeps clients out. So etcds that end one after the other begin with
 * different ones.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compareBeginnings, isSameBeginning, raisedAbove, volumeReportIn } from '../../../src/base/lineage.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { patientClient } from '../../etcd/client.ts';
import { bytes, textOf } from '../../member/members.ts';
import { until } from '../../setup/until.ts';
import { addAgain } from '../lineages.ts';
import { formedEtcds } from './etcd-members.ts';
import { Pods } from './pods.ts';

const user = { name: 'root', password: 'secret' };
let pods: Pods;
beforeAll(async () => {
  pods = await Pods.of();
});
afterAll(() => pods?.close());

test('members say that they differ, lose no write if the one with the latest users begins alone, and refuse old tokens at once', async () => {
  const plain = await formedEtcds(pods);
  const members = { ...plain, endpoint: (name: string) => ({ ...plain.endpoint(name), user }) };
  const { engine, names, endpoint } = members;
  await engine.users!.turnOn(names.map(plain.endpoint), { name: 'operator', rootPassword: user.password });
  const clients = new Map(names.map((name) => [name, patientClient({ endpoints: [endpoint(name).url], user })]));
  const statuses = await Promise.all(names.map((name) => engine.status(endpoint(name))));
  const [first, second, leader] = names.toSorted(
    (a, b) => Number(leads(names.indexOf(a))) - Number(leads(names.indexOf(b))),
  ) as [string, string, string];
  function leads(at: number): boolean {
    return statuses[at]!.leaderId === statuses[at]!.memberId;
  }
  const client = clients.get(leader)!;
  const last = (await client.put({ key: bytes('before') })).header!.revision;
  await engine.shut(names.map(endpoint));
  await until('all are shut', async () => (await engine.status(endpoint(first))).alarms.length > 0);

  const graceMs = 60_000;
  await pods.stop(first, graceMs);
  for (const name of ['a', 'b', 'c']) await client.call(authMethods.roleAdd, { name });
  await clients.get(second)!.call(authMethods.roleList, {});
  for (const name of [second, leader]) await pods.stop(name, graceMs);
  const origin = { aside: 1, until: last };
  pods.lineage = { number: 2, revision: raisedAbove(last, last), members: names, origin };
  for (const name of names) expect(await pods.prepare(name)).toMatchObject({ status: 0 });
  const begunWith = (name: string) => volumeReportIn(readFileSync(pods.termination(name), 'utf8'))!.begunWith!;
  expect(begunWith(leader)).toMatchObject({
    lineage: 2,
    usersOn: true,
    authRevision: begunWith(first).authRevision + 3,
  });
  expect([first, second].map((name) => isSameBeginning(begunWith(name), begunWith(leader)))).toEqual([false, true]);
  expect(begunWith(first).rest).toBe(begunWith(leader).rest);

  const latest = names.toSorted((a, b) => compareBeginnings(begunWith(b), begunWith(a)))[0]!;
  // The engine and the clients still have their tokens of lineage 1.
  const revision = raisedAbove(last, pods.lineage.revision!);
  pods.lineage = { number: 3, revision, index: revision, members: [latest], origin };
  await pods.start(latest);
  await until('open', () => engine.open([endpoint(latest)]).then(() => true));
  const joined = [latest];
  for (const name of names.filter((each) => each !== latest)) {
    expect(await members.refused(name)).toMatch(/ETCD_DATA_LOST: .*lineage 3 begins without/);
    await addAgain(members, name, [...joined]);
    joined.push(name);
  }

  for (const [name, each] of clients) {
    await until(`${name} answers`, () => each.range({ key: bytes('before') }));
    await each.put({ key: bytes(`through ${name}`) });
  }
  for (const each of clients.values()) {
    const { kvs } = await each.range({ key: bytes('\0'), rangeEnd: bytes('\0') });
    expect(kvs.map(({ key }) => textOf(key))).toEqual(['before', ...names.map((name) => `through ${name}`)]);
    expect((await each.call(authMethods.roleList, {})).roles).toEqual(['a', 'b', 'c', 'root']);
    each.close();
  }
});

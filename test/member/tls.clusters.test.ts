import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { patientClient } from '../etcd/client.ts';
import { until } from '../setup/until.ts';
import { bytes, type TestCluster, type TestMember, type TestTls, textOf } from './members.ts';
import {
  endSecured,
  first,
  reasons,
  refusal,
  refuseStrangers,
  replaceAuthority,
  type Secured,
  second,
  startSecured,
  strange,
} from './tls-cluster.ts';
import { clientOf } from './tls-files.ts';

let secured: Secured;
let cluster: TestCluster;
let tls: TestTls;

beforeAll(async () => {
  secured = await startSecured();
  ({ cluster, tls } = secured);
});
afterAll(() => endSecured(secured));

describe('clients', () => {
  test('without certificate, with one of another authority, or without TLS are refused with the reason, counted, and logged once', async () => {
    const [member] = cluster.members as [TestMember];
    const before = await member.metric('raftsman_client_refused_total');
    const { ca } = tls.client;
    for (let i = 0; i < 2; i++) {
      expect(await refusal(member, member.clientUrl, { ca: ca! })).toMatchObject({
        code: 'ETCD_TLS_REFUSED',
        message: `${member.clientUrl}: no secure connection: tlsv13 alert certificate required`,
      });
      expect(await refusal(member, member.clientUrl, clientOf(strange, [first]))).toMatchObject({
        code: 'ETCD_UNREACHABLE',
      });
      expect(await refusal(member, member.clientUrl.replace('https', 'http'))).toMatchObject({
        code: 'ETCD_UNREACHABLE',
      });
    }
    await until('all counted', async () => (await member.metric('raftsman_client_refused_total')) >= before + 6);
    expect(reasons(member, 'refused a client')).toEqual([
      'it shows no certificate',
      expect.stringMatching(/^its certificate is not accepted/),
      expect.stringMatching(/^it does not speak TLS/),
    ]);
    expect((await member.client.range({ key: bytes('stranger') })).count).toBe(0);
  });

  test('do not talk to a member whose certificate is of another authority or for another host', async () => {
    const [member] = cluster.members as [TestMember];
    expect(await refusal(member, member.clientUrl, clientOf(first, [strange]))).toMatchObject({
      code: 'ETCD_TLS_REFUSED',
      message: expect.stringMatching(/certificate/),
    });
    expect(await refusal(member, member.clientUrl, { ...tls.client, serverName: 'elsewhere' })).toMatchObject({
      code: 'ETCD_TLS_REFUSED',
      message: expect.stringMatching(/Host: elsewhere/),
    });
    const named = patientClient({ endpoints: [member.clientUrl], tls: { ...tls.client, serverName: 'localhost' } });
    expect((await named.status()).header).toBeDefined();
    named.close();
  });

  test.each([
    ['a key without its certificate', { key: bytes('x') }, /given together, and the certificate is missing/],
    ['a malformed bundle', { ca: bytes('-----BEGIN CERTIFICATE-----\nx') }, /cannot be used/],
  ])('with %s are refused', (_, given, message) => {
    const make = (): EtcdClient => patientClient({ endpoints: ['https://127.0.0.1:1'], tls: given });
    expect(make).toThrow(
      expect.objectContaining({ code: 'ETCD_TLS_INVALID', message: expect.stringMatching(message) }),
    );
  });
});

describe('members', () => {
  test('refuse others: no certificate, another authority, no TLS; counted and logged once, while a client writes', async () => {
    await refuseStrangers(secured);
  });

  test('join over TLS, and are sent a snapshot over it', async () => {
    const leader = await cluster.leader();
    for (let i = 0; i < 120; i++) await leader.client.put({ key: bytes(`k${i}`), value: bytes('v'.repeat(10_000)) });
    const joined = await cluster.grow(leader, 'voter');
    expect(await joined.metricReaches('raftsman_snapshots_received_total', 1)).toBe(1);
    await until('it knows that it votes', async () => !(await joined.client.status()).isLearner);
    const there = await leader.client.hashKv();
    expect((await joined.client.hashKv(there.hashRevision)).hash).toBe(there.hash);
    const { members } = await leader.client.memberList();
    expect(members.flatMap(({ peerURLs }) => peerURLs).every((url) => url.startsWith('https://'))).toBe(true);
    await leader.client.memberRemove(members.find(({ name }) => name === joined.name)!.ID);
    expect(await joined.ended()).toBe(1);
    cluster.members.pop();
  });

  test('take new certificates and a new authority while clients write, and no write fails', async () => {
    await replaceAuthority(secured);
  });

  test('all stopped and started again, have every key and accept the same clients as before', async () => {
    const [member] = cluster.members as [TestMember];
    member.client.close();
    member.client = member.newClient();
    await member.client.put({ key: bytes('before'), value: bytes('restart') });
    await Promise.all(cluster.members.map((one) => one.stop()));
    await cluster.start();
    expect(textOf((await member.client.range({ key: bytes('before') })).kvs[0]!.value)).toBe('restart');
    expect(await refusal(member, member.clientUrl, clientOf(first, [second]))).toMatchObject({
      code: 'ETCD_UNREACHABLE',
    });
  });
});

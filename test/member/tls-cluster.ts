/**
 * Three real members with TLS, and two things that happen to them while a client writes. Each resolves to the longest
 * wait of a write.
 */
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { newAuthority } from '../../hack/kubernetes/certificates.ts';
import { createLog } from '../../src/base/log.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { dial, type Meeting } from '../../src/member/peers/hello.ts';
import { ReloadingCertificates } from '../../src/member/peers/member-certificates.ts';
import { asMemberId } from '../../src/member/raft/types.ts';
import { patientClient } from '../etcd/client.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, type TestMember, type TestTls } from './members.ts';
import { clientOf, MountedSecret, serving } from './tls-files.ts';

export const [first, second, strange] = [newAuthority('first'), newAuthority('second'), newAuthority('strange')];

export interface Secured {
  readonly cluster: TestCluster;
  /** All members use these files, for clients and for each other. */
  readonly secret: MountedSecret;
  readonly tls: TestTls;
}

export async function startSecured(): Promise<Secured> {
  const secret = await MountedSecret.create(join(newFolder(), 'members'), {
    pair: serving(first),
    authorities: [first],
  });
  const tls = { flags: [...secret.flags('client'), ...secret.flags('peer')], client: clientOf(first) };
  const cluster = await TestCluster.create(3, ['--snapshot-count=50', '--snapshot-catchup-entries=5'], 'tls', tls);
  return { cluster: await cluster.start(), secret, tls };
}

const writers: { stop(): Promise<unknown> }[] = [];

export async function endSecured(secured: Secured | undefined): Promise<void> {
  await Promise.all(writers.map((writes) => writes.stop()));
  await secured?.cluster.end();
}

export async function refusal(member: TestMember, url: string, tls?: ClientTls): Promise<unknown> {
  const client = patientClient({ endpoints: [url], tls });
  try {
    await client.put({ key: bytes('stranger'), value: bytes('1') });
    throw new Error(`${member.name} let it in`);
  } catch (error) {
    return error;
  } finally {
    client.close();
  }
}

/** The reasons in the member's log lines with this message. Each line occurs once. */
export function reasons(member: TestMember, message: string): string[] {
  const lines = member.output.split('\n').filter((line) => line.includes(`"message":"${message}"`));
  return lines.map((line) => (JSON.parse(line) as { reason: string }).reason);
}

export async function refuseStrangers({ cluster, tls }: Secured): Promise<number> {
  const folder = newFolder();
  const leader = await cluster.leader();
  const counted = (): Promise<number> => leader.metric('raftsman_peer_refused_total');
  const before = await counted();
  const log = createLog({ write: () => {} });
  const filesOf = async (name: string, authority: typeof first, withOwn = true): Promise<ReloadingCertificates> => {
    const content = { pair: serving(authority), authorities: [first] };
    const { folder: at } = await MountedSecret.create(join(folder, name), content);
    const own = withOwn ? { certFile: join(at, 'tls.crt'), keyFile: join(at, 'tls.key') } : {};
    const none = { certFile: undefined, keyFile: undefined, allowedCommonNames: [], allowedHostnames: [] };
    const trustedCaFile = join(at, 'ca.crt');
    return ReloadingCertificates.open({ ...none, ...own, use: 'peer', trustedCaFile, clientCertAuth: true }, log);
  };
  const { clusterId, memberId } = await identity(leader);
  const meeting: Meeting = {
    purpose: 'messages',
    process: 'stranger',
    clusterId,
    from: asMemberId('1'),
    to: memberId,
    peerUrls: [],
  };
  const [none, foreign] = [await filesOf('none', first, false), await filesOf('foreign', strange)];
  const good = await filesOf('good', first);
  const elsewhere = { ...meeting, clusterId: 'bad' };
  await expect(dial(leader.peerUrl, elsewhere, 5000, good)).rejects.toMatchObject({ code: 'PEER_REFUSED' });
  const writes = keepWriting(cluster, tls);
  for (let i = 0; i < 2; i++) {
    await expect(dial(leader.peerUrl, meeting, 5000, none)).rejects.toThrow('certificate required');
    await expect(dial(leader.peerUrl, meeting, 5000, foreign)).rejects.toThrow(/not accept the certificate/);
    await expect(dial(leader.peerUrl.replace('https', 'http'), meeting, 5000)).rejects.toThrow(/must begin with https/);
  }
  await until('all counted', async () => (await counted()) >= before + 7);
  expect(reasons(leader, 'refused a connection')).toEqual([
    expect.stringMatching(/^cluster bad; this is a member of/),
    'it shows no certificate',
    expect.stringMatching(/^its certificate is not accepted/),
    expect.stringMatching(/^it does not speak TLS/),
  ]);
  const { longestMs } = await writes.stop();
  for (const certificates of [none, foreign, good]) certificates.stop();
  return longestMs;
}

export async function replaceAuthority({ cluster, secret, tls }: Secured): Promise<number> {
  const [follower] = (await cluster.followers()) as [TestMember];
  const leaders = await follower.metric('etcd_server_leader_changes_seen_total');
  const writes = keepWriting(cluster, tls);
  const logged = async (times: number): Promise<void> => {
    await until(`read ${times} times by all`, async () =>
      cluster.members.every(({ output }) => output.split('certificates read again').length - 1 >= times),
    );
  };
  // The three steps of an operator: trust both CAs, use the new certificates, trust the new CA only. Each member logs
  // each step twice, for clients and for members.
  await secret.swap({ pair: serving(first), authorities: [first, second] });
  await logged(2);
  writes.use(clientOf(second, [first, second]));
  await secret.swap({ pair: serving(second), authorities: [first, second] });
  await logged(4);
  await secret.swap({ pair: serving(second), authorities: [second] });
  await logged(6);
  tls.client = clientOf(second);
  const [member] = cluster.members as [TestMember];
  expect(await refusal(member, member.clientUrl, clientOf(first, [second]))).toMatchObject({
    code: 'ETCD_UNREACHABLE',
  });
  writes.use(tls.client);
  await until('written with the new ones', async () => writes.sinceUse() > 20);
  const { longestMs, failed } = await writes.stop();
  expect(failed).toEqual([]);
  // Existing connections stay. After a restart, the member connects with the new certificates.
  expect(await follower.metric('etcd_server_leader_changes_seen_total')).toBe(leaders);
  await follower.stop('SIGKILL');
  follower.start();
  await follower.ready();
  return longestMs;
}

async function identity(member: TestMember) {
  const { header } = await member.client.status();
  const hex = (id: string): string => BigInt(id).toString(16);
  return { clusterId: hex(header!.clusterId), memberId: asMemberId(hex(header!.memberId)) };
}

/** Puts one key after another through all members, until it is stopped. */
function keepWriting(cluster: TestCluster, tls: TestTls) {
  const endpoints = cluster.members.map(({ clientUrl }) => clientUrl);
  const make = (given: ClientTls): EtcdClient => patientClient({ endpoints, tls: given });
  let client = make(tls.client);
  const used: EtcdClient[] = [];
  const failed: string[] = [];
  let [longestMs, acknowledged, stopped] = [0, 0, false];
  const running = (async () => {
    for (let i = 0; !stopped; i++) {
      const from = performance.now();
      try {
        await client.put({ key: bytes(`writing/${i}`), value: bytes(String(i)) });
      } catch (error) {
        failed.push((error as Error).message);
      }
      acknowledged++;
      longestMs = Math.max(longestMs, performance.now() - from);
    }
  })();
  const writes = {
    /** The number of acknowledged writes since the last `use`. */
    sinceUse: () => acknowledged,
    /** From the next write on, uses new connections with these certificates. */
    use(given: ClientTls): void {
      const before = client;
      client = make(given);
      acknowledged = 0;
      // Its last write may still be under way.
      used.push(before);
    },
    async stop() {
      stopped = true;
      await running;
      for (const each of [...used, client]) each.close();
      return { longestMs, failed };
    },
  };
  writers.push(writes);
  return writes;
}

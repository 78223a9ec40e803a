/**
 * Starts an embedded member and an etcd with the same TLS flags, and connects with etcd's own command line and with
 * Raftsman's client.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { issue, newAuthority, type Pair } from '../../hack/kubernetes/certificates.ts';
import { tool } from '../../hack/kubernetes/index.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { patientClient } from '../etcd/client.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { bytes, TestCluster, type TestMember, type TestTls, textOf } from '../member/members.ts';
import { clientOf, MountedSecret, serving } from '../member/tls-files.ts';
import { until } from '../setup/until.ts';

const [ours, strange] = [newAuthority('ours'), newAuthority('strange')];

describe.each(['raftsman node', 'etcd'] as const)('%s with TLS', (kind) => {
  let cluster: TestCluster;
  let member: TestMember;
  let etcd: ChildProcess | undefined;
  let program: string;
  let calls = 0;

  beforeAll(async () => {
    program = await tool('etcdctl');
    const tls: { flags: string[]; client: ClientTls } & TestTls = { flags: [], client: clientOf(ours) };
    cluster = await TestCluster.create(1, [], 'tls', tls);
    const content = { pair: serving(ours), authorities: [ours] };
    const secret = await MountedSecret.create(join(cluster.folder, 'secret'), content);
    [member] = cluster.members as [TestMember];
    const flags = [
      ...secret.flags('client'),
      ...secret.flags('peer'),
      '--peer-cert-allowed-hostname=localhost,m-0.m.svc',
    ];
    // The operator sets this flag, too. Without it, etcd also looks up each client in DNS, and refuses strangers
    // because of that alone.
    const known = '--peer-skip-client-san-verification=true';
    if (kind === 'etcd') etcd = spawn(await tool('etcd'), [...member.args, ...flags, known], { stdio: 'ignore' });
    else member.start(...flags);
    await until('it serves', async () => (await member.client.status()).leader !== '0');
  });

  afterAll(async () => {
    if (etcd?.exitCode === null) {
      etcd.kill('SIGKILL');
      await once(etcd, 'exit');
    }
    await cluster?.end();
  });

  async function ctl(args: readonly string[], given: ClientTls, url = member.clientUrl): Promise<string> {
    const number = calls++;
    const file = async (name: string, content: string | Uint8Array | undefined): Promise<string> => {
      const path = join(cluster.folder, `${number}-${name}`);
      await writeFile(path, content ?? '');
      return path;
    };
    const own = given.cert
      ? [`--cert=${await file('c.crt', given.cert)}`, `--key=${await file('c.key', given.key)}`]
      : [];
    const trusted = `--cacert=${await file('ca.crt', given.ca)}`;
    return etcdctl(program, url, [trusted, ...own, ...args]);
  }

  test('etcdctl puts, gets, asks for health and members, and saves a snapshot', async () => {
    const good = clientOf(ours);
    expect(await ctl(['put', 'a', '1'], good)).toBe('OK\n');
    expect(
      await ctl(['get', 'a', '--print-value-only'], good, member.clientUrl.replace('127.0.0.1', 'localhost')),
    ).toBe('1\n');
    expect(JSON.parse(await ctl(['endpoint', 'health', '--write-out=json'], good))).toMatchObject([{ health: true }]);
    expect(await ctl(['member', 'list'], good)).toContain(`${member.peerUrl}, ${member.clientUrl}, false`);
    expect(await ctl(['snapshot', 'save', join(cluster.folder, 'saved.db')], good)).toContain('Snapshot saved');
  });

  test('etcdctl without a certificate, with one of another authority, and without TLS is refused', async () => {
    const refused = [
      [{ ca: clientOf(ours).ca! }, member.clientUrl],
      [clientOf(strange, [ours]), member.clientUrl],
      [clientOf(ours, [strange]), member.clientUrl],
      [clientOf(ours), member.clientUrl.replace('https', 'http')],
    ] as const;
    // In parallel, since etcdctl retries until its timeout, whatever the reason.
    const soon = ['--command-timeout=5s', '--dial-timeout=3s'];
    await Promise.all(
      refused.map(([given, url]) => expect(ctl(['put', 'no', '1', ...soon], given, url)).rejects.toThrow()),
    );
    expect((await member.client.range({ key: bytes('no') })).count).toBe(0);
  });

  // Embedded members speak no HTTP with each other. test/member/peers/member-certificates has the same cases for them.
  if (kind === 'etcd')
    test('a certificate of the same authority without the name of a member is refused between members', async () => {
      const asks = (given: Pair) =>
        new Promise<number | undefined>((resolve, reject) => {
          const { hostname, port } = new URL(member.peerUrl);
          const tls = { ca: ours.certificate, cert: given.certificate, key: given.key, agent: false } as const;
          get({ hostname, port, path: '/version', ...tls }, (answer) => {
            answer.resume();
            resolve(answer.statusCode);
          }).on('error', reject);
        });
      // Any answer shows that the connection was accepted. Its content differs between the two.
      expect(await asks(serving(ours))).toBeGreaterThan(0);
      // One name for all members, as in the operator's certificates.
      expect(await asks(issue(ours, { commonName: 'm', hosts: ['*.m.svc'] }))).toBeGreaterThan(0);
      await expect(asks(issue(ours, { commonName: 'localhost' }))).rejects.toThrow();
      await expect(asks(issue(ours, { commonName: 'member', hosts: ['other.host'] }))).rejects.toThrow();
    });

  test('our client writes and reads, and a refusal has its reason', async () => {
    await member.client.put({ key: bytes('b'), value: bytes('2') });
    expect(textOf((await member.client.range({ key: bytes('b') })).kvs[0]!.value)).toBe('2');
    const { chunks, sizeBytes } = await member.client.snapshot();
    let size = 0;
    for await (const chunk of chunks) size += chunk.length;
    expect(size).toBe(sizeBytes);
    const refusals = [
      [{ ca: clientOf(ours).ca! }, 'ETCD_TLS_REFUSED', /certificate required|bad certificate/],
      [clientOf(ours, [strange]), 'ETCD_TLS_REFUSED', /unable to verify|unable to get|self-signed/],
      [{ ...clientOf(ours), serverName: 'elsewhere' }, 'ETCD_TLS_REFUSED', /Host: elsewhere/],
    ] as const;
    for (const [tls, code, message] of refusals) {
      const client = patientClient({ endpoints: [member.clientUrl], tls });
      const put = client.put({ key: bytes('no'), value: bytes('1') });
      await expect(put).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
      client.close();
    }
  });
});

/** Tests what a real member says about clients that it refuses, or will refuse soon. */
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectPlainly } from 'node:net';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Authority, issue, newAuthority, type Pair } from '../../hack/kubernetes/certificates.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { authMethods } from '../../src/etcd/methods.ts';
import { planCluster } from '../../src/operator/clusters/managed/cluster-plan.ts';
import { clusterDetails } from '../../src/operator/screens/cluster-details.ts';
import { buildName, listLeafExtensions, newKey, pemOf, signCertificate } from '../../src/operator/tls/x509.ts';
import { clusterLines } from '../../src/tools/plugin/inspect/cluster-lines.ts';
import { running } from '../operator/clusters/managed/scene.ts';
import { clusterOf, now, viewsOf } from '../operator/resources/objects.ts';
import { newFolder } from '../setup/folder.ts';
import { until } from '../setup/until.ts';
import { bytes, TestCluster, type TestMember } from './members.ts';
import { bundle, clientOf, MountedSecret, serving } from './tls-files.ts';

const [kept, removed] = [newAuthority('kept'), newAuthority('removed')];
const dayMs = 24 * 3600_000;
const counter = 'raftsman_client_certificates_refused_total';

let cluster: TestCluster;
let member: TestMember;
let secret: MountedSecret;
const sockets: TLSSocket[] = [];
const engine = new EmbeddedEngine();
const root = issue(kept, { commonName: 'root' });

beforeAll(async () => {
  secret = await MountedSecret.create(join(newFolder(), 'member'), {
    pair: serving(kept),
    authorities: [kept, removed],
  });
  const tls = { flags: [...secret.flags('client'), ...secret.flags('peer')], client: clientOf(kept) };
  cluster = await TestCluster.create(1, ['--bcrypt-cost=4'], 'refused', tls);
  [member] = (await cluster.start()).members as [TestMember];
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  engine.close();
  await cluster?.end();
});

const logged = (message: string): Record<string, unknown>[] =>
  member.output
    .split('\n')
    .slice(0, -1)
    .filter((line) => line.includes(`"message":"${message}`))
    .map((line) => JSON.parse(line));

function endingIn(days: number, commonName: string): Pair {
  const { privateKey, publicKey } = newKey();
  const lifetime = { notBefore: Date.now() - 30 * dayMs, notAfter: Date.now() + days * dayMs };
  const issuer = { name: buildName(kept.name), privateKey: createPrivateKey(kept.key) };
  const subject = { name: buildName(commonName), publicKey, lifetime };
  return { key: pemOf(privateKey), certificate: signCertificate(subject, issuer, listLeafExtensions([], ['client'])) };
}

const address = () => ({ host: '127.0.0.1', port: Number(new URL(member.clientUrl).port) });

function dial(pair?: Pair): TLSSocket {
  const socket = connect({ ...address(), ca: bundle([kept]), cert: pair?.certificate, key: pair?.key });
  sockets.push(socket);
  return socket.on('error', () => {}).resume();
}

const closed = (socket: { readonly closed: boolean }) => until('the connection is closed', async () => socket.closed);

/** Resolves when the member has answered. HTTP/2 keeps an idle connection open. */
async function open(pair: Pair): Promise<TLSSocket> {
  const socket = dial(pair);
  socket.write(
    Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), Buffer.from('000000040000000000', 'hex')]),
  );
  await once(socket, 'data');
  return socket;
}

/** What `kubectl raftsman status` prints once the operator has polled the member. */
async function showStatus(): Promise<string> {
  const tls = { ca: bundle([kept]), cert: Buffer.from(root.certificate), key: Buffer.from(root.key) };
  const { clientCertificates } = await engine.status({ url: member.clientUrl, tls }, { timeoutMs: 60_000 });
  const { actions } = planCluster(running({ views: viewsOf('c', 0, 3, { clientCertificates }) }), now);
  const shown = clusterOf('c', {}, actions.find((action) => action.kind === 'status')?.status);
  const details = clusterDetails(shown, { runs: [], policies: [], stores: [] }, now.getTime());
  return clusterLines(
    details,
    now.getTime(),
    { columns: 400, toned: (_, text) => text, formatCommand: String },
    [],
  ).join('\n');
}

test('refused certificates are counted, but not probes that show none', async () => {
  await closed(
    connectPlainly(address())
      .on('error', () => {})
      .resume()
      .end(),
  );
  await closed(
    connectPlainly(address())
      .on('error', () => {})
      .resume()
      .end('GET / HTTP/1.0\r\n\r\n'),
  );
  await closed(dial());
  await member.metricReaches('raftsman_client_refused_total', 2);
  expect(await member.metric(counter)).toBe(0);
  await closed(dial(endingIn(-1, 'late')));
  await closed(dial(issue(newAuthority('strange'), { commonName: 'stranger' })));
  expect(await member.metricReaches(counter, 2)).toBe(2);
  await until('the advice', async () => /CERT_HAS_EXPIRED.*renewed/.test(member.output));
});

test('the member names a user whose certificate ends within a week, once', async () => {
  const soon = endingIn(6, 'soon');
  for (const pair of [endingIn(8, 'later'), soon, soon, endingIn(1, 'last')]) await open(pair);
  const users = () => logged('the certificate of a connected client ends').map(({ user }) => user);
  await until('the last one is named', async () => users().includes('last'));
  expect(users()).toEqual(['soon', 'last']);
});

test('status names these users too', async () => {
  expect(await showStatus()).toMatch(/ends within a week.*: last, soon\./);
});

test('status says that a certificate is refused until its client connects, and ignores probes', async () => {
  const title = 'Members refuse client certificates';
  const refuseThrice = async (pair?: Pair) => {
    const before = await member.metric('raftsman_client_refused_total');
    for (let i = 0; i < 3; i++) await closed(dial(pair));
    await member.metricReaches('raftsman_client_refused_total', before + 3);
  };
  expect(await showStatus()).not.toContain(title);
  await refuseThrice();
  expect(await showStatus()).not.toContain(title);
  await refuseThrice(endingIn(-1, 'late'));
  const shown = await showStatus();
  expect(shown).toContain(title);
  expect(shown).toMatch(/127\.0\.0\.1: .*CERT_HAS_EXPIRED.*restart.*--field-selector status.podIP=127\.0\.0\.1/s);
  await open(endingIn(90, 'late'));
  expect(await showStatus()).not.toContain(title);
});

test('the member closes the connections under a CA that was removed, and no others', async () => {
  const below = (root: Authority, commonName: string): Pair => {
    const between = newAuthority(`below ${root.name}`, root);
    const { key, certificate } = issue(between, { commonName });
    return { key, certificate: certificate + between.certificate };
  };
  const staying = [await open(issue(kept, { commonName: 'a' })), await open(below(kept, 'b'))];
  const going = [await open(issue(removed, { commonName: 'c' })), await open(below(removed, 'd'))];
  await secret.swap({ pair: serving(kept), authorities: [kept] });
  for (const socket of going) await closed(socket);
  const users = () => logged('closed a connection').map(({ user }) => user);
  await until('both are named', async () => users().includes('d'));
  expect(users()).toEqual(['c', 'd']);
  expect(staying.map((socket) => socket.closed)).toEqual([false, false]);
});

test('the member logs user and range of denied reads and writes at a bounded rate, and tells only root of other clients', async () => {
  const { client } = member;
  await client.call(authMethods.userAdd, { name: 'root', password: 'x', options: undefined, hashedPassword: '' });
  await client.call(authMethods.userGrantRole, { user: 'root', role: 'root' });
  await client.call(authMethods.authEnable, {});
  expect((await client.status()).clientCertificates).toBeUndefined();
  expect(await showStatus()).toContain('last, soon');
  const denied = (call: Promise<unknown>) => expect(call).rejects.toMatchObject({ code: 'ETCD_PERMISSION_DENIED' });
  for (let i = 0; i < 3; i++) await denied(client.range({ key: bytes('traefik'), rangeEnd: bytes('traefil') }));
  await denied(client.put({ key: bytes('health'), value: bytes('private') }));
  await Promise.all(Array.from({ length: 100 }, (_, i) => denied(client.range({ key: bytes(`k${i}`) }))));
  await member.stop();
  const lines = logged('denied a request');
  expect(lines.slice(0, 2)).toMatchObject([
    { user: 'client', needs: 'read', key: 'traefik', rangeEnd: 'traefil' },
    { user: 'client', needs: 'write', key: 'health' },
  ]);
  expect(lines).toHaveLength(20);
  expect(member.output).not.toContain('private');
});

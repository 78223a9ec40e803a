/** The recipes of docs/reference/standalone.md, typed line by line with etcd's own etcdctl. */
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { readData, writeData } from '../e2e/data.ts';
import { recipe } from '../e2e/pages.ts';
import { patientFlags } from '../etcd/etcdctl.ts';
import { newFolder } from '../setup/folder.ts';
import { freePorts } from '../setup/ports.ts';
import { until } from '../setup/until.ts';
import { spawnNode, type TestMember } from './members.ts';
import { endSecured, startSecured } from './tls-cluster.ts';

async function typeEtcdctl(line: string, variables: NodeJS.ProcessEnv): Promise<string> {
  const env = { PATH: `${dirname(await tool('etcdctl'))}:/usr/bin:/bin`, ...variables };
  return run('bash', ['-euc', line.replace('etcdctl', `etcdctl ${patientFlags.join(' ')}`)], { env });
}

/** The flags of a line with `raftsman node`. Those with `…` stand for the member's usual flags. */
const flagsIn = (line: string): string[] =>
  line
    .replace('raftsman node ', '')
    .trim()
    .split(' ')
    .filter((word) => !word.includes('…'));

test('one member serves etcdctl', async () => {
  const [start, put] = recipe('one-member').split('\n');
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const member = spawnNode(flagsIn(start!.replace('/tmp', newFolder())), {
    ...{ ETCD_LISTEN_CLIENT_URLS: client, ETCD_ADVERTISE_CLIENT_URLS: client },
    ...{ ETCD_LISTEN_PEER_URLS: peer, ETCD_INITIAL_ADVERTISE_PEER_URLS: peer },
  });
  try {
    expect(await typeEtcdctl(put!, { ETCDCTL_ENDPOINTS: client })).toBe('OK\n');
    expect(await typeEtcdctl('etcdctl get hello', { ETCDCTL_ENDPOINTS: client })).toBe('hello\nworld\n');
  } finally {
    await member.stop();
  }
});

test('three members with TLS gain one, lose their leader, and then their majority, and keep their data', async () => {
  const secured = await startSecured();
  const { cluster, secret, tls } = secured;
  const file = (name: string) => join(secret.folder, name);
  const type = (line: string) =>
    typeEtcdctl(line, {
      ETCDCTL_ENDPOINTS: cluster.members.flatMap((one) => (one.isRunning ? one.clientUrl : [])).join(),
      ...{ ETCDCTL_CACERT: file('ca.crt'), ETCDCTL_CERT: file('tls.crt'), ETCDCTL_KEY: file('tls.key') },
    });
  const read = ({ clientUrl: url }: TestMember) =>
    until('the data', async () => (await readData({ url, tls: tls.client })).items);
  const listNames = async () => (await type('etcdctl member list')).match(/(?<=started, )m\d(?=.*false$)/gm)!.sort();
  const idOf = async ({ name }: TestMember) =>
    new RegExp(`^(\\w+), started, ${name},`, 'm').exec(await type('etcdctl member list'))![1]!;
  try {
    const [m0, m1, m2] = cluster.members as [TestMember, TestMember, TestMember];
    await writeData({ url: m0.clientUrl, tls: tls.client }, '/shop', 200);
    const data = await read(m0);

    const m3 = await cluster.newMember();
    const [add, start, promote] = recipe('add-member').split('\n');
    const added = await until('the new member', () => type(add!.replace('https://m3:2380', m3.peerUrl)));
    m3.start(...flagsIn(start!), `--initial-cluster=${/ETCD_INITIAL_CLUSTER="(.*)"/.exec(added)![1]}`);
    await until('its promotion', () => type(promote!.replace('ID', /^Member +(\w+) added/m.exec(added)![1]!)));
    expect([await listNames(), await read(m3)]).toEqual([['m0', 'm1', 'm2', 'm3'], data]);

    const ids = { OTHER_ID: await idOf(m0), ID: await idOf(m1) };
    await until('m1 to lead', () => type(`etcdctl move-leader ${ids.ID}`));
    const remove = recipe('remove-member').replace(/\b(OTHER_)?ID\b/g, (word) => ids[word as keyof typeof ids]);
    // The removed member may end before it has answered, and a second removal is refused.
    for (const line of remove.trim().split('\n'))
      await until(line, async () => !(await listNames()).includes('m1') || type(line));
    await m1.stop();
    expect(await listNames()).toEqual(['m0', 'm2', 'm3']);

    await Promise.all([m0, m2, m3].map((member) => member.stop('SIGKILL')));
    m0.start(...flagsIn(recipe('force-new-cluster').replace('/var/lib/m0', m0.dataDir)));
    expect([await read(m0), await listNames()]).toEqual([data, ['m0']]);
    expect(await type('etcdctl put hello world')).toBe('OK\n');
  } finally {
    await endSecured(secured);
  }
});

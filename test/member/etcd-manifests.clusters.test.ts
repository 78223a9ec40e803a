/**
 * Command lines, variables and files that users have written for etcd start a member here. Only paths and ports are
 * replaced.
 */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { newAuthority } from '../../hack/kubernetes/certificates.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { patientClient } from '../etcd/client.ts';
import { newFolder } from '../setup/folder.ts';
import { freePorts } from '../setup/ports.ts';
import { until } from '../setup/until.ts';
import { bytes, spawnNode, textOf } from './members.ts';
import { bundle, clientOf, serving } from './tls-files.ts';

let folder: string;
let [client, peer, metrics] = [0, 0, 0];
const members: ReturnType<typeof spawnNode>[] = [];

beforeEach(async () => {
  folder = newFolder();
  [client, peer, metrics] = (await freePorts(3)) as [number, number, number];
});

afterEach(async () => {
  await Promise.all(members.splice(0).map((member) => member.stop('SIGKILL')));
});

/** Starts the member, writes and reads through its client port, and returns its log. */
async function serves(
  argv: readonly string[],
  environment: NodeJS.ProcessEnv = {},
  tlsOf?: () => Promise<ClientTls>,
): Promise<string> {
  const member = spawnNode(argv, environment);
  members.push(member);
  const url = `${tlsOf ? 'https' : 'http'}://127.0.0.1:${client}`;
  await until(`an answer at ${url}`, async () => {
    if (!member.isRunning) throw new Error(member.output);
    const etcd = patientClient({ endpoints: [url], tls: await tlsOf?.() });
    try {
      await etcd.put({ key: bytes('a'), value: bytes('b') });
      return textOf((await etcd.range({ key: bytes('a') })).kvs[0]!.value) === 'b';
    } finally {
      etcd.close();
    }
  });
  return member.output;
}

test('history is compacted automatically, as etcd’s flag says', async () => {
  const urls = { client: `http://127.0.0.1:${client}`, peer: `http://127.0.0.1:${peer}` };
  await serves([
    `--data-dir=${join(folder, 'data')}`,
    ...[`--listen-client-urls=${urls.client}`, `--advertise-client-urls=${urls.client}`],
    ...[`--listen-peer-urls=${urls.peer}`, `--initial-advertise-peer-urls=${urls.peer}`],
    '--auto-compaction-retention=300ms',
  ]);
  const etcd = patientClient({ endpoints: [urls.client] });
  try {
    const { header } = await etcd.put({ key: bytes('a'), value: bytes('c') });
    const revision = header!.revision;
    await until('the compaction', async () => {
      await etcd.put({ key: bytes('a'), value: bytes('d') });
      const code = await etcd.range({ key: bytes('a'), revision }).catch((error: { code: string }) => error.code);
      return code === 'ETCD_COMPACTED';
    });
    expect(textOf((await etcd.range({ key: bytes('a') })).kvs[0]!.value)).toBe('d');
  } finally {
    etcd.close();
  }
});

describe('a member is started by', () => {
  test('kubeadm’s static pod', async () => {
    const authority = newAuthority('etcd-ca');
    const pair = serving(authority);
    const file = (name: string): string => join(folder, name);
    for (const name of ['server', 'peer']) {
      await writeFile(file(`${name}.crt`), pair.certificate);
      await writeFile(file(`${name}.key`), pair.key);
    }
    await writeFile(file('ca.crt'), bundle([authority]));
    const said = await serves(
      [
        `--advertise-client-urls=https://127.0.0.1:${client}`,
        `--cert-file=${file('server.crt')}`,
        '--client-cert-auth=true',
        `--data-dir=${file('data')}`,
        '--feature-gates=InitialCorruptCheck=true',
        '--experimental-initial-corrupt-check=true',
        '--experimental-watch-progress-notify-interval=5s',
        `--initial-advertise-peer-urls=https://127.0.0.1:${peer}`,
        `--initial-cluster=control-plane=https://127.0.0.1:${peer}`,
        `--key-file=${file('server.key')}`,
        `--listen-client-urls=https://127.0.0.1:${client}`,
        `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
        `--listen-peer-urls=https://127.0.0.1:${peer}`,
        '--name=control-plane',
        `--peer-cert-file=${file('peer.crt')}`,
        '--peer-client-cert-auth=true',
        `--peer-key-file=${file('peer.key')}`,
        `--peer-trusted-ca-file=${file('ca.crt')}`,
        '--snapshot-count=10000',
        `--trusted-ca-file=${file('ca.crt')}`,
        '--watch-progress-notify-interval=5s',
      ],
      {},
      async () => clientOf(authority),
    );
    expect(said).toContain('--experimental-initial-corrupt-check has no effect: a member checks its own files');
    expect((await fetch(`http://127.0.0.1:${metrics}/health?serializable=true`)).status).toBe(200);
  });

  test('the command line of etcd’s guide, with certificates that the member makes itself', async () => {
    const urls = { client: `https://127.0.0.1:${client}`, peer: `https://127.0.0.1:${peer}` };
    const data = join(folder, 'infra0.etcd');
    const argv = [
      ...['--name', 'infra0', '--data-dir', data],
      ...['--initial-advertise-peer-urls', urls.peer, '--listen-peer-urls', urls.peer],
      ...['--listen-client-urls', urls.client, '--advertise-client-urls', urls.client],
      ...['--initial-cluster-token', 'etcd-cluster-1', '--initial-cluster', `infra0=${urls.peer}`],
      ...['--initial-cluster-state', 'new', '--strict-reconfig-check', '--auto-tls', '--peer-auto-tls'],
    ];
    // A client can trust the self-signed certificate if it has a copy.
    const made = async () => ({ ca: await readFile(join(data, 'fixtures/client/cert.pem')) });
    expect(await serves(argv, {}, made)).toContain('created a self-signed certificate');
  });

  test('the variables of a Helm chart', async () => {
    const said = await serves([], {
      ETCD_NAME: 'etcd-0',
      ETCD_DATA_DIR: join(folder, 'data'),
      ETCD_ADVERTISE_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://127.0.0.1:${peer}`,
      ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
      ETCD_INITIAL_CLUSTER_TOKEN: 'etcd-cluster-k8s',
      ETCD_INITIAL_CLUSTER_STATE: 'new',
      ETCD_INITIAL_CLUSTER: `etcd-0=http://127.0.0.1:${peer}`,
      ETCD_AUTO_TLS: 'false',
      ETCD_PEER_AUTO_TLS: 'false',
      ETCD_AUTH_TOKEN: 'simple',
      ETCD_LOG_LEVEL: 'info',
      ETCD_ON_K8S: 'yes',
      ETCD_QUOTA_BACKEND_BYTES: '8589934592',
      ETCD_AUTO_COMPACTION_MODE: 'periodic',
      ETCD_AUTO_COMPACTION_RETENTION: '1h',
    });
    expect(said).toContain('not flags of etcd: ETCD_ON_K8S');
  });

  test('a configuration file, as systemd units name it', async () => {
    const path = join(folder, 'etcd.conf.yml');
    const log = join(folder, 'etcd.log');
    await writeFile(
      path,
      `name: 'default'
data-dir: "${join(folder, 'data')}"
listen-client-urls: http://127.0.0.1:${client}
advertise-client-urls: http://127.0.0.1:${client}
listen-peer-urls: http://127.0.0.1:${peer}
initial-advertise-peer-urls: http://127.0.0.1:${peer}
initial-cluster: default=http://127.0.0.1:${peer}
initial-cluster-state: 'new'
client-transport-security:
  client-cert-auth: false
log-outputs: [${log}]
`,
    );
    await serves(['--config-file', path], { ETCD_NAME: 'ignored' });
    expect(await readFile(log, 'utf8')).toContain('"message":"member started","name":"default"');
  });

  test('a configuration file in which a merge demands certificates of peers, with keys in UTF-16', async () => {
    const authority = newAuthority('etcd-ca');
    const pair = serving(authority);
    const save = async (name: string, text: string) => {
      await writeFile(join(folder, name), `\ufeff${text}`, 'utf16le');
      return join(folder, name);
    };
    await writeFile(join(folder, 'ca.crt'), bundle([authority]));
    const file = `shared: &tls
  client-cert-auth: yes
  trusted-ca-file: ${join(folder, 'ca.crt')}
data-dir: ${join(folder, 'data')}
listen-client-urls: &clients http://127.0.0.1:${client}
advertise-client-urls: *clients
listen-peer-urls: &peers https://127.0.0.1:${peer}
initial-advertise-peer-urls: *peers
peer-transport-security:
  <<: *tls
  cert-file: ${await save('peer.crt', pair.certificate)}
  key-file: ${await save('peer.key', pair.key)}
`;
    await serves(['--config-file', await save('etcd.conf.yml', file)]);
    // With TLS 1.2, a client learns in the handshake that it is refused.
    const greet = (own: { cert?: string; key?: string }) => {
      const socket = connect({ host: '127.0.0.1', port: peer, ca: bundle([authority]), maxVersion: 'TLSv1.2', ...own });
      return once(socket, 'secureConnect').finally(() => socket.destroy());
    };
    await greet({ cert: pair.certificate, key: pair.key });
    await expect(greet({})).rejects.toThrow(/alert/);
  });
});

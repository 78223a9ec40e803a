/** Starts a real etcd. It is built first if it is not in the cache. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { patientClient } from '../etcd/client.ts';
import { electionFlags, loneElections } from '../setup/elections.ts';
import { newFolder } from '../setup/folder.ts';
import { freePorts } from '../setup/ports.ts';
import { until } from '../setup/until.ts';

export interface RealEtcd {
  readonly url: string;
  readonly client: EtcdClient;
  stop(): Promise<void>;
}

/** For up to four seconds after it begins to serve, a new etcd reports the storage version of the release before it. */
export const ownStorageVersion = versions.etcd.replace(/\d+$/, '0');

/** Starts a single member. `more`: flags beside the usual ones. `program`: default is the usual version. */
export async function startEtcd(more: Readonly<Record<string, string>> = {}, program?: string): Promise<RealEtcd> {
  const folder = newFolder();
  const [clientPort, peerPort] = await freePorts(2);
  const [client, peer] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
  const flags = {
    name: 'real',
    'data-dir': folder,
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `real=${peer}`,
    'log-level': 'error',
    'unsafe-no-fsync': 'true',
    ...more,
  };
  const child: ChildProcess = spawn(
    program ?? (await tool('etcd')),
    [...electionFlags(loneElections), ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)],
    { stdio: 'ignore' },
  );
  const exited = once(child, 'exit');
  const connection = patientClient({ endpoints: [client] });
  const stop = async (): Promise<void> => {
    connection.close();
    child.kill('SIGKILL');
    await exited;
    rmSync(folder, { recursive: true, force: true });
  };
  const check = (): void => {
    if (child.exitCode !== null) throw new Error(`etcd ended with ${child.exitCode}`);
  };
  try {
    await until('etcd to serve', () => connection.range({ key: Buffer.from('ready') }), { check });
  } catch (error) {
    await stop();
    throw error;
  }
  return { url: client, client: connection, stop };
}

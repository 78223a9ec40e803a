/** Three members in a local Kubernetes, as the storage of its API server. A test can kill and restart them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StartStorage } from '../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { raftsmanInside } from '../../../hack/kubernetes/own-programs.ts';
import { cachedInside, inside } from '../../../hack/kubernetes/places.ts';
import { runInside, type Sandbox } from '../../../hack/kubernetes/sandbox.ts';
import { until } from '../../setup/until.ts';
import type { EngineName } from '../engines.ts';

const names = ['m0', 'm1', 'm2'] as const;
const urls = (at: number) => ({
  client: `http://127.0.0.1:${2379 + at * 10}`,
  peer: `http://127.0.0.1:${2380 + at * 10}`,
});
const endpoints = names.map((_, at) => urls(at).client);

interface EndpointStatus {
  readonly Status: {
    readonly header: { readonly member_id: unknown; readonly revision: number };
    readonly leader: unknown;
  };
}

export class StorageMembers {
  readonly #engine: EngineName;
  readonly #flags: readonly string[];
  readonly #running = new Map<number, ChildProcess>();
  #program: readonly string[] = [];
  #sandbox: Sandbox | undefined;
  #folder = '';
  #etcdctl = '';

  /** `flags`: for kube-apiserver. */
  constructor(engine: EngineName, flags: readonly string[] = []) {
    this.#engine = engine;
    this.#flags = flags;
  }

  readonly start: StartStorage = async (sandbox, folder) => {
    this.#sandbox = sandbox;
    this.#folder = folder;
    this.#etcdctl = cachedInside(await tool('etcdctl'));
    this.#program =
      this.#engine === 'etcd' ? [cachedInside(await tool('etcd'))] : [...(await raftsmanInside(folder)), 'node'];
    for (const at of names.keys()) this.startMember(at);
    return { endpoints, flags: this.#flags, parts: [] };
  };

  startMember(at: number): void {
    const { client, peer } = urls(at);
    const log = openSync(join(this.#folder, 'log', `${names[at]}.log`), 'a');
    const flags = {
      name: names[at],
      'data-dir': `${inside.state}/etcd/${names[at]}`,
      'listen-client-urls': client,
      'advertise-client-urls': client,
      'listen-peer-urls': peer,
      'initial-advertise-peer-urls': peer,
      'initial-cluster': names.map((name, other) => `${name}=${urls(other).peer}`).join(','),
    };
    const words = [...this.#program, ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)];
    const within = [`--target=${this.#sandbox!.pid}`, '--mount', '--net', '--ipc', '--pid', '--'];
    const child = spawn('nsenter', [...within, ...words], {
      cwd: '/',
      stdio: ['ignore', log, log],
      env: { ...process.env, NODE_OPTIONS: '' },
    });
    closeSync(log);
    this.#running.set(at, child);
  }

  /** `kill -9` of the member. It is the only child of the process that has entered the cluster. */
  async killMember(at: number): Promise<void> {
    const child = this.#running.get(at)!;
    const [pid] = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim().split(' ');
    if (!pid) throw new Error(`${names[at]} does not run`);
    const ended = once(child, 'exit');
    process.kill(Number(pid), 'SIGKILL');
    await ended;
    this.#running.delete(at);
  }

  async etcdctl(...args: string[]): Promise<string> {
    const running = [...this.#running.keys()].map((at) => endpoints[at]).join(',');
    return runInside(this.#sandbox!, [this.#etcdctl, `--endpoints=${running}`, ...args]);
  }

  async leader(): Promise<number> {
    const { at } = await until('a leader of the storage', async () => {
      // IDs are too large for numbers, so they become texts. They are only compared.
      const text = (await this.etcdctl('endpoint', 'status', '-w', 'json')).replace(/\d{16,}/g, '"$&"');
      const order = [...this.#running.keys()];
      const leads = (JSON.parse(text) as EndpointStatus[]).findIndex(
        ({ Status }) => Status.leader === Status.header.member_id,
      );
      return leads < 0 ? undefined : { at: order[leads]! };
    });
    return at;
  }

  /** The revision at which each key below `prefix` was written, by the rest of the key. */
  async revisions(prefix: string): Promise<Map<string, string>> {
    const text = await this.etcdctl('get', '--prefix', prefix, '-w', 'json');
    const { kvs = [] } = JSON.parse(text) as { kvs?: { key: string; mod_revision: number }[] };
    const named = kvs.map(({ key, mod_revision }): [string, string] => [
      Buffer.from(key, 'base64').toString().slice(prefix.length),
      String(mod_revision),
    ]);
    return new Map(named);
  }

  async isCompacted(revision: string): Promise<boolean> {
    const text = await this.etcdctl('get', 'any', `--rev=${revision}`).catch(String);
    return text.includes('required revision has been compacted');
  }

  /**
   * Whether all members have the same data. Clients write all the time, so the comparison uses a revision that each
   * member has.
   */
  async compared(): Promise<boolean> {
    const all = JSON.parse(await this.etcdctl('endpoint', 'status', '-w', 'json')) as EndpointStatus[];
    const revision = Math.min(...all.map(({ Status }) => Status.header.revision));
    const text = await this.etcdctl('endpoint', 'hashkv', `--rev=${revision}`, '-w', 'json');
    const hashes = (JSON.parse(text) as { HashKV: { hash: number } }[]).map(({ HashKV }) => HashKV.hash);
    return hashes.length === names.length && new Set(hashes).size === 1;
  }
}

/**
 * Runs the pods of an engine's profile without a node: with the containers' own command lines, a folder for each disk,
 * and an address for each pod. Only paths and addresses are replaced.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, versions } from '../../../hack/kubernetes/parts.ts';
import type { RaftClusterSpec } from '../../../src/api/cluster.ts';
import type { Lineage } from '../../../src/base/lineage.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { EtcdEngine } from '../../../src/engines/etcd/etcd-engine.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { dataFolder } from '../../../src/engines/member-containers.ts';
import type { MemberArchive } from '../../../src/engines/profile.ts';
import type { EnvVar } from '../../../src/kube/shapes.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { clusterOf } from '../../operator/resources/objects.ts';
import { calmElections } from '../../setup/elections.ts';
import { newFolder } from '../../setup/folder.ts';
import { compiled, mainFile } from '../../setup/program.ts';
import { patienceMs, until } from '../../setup/until.ts';

interface Container {
  readonly name: string;
  readonly command?: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly configMapKeyRef?: { readonly key: string; readonly optional?: true } };
  }[];
}

export interface PodsOptions {
  readonly version?: EtcdVersion;
  readonly engine?: Partial<RaftClusterSpec['engine']>;
  readonly archive?: MemberArchive;
  /** Each of Raftsman's init containers has a process of its own. Default: they run in this one. */
  readonly ownProcesses?: boolean;
}

export interface Ended {
  readonly status: number;
  readonly output: string;
}

export class Pods {
  readonly folder = newFolder();
  /** The values in the cluster's ConfigMap. */
  readonly config: Record<string, string> = { 'initial-cluster-state': 'new', joining: '', formed: 'false' };
  readonly engine = new EtcdEngine();
  /** Which history the members that start from now on belong to. */
  lineage: Lineage | undefined;
  /** The programs of the version with which members are started from now on. */
  tools: Awaited<ReturnType<typeof etcdTools>>;
  /** The archive that members fetch. */
  archive: MemberArchive | undefined;
  readonly #ownProcesses: boolean;
  #spec: RaftClusterSpec;
  readonly #net = `127.${randomInt(64, 250)}.${randomInt(1, 250)}`;
  readonly #running = new Map<string, ChildProcess>();

  private constructor(tools: Pods['tools'], options: PodsOptions) {
    this.tools = tools;
    this.archive = options.archive;
    this.#ownProcesses = options.ownProcesses ?? false;
    const { version = versions.etcd, engine } = options;
    this.#spec = clusterOf('e', { engine: { type: 'Etcd', version, etcd: calmElections, ...engine } }).spec;
  }

  static async of(options: PodsOptions = {}): Promise<Pods> {
    return new Pods(await etcdTools(options.version ?? versions.etcd), options);
  }

  /** Members that start from now on run this version. Running members do not change. */
  async change(version: EtcdVersion): Promise<void> {
    this.tools = await etcdTools(version);
    this.#spec = { ...this.#spec, engine: { ...this.#spec.engine, version } };
  }

  /** Names the members of a new cluster, and starts all of them at once. */
  async form(count: number): Promise<void> {
    const names = Array.from({ length: count }, (_, ordinal) => `e-${ordinal}`);
    this.config['initial-cluster'] = names.map((name) => `${name}=${this.peerUrl(name)}`).join(',');
    await Promise.all(names.map((name) => this.start(name)));
    await Promise.all(names.map((name) => this.ready(name)));
  }

  disk(name: string): string {
    return join(this.folder, name);
  }

  /** The file with the termination message of its last init container. */
  termination(name: string): string {
    return join(this.folder, `${name}.termination`);
  }

  endpoint(name: string): Endpoint {
    return { url: `http://${this.#address(name)}:2379` };
  }

  peerUrl(name: string): string {
    return `http://${this.#address(name)}:2380`;
  }

  pid(name: string): number {
    return this.#running.get(name)!.pid!;
  }

  /**
   * Stops the process of a member, and resolves when all its threads have stopped. On a busy machine, that takes a
   * while.
   */
  async freeze(name: string): Promise<void> {
    const pid = this.pid(name);
    process.kill(pid, 'SIGSTOP');
    const threads = `/proc/${pid}/task`;
    const stands = (thread: string) => /^State:\tT/m.test(readFileSync(join(threads, thread, 'status'), 'utf8'));
    await until(`${name} to stand still`, () => readdirSync(threads).every(stands), { everyMs: 5 });
  }

  /** Runs all init containers of a pod in turn. The first one that fails ends the pod, as with a kubelet. */
  async prepare(name: string): Promise<Ended & { readonly container: string }> {
    const { initContainers, restore } = this.#parts(name);
    mkdirSync(this.disk(name), { recursive: true });
    let last = { container: '', status: 0, output: '' };
    for (const each of restore?.initContainers ?? initContainers) {
      const container = each as unknown as Container;
      last = { container: container.name, ...(await this.#run(name, container)) };
      if (last.status !== 0) return last;
    }
    return last;
  }

  async start(name: string): Promise<void> {
    const { status, container, output } = await this.prepare(name);
    if (status !== 0) throw new Error(`${container} of ${name} ended with status ${status}: ${output}`);
    const parts = this.#parts(name);
    const { command, args, env } = this.#resolved(name, parts.container as unknown as Container);
    const child = spawn(command!, [...args, ...parts.late.args], { env, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#running.set(name, child);
    let log = '';
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      log += text;
    });
    this.#logs.set(name, () => log);
  }

  readonly #logs = new Map<string, () => string>();

  /** The end of the member's log. The kubelet keeps no more of it. */
  log(name: string): string {
    return this.wholeLog(name).slice(-2048);
  }

  wholeLog(name: string): string {
    return this.#logs.get(name)?.() ?? '';
  }

  /**
   * The status of the member's answer to a probe, or undefined if there is no answer. Without a leader, etcd waits for
   * seven seconds, and for as long again if another read came before.
   */
  async probe(name: string, path: '/livez' | '/readyz'): Promise<number | undefined> {
    try {
      const answer = await fetch(`http://${this.#address(name)}:2381${path}`, { signal: AbortSignal.timeout(20_000) });
      await answer.arrayBuffer();
      return answer.status;
    } catch {
      return undefined;
    }
  }

  /** Resolves when the readiness probe succeeds. */
  ready(name: string): Promise<void> {
    return this.until(name, '/readyz', 200);
  }

  /** Resolves when the probe is answered with this status. */
  async until(name: string, path: '/livez' | '/readyz', status: number): Promise<void> {
    await until(`${path} of ${name} to become ${status}`, async () => (await this.probe(name, path)) === status, {
      check: () => {
        if (this.#running.get(name)?.exitCode != null) throw new Error(`${name} has ended: ${this.log(name)}`);
      },
      seen: () => this.log(name),
    });
  }

  /** Resolves to the exit status of a member that ends by itself. */
  async ended(name: string): Promise<number | null> {
    const child = this.#running.get(name)!;
    if (child.exitCode === null) await once(child, 'exit', { signal: AbortSignal.timeout(patienceMs) });
    return child.exitCode;
  }

  async kill(name: string): Promise<void> {
    await this.stop(name, 0);
  }

  /** Ends a member as a kubelet does, which kills it after the grace period. */
  async stop(name: string, graceMs: number): Promise<void> {
    const child = this.#running.get(name);
    if (child === undefined) return;
    this.#running.delete(name);
    if (child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, 'exit');
    if (graceMs > 0) child.kill('SIGTERM');
    const killing = setTimeout(() => child.kill('SIGKILL'), graceMs);
    await exited;
    clearTimeout(killing);
  }

  async close(): Promise<void> {
    this.engine.close();
    await Promise.all([...this.#running.keys()].map((name) => this.kill(name)));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #address(name: string): string {
    return `${this.#net}.${Number(name.split('-').at(-1)) + 1}`;
  }

  #parts(name: string) {
    const { archive } = this;
    return etcdProfile.member({
      spec: this.#spec,
      settings: { image: 'raftsman', imagePullPolicy: 'Never' },
      host: this.#address(name),
      token: `token-${this.folder}`,
      config: 'e-config',
      disk: 'data',
      containerSecurityContext: {},
      ...(archive === undefined ? {} : { archive }),
      lineage: this.lineage,
      onlyApplies: 'survivor' in (this.lineage?.origin ?? {}),
    });
  }

  #resolved(name: string, { command, args, env }: Container) {
    const value = ({ value, valueFrom }: Container['env'][number]) => {
      const key = valueFrom?.configMapKeyRef?.key;
      if (value !== undefined) return value;
      if (key === undefined) return name;
      const found = this.config[key];
      if (found === undefined && valueFrom?.configMapKeyRef?.optional !== true)
        throw new Error(`the ConfigMap says nothing of ${key}`);
      return found;
    };
    const values = Object.fromEntries(env.map((each) => [each.name, value(each)]));
    const placed = (text: string) =>
      text
        .replaceAll(/\$\((\w+)\)/g, (whole, variable: string) => values[variable] ?? whole)
        .replaceAll(dataFolder, this.disk(name))
        .replaceAll('0.0.0.0', this.#address(name));
    const program = command?.[0]?.replace('/usr/local/bin/', '') as keyof Pods['tools'] | undefined;
    return { command: program && this.tools[program], args: args.map(placed), env: values };
  }

  async #run(name: string, container: Container): Promise<Ended> {
    const { command, args, env } = this.#resolved(name, container);
    let output = '';
    const say = (text: string) => {
      output += text;
    };
    const own = { RAFTSMAN_TERMINATION_LOG: this.termination(name), RAFTSMAN_PROGRESS_PORT: '0' };
    if (command === undefined && !this.#ownProcesses) {
      const status = await runJob(args.slice(1), { ...env, ...own }, { stdout: say, stderr: say });
      return { status, output };
    }
    const [program, ...first] = command === undefined ? [process.execPath, mainFile] : [command];
    const child = spawn(program, [...first, ...args], {
      env: command === undefined ? { ...compiled, ...env, ...own } : env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.setEncoding('utf8').on('data', say);
    child.stderr.setEncoding('utf8').on('data', say);
    const [status] = (await once(child, 'close')) as [number | null];
    return { status: status ?? -1, output };
  }
}

/** A store in a folder, as a container of Raftsman's image uses it. */
export function volumeStore(folder: string): {
  readonly env: Record<string, string>;
  readonly list: readonly EnvVar[];
} {
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim' } }),
    RAFTSMAN_STORE_MOUNT: folder,
  };
  return { env, list: Object.entries(env).map(([name, value]) => ({ name, value })) };
}

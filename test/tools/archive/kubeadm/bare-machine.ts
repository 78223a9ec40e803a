/**
 * A machine for any version of kubeadm, without a kubelet or images. It has its own `/etc`, `/var/lib` and `/run`, and
 * a network that leads nowhere. A loop runs the real etcd and kube-apiserver as their manifests say.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parse } from 'yaml';
import { run } from '../../../../hack/kubernetes/command.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { takePrograms } from '../../../../hack/kubernetes/programs.ts';
import { toStderr } from '../../../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../../../hack/kubernetes/ready.ts';
import { newFolder } from '../../../setup/folder.ts';

export const FIRST_ADDRESS = '192.0.2.1';
export const SECOND_ADDRESS = '192.0.2.2';

const OWN_FOLDERS = 'for folder in /etc /var/lib /run; do mount -t tmpfs tmpfs $folder; done';
/** The default route has another address than the cluster, as at a hoster. */
const NETWORK = `ip link set lo up
  ip link add public type veth peer name private
  for link in public private; do ip link set $link up; done
  for address in ${FIRST_ADDRESS} ${SECOND_ADDRESS}; do ip address add $address/24 dev private; done
  ip address add 203.0.113.1/24 dev public
  ip route add default via 203.0.113.254`;

async function linkPrograms(kubeadmVersion: string): Promise<string> {
  const folder = newFolder();
  const programs = await takePrograms('1.34', [], toStderr());
  const kubeadm = await unpackPackages([`kubernetes-node=${kubeadmVersion}`], toStderr(), ['kubeadm']);
  const paths = {
    kubeadm: join(kubeadm, 'kubeadm'),
    kubectl: await programs.path('kubectl'),
    'kube-apiserver': await programs.path('kube-apiserver'),
    etcd: await tool('etcd'),
    node: process.execPath,
    raftsman: resolve(import.meta.dirname, '../../../../bin/raftsman'),
  };
  for (const [name, path] of Object.entries(paths)) symlinkSync(path, join(folder, name));
  return folder;
}

export class BareMachine {
  readonly #holder: ChildProcess;
  readonly #env: NodeJS.ProcessEnv;
  readonly #loopback: string;
  readonly #pods = new Map<string, ChildProcess>();
  readonly #loop = setInterval(() => this.#startPods(), 100);

  static async start(kubeadmVersion: string): Promise<BareMachine> {
    const env = {
      PATH: `${await linkPrograms(kubeadmVersion)}:/usr/sbin:/usr/bin:/sbin:/bin`,
      HOME: '/run',
      KUBECONFIG: '/etc/kubernetes/admin.conf',
    };
    const holder = await hold(['unshare', '--net'], `${NETWORK}; hostname one`, env);
    return new BareMachine(holder, env, '127.0.0.1');
  }

  private constructor(holder: ChildProcess, env: NodeJS.ProcessEnv, loopback: string) {
    this.#holder = holder;
    this.#env = env;
    this.#loopback = loopback;
  }

  /** It shares the network, so its pods get another address in place of 127.0.0.1. */
  async startSecond(): Promise<BareMachine> {
    const words = ['nsenter', `--target=${this.#holder.pid}`, '--net', 'unshare'];
    return new BareMachine(await hold(words, 'hostname two', this.#env), this.#env, '127.0.0.2');
  }

  /** Where the host sees a file of the machine. */
  pathOf(file: string): string {
    return `/proc/${this.#holder.pid}/root${file}`;
  }

  /** As in a user's shell, the lines go on after an error, and the last one decides. */
  paste(lines: string, input?: string): Promise<string> {
    return run('nsenter', [...this.#entering(), 'bash', '-c', lines], { env: this.#env, ...(input && { input }) });
  }

  run(commands: string, input?: string): Promise<string> {
    return this.paste(`set -euo pipefail\n${commands}`, input);
  }

  readManifest(name: string) {
    return parse(readFileSync(this.pathOf(`/etc/kubernetes/manifests/${name}.yaml`), 'utf8'));
  }

  /** Those whose manifests still exist start again. */
  async killPods(): Promise<void> {
    await Promise.all([...this.#pods.values()].map((pod) => pod.kill('SIGKILL') && once(pod, 'exit')));
  }

  async stop(): Promise<void> {
    clearInterval(this.#loop);
    await this.killPods();
    this.#holder.kill('SIGKILL');
  }

  #entering(): string[] {
    // Another process may have got its ID, with the host's folders.
    if (this.#holder.exitCode !== null || this.#holder.signalCode !== null) throw new Error('the machine has ended');
    return [`--target=${this.#holder.pid}`, '--mount', '--net', '--uts', 'env', '--chdir=/run'];
  }

  #startPods(): void {
    for (const name of ['etcd', 'kube-apiserver']) {
      if (this.#pods.has(name) || !existsSync(this.pathOf(`/etc/kubernetes/manifests/${name}.yaml`))) continue;
      // kubeadm may not have written it yet.
      const command: string[] | undefined = this.readManifest(name)?.spec?.containers[0].command;
      if (command === undefined) continue;
      const words = command.map((word) => word.replaceAll('127.0.0.1', this.#loopback));
      const pod = spawn('setpriv', ['--pdeathsig=KILL', 'nsenter', ...this.#entering(), ...words], {
        env: this.#env,
        stdio: 'ignore',
      });
      this.#pods.set(name, pod);
      pod.once('exit', () => this.#pods.delete(name));
    }
  }
}

/** Resolves to a process that keeps the namespaces, once they are ready. */
async function hold([program, ...words]: string[], script: string, env: NodeJS.ProcessEnv): Promise<ChildProcess> {
  const all = `${OWN_FOLDERS}; ${script}; echo ready; exec cat`;
  const holder = spawn(program!, [...words, '--mount', '--uts', 'sh', '-ec', all], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const [said] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (String(said) !== 'ready\n') throw new Error('the machine has not got its own folders and network');
  return holder;
}

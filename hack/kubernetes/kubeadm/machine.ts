/**
 * A machine for kubeadm, as its users have it: with its own name, address and disk, and without Node.js or etcd's
 * tools.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type FurtherAddresses, furtherAddressesOf, type NodeNumber } from '../addresses.ts';
import { run, which } from '../command.ts';
import { Failure } from '../failure.ts';
import { cgroupName, folderOf, removeMachine, sandboxOf, switchOff, switchOn } from '../further-machines.ts';
import { containerd, importArchive } from '../images.ts';
import { startRuntime } from '../node.ts';
import { inside } from '../places.ts';
import type { Progress } from '../progress.ts';
import type { ClusterRecord } from '../record.ts';
import { entering, isAlive, type Sandbox, startPart, systemPath } from '../sandbox.ts';
import { controlPlaneImages } from './control-plane-images.ts';
import { KUBELET_SERVICE, writeDisk } from './disk.ts';
import { takeSupplies } from './supplies.ts';

export const machineNumbers = [1, 2, 3] as const;
export type MachineNumber = (typeof machineNumbers)[number];

export interface Ground {
  readonly record: ClusterRecord & { readonly slot: number };
  /** Machines end with this process, however that ends. For tests. */
  readonly ephemeral: boolean;
  readonly progress: Progress;
}

/** All that root's shell has. No variable of the host reaches it, so no credential does. */
const rootsVariables = { PATH: systemPath, HOME: '/root', AWS_EC2_METADATA_DISABLED: 'true' };

export class KubeadmMachine {
  /** Its host name, and so the name of its Node. */
  readonly name: string;
  readonly address: string;
  readonly #ground: Ground;
  readonly #addresses: FurtherAddresses;
  /** Has its disk in `root`, and the logs of containerd and the kubelet in `log`. */
  readonly folder: string;

  constructor(ground: Ground, number: MachineNumber) {
    this.name = `cp-${number}`;
    this.#ground = ground;
    this.#addresses = furtherAddressesOf(ground.record.slot, (number + 1) as NodeNumber);
    this.address = this.#addresses.node;
    this.folder = folderOf(ground.record.name, this.name);
  }

  get isOn(): boolean {
    const sandbox = sandboxOf(this.#ground.record.name, this.name);
    return sandbox !== undefined && isAlive(sandbox);
  }

  /** Starts the machine with its disk. Without one, it gets a new disk with kubeadm's images. */
  async start(): Promise<void> {
    if (this.isOn) return;
    const { record, ephemeral, progress } = this.#ground;
    const { name, address, folder } = this;
    const cgroup = cgroupName(record.name, name);
    const root = this.onDisk('/');
    const supplies = await takeSupplies(progress);
    const isNew = !existsSync(root);
    if (isNew) await writeDisk(root, { name, address, cgroup, gateway: this.#addresses.gateway }, supplies);
    const sandbox = await switchOn(record, name, this.#addresses, { ephemeral, root });
    const runtime = startRuntime({ name, cgroup, sandbox, folder, address, pods: this.#addresses.pods }, '/');
    startPart(sandbox, folder, 'kubelet', [KUBELET_SERVICE], { PATH: `${process.env['PATH']}:${systemPath}` });
    if (!isNew) return;
    await progress.step(`machine ${name}, with kubeadm's images`, async () => {
      for (const { archive, name, wanted } of await controlPlaneImages(supplies, progress)) {
        await importArchive(sandbox, '/', archive, runtime.check);
        if (name !== wanted) await containerd(sandbox, '/', ['images', 'tag', name, wanted]);
      }
    });
  }

  /** Ends all its processes at once. Its disk stays. */
  switchOff(): Promise<void> {
    return switchOff(this.#ground.record.name, this.name);
  }

  /**
   * Ends all its processes at once, and deletes its disk. `start` then gives an empty machine with the same name and
   * address.
   */
  lose(): Promise<void> {
    return removeMachine(this.#ground.record.name, this.name);
  }

  /**
   * Runs commands in root's shell, and resolves to their standard output. The first one that fails ends them with an
   * error.
   */
  run(commands: string, options: { readonly input?: string; onOutput?(text: string): void } = {}): Promise<string> {
    return run(...this.#asRoot(['-euo', 'pipefail', '-c', commands]), { ...options, env: rootsVariables });
  }

  /** Gives this process's terminal to root's shell, with these arguments. Returns its exit status. */
  shell(args: readonly string[]): number {
    const env = { ...rootsVariables, TERM: process.env['TERM'] };
    return spawnSync(...this.#asRoot(args), { stdio: 'inherit', env }).status ?? 1;
  }

  /** Copies a file or a folder of the host to this path of the machine. */
  async copyIn(from: string, path: string): Promise<void> {
    await copy(from, this.onDisk(path));
  }

  /** Copies a file or a folder of the machine to the host. */
  async copyOut(path: string, to: string): Promise<void> {
    await copy(this.onDisk(path), to);
  }

  /** Loads an image from a Docker archive of the host. */
  async loadImage(archive: string): Promise<void> {
    const visible = join(this.folder, 'image.tar');
    copyFileSync(archive, visible);
    await importArchive(this.#sandbox(), '/', `${inside.state}/image.tar`, () => {}).finally(() => rmSync(visible));
  }

  /** Where the host has this path of the machine's disk. It does not see what the machine has mounted. */
  onDisk(path: string): string {
    return join(this.folder, 'root', join('/', path).slice(1));
  }

  #asRoot(args: readonly string[]): [string, string[]] {
    // nsenter would open a working folder on the host.
    return [which('nsenter')!, [...entering(this.#sandbox()), 'env', '--chdir=/root', 'bash', ...args]];
  }

  #sandbox(): Sandbox {
    if (!this.isOn) throw new Failure('NO_CLUSTER', `the machine ${this.name} is off: start it first`);
    return sandboxOf(this.#ground.record.name, this.name)!;
  }
}

async function copy(from: string, to: string): Promise<void> {
  await run('mkdir', ['-p', join(to, '..')]);
  await run('cp', ['--archive', '--no-target-directory', from, to]);
}

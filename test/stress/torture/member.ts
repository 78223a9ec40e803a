/** One member: a process in a network namespace of its own, with a small disk of its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { run, tail } from '../../../hack/kubernetes/command.ts';
import { type Lineage, lineageVariable, tokenOf } from '../../../src/base/lineage.ts';
import { EtcdClient } from '../../../src/etcd/client.ts';
import { Lock } from './lock.ts';
import type { Network } from './network.ts';

const root = join(import.meta.dirname, '../../..');
const slowDisk = join(root, 'hack/bench/slow-disk.ts');
const program = ['--disable-warning=ExperimentalWarning', join(root, 'src/main.ts'), 'node'];
const loopbackUrl = 'http://127.0.0.1:2381';
export const token = 'torture';
/** Longer than any round. */
/** Enough for the log, snapshots and the room that the alarm reserves. */
const diskMegabytes = 512;
/** A kubelet does the same, but waits longer. */
const restartAfterMs = 1000;
/** It takes time to transfer the leadership, to end calls, and to write to a slow disk. */
const stopWithinMs = 30_000;
export const reportWithinMs = 2000;
/** A full disk may end a process up to this long after it has room again. */
const fullForMs = 10_000;

/** Messages of processes that ended because of their disk. */
const noSpace = /ENOSPC|no space left/i;
const removed = /NODE_REMOVED/;
/**
 * The data of a member that was killed right after it had said that clients were kept out. It then has to join the
 * others.
 */
const lacking = /holds only earlier data, which cannot be used/;
/** Messages of a new member that got no answer from the others. */
const notLetIn = /NODE_NO_ANSWER|NODE_NOT_A_MEMBER/;

export interface MemberOptions {
  readonly place: number;
  readonly network: Network;
  readonly folder: string;
  readonly flags: readonly string[];
  /** Called when the process ended, and no fault explains that. */
  readonly onDeath: (member: Member, why: string) => void;
}

/** Members start many times, so the compiled program is kept. Only a process that ends by itself can store it. */
const compiledIn = (folder: string): NodeJS.ProcessEnv => ({
  ...process.env,
  NODE_COMPILE_CACHE: join(folder, 'compiled'),
});

export async function compile(folder: string): Promise<void> {
  await run(process.execPath, [...program, '--help'], { env: compiledIn(folder) });
}

export class Member {
  readonly place: number;
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly httpUrl: string;
  readonly log: string;
  readonly admin: EtcdClient;
  /** Taken by a fault or operator that kills, stops, pauses or replaces the process. */
  readonly process = new Lock();
  readonly linkSpeed = new Lock();
  readonly diskSpeed = new Lock();
  readonly diskSpace = new Lock();
  /** In phase `leaving`, the process may end by itself. In phase `joining`, it may wait in vain. */
  phase: 'none' | 'joining' | 'serving' | 'leaving' = 'none';
  /** The number of processes so far. */
  lives = 0;
  deaths = 0;
  /** Which data the member makes at its next start, if they are not the first of its cluster. */
  lineage: Lineage | undefined;
  /** Its old data do not lead to those of the cluster, so that it has to join the others. */
  isLacking = false;
  readonly #options: MemberOptions;
  readonly #disk: string;
  readonly #slowness: string;
  #process: ChildProcess | undefined;
  #flags: readonly string[] = [];
  #wanted = false;
  #fullUntil = 0;

  constructor(options: MemberOptions) {
    const { place, network, folder } = options;
    this.#options = options;
    this.place = place;
    this.name = `m${place}`;
    const address = network.address(place);
    this.clientUrl = `http://${address}:2379`;
    this.peerUrl = `http://${address}:2380`;
    this.httpUrl = `http://${address}:2381`;
    this.#disk = join(folder, 'disks', this.name);
    this.#slowness = join(folder, `${this.name}.fsync-ms`);
    this.log = join(folder, `${this.name}.log`);
    this.admin = new EtcdClient({ endpoints: [this.clientUrl], deadlineMs: 3000 });
  }

  async makeDisk(): Promise<void> {
    mkdirSync(this.#disk, { recursive: true });
    await run('mount', ['-t', 'tmpfs', '-o', `size=${diskMegabytes}m`, 'tmpfs', this.#disk]);
    this.slowDisk(0);
  }

  get isRunning(): boolean {
    return this.#process !== undefined && this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** Flags for a member without data. With data, it does not need them. */
  set initial(flags: readonly string[]) {
    this.#flags = flags;
  }

  start(): void {
    this.#wanted = true;
    if (this.isRunning) return;
    this.lives++;
    const descriptor = openSync(this.log, 'a');
    const [enter, ...where] = this.#options.network.command(this.place);
    const child = spawn(enter!, [...where, process.execPath, ...program, ...this.#argv()], {
      stdio: ['ignore', descriptor, descriptor],
      env: {
        ...compiledIn(this.#options.folder),
        NODE_OPTIONS: `--disable-warning=ExperimentalWarning --import=${slowDisk} --report-on-signal --report-directory=${this.#options.folder}`,
        RAFTSMAN_BENCH_FSYNC_FILE: this.#slowness,
        ...(this.lineage && { [lineageVariable]: JSON.stringify(this.lineage) }),
      },
    });
    closeSync(descriptor);
    this.#process = child;
    child.once('exit', () => {
      if (this.#process === child && this.#wanted) this.#onDeath();
    });
  }

  /** Resolves when the process has ended. */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.#wanted = false;
    const child = this.#process;
    if (!this.isRunning) return;
    const gone = new Promise<void>((resolve) => child!.once('exit', () => resolve()));
    child!.kill(signal);
    const late = setTimeout(() => {
      this.#options.onDeath(this, `it did not stop within ${stopWithinMs / 1000} s of ${signal}`);
      this.report();
      setTimeout(() => child!.kill('SIGKILL'), reportWithinMs);
    }, stopWithinMs);
    await gone;
    clearTimeout(late);
  }

  /** Makes the process write a report into the folder. It says what the process is waiting for. */
  report(): void {
    if (this.isRunning) this.#process!.kill('SIGUSR2');
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    if (this.isRunning) this.#process!.kill(signal);
  }

  /** Only for a member that was removed. */
  wipe(): void {
    rmSync(this.#data, { recursive: true, force: true });
    this.isLacking = false;
  }

  /** Makes each fsync take this much longer. */
  slowDisk(milliseconds: number): void {
    writeFileSync(this.#slowness, `${milliseconds}`);
  }

  /** Fills the disk except for this many bytes. */
  async fillDisk(leave: number): Promise<void> {
    this.#fullUntil = Number.POSITIVE_INFINITY;
    const { bavail, bsize } = statfsSync(this.#disk);
    const bytes = bavail * bsize - leave;
    if (bytes > 0) await run('fallocate', ['-l', `${bytes}`, this.#filler]).catch(() => {});
  }

  freeDisk(): void {
    rmSync(this.#filler, { force: true });
    this.#fullUntil = performance.now() + fullForMs;
  }

  async isReady(): Promise<boolean> {
    const response = await fetch(`${this.httpUrl}/readyz`, { signal: AbortSignal.timeout(2000) });
    await response.arrayBuffer();
    return response.ok;
  }

  /** A member takes this request only from its own machine, so it is sent in the member's namespace. */
  async takeSnapshot(withinMs: number): Promise<void> {
    const [enter, ...where] = this.#options.network.command(this.place);
    const post = `fetch('${loopbackUrl}/snapshot', { method: 'POST', signal: AbortSignal.timeout(${withinMs}) })`;
    await run(enter!, [...where, process.execPath, '-e', `${post}.then(({ ok }) => process.exit(ok ? 0 : 1))`]);
  }

  async keep(folder: string): Promise<void> {
    await cp(this.#data, join(folder, `${this.name}.data`), { recursive: true }).catch(() => {});
  }

  get #data(): string {
    return join(this.#disk, 'data');
  }

  get #filler(): string {
    return join(this.#disk, 'filler');
  }

  #argv(): string[] {
    return [
      `--name=${this.name}`,
      `--data-dir=${this.#data}`,
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      `--listen-metrics-urls=${this.httpUrl},${loopbackUrl}`,
      ...this.#options.flags,
      ...this.#flags,
      ...(this.lineage ? [`--initial-cluster-token=${tokenOf(token, this.lineage)}`] : []),
    ];
  }

  #onDeath(): void {
    this.deaths++;
    const said = tail(this.log, 3);
    const last = said.split('\n').at(-1) ?? '';
    const isFull = performance.now() < this.#fullUntil && noSpace.test(said);
    if (this.phase === 'leaving' && (removed.test(last) || this.isLacking)) return;
    if (this.phase === 'serving' && lacking.test(last)) {
      this.isLacking = true;
      return;
    }
    if (!isFull && !(this.phase === 'joining' && notLetIn.test(last))) {
      this.#options.onDeath(this, last);
      return;
    }
    void delay(restartAfterMs).then(() => {
      if (this.#wanted) this.start();
    });
  }
}

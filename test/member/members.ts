/** Starts, kills and restarts members as real processes on 127.0.0.1. Their data are deleted after the test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { EtcdClient } from '../../src/etcd/client.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { patientClient } from '../etcd/client.ts';
import { calmElections, electionFlags } from '../setup/elections.ts';
import { newFolder } from '../setup/folder.ts';
import { freePorts } from '../setup/ports.ts';
import { compiled, mainFile } from '../setup/program.ts';
import { until } from '../setup/until.ts';

/** Runs a program of this repository to its end. */
export async function run(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  const child = spawn(process.execPath, [mainFile, ...args], {
    env: { ...process.env, NODE_OPTIONS: '', ...compiled, ...env },
  });
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => {
    output.stdout += chunk.toString();
  });
  child.stderr.on('data', (chunk: Buffer) => {
    output.stderr += chunk.toString();
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...output };
}

/** Runs `raftsman node` with these arguments and variables only. */
export function spawnNode(args: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const child = spawn(process.execPath, [mainFile, 'node', ...args], {
    env: { ...process.env, NODE_OPTIONS: '', ...compiled, ...environment },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(child, 'close');
  let output = '';
  child.stderr!.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  return {
    get output(): string {
      return output;
    },
    get isRunning(): boolean {
      return child.exitCode === null && child.signalCode === null;
    },
    async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
      child.kill(signal);
      await ended;
      return child.exitCode;
    },
  };
}

/** A command before the member's flags. */
export type MemberProgram = readonly [string, ...string[]];

/** The command that runs this file of the repository as a member. */
export const programIn = (file: string): MemberProgram => [process.execPath, file, 'node'];

/** TLS for a cluster: the members' flags, and what their clients need. */
export interface TestTls {
  readonly flags: readonly string[];
  client: ClientTls;
}

export class TestMember {
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  readonly httpUrl: string;
  readonly dataDir: string;
  client: EtcdClient;
  /** Variables for the process, beside those of this test. */
  environment: NodeJS.ProcessEnv = {};
  /** The program that the member runs from its next start on. */
  program = programIn(mainFile);
  readonly #args: readonly string[];
  readonly #tls: TestTls | undefined;
  #process: ChildProcess | undefined;
  output = '';

  constructor(name: string, ports: readonly number[], dataDir: string, shared: readonly string[], tls?: TestTls) {
    const [client, peer] = ports.map((port) => urlOf(port, tls)) as [string, string];
    const http = urlOf(ports[2]!);
    this.#tls = tls;
    this.name = name;
    this.peerUrl = peer;
    this.clientUrl = client;
    this.httpUrl = http;
    this.dataDir = dataDir;
    this.client = this.newClient();
    this.#args = [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--listen-metrics-urls=${http}`,
      ...(tls?.flags ?? []),
      ...shared,
    ];
  }

  /** Makes a client with the certificates that the cluster asks for. */
  newClient(): EtcdClient {
    return patientClient({ endpoints: [this.clientUrl], tls: this.#tls?.client });
  }

  get isRunning(): boolean {
    return this.#process !== undefined && this.#process.exitCode === null && this.#process.signalCode === null;
  }

  get pid(): number {
    return this.#process!.pid!;
  }

  get args(): readonly string[] {
    return this.#args;
  }

  start(...more: string[]): void {
    // The client of the member's last life might wait before it connects again.
    this.client.close();
    this.client = this.newClient();
    const [command, ...words] = this.program;
    const child = spawn(command, [...words, ...this.#args, ...more], {
      env: { ...process.env, NODE_OPTIONS: '', ...compiled, ...this.environment },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr!.on('data', (chunk: Buffer) => {
      this.output += chunk.toString();
    });
    this.#process = child;
  }

  /** Resolves to the exit status when the process has ended. */
  async ended(): Promise<number | null> {
    const child = this.#process!;
    if (this.isRunning) await once(child, 'close');
    return child.exitCode;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    if (!this.#process) return null;
    this.#process.kill(signal);
    return this.ended();
  }

  pause(): void {
    this.#process!.kill('SIGSTOP');
  }

  resume(): void {
    this.#process!.kill('SIGCONT');
  }

  async http(path: string): Promise<{ status: number; text: string }> {
    const response = await fetch(this.httpUrl + path);
    return { status: response.status, text: await response.text() };
  }

  async metric(name: string): Promise<number> {
    const { text } = await this.http('/metrics');
    return Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1]);
  }

  /** Resolves to the metric once it is `least` or more. A member may count an event after its effect can be seen. */
  metricReaches(name: string, least: number): Promise<number> {
    let value = Number.NaN;
    const look = async () => {
      value = await this.metric(name);
      return value >= least && value;
    };
    return until(`${name} of ${this.name} to reach ${least}`, look, { seen: () => `it is ${value}` });
  }

  /**
   * Resolves when the member is ready and its client is connected. A client that found the port closed waits before it
   * tries again.
   */
  async ready(): Promise<true> {
    await until(`${this.name} ready`, async () => (await this.http('/readyz')).status === 200);
    return until(`${this.name} answering`, async () => (await this.client.status()) !== undefined);
  }
}

const urlOf = (port: number, tls?: TestTls): string => `${tls ? 'https' : 'http'}://127.0.0.1:${port}`;

export class TestCluster {
  readonly folder: string;
  /** Members that were added later come last. */
  readonly members: TestMember[];
  readonly #flags: readonly string[];
  readonly #tls: TestTls | undefined;

  static async create(
    size: number,
    flags: readonly string[] = [],
    token = 'test',
    tls?: TestTls,
  ): Promise<TestCluster> {
    const folder = newFolder();
    const ports = await freePorts(size * 3);
    const names = Array.from({ length: size }, (_, i) => `m${i}`);
    const initial = names.map((name, i) => `${name}=${urlOf(ports[i * 3 + 1]!, tls)}`).join(',');
    const shared = [`--initial-cluster-token=${token}`, ...electionFlags(calmElections), ...flags];
    const members = names.map(
      (name, i) =>
        new TestMember(
          name,
          ports.slice(i * 3, i * 3 + 3),
          join(folder, name),
          [`--initial-cluster=${initial}`, ...shared],
          tls,
        ),
    );
    return new TestCluster(folder, members, shared, tls);
  }

  private constructor(folder: string, members: TestMember[], flags: readonly string[], tls: TestTls | undefined) {
    this.#tls = tls;
    this.folder = folder;
    this.members = members;
    this.#flags = flags;
  }

  /** A member that was neither started nor added to the cluster yet. */
  async newMember(name = `m${this.members.length}`): Promise<TestMember> {
    const known = this.members.map((member) => `${member.name}=${member.peerUrl}`);
    const ports = await freePorts(3);
    const initial = [...known, `${name}=${urlOf(ports[1]!, this.#tls)}`].join(',');
    const flags = [`--initial-cluster=${initial}`, '--initial-cluster-state=existing', ...this.#flags];
    const member = new TestMember(name, ports, join(this.folder, name), flags, this.#tls);
    this.members.push(member);
    return member;
  }

  /** Adds a member through `via`, starts it, and waits until it serves. By default, it remains a learner. */
  async grow(via: TestMember, kind: 'learner' | 'voter' = 'learner'): Promise<TestMember> {
    const member = await this.newMember();
    await via.client.memberAdd([member.peerUrl], kind === 'learner');
    member.start();
    await member.ready();
    return member;
  }

  async start(...more: string[]): Promise<this> {
    for (const member of this.members) member.start(...more);
    await Promise.all(this.members.map((member) => member.ready()));
    return this;
  }

  async leader(): Promise<TestMember> {
    return until('a leader', async () => {
      for (const member of this.members) {
        if (member.isRunning && (await member.metric('etcd_server_is_leader')) === 1) return member;
      }
      return undefined;
    });
  }

  async followers(): Promise<TestMember[]> {
    const leader = await this.leader();
    return this.members.filter((member) => member.isRunning && member !== leader);
  }

  async end(): Promise<void> {
    for (const member of this.members) member.client.close();
    await Promise.all(this.members.map((member) => (member.isRunning ? member.stop('SIGKILL') : undefined)));
    await rm(this.folder, { recursive: true, force: true });
  }
}

/** The member's ID in the cluster, in decimal. */
export async function idOf(member: TestMember, via: TestMember = member): Promise<string> {
  const { members } = await via.client.memberList();
  const found = members.find(({ peerURLs }) => peerURLs.includes(member.peerUrl));
  if (!found) throw new Error(`${member.name} is not a member`);
  return found.ID;
}

export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
export const textOf = (value: Uint8Array): string => Buffer.from(value).toString();

/**
 * Runs real etcds for a test, with TLS. They identify users by their certificates unless flags say otherwise. `ctl` is
 * etcd's own command line.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Authority, issue, newAuthority, type Pair } from '../../../hack/kubernetes/certificates.ts';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, versions } from '../../../hack/kubernetes/parts.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { EtcdEngine } from '../../../src/engines/etcd/etcd-engine.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { calmElections, electionFlags, loneElections } from '../../setup/elections.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';

export interface SecuredOptions {
  readonly version?: EtcdVersion;
  readonly count?: number;
  /** False: plain http, without certificates. */
  readonly isSecure?: boolean;
  /** The members advertise an address that does not look like that of their own machine alone. */
  readonly isFound?: boolean;
  readonly flags?: readonly string[];
  /** Starts a proxy from the port at which the other members look for a member to the port where it listens. */
  readonly way?: (from: number, to: number) => Promise<unknown>;
  /** A snapshot from which `etcdutl snapshot restore` makes the members' data. */
  readonly snapshot?: string;
}

interface Member {
  readonly name: string;
  readonly url: string;
  readonly args: readonly string[];
  child?: ChildProcess;
}

export class SecuredEtcd {
  readonly folder = newFolder();
  readonly authority: Authority = newAuthority('secured');
  readonly engine = new EtcdEngine();
  readonly #tools: Awaited<ReturnType<typeof etcdTools>>;
  readonly #pairs = new Map<string, Pair>();
  readonly #isSecure: boolean;
  #members: readonly Member[] = [];

  private constructor(tools: SecuredEtcd['tools'], isSecure: boolean) {
    this.#tools = tools;
    this.#isSecure = isSecure;
  }

  get tools(): Awaited<ReturnType<typeof etcdTools>> {
    return this.#tools;
  }

  static async start(options: SecuredOptions = {}): Promise<SecuredEtcd> {
    const { version = versions.etcd, count = 1, isSecure = true, isFound = false, flags = [], snapshot, way } = options;
    const etcd = new SecuredEtcd(await etcdTools(version), isSecure);
    const ports = await freePorts(3 * count);
    const listening = ports.slice(way ? 2 * count : count);
    if (way) await Promise.all(listening.map((port, at) => way(ports[count + at]!, port)));
    const peers = ports.slice(count, 2 * count).map((port, at) => `m${at}=http://127.0.0.1:${port}`);
    const scheme = isSecure ? 'https' : 'http';
    const secure = isSecure ? etcd.#secure() : [];
    etcd.#members = peers.map((peer, at) => {
      const [name, peerUrl] = peer.split('=') as [string, string];
      const url = `${scheme}://127.0.0.1:${ports[at]}`;
      const own = [`--name=${name}`, `--data-dir=${join(etcd.folder, name)}`];
      const cluster = [`--initial-cluster=${peers.join(',')}`, `--initial-advertise-peer-urls=${peerUrl}`];
      if (snapshot !== undefined) etcd.#restore(snapshot, [...own, ...cluster]);
      const args = [
        ...own,
        ...cluster,
        `--listen-peer-urls=http://127.0.0.1:${listening[at]}`,
        `--listen-client-urls=${url}`,
        // This form of the loopback address is not recognized as one that every machine has.
        `--advertise-client-urls=${isFound ? url.replace('127.0.0.1', '[::ffff:127.0.0.1]') : url}`,
        ...secure,
        '--unsafe-no-fsync',
        ...electionFlags(count === 1 ? loneElections : calmElections),
        // At the default cost, hashing a password takes a second here, and no test is about that.
        '--bcrypt-cost=4',
        ...flags,
      ];
      return { name, url, args };
    });
    for (const { name } of etcd.#members) etcd.start(name);
    await until('etcd leads', () => etcd.#leads());
    return etcd;
  }

  get urls(): readonly string[] {
    return this.#members.map(({ url }) => url);
  }

  start(name: string): void {
    const member = this.#member(name);
    member.child = spawn(this.tools.etcd, member.args, { stdio: ['ignore', 'ignore', 'ignore'] });
  }

  /** The process keeps its ports, but does nothing until `goOn` is called. */
  pause(name: string): void {
    this.#member(name).child?.kill('SIGSTOP');
  }

  goOn(name: string): void {
    this.#member(name).child?.kill('SIGCONT');
  }

  /** Ends the process as a crash would. */
  async kill(name: string): Promise<void> {
    const { child } = this.#member(name);
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, 'exit');
    child.kill('SIGKILL');
    await exited;
  }

  /** The members' endpoints, with a client certificate for this name. */
  as(commonName: string): Endpoint[] {
    if (!this.#isSecure) return this.urls.map((url) => ({ url }));
    const { certificate, key } = this.#pair(commonName);
    const tls = {
      ca: Buffer.from(this.authority.certificate),
      cert: Buffer.from(certificate),
      key: Buffer.from(key),
    };
    return this.urls.map((url) => ({ url, tls }));
  }

  /** Calls etcdctl with a certificate for `commonName`, and resolves to its output. */
  async ctl(commonName: string, ...args: readonly string[]): Promise<string> {
    const own = this.#isSecure ? this.#known(commonName) : [];
    return etcdctl(this.tools.etcdctl, this.urls.join(), [...own, ...args]);
  }

  /** Turns users on with the commands that administrators type. */
  async enableByHand(): Promise<void> {
    for (const words of ['role add root', 'user add root:secret', 'user grant-role root root', 'auth enable'])
      await this.ctl('anybody', ...words.split(' '));
  }

  async close(): Promise<void> {
    this.engine.close();
    await Promise.all(this.#members.map(({ name }) => this.kill(name)));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #member(name: string): Member {
    return this.#members.find((one) => one.name === name)!;
  }

  #secure(): string[] {
    const [certificate, key] = this.#files('member', ['127.0.0.1', 'localhost']);
    const own = [`--cert-file=${certificate}`, `--key-file=${key}`, `--trusted-ca-file=${this.#trusted()}`];
    return [...own, '--client-cert-auth'];
  }

  #known(commonName: string): string[] {
    const [certificate, key] = this.#files(commonName);
    return [`--cacert=${this.#trusted()}`, `--cert=${certificate}`, `--key=${key}`];
  }

  #leads = async (): Promise<boolean> => {
    const ended = this.#members.find(({ child }) => child?.exitCode != null);
    if (ended) throw new Error(`${ended.name} ended with status ${ended.child!.exitCode}`);
    // Any answer shows that the member serves. If users are on, it refuses the request.
    const [first] = this.as('anybody');
    return this.engine.members([first!]).then(
      () => true,
      (error: { readonly code?: string }) => error.code === 'ENGINE_FORBIDDEN',
    );
  };

  #restore(snapshot: string, args: readonly string[]): void {
    execFileSync(this.tools.etcdutl, ['snapshot', 'restore', snapshot, ...args], { stdio: 'ignore' });
  }

  #pair(commonName: string, hosts: readonly string[] = []): Pair {
    const known = this.#pairs.get(commonName) ?? issue(this.authority, { commonName, hosts });
    this.#pairs.set(commonName, known);
    return known;
  }

  #files(commonName: string, hosts: readonly string[] = []): [string, string] {
    const { certificate, key } = this.#pair(commonName, hosts);
    return [this.#file(`${commonName}.crt`, certificate), this.#file(`${commonName}.key`, key)];
  }

  #trusted(): string {
    return this.#file('ca.crt', this.authority.certificate);
  }

  #file(name: string, content: string): string {
    const path = join(this.folder, name);
    writeFileSync(path, content);
    return path;
  }
}

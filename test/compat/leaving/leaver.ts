/**
 * A user who follows docs/start/leave.md: a shell, a CA, and three machines for etcd, which are folders and ports here.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { issue, newAuthority, type Subject } from '../../../hack/kubernetes/certificates.ts';
import { run } from '../../../hack/kubernetes/command.ts';
import { etcdTools } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { pageOf, recipe } from '../../e2e/pages.ts';
import { patientClient } from '../../etcd/client.ts';
import { calmElections } from '../../setup/elections.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';
import { compiled } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';

export const page = pageOf('docs/start/leave.md');

export class Leaver {
  readonly folder = newFolder();
  readonly #authority = newAuthority('own');
  readonly #running = new AsyncDisposableStack();
  #exports = '';
  #address = '';

  /** Puts a program on the shell's PATH. */
  install(name: string, script: string): void {
    writeFileSync(join(this.folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o700 });
  }

  /** Exported variables last until later blocks, as in one shell. */
  async type(block: string): Promise<string> {
    const own = block.replaceAll('ADDRESS:2379', this.#address);
    const script = this.#exports + own;
    this.#exports += own.match(/^export .*\n/gm)?.join('') ?? '';
    return run('bash', ['-euc', script], { cwd: this.folder, env: await this.#variables() });
  }

  /** Resolves to a client with root's certificate. */
  async startEtcd(): Promise<EtcdClient> {
    const block = recipe('leave-start-etcd');
    const addresses = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
    const machines = ['a', 'b', 'c'].map((name, at) => ({ name, clients: addresses[at]!, peers: addresses[at + 3]! }));
    const env = { ...(await this.#variables()), ETCD_ELECTION_TIMEOUT: `${calmElections.electionMilliseconds}` };
    let log = '';
    const children = machines.map(({ name, clients, peers }) => {
      const cwd = newFolder();
      copyFileSync(join(this.folder, 'snapshot.db'), join(cwd, 'snapshot.db'));
      this.#writeCertificate(cwd, 'tls', { commonName: 'etcd-member', hosts: ['127.0.0.1'] });
      const script = block
        .replaceAll('NAME', name)
        .replaceAll('ADDRESS:2379', clients)
        .replaceAll('ADDRESS:2380', peers)
        .replace('MEMBERS', machines.map((one) => `${one.name}=https://${one.peers}`).join())
        .replace('\netcd ', '\nexec etcd ');
      const child = spawn('bash', ['-euc', script], { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
      child.stderr.on('data', (text) => (log += text));
      const ended = once(child, 'exit');
      this.#running.defer(async () => {
        child.kill('SIGKILL');
        await ended;
      });
      return child;
    });
    this.#address = machines[0]!.clients;
    this.#writeCertificate(this.folder, 'root', { commonName: 'root' });
    const check = () => {
      if (children.some(({ exitCode }) => exitCode !== null)) throw new Error(`an etcd has ended:\n${log}`);
    };
    for (const { clients } of machines) {
      const client = this.connectAs('root', clients);
      await until('etcd to serve', () => client.range({ key: Buffer.from('ready') }), { check });
    }
    return this.connectAs('root');
  }

  /** A client of the new etcd, with a new certificate. */
  connectAs(commonName: string, address = this.#address): EtcdClient {
    const { certificate, key } = issue(this.#authority, { commonName });
    const tls = { ca: Buffer.from(this.#authority.certificate), cert: Buffer.from(certificate), key: Buffer.from(key) };
    return this.#running.adopt(patientClient({ endpoints: [`https://${address}`], tls }), (client) => client.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#running.disposeAsync();
  }

  #writeCertificate(folder: string, name: string, subject: Subject): void {
    const { certificate, key } = issue(this.#authority, subject);
    writeFileSync(join(folder, `${name}.crt`), certificate);
    writeFileSync(join(folder, `${name}.key`), key);
    writeFileSync(join(folder, 'ca.crt'), this.#authority.certificate);
  }

  async #variables(): Promise<NodeJS.ProcessEnv> {
    const programs = [...Object.values(await etcdTools(versions.etcd)), process.execPath];
    const PATH = [this.folder, ...programs.map((file) => dirname(file)), '/usr/bin', '/bin'].join(':');
    return { ...compiled, PATH, HOME: this.folder, ETCDCTL_DIAL_TIMEOUT: '60s' };
  }
}

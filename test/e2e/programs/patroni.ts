/** Two PostgreSQLs under Patroni, and a client that inserts rows into each that takes them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from '@jest/globals';
import { parse } from 'yaml';
import { run } from '../../../hack/kubernetes/command.ts';
import { debianEnvironment, unpackDebian } from '../../../hack/kubernetes/debian.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import { pythonPackages } from '../../clients/packages.ts';
import { until } from '../../setup/until.ts';
import type { Kubectl } from '../kubectl.ts';
import { ask, fileOf, Program } from './program.ts';

const rows = join(import.meta.dirname, 'rows.py');

export class Patroni {
  readonly programs: Program[] = [];
  /** Each committed row, with the address of its PostgreSQL. */
  readonly #committed: [row: string, host: string][] = [];
  #client: ChildProcess | undefined;
  #env: NodeJS.ProcessEnv = {};

  async start(where: Kubectl): Promise<void> {
    const [PYTHONPATH, debian] = await Promise.all([pythonPackages('patroni'), unpackDebian('postgresql', toStderr())]);
    const python = (await run('python3', ['-c', 'import sys; print(sys.executable)'])).trim();
    this.#env = { ...process.env, PYTHONPATH };
    for (const name of ['pg1', 'pg2']) {
      const program = await Program.beside(where, 'patroni', name);
      const { folder, ip } = program;
      const { bootstrap, ...page } = parse(fileOf('patroni', 'patroni.yaml'));
      const postgresql = {
        listen: `${ip}:5432`,
        connect_address: `${ip}:5432`,
        data_dir: join(folder, 'data'),
        bin_dir: join(debian, 'usr/lib/postgresql/15/bin'),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        parameters: { unix_socket_directories: '', fsync: 'off' },
        pg_hba: ['host all all all trust', 'host replication all all trust'],
      };
      const restapi = { listen: `${ip}:8008`, connect_address: `${ip}:8008` };
      writeFileSync(join(folder, 'patroni.yaml'), JSON.stringify({ ...page, name, bootstrap, restapi, postgresql }));
      const { LD_LIBRARY_PATH } = debianEnvironment(debian);
      program.keep({
        command: [python, '-m', 'patroni', 'patroni.yaml'],
        env: { PYTHONPATH, LD_LIBRARY_PATH },
        variables: parse(fileOf('patroni', 'container.yaml')).env,
      });
      this.programs.push(program);
      await this.#untilRole(program, name === 'pg1' ? 'primary' : 'replica');
    }
    const hosts = this.programs.map(({ ip }) => ip);
    this.#client = spawn(python, [rows, ...hosts], { env: this.#env, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(this.#client.stdout!).on('line', (line) => this.#committed.push(line.split(' ') as never));
  }

  #untilRole(program: Program, role: string): Promise<unknown> {
    const look = async () => (await ask(`http://${program.ip}:8008/${role}`)).ok;
    return until(`${program.name} to be ${role}`, look, { everyMs: 1_000, seen: program.log });
  }

  /** Makes pg2 the primary. */
  async failOver(): Promise<void> {
    const [pg1, pg2] = this.programs as [Program, Program];
    const look = async () => (await ask(`http://${pg1.ip}:8008/switchover`, { leader: 'pg1', candidate: 'pg2' })).ok;
    await until('the switchover', look, { everyMs: 2_000, seen: pg1.log });
    // With a new process, pg1's lease ends.
    pg1.crash();
    await Promise.all([this.#untilRole(pg2, 'primary'), this.#untilRole(pg1, 'replica')]);
  }

  /**
   * `primaries`: all that have ever taken a row, in their order. The last one holds the lock, and has every committed
   * row.
   */
  async expectPrimaries(...primaries: string[]): Promise<void> {
    const last = this.programs.find(({ name }) => name === primaries.at(-1))!;
    const holdsLock = async () => {
      const { members } = (await (await ask(`http://${last.ip}:8008/cluster`)).json()) as {
        members: { role: string }[];
      };
      return members.length === 2 && members.some(({ role }) => role === 'leader');
    };
    await until('both members, and a leader', holdsLock, { everyMs: 1_000, seen: last.log });
    const count = this.#committed.length;
    await until('more rows', () => this.#committed.length > count + 10, { seen: last.log });
    const committed = [...this.#committed];
    const turns = committed.filter(([, host], at) => host !== committed[at - 1]?.[1]);
    expect(turns.map(([, host]) => this.programs.find(({ ip }) => ip === host)!.name)).toEqual(primaries);
    const held = new Set((await run('python3', [rows, 'list', last.ip], { env: this.#env })).trim().split(' '));
    expect(committed.filter(([row]) => !held.has(row))).toEqual([]);
  }

  async stop(): Promise<void> {
    this.#client?.kill('SIGKILL');
    await Promise.all(this.programs.map((one) => one.stop()));
  }
}

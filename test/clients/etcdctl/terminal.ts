/** A terminal with etcdctl. It runs commands, keeps some of them running, and records their output. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { patientFlags } from '../../etcd/etcdctl.ts';
import type { TestCluster } from '../../member/members.ts';
import { endpointsOf } from '../engines.ts';

/** The output of one command, without logs of etcdctl's connection. */
export interface Said {
  readonly command: string;
  readonly output: string;
  readonly error: string;
  readonly end: number | NodeJS.Signals | null;
}

export interface How {
  /** The whole input. Default: none, and the input is closed. */
  readonly input?: string;
  /** The command asks all members, not only the first. */
  readonly everywhere?: boolean;
  /** The output changes from moment to moment, and is not recorded. */
  readonly aside?: boolean;
}

const isLog = (line: string): boolean => line.startsWith('{"level":');

export class Terminal {
  readonly cluster: TestCluster;
  readonly transcript: Said[] = [];
  readonly #program: string;
  readonly #running = new Set<Running>();

  constructor(program: string, cluster: TestCluster) {
    this.#program = program;
    this.cluster = cluster;
  }

  /** Runs a command to its end. */
  async run(args: string | readonly string[], how: How = {}): Promise<string> {
    const running = this.start(args, how);
    running.type(how.input ?? '');
    running.closeInput();
    return (await running.ended()).output;
  }

  /** Starts a command that runs until it is ended. */
  start(args: string | readonly string[], how: How = {}): Running {
    const words = typeof args === 'string' ? args.split(' ') : args;
    const endpoints = how.everywhere ? endpointsOf(this.cluster) : this.cluster.members[0]!.clientUrl;
    const child = spawn(this.#program, [`--endpoints=${endpoints}`, ...patientFlags, ...words]);
    const running = new Running(child, words.join(' '), (said) => {
      this.#running.delete(running);
      if (!how.aside) this.transcript.push(said);
    });
    this.#running.add(running);
    return running;
  }

  async json<T>(args: string): Promise<T> {
    return JSON.parse(await this.run(`${args} --write-out=json`)) as T;
  }

  async revision(): Promise<number> {
    const { header } = await this.cluster.members[0]!.client.range({ key: Buffer.from('\0'), countOnly: true });
    return header!.revision;
  }

  /** Ends commands that a failed session has left running. */
  async close(): Promise<void> {
    await Promise.all([...this.#running].map((running) => running.end('SIGKILL')));
  }
}

export class Running {
  readonly #child: ChildProcess;
  readonly #done: Promise<Said>;
  #output = '';
  #error = '';
  #closed = false;
  #waiting: (() => void) | undefined;

  constructor(child: ChildProcess, command: string, done: (said: Said) => void) {
    this.#child = child;
    child.stdin!.on('error', () => {});
    child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text;
      this.#waiting?.();
    });
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#error += text;
    });
    this.#done = once(child, 'close').then(([code, signal]) => {
      const lines = this.#error.split('\n').filter((line) => !isLog(line));
      const said = { command, output: this.#output, error: lines.join('\n'), end: code ?? signal };
      this.#closed = true;
      done(said);
      this.#waiting?.();
      return said;
    });
  }

  type(text: string): void {
    this.#child.stdin!.write(text);
  }

  closeInput(): void {
    this.#child.stdin!.end();
  }

  /** Resolves to the output when it contains `text` this many times. */
  async says(text: string, times = 1): Promise<string> {
    const late = AbortSignal.timeout(30_000);
    late.addEventListener('abort', () => this.#waiting?.());
    while (this.#output.split(text).length <= times) {
      if (late.aborted || this.#closed)
        throw new Error(`no ${JSON.stringify(text)} (${times}) in: ${this.#output}\n${this.#error}`);
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    return this.#output;
  }

  /** Ends the command, and resolves to its output after that. */
  end(signal: NodeJS.Signals = 'SIGINT'): Promise<Said> {
    this.#child.kill(signal);
    return this.#done;
  }

  ended(): Promise<Said> {
    return this.#done;
  }
}

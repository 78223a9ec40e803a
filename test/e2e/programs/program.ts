/**
 * A real program beside an idle pod, so that it needs no image. It has the pod's address, its DNS and its mounted
 * Secret, and is not root.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import type { Kubectl } from '../kubectl.ts';
import { processesOf } from '../live-cluster.ts';
import { pageOf } from '../pages.ts';
import { secretPod } from '../stubborn-application.ts';

/**
 * The program gets the mounted Secret as an open folder, since it may not look into the pod's files. The path names its
 * first process, because Python's further processes inherit no open files.
 */
const MOUNTED = '/proc/1/fd/3';

/** The block of an application's page whose first line names this file, or its chart's values. */
export function fileOf(application: string, name: string): string {
  if (name.endsWith('-values.yaml')) return pageOf(`examples/values/${name}`).replaceAll('/etc/etcd', MOUNTED);
  const blocks = [...pageOf(`docs/external/applications.md#${application}`).matchAll(/^```\w+\n(.*?)^```/gms)];
  const found = blocks.find(([, text]) => text!.startsWith(`# ${name}\n`));
  if (found === undefined) throw new Error(`the page of ${application} has no ${name}`);
  return found[1]!.replaceAll('/etc/etcd', MOUNTED);
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly secretKeyRef: { readonly key: string } };
}

export interface Start {
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** As a container has them. The command may name them as `$(NAME)`. */
  readonly variables?: readonly Variable[];
}

export class Program {
  readonly folder = newFolder();
  readonly name: string;
  readonly ip: string;
  /** Why it was started again, for each time. */
  readonly restarts: string[] = [];
  readonly #where: Kubectl;
  readonly #application: string;
  readonly #pid: number;
  #child: ChildProcess | undefined;
  #keeping: Promise<void> | undefined;
  #isOver = false;

  private constructor(where: Kubectl, application: string, name: string, ip: string, pid: number) {
    [this.#where, this.#application, this.name, this.ip, this.#pid] = [where, application, name, ip, pid];
  }

  /** `application`: the name of its page and of its RaftClient. */
  static async beside(where: Kubectl, application: string, name = application): Promise<Program> {
    await where.apply(secretPod(name, application, "process.on('SIGTERM', process.exit); setInterval(() => {}, 1e9)"));
    const { metadata, status } = await where.untilCondition('pod', name, { type: 'Ready', status: 'True' }, 300_000);
    const pid = await until(`the process of ${name}`, () => processesOf(metadata.uid)[0]);
    return new Program(where, application, name, status!['podIP'] as string, pid);
  }

  /** The end of what it has printed. */
  log = (): string => readFileSync(join(this.folder, 'log'), 'utf8').slice(-3_000);

  /**
   * Starts it, and again only when it has ended, as the kubelet does, or when the restore's marker changes, as Reloader
   * does.
   */
  keep(start: Start): void {
    this.#keeping = (async () => {
      while (!this.#isOver) {
        const secret = await this.#readSecret();
        const child = this.#spawn(start, secret);
        const why = await until(
          `the end of ${this.name}`,
          async () => {
            if (this.#isOver || hasEnded(child)) return 'ended';
            return this.#readMounted('restore-marker') !== secret['restore-marker'] && 'marker';
          },
          { everyMs: 2_000, withinMs: 3_600_000 },
        );
        await this.#end();
        this.restarts.push(why);
      }
    })();
  }

  crash(): void {
    this.#child!.kill('SIGKILL');
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#keeping;
  }

  #readMounted(key: string): string | undefined {
    try {
      return readFileSync(`/proc/${this.#pid}/root/secret/${key}`, 'utf8');
    } catch {
      return undefined;
    }
  }

  async #readSecret(): Promise<Record<string, string | undefined>> {
    const { data = {} } = (await this.#where.get('secret', this.#application))!;
    return Object.fromEntries(Object.keys(data).map((key) => [key, this.#readMounted(key)]));
  }

  #spawn(
    { command: words, env, variables: given = [] }: Start,
    secret: Record<string, string | undefined>,
  ): ChildProcess {
    const variables: Record<string, string | undefined> = { PATH: process.env['PATH'], HOME: this.folder, ...env };
    for (const { name, value, valueFrom } of given) variables[name] = value ?? secret[valueFrom!.secretKeyRef.key];
    const command = words.map((word) => word.replace(/\$\((\w+)\)/g, (whole, name) => variables[name] ?? whole));
    const [pod, resolver] = [`/proc/${this.#pid}`, join(this.folder, 'resolv.conf')];
    writeFileSync(resolver, readFileSync(`${pod}/root/etc/resolv.conf`));
    const [log, mounted] = [openSync(join(this.folder, 'log'), 'a'), openSync(`${pod}/root/secret`, 'r')];
    const inner = 'mount --bind "$0" /etc/resolv.conf && exec unshare --map-user=65534 --map-group=65534 "$@"';
    // In a namespace of processes, all that it has started ends with it.
    const apart = ['unshare', '--mount', '--pid', '--mount-proc', '--kill-child', 'sh', '-c', inner, resolver];
    this.#child = spawn('setpriv', ['--pdeathsig=KILL', 'nsenter', `--net=${pod}/ns/net`, ...apart, ...command], {
      cwd: this.folder,
      env: variables,
      stdio: ['ignore', log, log, mounted],
    });
    for (const each of [log, mounted]) closeSync(each);
    return this.#child;
  }

  async #end(): Promise<void> {
    const child = this.#child!;
    if (hasEnded(child)) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
}

const hasEnded = ({ exitCode, signalCode }: ChildProcess): boolean => (exitCode ?? signalCode) !== null;

/** A GET, or a POST of this body. */
export const ask = (url: string, body?: object, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(url, {
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
    headers: { 'content-type': 'application/json', ...headers },
    signal: AbortSignal.timeout(60_000),
  });

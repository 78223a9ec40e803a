/**
 * Runs a command of the plugin in the test's process, against a real API server. A process for each would take ten
 * times as long.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type PluginCommand, parsePluginCommand } from '../../../src/tools/plugin/flags/plugin-flags.ts';
import { Screen } from '../../../src/tools/plugin/screen.ts';
import { Session } from '../../../src/tools/plugin/session.ts';
import type { ApiServer } from '../../kube/api-server.ts';
import type { Place } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';

/** Keeps what a person would read, and gives that person's answers. */
export class KeptScreen extends Screen {
  readonly printed: string[] = [];
  readonly told: string[] = [];
  readonly steps: string[] = [];
  override readonly isTerminal: boolean;
  override readonly canAsk: boolean;
  readonly #answer: string | undefined;
  readonly #columns: number;

  /** Without an answer, there is no terminal to ask in. Without columns, there is none to print on. */
  constructor(answer?: string, columns?: number) {
    super();
    this.isTerminal = columns !== undefined;
    this.#columns = columns ?? 500;
    this.canAsk = answer !== undefined;
    this.#answer = answer;
  }

  override get columns(): number {
    return this.#columns;
  }

  override toned(_: unknown, text: string): string {
    return text;
  }

  override print(lines: readonly string[]): void {
    this.printed.push(...lines);
  }

  override write(text: string): void {
    this.printed.push(text);
  }

  override tell(text: string, ...commands: readonly string[]): void {
    this.told.push(text, ...commands);
  }

  override progress(step: string): void {
    this.steps.push(step);
  }

  override async ask(): Promise<string> {
    return this.#answer ?? '';
  }
}

export type Command = (session: Session, command: PluginCommand) => Promise<unknown>;

export interface Typing {
  readonly answer?: string | undefined;
  /** Of the terminal. Default: the output is a pipe. */
  readonly columns?: number;
  /** Default: an administrator's. */
  readonly kubeconfig?: string;
}

export function start(place: Pick<Place, 'server' | 'namespace'>, run: Command, line: string, typing: Typing = {}) {
  const { answer, kubeconfig = place.server.kubeconfig } = typing;
  const screen = new KeptScreen(answer, typing.columns);
  const stop = new AbortController();
  const command = parsePluginCommand([...line.split(' '), `--kubeconfig=${kubeconfig}`, '-n', place.namespace]);
  const ended = Session.open(command, screen, stop.signal).then(async (session) => {
    await run(session, command).finally(() => session.close());
    return { printed: screen.printed.join('\n'), told: screen.told.join('\n') };
  });
  // A test may look at the failure later.
  ended.catch(() => {});
  return { screen, ended, interrupt: () => stop.abort() };
}

export async function kubeconfigWith({ connection }: ApiServer, token: string, namespace = 'default'): Promise<string> {
  const authority = Buffer.from((await connection.credentials()).tls.ca!).toString('base64');
  const file = join(newFolder(), 'kubeconfig');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      { name: 'test', cluster: { server: connection.server.origin, 'certificate-authority-data': authority } },
    ],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace } }],
    'current-context': 'test',
  };
  writeFileSync(file, JSON.stringify(config));
  return file;
}

/** The status of a cluster whose three members serve, and whose second one leads. */
export const serving = (name: string) => ({
  leader: `${name}-1`,
  revision: 1000,
  members: [0, 1, 2].map((ordinal) => ({ name: `${name}-${ordinal}`, ready: true })),
});

export const external = { external: { endpoints: ['https://etcd.invalid:2379'] } };

import { once } from 'node:events';
import { isatty } from 'node:tty';
import type { TokenSource } from '../../archives/stores/access-token.ts';
import type { Environment, StoreSpec } from '../../archives/stores/store.ts';

/** Undefined if the store finds its credentials by itself. */
export type FindLogin = (
  spec: StoreSpec,
  env: Environment,
  note: (text: string) => void,
) => Promise<TokenSource | undefined>;

/** The output and the environment of the command line. */
export interface Terminal {
  readonly stdout: (text: string) => void;
  /** Writes to the same place as `stdout`. Absent if that is a terminal, where bytes could do harm. */
  readonly writeBytes?: ((bytes: Uint8Array) => void) | undefined;
  /** Resolves when the reader of `stdout` has caught up. */
  readonly drain?: () => Promise<unknown>;
  readonly stderr: (text: string) => void;
  /** Takes the lines beside the output. Default: `stderr`, behind the program's name. */
  readonly note?: (text: string) => void;
  /** `stderr` is a terminal. */
  readonly showsProgress?: boolean;
  /** Gets how much of an archive was read. */
  readonly onProgress?: (bytes: number, totalBytes?: number) => void;
  /** Absent if `stdout` is no terminal. */
  readonly columns?: number | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Absent if the logins of this machine must not be used. */
  readonly findLogin?: FindLogin;
}

/** Ends the process quietly when its reader has seen enough, as `head` does. */
export function endWithReader(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    process.exit(0);
  });
}

/** Lets the process go on when its terminal or its pipe is closed, as when a connection of SSH drops. */
export function outliveTerminal(): void {
  process.on('SIGHUP', () => {});
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
}

export const terminal: Terminal = {
  stdout: (text) => void process.stdout.write(text),
  writeBytes: isatty(1) ? undefined : (bytes) => void process.stdout.write(bytes),
  drain: async () => process.stdout.writableNeedDrain && once(process.stdout, 'drain'),
  stderr: (text) => void process.stderr.write(text),
  showsProgress: isatty(2),
  columns: isatty(1) ? process.stdout.columns : undefined,
  env: process.env,
};

/**
 * `kubectl raftsman`: reads the command, runs it, and says in one sentence what went wrong. Exit status: 0 done, 1
 * failed, 2 wrong usage.
 */
import { version } from '../../base/version.ts';
import { endWithReader } from '../archive/terminal.ts';
import { describeFailure } from './failure-words.ts';
import { UsageError } from './flags/flag.ts';
import { helpOf, type PluginCommand, parsePluginCommand, type VerbName } from './flags/plugin-flags.ts';
import { restoreLibraryPath } from './library-path.ts';
import { explained, Screen, wrapped } from './screen.ts';
import { Failure, Session } from './session.ts';

/** Resolves to the exit status, or to nothing for 0. */
type Running = (session: Session, command: PluginCommand) => Promise<number | undefined> | Promise<void>;

/** Each loads only its own code. */
const commands: Readonly<Record<Exclude<VerbName, 'version'>, () => Promise<Running>>> = {
  status: async () => (await import('./inspect/status.ts')).status,
  check: async () => (await import('./inspect/check.ts')).checkClusters,
  'save-secrets': async () => (await import('./save-secrets.ts')).saveSecrets,
  connect: async () => (await import('./connect.ts')).connect,
  snapshot: async () => (await import('./runs.ts')).snapshot,
  snapshots: async () => (await import('./inspect/snapshots.ts')).snapshots,
  suspend: async () => (await import('./suspend.ts')).suspendOrResume,
  resume: async () => (await import('./suspend.ts')).suspendOrResume,
  verify: async () => (await import('./verify.ts')).verify,
  changes: async () => (await import('./history/changes.ts')).changes,
  get: async () => (await import('./history/get-moment.ts')).getMoment,
  usage: async () => (await import('./history/show-usage.ts')).showUsage,
  compact: async () => (await import('./runs.ts')).compact,
  undelete: async () => (await import('./restore/undelete.ts')).undelete,
  restore: async () => (await import('./restore/restore.ts')).restore,
  recover: async () => (await import('./restore/recover.ts')).recover,
  'move-leader': async () => (await import('./move-leader.ts')).moveLeader,
  replace: async () => (await import('./replace.ts')).replace,
  logs: async () => (await import('./inspect/logs.ts')).logs,
  ui: async () => (await import('./inspect/ui.ts')).ui,
  'support-bundle': async () => (await import('./inspect/support-bundle.ts')).supportBundle,
};

/** For the help of `raftsman`. */
export const listCommands = (): string =>
  wrapped(Object.keys(commands).join(', '), 118)
    .map((line) => `  ${line}`)
    .join('\n');

const INTERRUPTED = 130;

/** `others`: the program's further commands. */
export async function runPlugin(argv: readonly string[], others: readonly string[] = []): Promise<number> {
  restoreLibraryPath();
  endWithReader();
  const screen = new Screen();
  const stop = new AbortController();
  // The timers of the Kubernetes client do not keep a process alive.
  const alive = setInterval(() => {}, 2 ** 30);
  let session: Session | undefined;
  try {
    // These are not typed by people: kubectl, `connect` and the script in bin call them.
    if (argv[0] === 'complete') return await (await import('./completion.ts')).complete(argv.slice(1), screen);
    if (argv[0] === 'small-etcdctl') return await (await import('./small-client.ts')).smallClient(argv.slice(1));
    if (argv[0] === '--version') return printed(screen, [version]);
    const command = parsePluginCommand(argv, others);
    if (command.verb === undefined || command.flags.help) {
      const { head, groups, foot } = helpOf(command.verb);
      const fitted = head
        .split('\n')
        .flatMap((line) => (line.length > screen.columns ? wrapped(line, screen.columns) : line));
      return printed(screen, [
        ...fitted,
        ...groups.flatMap(({ title = [], rows }) => ['', title, explained(rows, screen.columns, '  ')].flat()),
        ...(foot ? ['', ...wrapped(foot, screen.columns)] : []),
      ]);
    }
    // It opens its own session, since it also works without Kubernetes.
    if (command.verb === 'version') {
      await (await import('./version.ts')).printVersions(command, screen);
      return 0;
    }
    for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(name, () => stop.abort(name));
    const [run, opened] = await Promise.all([commands[command.verb](), Session.open(command, screen, stop.signal)]);
    session = opened;
    return (await run(session, command)) ?? 0;
  } catch (error) {
    screen.endProgress();
    if (stop.signal.aborted && !(error instanceof Failure)) return INTERRUPTED;
    screen.tell(`raftsman: ${describeFailure(error, session)}`, ...(error instanceof Failure ? error.commands : []));
    return error instanceof UsageError ? 2 : stop.signal.aborted ? INTERRUPTED : 1;
  } finally {
    clearInterval(alive);
    session?.close();
  }
}

function printed(screen: Screen, lines: readonly string[]): number {
  screen.print(lines);
  return 0;
}

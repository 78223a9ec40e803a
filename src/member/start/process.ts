/** `raftsman node`: one member as a process. */
import { setFlagsFromString } from 'node:v8';
import { createLog } from '../../base/log.ts';
import { findMisplaced } from '../../base/namespace-guard.ts';
import { spareMemoryAtRest } from '../../base/release-memory.ts';
import { version } from '../../base/version.ts';
import type { ConfigFile } from '../flags/config-file.ts';
import { readFirstFlags } from '../flags/flag-sources.ts';
import { nodeUsage } from '../flags/flag-table.ts';
import { openOutputs } from '../flags/log-outputs.ts';
import { NodeError } from '../flags/node-error.ts';
import { parseFlags } from '../flags/node-options.ts';
import { notifyReady } from '../serve/systemd.ts';
import { lastLineOf } from './last-words.ts';
import { RunningMember } from './member.ts';

/** The parts of the process that tests replace. */
export interface NodeIo {
  readonly environment: NodeJS.ProcessEnv;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Resolves with the name of the signal that asks to stop. */
  readonly stopAsked: Promise<string>;
}

function processIo(): NodeIo {
  return {
    environment: process.env,
    stdout: (text) => process.stdout.write(text),
    stderr: (text) => process.stderr.write(text),
    stopAsked: new Promise((resolve) => {
      for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => resolve(signal));
    }),
  };
}

/**
 * V8 learns which objects outlive a collection, and then creates similar ones in the old heap at once. Objects of
 * finished calls sometimes outlive one by accident, and then keep each other alive there: collections of young objects
 * took three times as long (docs/internals/performance.md).
 */
function keepCallsYoung(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}

const notNotified =
  'systemd could not be told that the member serves: set Type=exec in its unit, so that it does not wait';

/**
 * The largest heap that is collected in one go at the first rest. A member that has just begun has a smaller one. With
 * more data, clients would have to wait.
 */
const largestHeapBytes = 24 << 20;

/** Loaded only if there is a configuration file, because it needs a parser. */
async function configuration(path: string): Promise<ConfigFile> {
  const { readConfigFile } = await import('../flags/config-file.ts');
  return readConfigFile(path);
}

/**
 * Runs until it is asked to stop (0), or until the member cannot go on. One line then says why (1, or 2 if the flags
 * are wrong).
 */
export async function runNode(argv: readonly string[], io: NodeIo = processIo()): Promise<number> {
  keepCallsYoung();
  spareMemoryAtRest({ largestHeapBytes });
  try {
    const misplaced = findMisplaced(io.environment);
    if (misplaced) throw new NodeError(misplaced.code, misplaced.message);
    const firstFlags = readFirstFlags(argv, io.environment);
    if (firstFlags.version) {
      io.stdout(`raftsman ${version}\n`);
      return 0;
    }
    const file = firstFlags.configFile === undefined ? undefined : await configuration(firstFlags.configFile);
    const parsed = parseFlags(argv, io.environment, file?.values);
    if (parsed.help) {
      io.stdout(nodeUsage());
      return 0;
    }
    const { options } = parsed;
    const write = openOutputs(options.logOutputs, io);
    const log = createLog({ level: options.logLevel, format: options.logFormat, write });
    for (const remark of [...(file?.remarks ?? []), ...parsed.remarks]) log.warn(remark);
    const member = await RunningMember.start(options, log);
    const socket = io.environment['NOTIFY_SOCKET'];
    if (socket)
      member.joined.then(() => notifyReady(socket)).catch((error: unknown) => log.warn(notNotified, { error }));
    const ended = await Promise.race([
      io.stopAsked.then((signal) => ({ signal })),
      member.failed.then((error) => ({ error })),
    ]);
    if ('signal' in ended) {
      log.info('stopping', { signal: ended.signal });
      await member.stop();
      log.info('stopped');
      return 0;
    }
    if (ended.error instanceof NodeError && ended.error.code === 'NODE_REMOVED') {
      await member.stop();
      throw ended.error;
    }
    io.stderr(lastLineOf(ended.error));
    // Nothing in memory can be trusted after this. What was acknowledged is durable, and the next start does the rest.
    process.exit(1);
  } catch (error) {
    io.stderr(lastLineOf(error));
    return error instanceof NodeError ? error.exitCode : 1;
  }
}

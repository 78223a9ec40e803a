/** Reads why etcd, or a container that runs before it, ended. */
import { parseJson } from '../../base/parse-json.ts';
import { lastLine } from '../last-log-line.ts';
import type { Crash } from '../profile.ts';
import { blameMount } from '../read-only-crash.ts';

/** Levels of zap's log lines that say why a process ends. */
const final = new Set(['fatal', 'panic', 'dpanic']);
const longest = 500;

/** What `raftsman job prepare` says of a disk. */
const verdicts: Readonly<Record<string, Crash['verdict']>> = { ETCD_DATA_LOST: 'lost', ETCD_DATA_DAMAGED: 'corrupt' };
/** The whole message, or the whole error, of a member that was removed from the cluster. */
const removed = new Set([
  'the member has been permanently removed from the cluster',
  'data-dir used by this member must be removed',
]);
/** A member without a log wants to begin the cluster, and the others know that it has run before. */
const startedBefore = /^discovery failed: member [0-9a-f]+ has already been bootstrapped$/;
/**
 * Messages about a log or a database that cannot be read. They count only where they are the reason why the process
 * ended.
 */
const corrupt =
  /crc mismatch|was the raft log corrupted|failed to (open|read|load) (the )?WAL|cannot be repaired|\bwal: |\bwalpb: |\bsnap: |failed to recover (v3 )?(backend|database)|invalid (database|freelist page)|checksum error|file size too small|version mismatch|failed to get all reachable pages|page \d+ already freed|self identifies as|data inconsistency|cannot use none as id|failed to unmarshal mvccpb\.KeyValue/i;
/**
 * Lines of Go's stack traces. A trace is longer than what the kubelet keeps of a log, so the reason above it may be
 * missing.
 */
const stack = /^\t\S+\.go:\d+|^created by |^goroutine \d+ /;
/** Reasons why the same calls fail although the data are good. */
const passing =
  /no space left on device|already locked|locked by other process|permission denied|too many open files|cannot allocate memory|read-only file system|input\/output error|stale (NFS )?file handle|no locks available|disk quota exceeded|transport endpoint is not connected|operation not permitted|connection timed out|host is down|device or resource busy|resource temporarily unavailable|no such device/;

export function crash(message: string | undefined, exitCode?: number): Crash {
  const found = blameMount(readCrash(message));
  // A removed member logs so much while it stops that the kubelet keeps no word of the removal. Its status is 0, unless
  // a listener fails first.
  const hasStopped = exitCode === 0 || found.text.startsWith('listener failed: ');
  return hasStopped && found.verdict === undefined ? { ...found, mayBeRemoved: true } : found;
}

function readCrash(message: string | undefined): Crash {
  const last = lastLine(message);
  const lines = (message ?? '')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
  const { text: whole, isReason, isRemoved = false } = readCrashLog(lines);
  const text = whole.slice(0, longest);
  const evidence = withoutQuotes(whole);
  const code = last.isWhole ? /^([A-Z_]+): /.exec(last.text)?.[1] : undefined;
  if (code !== undefined && Object.hasOwn(verdicts, code)) return { text, verdict: verdicts[code] };
  if (isRemoved) return { text, verdict: 'removed' };
  if (isReason && startedBefore.test(whole)) return { text, verdict: 'lost' };
  if (!isReason && stack.test(last.text))
    return {
      text: 'the end of its log is a stack: kubectl logs --previous shows the reason above it',
      unexplained: true,
    };
  if (isReason && corrupt.test(evidence) && !passing.test(evidence)) return { text, verdict: 'corrupt' };
  return { text, verdict: undefined, unexplained: whole.startsWith('panic: runtime error: ') || undefined };
}

/**
 * The message without what etcd quotes. etcd puts values of flags in quotation marks, and paths and addresses between
 * the call that failed and the system's reason: `open /path: no such file or directory`.
 */
function withoutQuotes(text: string): string {
  return text
    .replaceAll(/"(?:[^"\\]|\\.)*(?:"|$)/g, '""')
    .replace(/(^|: |\()(open|stat|lstat|read|readdirent|mkdir|lookup|dial|listen|parse) .*: /, '$1$2: ');
}

interface Words {
  readonly text: string;
  /** Whether the text is the reason why the process ended, and not just its last line. */
  readonly isReason: boolean;
  readonly isRemoved?: boolean;
}

/** Finds the line that says why the process ended. A stack trace, etcd's usage text or more log lines may follow it. */
function readCrashLog(lines: readonly string[]): Words {
  const entries = lines.map(entryOf);
  const reason = entries.findLast((entry) => entry !== undefined && final.has(entry.level));
  if (reason !== undefined) return { text: reason.text, isReason: true, isRemoved: reason.isRemoved };
  const panic = lines.findLast((line) =>
    /^(panic|fatal error|unexpected fault address|Error|ETCD_[A-Z_]+)\b/.test(line),
  );
  if (panic !== undefined) return { text: panic, isReason: true };
  const flag = lines.find((line) =>
    /^(flag provided but not defined: |flag needs an argument: |invalid (boolean )?value ".*" for )/.test(line),
  );
  if (flag !== undefined) return { text: flag, isReason: false };
  const removal = entries.findLast((entry) => entry?.isRemoved);
  const last = removal ?? entries.at(-1);
  return { text: last?.text ?? lines.at(-1) ?? '', isReason: false, isRemoved: removal !== undefined };
}

interface Entry {
  readonly level: string;
  readonly text: string;
  readonly isRemoved: boolean;
}

function entryOf(line: string): Entry | undefined {
  if (!line.startsWith('{')) return undefined;
  const parsed = parseJson(line);
  // The kubelet keeps the end of a log: the first line may have lost its beginning.
  if (parsed === undefined) return undefined;
  const { level, msg, error, panic } = parsed as Record<string, unknown>;
  if (typeof level !== 'string' || typeof msg !== 'string') return undefined;
  // etcd catches a panic while it applies an entry, and logs it in another field.
  const why = [error, panic].filter((each) => typeof each === 'string');
  return { level, text: [msg, ...why].join(': '), isRemoved: [msg, ...why].some((each) => removed.has(each)) };
}

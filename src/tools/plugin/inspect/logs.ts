/** `logs`: the lines of members, Jobs, events and the operator about one cluster, in the order of time. */
import { pause, systemClock } from '../../../base/clock.ts';
import { TransportError } from '../../../kube/errors.ts';
import { durationIn } from '../../archive/typed-time.ts';
import { UsageError } from '../flags/flag.ts';
import { type PluginCommand, wholeNumber } from '../flags/plugin-flags.ts';
import type { Session } from '../session.ts';
import {
  byTime,
  type Concerned,
  type ContainerLog,
  concerned,
  type LogLine,
  lastLines,
  linesOf,
} from './log-sources.ts';
import { formatLogLine, formatLogText } from './log-text.ts';

const LOOK_MS = 2_000;

export async function logs(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<void> {
  const { screen, signal } = session;
  const sinceMs = durationIn(flags.since ?? '1h');
  if (!sinceMs) throw new UsageError(`--since is "${flags.since}": use a time such as 10m or 2h`);
  const tail = wholeNumber('tail', flags.tail ?? '200');
  const cluster = await session.cluster(name);
  let found = await concerned(session, cluster);
  const begin = session.now - sinceMs;
  const print = (line: LogLine) => {
    if (flags.output) return screen.item(line, flags.output);
    const readable = { ...line, source: shortenSource(line.source, found), text: formatLogText(line.text) };
    screen.print(formatLogLine(flags.wide ? line : readable, screen));
  };

  /** By log: when its last line was written. A stream that begins again goes on from there. */
  const last = new Map<string, number>();
  const earlier = async (log: ContainerLog): Promise<readonly LogLine[]> => {
    last.set(log.id, session.now);
    const { lines, error } = await lastLines(session, log, tail, sinceMs / 1000);
    if (error && !signal.aborted) screen.tell(`The log of ${log.source} cannot be read: ${error.message}`);
    if (lines.length > 0) last.set(log.id, Date.parse(lines.at(-1)!.time));
    return lines;
  };
  const printed = new Set<string>();
  const news = () => {
    const fresh = found.events.filter(({ time, text }) => Date.parse(time) >= begin && !printed.has(`${time} ${text}`));
    printed.clear();
    for (const { time, text } of found.events) printed.add(`${time} ${text}`);
    return fresh;
  };
  const lines = [...(await Promise.all(found.logs.map(earlier))).flat(), ...news()];
  for (const line of lines.sort(byTime)) print(line);
  if (session.hidden.size > 0)
    screen.tell(
      `Some may be missing, since you may not list: ${[...session.hidden].sort().map(qualifyEvents).join(', ')}`,
    );

  const streaming = new Set<string>();
  const stream = async (log: ContainerLog): Promise<void> => {
    streaming.add(log.id);
    const after = last.get(log.id) ?? begin;
    const query = { follow: !log.isPrevious, sinceSeconds: Math.ceil((session.now - after) / 1000) + 5 };
    try {
      for await (const line of linesOf(session, log, query)) {
        if (Date.parse(line.time) <= after) continue;
        last.set(log.id, Date.parse(line.time));
        print(line);
      }
      // The kubelet also ends the stream of a container that runs on, when it rotates the log or restarts.
      if (log.isPrevious || hasEnded(log)) return;
    } catch {
      // Its node may be gone. The next look says whether the pod still exists.
    }
    streaming.delete(log.id);
  };
  while (flags.follow && !signal.aborted) {
    for (const log of found.logs) if (!streaming.has(log.id)) void stream(log);
    await pause(systemClock, LOOK_MS, signal);
    found = await concerned(session, cluster).catch((error) =>
      error instanceof TransportError ? found : Promise.reject(error),
    );
    for (const line of news().sort(byTime)) print(line);
  }
}

/** The random name of the operator's pod tells a reader nothing. */
function shortenSource(source: string, { operators }: Concerned): string {
  const [pod, ...container] = source.split('/');
  return operators.some(({ metadata }) => metadata.name === pod) ? ['operator', ...container].join('/') : source;
}

function hasEnded({ pod: { status }, container }: ContainerLog): boolean {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return all.some(({ name, state }) => name === container && state?.terminated);
}

/** A role may have the events of the core group, and lack these. */
const qualifyEvents = (kind: string): string => (kind === 'events' ? 'events.events.k8s.io' : kind);

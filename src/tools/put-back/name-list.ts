/** The names of keys and objects in a put-back, and their lines in the log of a Job. A result has only counts. */
import type { Log } from '../../base/log.ts';
import type { Checked, Named, Preview, Written } from './put-back-way.ts';

const topics = ['comes back', 'left out', 'warning', 'kept', 'gone again', 'changed by others'] as const;
export type Topic = (typeof topics)[number];

export type NameList = Readonly<Partial<Record<Topic, readonly (Named & { readonly reason?: string })[]>>>;

/** For each topic. The kubelet keeps 10 MB of a log. */
export const mostLogged = 5_000;
const longestName = 1024;

export const listPlanned = ({ comesBack, leftOut, warnings }: Preview): NameList => ({
  'comes back': comesBack,
  'left out': leftOut,
  warning: warnings,
});

/** Here, `comes back` has only what is there with its old value now. */
export function listWritten(preview: Preview, { kept, warnings = [] }: Written): NameList {
  const identify = ({ kind, namespace, name }: Named) => JSON.stringify([kind, namespace, name]);
  const notWritten = new Set(kept.map(identify));
  return {
    ...listPlanned(preview),
    'comes back': preview.comesBack.filter((one) => notWritten.size === 0 || !notWritten.has(identify(one))),
    warning: [...preview.warnings, ...warnings],
    kept,
  };
}

export const listChecked = ({ goneAgain, changedByOthers }: Checked): NameList => ({
  'gone again': goneAgain,
  'changed by others': changedByOthers,
});

export function logNames(log: Log, list: NameList): void {
  for (const topic of topics) {
    const all = list[topic] ?? [];
    for (const { kind, namespace, name, reason } of all.slice(0, mostLogged))
      log.info(topic, { kind, namespace, name: name.slice(0, longestName), reason });
    if (all.length > mostLogged) log.info('further names are not logged', { topic, count: all.length - mostLogged });
  }
}

/** Reads what `logNames` has written, and skips all other lines. */
export function parseLoggedNames(lines: Iterable<string>): NameList {
  const list: Partial<Record<Topic, (Named & { reason?: string })[]>> = {};
  for (const line of lines) {
    const { message, kind, namespace, name, reason } = parseLine(line);
    const topic = topics.find((one) => one === message);
    if (topic === undefined || typeof kind !== 'string' || typeof name !== 'string') continue;
    list[topic] ??= [];
    list[topic].push({
      kind,
      name,
      ...(typeof namespace === 'string' && { namespace }),
      ...(typeof reason === 'string' && { reason }),
    });
  }
  return list;
}

export const parseLoggedHint = (lines: readonly string[]): string | undefined =>
  lines.map((line) => parseLine(line)['hint']).find((hint) => typeof hint === 'string');

function parseLine(line: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(line));
  } catch {
    return {};
  }
}

/** The names of keys and objects in a put-back, and their lines in the log of a Job. A result has only counts. */

import type { Log } from '../../base/log.ts';
import { parseFields } from '../../base/parse-json.ts';
import type { Checked, Named, Preview, Written } from './put-back-way.ts';

const topics = ['comes back', 'left out', 'warning', 'kept', 'gone again', 'changed by others'] as const;
export type Topic = (typeof topics)[number];

export type NameList = Readonly<Partial<Record<Topic, readonly (Named & { readonly reason?: string })[]>>>;

/** For each topic. The kubelet keeps 10 MB of a log. */
const MAX_LOGGED = 5_000;
const longestName = 1024;

/** `KIND/NAME` for a command. Without its group, the kind of a custom resource may mean another one. */
export const formatKindAndName = ({ kind, crd, name }: Named): string => `${crd ?? kind.toLowerCase()}/${name}`;

/** Leaves out the objects that are deleted with a Namespace of the list. */
export function listOutermost(objects: readonly Named[]): Named[] {
  const whole = new Set(objects.filter(({ kind, crd }) => kind === 'Namespace' && !crd).map(({ name }) => name));
  return objects.filter(({ namespace }) => namespace === undefined || !whole.has(namespace));
}

export const listPlanned = ({ comesBack, leftOut, warnings }: Preview): NameList => ({
  'comes back': comesBack,
  'left out': leftOut,
  warning: warnings,
});

/** Whether a warning stands for an object that the user has to undelete later. */
export const isWithheld = ({ reason }: { readonly reason?: string }): boolean => reason === 'BackendNotReady';

/** Here, `comes back` has only what is there with its old value now. */
export function listWritten(preview: Preview, { kept, warnings = [] }: Written): NameList {
  const identify = ({ kind, crd, namespace, name }: Named) => JSON.stringify([kind, crd, namespace, name]);
  const notWritten = new Set([...kept, ...warnings.filter(isWithheld)].map(identify));
  return {
    ...listPlanned(preview),
    'comes back': preview.comesBack.filter((object) => notWritten.size === 0 || !notWritten.has(identify(object))),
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
    for (const { kind, crd, namespace, name, reason } of all.slice(0, MAX_LOGGED))
      log.info(topic, { kind, crd, namespace, name: name.slice(0, longestName), reason });
    if (all.length > MAX_LOGGED) log.info('further names are not logged', { topic, count: all.length - MAX_LOGGED });
  }
}

/** Reads what `logNames` has written, and skips all other lines. */
export function parseLoggedNames(lines: Iterable<string>): NameList {
  const list: Partial<Record<Topic, (Named & { reason?: string })[]>> = {};
  for (const line of lines) {
    const { message, kind, crd, namespace, name, reason } = parseFields(line);
    const topic = topics.find((topic) => topic === message);
    if (topic === undefined || typeof kind !== 'string' || typeof name !== 'string') continue;
    list[topic] ??= [];
    list[topic].push({
      kind,
      name,
      ...(typeof crd === 'string' && { crd }),
      ...(typeof namespace === 'string' && { namespace }),
      ...(typeof reason === 'string' && { reason }),
    });
  }
  return list;
}

export const parseLoggedHint = (lines: readonly string[]): string | undefined =>
  lines.map((line) => parseFields(line)['hint']).find((hint) => typeof hint === 'string');

/** Reads what follows `undelete CLUSTER`. It uses the zone of this machine. */

import { isNamespaceName } from '../../../api/names.ts';
import type { ObjectsTarget } from '../../../api/put-back.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { matchesKind, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { POLL_MS } from '../../../base/revision-times.ts';
import { UsageError } from './flag.ts';
import { momentIn, type PastMoment, parseBound } from './moment-words.ts';
import type { PluginFlags } from './plugin-flags.ts';

type Selection = Omit<ObjectsTarget, 'clusterName'>;

export interface Undeletion {
  readonly selection: Selection;
  readonly moment: PastMoment;
}

const isNamespace = (kind: string) => matchesKind(kind, { resource: namespaceResource });

/**
 * Undefined if nothing is selected, so that the user gets a list. `snapshots`: the names of the RaftSnapshots. Throws
 * UsageError.
 */
export function parseUndeletion(
  words: readonly string[],
  flags: PluginFlags,
  now: number,
  snapshots: readonly string[] = [],
): Undeletion | undefined {
  const { since, until, at, in: namespace, 'etcd-prefix': etcdPrefix } = flags;
  if (namespace !== undefined) checkNamespace(namespace);
  if (since !== undefined && at !== undefined)
    throw new UsageError('--since and --at both name the moment that the objects come from: use one of them');
  if (until !== undefined && (since ?? at) === undefined)
    throw new UsageError('--until needs --since, which says when the deletions began');
  const { kinds, objects } = parseObjects(words);
  const isGiven = (since ?? at) !== undefined;
  if (!isGiven && words.length === 0) return undefined;
  if (!isGiven && kinds.length > 0)
    throw new UsageError(
      `"${words[0]}" names no object: use KIND/NAME, such as namespace/${words[0]}. For all objects of a kind, add --since`,
    );
  if (!isGiven && objects.length > 1)
    throw new UsageError('each object has a deletion of its own: name one object, or add --since');
  const moment = isGiven ? parseMoment(flags, now, snapshots) : { deletionOf: objects[0]!.join('/') };

  const whole = objects.flatMap(([kind, name]) => (isNamespace(kind) ? [checkNamespace(name)] : []));
  if (whole.length > 0 && (whole.length < objects.length || whole.some((name) => name !== (namespace ?? name))))
    throw new UsageError('a namespace comes back with all that was in it: name no other object, and leave out --in');
  const namespaces = whole.length > 0 || namespace === undefined ? whole : [namespace];
  const names = whole.length > 0 ? [] : objects.map((object) => object.join('/'));
  const selectors = Object.entries({ namespaces, kinds, names }).filter(([, list]) => list.length > 0);
  // An end selects the deletions of a period. The API also asks for one selector at least.
  const isPeriod = since !== undefined || selectors.length === 0;
  const selection = {
    ...Object.fromEntries(selectors),
    ...(until === undefined ? isPeriod && untilTime(now, now) : parseUntil(until, moment, now)),
    ...(etcdPrefix !== undefined && { etcdPrefix }),
  };
  return { selection, moment };
}

/**
 * As kubectl takes them: `deployment/web service/web`, `deployment web api`, or kinds alone, as in
 * `configmaps,secrets`.
 */
function parseObjects(words: readonly string[]): { kinds: string[]; objects: [kind: string, name: string][] } {
  const [first, ...names] = words;
  if (first === undefined) return { kinds: [], objects: [] };
  const key = words.find((word) => word.startsWith('/'));
  if (key !== undefined)
    throw new UsageError(
      `"${key}" is a key, and undelete takes KIND/NAME. For keys, use restore CLUSTER MOMENT with --key or --prefix`,
    );
  if (words.some((word) => word.includes('/'))) {
    const wrong = words.find((word) => !/^[^/,]+\/[^/]+$/.test(word));
    if (wrong !== undefined)
      throw new UsageError(
        `"${wrong}" names no object: use KIND/NAME, such as deployment/web. Its namespace goes in --in`,
      );
    return { kinds: [], objects: words.map((word) => word.split('/') as [string, string]) };
  }
  const kinds = first.split(',').filter(Boolean);
  if (kinds.length === 0 || names.includes('')) throw new UsageError('a kind or a name is empty: use KIND/NAME');
  if (names.length === 0) return { kinds, objects: [] };
  return { kinds: [], objects: kinds.flatMap((kind) => names.map((name): [string, string] => [kind, name])) };
}

function checkNamespace(name: string): string {
  if (isNamespaceName(name)) return name;
  throw new UsageError(`"${name}" is not the name of a namespace: use lower-case letters, digits and "-"`);
}

function parseMoment({ since, at = '' }: PluginFlags, now: number, snapshots: readonly string[]): PastMoment {
  const bound = parseBound('since', since, now);
  // As for `changes`, the revision itself is the first change that counts.
  if (bound) return 'revision' in bound ? { revision: Math.max(1, bound.revision - 1) } : bound;
  const moment = momentIn([/^\d+$/.test(at) ? `revision ${at}` : at], now, { snapshots });
  if ('undo' in moment) throw new UsageError('undo is no moment for --at: use undelete CLUSTER undo');
  return moment;
}

function untilTime(time: number, now: number): Selection {
  // The operator's sample for this second has the revision of its last poll, which may be older than the last
  // deletions.
  const end = time < now ? time : time + POLL_MS;
  return { deletedUntil: timestamp(new Date(Math.ceil(end / 1000) * 1000)) };
}

function parseUntil(until: string, moment: PastMoment, now: number): Selection {
  const bound = parseBound('until', until, now)!;
  if ('revision' in bound) {
    if (bound.revision > ('revision' in moment ? moment.revision : 0)) return { deletedUntilRevision: bound.revision };
    throw new UsageError(`--until is "${until}": use a revision after the one that the objects come from`);
  }
  if ('time' in moment && bound.time <= moment.time)
    throw new UsageError(`--until is "${until}": use a time after the one that the objects come from`);
  return untilTime(bound.time, now);
}

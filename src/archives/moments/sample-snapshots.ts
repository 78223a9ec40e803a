/**
 * Reads only some old snapshots, since each takes a request. Between two snapshots of one history, the
 * others tell nothing that a question about another time needs.
 */
import { isDeepStrictEqual } from 'node:util';
import type { StoredArchive } from '../stores/survey-archives.ts';
import type { Candidate } from './histories.ts';
import { canFollow } from './other-clusters.ts';

export type Bound = { readonly revision: number } | { readonly time: number };

export interface Span {
  readonly since?: Bound | undefined;
  readonly until?: Bound | undefined;
}

export const isBefore = (archive: Candidate, bound: Bound): boolean =>
  'time' in bound ? archive.time <= bound.time : archive.revision < bound.revision;

/** Another cluster with this name shows if it has taken this many snapshots in a row. */
const STRIDE = 16;

/**
 * Has all snapshots within `focus`, the next on each side of it, and the first and last of each history. `archives`:
 * the oldest first. The result has the newest first. `sound` is absent if a snapshot cannot serve a moment: its
 * neighbours then have to.
 */
export async function sampleSnapshots<T extends { readonly sound?: Candidate | undefined }>(
  archives: readonly StoredArchive[],
  focus: Span,
  read: (some: readonly StoredArchive[]) => Promise<T[]>,
): Promise<T[]> {
  const known = new Map<number, T>();
  let places: number[] = [];
  let wanted = [...archives.keys()].filter((at) => at % STRIDE === 0 || at === archives.length - 1);
  while (wanted.length > 0) {
    for (const [at, sample] of (await read(wanted.map((at) => archives[at]!))).entries())
      known.set(wanted[at]!, sample);
    places = [...known.keys()].sort((a, b) => b - a);
    wanted = places.slice(1).flatMap((older, at) => {
      const newer = places[at]!;
      const isKnown = newer - older === 1 || maySkipBetween(known.get(older)!.sound, known.get(newer)!.sound, focus);
      return isKnown ? [] : [(older + newer) >> 1];
    });
  }
  return places.map((at) => known.get(at)!);
}

function maySkipBetween(from: Candidate | undefined, to: Candidate | undefined, { since, until }: Span): boolean {
  if (!from || !to || from.time > to.time || !canFollow(from, to)) return false;
  const traits = ['clusterId', 'descent', 'kubernetesId', 'givenUpBy'] as const;
  if (!traits.every((trait) => isDeepStrictEqual(from[trait], to[trait]))) return false;
  const first = since ?? until;
  return first === undefined || isBefore(to, first) || (until !== undefined && !isBefore(from, until));
}

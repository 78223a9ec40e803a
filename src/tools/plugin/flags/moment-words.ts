/**
 * Reads a moment as people say it. It never guesses: a wrong guess would drop writes. It uses the zone of this machine.
 */

import type { Bound } from '../../../archives/moments/sample-snapshots.ts';
import { nearest } from '../../../base/did-you-mean.ts';
import { counted } from '../../../operator/resources/words/units.ts';
import { machineZone, type Zone } from '../../archive/time-zones.ts';
import { durationIn, parseTime, timeUnits } from '../../archive/typed-time.ts';
import { UsageError } from './flag.ts';

export const MOMENTS = `  10 minutes ago, 10m, 1.5 hours ago
  14:03, 2pm, yesterday 18:00
  2026-12-22 14:03 UTC, 14:03 Europe/Berlin, 14:03 UTC+1
  before deletion of /some/key
  revision 812344, before revision 812345
  last moment, latest
  snapshot NAME
  newest backup, newest backup before 14:00
  undo, undo NAME`;

/** Times are in milliseconds. `zone`: the one that the user has named, unless that is UTC. */
export type PastMoment =
  | { readonly revision: number }
  | { readonly time: number; readonly zone?: Zone }
  | { readonly deletionOf: string }
  /** The newest revision in the store, with archived changes. */
  | { readonly last: true }
  | { readonly snapshot: string }
  | { readonly newest: { readonly notAfter?: number; readonly zone?: Zone } };

/** `of`: the RaftRestore to undo. Default: the last one. */
export type MomentOrUndo = PastMoment | { readonly undo: true; readonly of?: string };

/** Exact to the second: `2 hours 30 minutes`. */
export function formatDuration(seconds: number): string {
  let rest = seconds * 1000;
  const parts = timeUnits.flatMap(({ name, ms }) => {
    const count = Math.floor(rest / ms);
    rest %= ms;
    return count === 0 ? [] : counted(count, name);
  });
  return parts.join(' ');
}

/** `812344` or `812,344`. Undefined if it is no such text. */
export function parseCount(text: string): number | undefined {
  return /^(\d{1,3}(,\d{3}){1,4}|\d{1,15})$/.test(text) ? Number(text.replaceAll(',', '')) : undefined;
}

interface Surroundings {
  /** That of a time without a zone. Default: this machine's. */
  readonly zone?: Zone;
  /** The names of the RaftSnapshots. Each of them alone is a moment. */
  readonly snapshots?: readonly string[];
}

/** `words`: as the shell has split them. Throws UsageError. */
export function momentIn(words: readonly string[], now: number, around: Surroundings = {}): MomentOrUndo {
  const { zone = machineZone(), snapshots = [] } = around;
  const typed = words.join(' ').replace(/^\s*(to +)?/i, '');
  // A key is taken as it is, with its spaces and capitals.
  const key =
    /^before +(?:the +)?deletion +of (.+)$/is.exec(typed)?.[1] ?? /^before (.+) was deleted$/is.exec(typed)?.[1];
  if (key !== undefined) return { deletionOf: key };
  const text = typed.trim().replace(/\s+/g, ' ');
  if (/^undo$/i.test(text)) return { undo: true };
  const undone = /^undo (?:of )?(?:raftrestore[ /])?(\S+)$/i.exec(text)?.[1];
  if (undone !== undefined) return { undo: true, of: undone };
  const snapshot = /^(?:snapshot|backup) (\S+)$/i.exec(text)?.[1];
  if (snapshot !== undefined) return { snapshot: snapshot.toLowerCase() };
  const [, before, digits = ''] = /^(before )?rev(?:ision)? (\S+)$/i.exec(text) ?? [];
  const revision = parseCount(digits);
  if (revision !== undefined) {
    const wanted = revision - (before ? 1 : 0);
    if (wanted < 1) throw new UsageError('the first revision is 1');
    return { revision: wanted };
  }
  if (snapshots.includes(text)) {
    if (/^(\d+[wdhms])+$|^\d\d?[ap]m$/.test(text))
      throw new UsageError(`"${text}" may be a time or the RaftSnapshot: say "before ${text}" or "snapshot ${text}"`);
    return { snapshot: text };
  }
  if (/^(?:the )?(?:newest|latest|last) (?:archived )?(?:moment|change|revision)$|^latest$/i.test(text))
    return { last: true };
  const newest = /^(?:the )?(?:newest|latest|last) (?:backup|snapshot)(?: before (.+))?$/i.exec(text);
  if (newest && newest[1] === undefined) return { newest: {} };
  // The data of a time have no later write, so they are also those before it.
  const found = parseTime(newest?.[1] ?? text.replace(/^before /i, ''), now, zone);
  if (!found) throw new UsageError(`"${text}" is no moment. ${suggestMoment(text, snapshots)}`);
  const { time: exact, ...named } = found;
  // A RaftRestore takes whole seconds.
  const time = exact - (exact % 1000);
  return newest ? { newest: { notAfter: time, ...named } } : { time, ...named };
}

/** A revision, how long ago it was, or a time as `restore` takes it. */
export function parseBound(flag: string, text: string | undefined, now: number): Bound | undefined {
  if (text === undefined) return undefined;
  if (/^\d{1,15}$/.test(text)) return { revision: Number(text) };
  const ago = durationIn(text);
  if (ago !== undefined) return { time: now - ago };
  const cure = 'use a revision, a time such as 14:03, or 10m for a time ago';
  try {
    const moment = momentIn([text], now);
    if ('revision' in moment || 'time' in moment) return moment;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`--${flag}: ${error.message}`);
  }
  throw new UsageError(`--${flag} is "${text}": ${cure}`);
}

function suggestMoment(text: string, snapshots: readonly string[]): string {
  if (parseCount(text) !== undefined) return `For a revision, say "revision ${text}"`;
  if (/^(today|yesterday|\d{4}-\d\d-\d\d)$/i.test(text)) return `Add the time of day, as in "${text} 14:00"`;
  const near = nearest(text, snapshots);
  if (near !== undefined) return `Did you mean the RaftSnapshot "${near}"?`;
  return `Say, for example: ${MOMENTS.trim().replace(/\n +/g, '; ')}`;
}

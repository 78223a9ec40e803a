/** What `get`, `diff` and `put-back` share: a source, a selection in it, and the keys that decrypt objects. */

import { timestamp } from '../../../api/timestamp.ts';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { decodeObject, type StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import type { Span } from '../../../archives/moments/sample-snapshots.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { firstSeen } from '../../../base/revision-times.ts';
import type { SelectingCommand, TypedSelection, When } from '../history-flags.ts';
import { noteTo } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { type HistoryAtMoment, type OpenedSource, type Reading, withSource } from './open-source.ts';
import { HistorySelection, type Selected } from './selection.ts';

type Decode = (stored: Pick<StoredKey, 'key' | 'value'> & { readonly modRevision?: number }) => StoredObject;

export interface View {
  readonly past: HistoryAtMoment;
  readonly selected: Selected;
}

/** Enough to print a moment. */
export type ReadPast = Pick<HistoryAtMoment, 'decrypted' | 'revision'> & { readonly history: ChangeHistory };

export interface ReadView {
  readonly past: ReadPast;
  readonly selected: Selected;
}

export interface Looking {
  readonly io: Terminal;
  readonly signal: AbortSignal;
  /**
   * Tells the user the revision and the archive, unless the user has named both. `until`: later changes are needed too.
   */
  open(when: When, until?: Span['until']): Promise<View>;
  readonly decode: Decode;
  /** A line beside the output. */
  note(text: string): void;
}

export async function withLooking<T>(
  command: SelectingCommand & Omit<Reading, 'decryption'>,
  io: Terminal,
  signal: AbortSignal,
  work: (looking: Looking) => Promise<T>,
): Promise<T> {
  const decryption = readEncryptionConfig(command.encryptionConfig);
  return withSource({ ...command, decryption }, io, signal, (opened) => work(lookInto(opened, command.selection)));
}

export function lookInto(opened: OpenedSource, typed: TypedSelection): Looking {
  const { io, signal } = opened;
  const { decryption } = opened.reading;
  const decode: Decode = ({ key, value, modRevision }) => decodeObject(value, { key, modRevision, decryption });
  const selection = new HistorySelection(typed, signal);
  const note = noteTo(io);
  const open = async (when: When, until?: Span['until']) => {
    const past = await opened.at(when, { findKey: selection.findKey, until });
    const isFound = typeof when === 'string' || (when !== undefined && 'time' in when);
    if (isFound || opened.source.kind === 'cluster') note(`reading ${describePast(past)}`);
    return { past, selected: await selection.in(past.decrypted) };
  };
  return { io, signal, open, decode, note };
}

export function describePast({ revision, times, foundBy = times, plan }: HistoryAtMoment): string {
  const reached = firstSeen(foundBy, revision);
  const time = reached && timestamp(new Date(reached.time));
  const origin = plan?.changes ? `${plan.objects[0]} and the changes behind it` : plan?.objects[0];
  return `revision ${revision}${time ? `, which was reached by ${time}` : ''}${origin ? `, from ${origin}` : ''}`;
}

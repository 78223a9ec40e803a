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
import { type HistoryAtMoment, type OpenedSource, type SourceAccess, withSource } from './open-source.ts';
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
  command: SelectingCommand & Pick<SourceAccess, 'onlyKeys' | 'isQuestion'>,
  io: Terminal,
  signal: AbortSignal,
  work: (looking: Looking) => Promise<T>,
): Promise<T> {
  const { encryptionConfig: file, selection, source } = command;
  const decryption = file === undefined ? undefined : await readEncryptionConfig(file);
  return withSource({ ...command, decryption }, io, signal, (opened) =>
    work(lookInto(opened, { selection, decryption, isStore: source.kind === 'cluster' }, io, signal)),
  );
}

interface Question extends Pick<SourceAccess, 'decryption'> {
  readonly selection: TypedSelection;
  /** The source is a cluster's archives, of which the user has named none. */
  readonly isStore: boolean;
}

export function lookInto(source: OpenedSource, question: Question, io: Terminal, signal: AbortSignal): Looking {
  const { decryption, isStore } = question;
  const decode: Decode = ({ key, value, modRevision }) => decodeObject(value, { key, modRevision, decryption });
  const selection = new HistorySelection(question.selection, signal);
  const note = noteTo(io);
  const open = async (when: When, until?: Span['until']) => {
    const found = await source.at(when, selection.findKey);
    const past = until ? await source.withLaterChanges(found, until) : found;
    const isFound = typeof when === 'string' || (when !== undefined && 'time' in when);
    if (isFound || isStore) note(`reading ${describePast(past)}`);
    return { past, selected: await selection.in(past.decrypted) };
  };
  return { io, signal, open, decode, note };
}

export function describePast({ revision, times, foundBy = times, key, baseKey }: HistoryAtMoment): string {
  const reached = firstSeen(foundBy, revision);
  const time = reached && timestamp(new Date(reached.time));
  const origin = baseKey ? `${baseKey} and the changes behind it` : key;
  return `revision ${revision}${time ? `, which was reached by ${time}` : ''}${origin ? `, from ${origin}` : ''}`;
}

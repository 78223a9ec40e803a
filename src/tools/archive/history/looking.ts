/** What `get`, `diff` and `put-back` share: a source, a selection in it, and the keys that decrypt objects. */

import { timestamp } from '../../../api/timestamp.ts';
import { readEncryptionConfig } from '../../../archives/kubernetes/encryption-config.ts';
import { decodeObject, type StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import type { Span } from '../../../archives/moments/plan-span.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import { firstSeen } from '../../../base/revision-times.ts';
import type { SelectingCommand, When } from '../history-flags.ts';
import { noteTo } from '../target.ts';
import type { Terminal } from '../terminal.ts';
import { type HistoryAtMoment, withSource } from './open-source.ts';
import { HistorySelection, type Selected } from './selection.ts';

type Decode = (stored: Pick<StoredKey, 'key' | 'value'> & { readonly modRevision?: number }) => StoredObject;

export interface View {
  readonly past: HistoryAtMoment;
  readonly selected: Selected;
}

export interface Looking {
  readonly io: Terminal;
  readonly signal: AbortSignal;
  /** Tells the user the revision and the archive, unless the user has named both. `until`: later changes are needed too. */
  open(when: When, until?: Span['until']): Promise<View>;
  readonly decode: Decode;
  /** A line beside the output. */
  note(text: string): void;
}

export async function withLooking<T>(
  command: SelectingCommand,
  io: Terminal,
  signal: AbortSignal,
  work: (looking: Looking) => Promise<T>,
): Promise<T> {
  const {
    encryptionConfig: file,
    source: { kind },
  } = command;
  const decryption = file === undefined ? undefined : await readEncryptionConfig(file);
  const decode: Decode = ({ key, value, modRevision }) => decodeObject(value, { key, modRevision, decryption });
  const selection = new HistorySelection(command.selection, signal);
  const note = noteTo(io);
  return withSource({ ...command, decryption }, io, signal, (source) => {
    const open = async (when: When, until?: Span['until']) => {
      const found = await source.at(when, selection.findKey);
      const past = until ? await source.withLaterChanges(found, until) : found;
      const isFound = typeof when === 'string' || (when !== undefined && 'time' in when);
      if (isFound || kind === 'cluster') note(`reading ${describePast(past)}`);
      return { past, selected: await selection.in(past.decrypted) };
    };
    return work({ io, signal, open, decode, note });
  });
}

export function describePast({ revision, times, foundBy = times, key, baseKey }: HistoryAtMoment): string {
  const reached = firstSeen(foundBy, revision);
  const time = reached && timestamp(new Date(reached.time));
  const origin = baseKey ? `${baseKey} and the changes behind it` : key;
  return `revision ${revision}${time ? `, which was reached by ${time}` : ''}${origin ? `, from ${origin}` : ''}`;
}

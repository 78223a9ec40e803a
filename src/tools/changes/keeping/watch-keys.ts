/** Notices when the encryption keys of a store change: Kubernetes replaces the files of a Secret in a running pod. */
import { hash } from 'node:crypto';
import type { Keys } from '../../../archives/format/types.ts';
import { keepAliveClock } from '../../../base/clock.ts';
import type { KeyChange } from './keeping.ts';
import { Rounds } from './rounds.ts';

const EVERY_MS = 5_000;

/** Ends when the signal fires, and never throws. */
export function watchKeys(keys: Keys, onChange: (change: KeyChange) => void, signal: AbortSignal): Promise<void> {
  let known: ReadonlySet<string> | undefined;
  const look = async () => {
    const held = new Set([...((await keys.held()) ?? [])].map(([id, key]) => `${id} ${hash('sha256', key)}`));
    if (known !== undefined && [...known].some((id) => !held.has(id))) onChange('lost');
    else if (known !== undefined && held.size > known.size) onChange('added');
    known = held;
    return EVERY_MS;
  };
  // The followers report keys that cannot be read.
  return new Rounds(keepAliveClock).run(look, () => {}, signal);
}

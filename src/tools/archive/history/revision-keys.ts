/** Selects all keys of one revision for a put-back: one request may have changed many. */
import { isUtf8 } from 'node:buffer';
import type { KeySelection } from '../../put-back/selection.ts';
import type { ListedChange } from '../change-lines.ts';

/** A RaftRestore accepts at most this many names. */
const MAX_NAMES = 64;
/** With more, a prefix is easier to read. */
const FEW_NAMES = 5;
const modes = [undefined, 'Overwrite', 'Exact'] as const;

export class RevisionKeys {
  #revision = 0;
  #keys: Buffer[] = [];
  #common = 0;
  #mode = 0;

  /** Forgets the changes of earlier revisions. */
  note({ revision, key, what, version }: ListedChange): void {
    if (revision !== this.#revision)
      [this.#revision, this.#keys, this.#common, this.#mode] = [revision, [], key.length, 0];
    if (this.#keys.length <= MAX_NAMES) this.#keys.push(Buffer.from(key));
    let same = 0;
    while (same < this.#common && key[same] === this.#keys[0]![same]) same++;
    this.#common = same;
    this.#mode = Math.max(this.#mode, what === 'delete' ? 0 : version === 1 ? 2 : 1);
  }

  /** `listedPrefix`: the one that the user has typed. Undefined if no command line can name these keys. */
  select(listedPrefix: string): KeySelection | undefined {
    const mode = modes[this.#mode];
    // A client may have deleted a prefix key by key.
    if (mode === undefined && listedPrefix !== '') return { prefix: listedPrefix, mode };
    const isTypable = (key: Buffer) => isUtf8(key) && !/\p{C}/u.test(`${key}`);
    const names = this.#keys.length <= MAX_NAMES && this.#keys.every(isTypable) ? this.#keys.map(String) : undefined;
    const prefix = `${this.#keys[0]!.subarray(0, this.#common)}`.replace(/[\p{C}\ufffd].*/su, '');
    if (names && (names.length <= FEW_NAMES || mode !== undefined || prefix === '')) return { names, mode };
    return prefix === '' ? undefined : { prefix, mode };
  }
}

/** Finds out what a state of Vault, Nomad or Consul holds while it passes by. It keeps one entry at a time. */
import type { Contents, EntryForm, KindCount, Product, ProductEntry, StateFacts } from '../types.ts';
import { applicationBytes, applicationOf } from './application.ts';
import { consulForm } from './consul-state.ts';
import { nomadForm } from './nomad-state.ts';
import { vaultForm } from './vault-state.ts';

const forms: Readonly<Record<Product, EntryForm>> = { Vault: vaultForm, Nomad: nomadForm, Consul: consulForm };

/** By default, no product stores an entry of more than a few megabytes. */
const largestEntry = 64 * 2 ** 20;
/** How many kinds fit into the result of a Job. The smallest ones are counted together. */
export const MAX_KINDS = 24;
/** No product has more. */
const countedKinds = 256;

export class ContentsReader {
  readonly #onEntry: ((entry: ProductEntry) => void) | undefined;
  readonly #kinds = new Map<string, { entries: number; bytes: number }>();
  #facts: StateFacts = {};
  #product: ReturnType<typeof applicationOf> | undefined;
  #isAtEntry = false;
  /** The rest is in a form that this version does not know. */
  #isLost = false;
  /** Bytes that no entry has taken yet are at its beginning. */
  #buffer = Buffer.alloc(0);
  #filledBytes = 0;
  /**
   * An entry that is not whole is tried again when its bytes have doubled. So a long one is not walked once for each
   * chunk.
   */
  #wanted = applicationBytes;

  constructor(onEntry?: (entry: ProductEntry) => void) {
    this.#onEntry = onEntry;
  }

  write(chunk: Uint8Array): void {
    if (this.#isLost) return;
    if (this.#filledBytes + chunk.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (this.#filledBytes + chunk.length));
      this.#buffer.copy(larger, 0, 0, this.#filledBytes);
      this.#buffer = larger;
    }
    this.#buffer.set(chunk, this.#filledBytes);
    this.#filledBytes += chunk.length;
    if (this.#filledBytes >= this.#wanted) this.#read();
  }

  /** Undefined for the state of any other program. */
  end(): Contents | undefined {
    if (!this.#isLost) this.#read();
    const product = this.#product;
    if (product === undefined || product === 'HashicorpRaft') return undefined;
    return this.#isLost || this.#filledBytes > 0 ? { product } : { product, kinds: this.#counts(), ...this.#facts };
  }

  #read(): void {
    const bytes = this.#buffer.subarray(0, this.#filledBytes);
    this.#product ??= applicationOf(bytes.subarray(0, applicationBytes));
    try {
      const taken = this.#product === 'HashicorpRaft' ? undefined : this.#take(forms[this.#product], bytes);
      this.#buffer.copyWithin(0, taken ?? 0, this.#filledBytes);
      this.#filledBytes -= taken ?? 0;
      this.#wanted = 2 * this.#filledBytes;
      this.#isLost = taken === undefined || this.#filledBytes > largestEntry;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#isLost = true;
    }
  }

  /** Returns how many bytes the whole entries had. */
  #take(form: EntryForm, bytes: Buffer): number {
    let at = this.#isAtEntry ? 0 : form.firstEntry(bytes);
    if (at === undefined) return 0;
    this.#isAtEntry = true;
    for (let next = form.entryAt(bytes, at); next !== undefined; next = form.entryAt(bytes, at)) {
      this.#count(next.entry, next.end - at);
      at = next.end;
    }
    return at;
  }

  #count(entry: ProductEntry, bytes: number): void {
    const kind = this.#kinds.has(entry.kind) || this.#kinds.size < countedKinds ? entry.kind : 'other';
    const sum = this.#kinds.get(kind) ?? { entries: 0, bytes: 0 };
    if (sum.entries === 0) this.#kinds.set(kind, sum);
    sum.entries += 1;
    sum.bytes += bytes;
    this.#facts = entry.facts?.(this.#facts) ?? this.#facts;
    this.#onEntry?.(entry);
  }

  #counts(): readonly KindCount[] {
    const all = [...this.#kinds].map(([kind, sum]) => ({ kind, ...sum })).sort((a, b) => b.bytes - a.bytes);
    const shown = all.filter(({ kind }) => kind !== 'other').slice(0, MAX_KINDS - 1);
    const rest = all.filter((kind) => !shown.includes(kind));
    if (rest.length === 0) return shown;
    return [
      ...shown,
      { kind: 'other', entries: entriesIn(rest), bytes: rest.reduce((sum, { bytes }) => sum + bytes, 0) },
    ];
  }
}

export const entriesIn = (kinds: readonly KindCount[]): number => kinds.reduce((sum, { entries }) => sum + entries, 0);

/** Finds the snapshots of a cluster in a store that changes can build on. */
import { isTaken } from '../../../archives/format/check.ts';
import { readMeta } from '../../../archives/format/file.ts';
import type { Keys } from '../../../archives/format/types.ts';
import { isBadArchive, isKeyError } from '../../../archives/moments/newest-first.ts';
import { readFactsOfKey } from '../../../archives/stores/archive-facts.ts';
import { confirmCold } from '../../../archives/stores/cold-objects.ts';
import { judgeUse } from '../../../archives/stores/judge-use.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { isColdError, type Store, StoreError } from '../../../archives/stores/store.ts';
import { type StoredArchive, survey } from '../../../archives/stores/survey-archives.ts';
import type { Stretch } from '../history-notes.ts';
import { findDated } from './assess-notes.ts';

/** Times are in milliseconds. */
export interface Base {
  readonly clusterId: string;
  readonly revision: number;
  /** The snapshot's own history reaches back to this revision. */
  readonly oldest: number;
  /** By the clock of its Job. */
  readonly takenAt: number;
  /** By the store's clock. */
  readonly writtenAt: number;
  /**
   * No moment builds on it until it is thawed. If its facts are cold too, `clusterId` is empty and only its times are
   * known.
   */
  readonly isCold?: boolean;
  /** Whether its beginning can be read with the present keys. Undefined if that was not tried. */
  readonly opens?: boolean;
  /** The stretches whose times it has, if it opens. */
  readonly dated?: readonly Stretch[];
  /** The unpacked size of its data, if it opens. */
  readonly stateBytes?: number | undefined;
}

/** Reads the facts of each archive once, so that a further list is one request. */
export class BaseList {
  readonly #store: Store;
  readonly #prefix: string;
  readonly #keys: Keys | undefined;
  /** By key and size. Undefined for a file that is no base. */
  #known = new Map<string, Base | undefined>();

  /** `prefix`: `namespace/cluster/`. */
  constructor(store: Store, prefix: string, keys: Keys | undefined) {
    this.#store = store;
    this.#prefix = prefix;
    this.#keys = keys;
  }

  /** For when the keys have changed, or an archive was outvoted, damaged or repaired. */
  forget(): void {
    this.#known = new Map();
  }

  /** The facts beside an archive are not encrypted. So the archives that `isNeeded` selects are also opened, once. */
  async list(signal: AbortSignal, isNeeded: (base: Base) => boolean = () => false): Promise<Base[]> {
    const { newest } = await survey(this.#store, { prefix: this.#prefix, max: Number.MAX_SAFE_INTEGER, signal });
    const found = new Map<string, Base | undefined>();
    const bases: Base[] = [];
    for (const held of newest) {
      const id = `${held.key} ${held.sizeBytes}`;
      let base = this.#known.get(id);
      try {
        if (!this.#known.has(id)) base = await this.#read(held, signal);
      } catch (error) {
        // Changes that it may need must stay until it is thawed, or its key is back.
        if (!isColdError(error) && !isKeyError(error)) throw error;
        bases.push(describeUnknown(held));
        continue;
      }
      // It may freeze or thaw at any time, so this is not remembered.
      const isCold = base && isNeeded(base) ? await confirmCold(this.#store, held, { signal }) : held.isCold;
      if (base && !isCold && base.opens === undefined && isNeeded(base))
        base = { ...base, ...(await this.#open(held, signal)) };
      this.#known.set(id, base);
      found.set(id, base);
      if (base) bases.push(isCold ? { ...base, isCold } : base);
    }
    this.#known = found;
    return bases;
  }

  async #read(held: StoredArchive, signal: AbortSignal): Promise<Base | undefined> {
    const written = await readFactsOfKey(this.#store, held.key, { signal });
    const noted = written?.sizeBytes === held.sizeBytes ? written : undefined;
    // Damage may have changed its size.
    if (judgeUse({ facts: noted ?? { damaged: written?.damaged } }).moments !== 'Yes') return undefined;
    const facts = noted?.revision === undefined ? await this.#readOwnFacts(held.key, signal) : noted;
    const { clusterId, revision, compactedRevision, createdAt } = facts ?? {};
    if (clusterId === undefined || revision === undefined) return undefined;
    const takenAt = (timeOf(createdAt) ?? held.takenAt).getTime();
    const writtenAt = held.modifiedAt?.getTime() ?? takenAt;
    const oldest = compactedRevision ?? revision;
    // An etcd's snapshot names its newest record, which a compaction may have removed.
    return { clusterId, revision: Math.max(revision, oldest), oldest, takenAt, writtenAt };
  }

  /** The facts beside an archive are written after it, and only if the credentials allow that. */
  async #readOwnFacts(key: string, signal: AbortSignal) {
    const facts = (await this.#readMeta(key, signal))?.raftsman;
    return facts && isTaken(facts) ? facts : undefined;
  }

  async #open({ key }: StoredArchive, signal: AbortSignal): Promise<Pick<Base, 'opens' | 'dated' | 'stateBytes'>> {
    try {
      const meta = await this.#readMeta(key, signal);
      return { opens: meta !== undefined, dated: findDated(meta?.times ?? []), stateBytes: meta?.size };
    } catch (error) {
      // An archive that the store refuses, as in a cold storage class, must not hide the others.
      if (error instanceof StoreError && error.code !== 'STORE_UNREACHABLE') return {};
      if (isKeyError(error)) return { opens: false };
      throw error;
    }
  }

  async #readMeta(key: string, signal: AbortSignal) {
    try {
      return await readMeta((await this.#store.get(key, { signal })).chunks, this.#keys);
    } catch (error) {
      if (isBadArchive(error)) return undefined;
      throw error;
    }
  }
}

function describeUnknown({ takenAt, modifiedAt = takenAt }: StoredArchive): Base {
  return {
    clusterId: '',
    revision: 0,
    oldest: 0,
    takenAt: takenAt.getTime(),
    writtenAt: modifiedAt.getTime(),
    isCold: true,
  };
}

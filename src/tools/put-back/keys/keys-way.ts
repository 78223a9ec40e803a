/** Puts plain keys back, or undoes that. It keeps no journal: a plan follows from the moment and the base alone. */
import type { UnknownQuota } from '../../../api/put-back-reasons.ts';
import type { StateHistory } from '../../../archives/state/state-history.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { KeyRange, LiveKeys } from '../../../engines/live-keys.ts';
import {
  type Checked,
  type Named,
  type Plan,
  PutBackError,
  type PutBackWay,
  type SourceAtMoment,
  type Written,
} from '../put-back-way.ts';
import { invalidSelection, type KeySelection } from '../selection.ts';
import { type Changes, findChanges, findUndoChanges, type PlannedChange } from './key-changes.ts';
import { type KeyState, stateOfCluster, stateOfHistory, toRanges } from './key-state.ts';
import { expectNoKubernetes } from './running-kubernetes.ts';
import { expectSpaceFor, fitsOneTransaction, writeChanges } from './write-changes.ts';

export interface Undo {
  /** The base of the put-back that is undone. */
  readonly base: number;
  /** The snapshot that was taken before that put-back wrote. Called only if the members have compacted its base. */
  readonly openSafety?: (() => Promise<StateHistory>) | undefined;
}

interface KeysPlan extends Plan {
  readonly changes: readonly PlannedChange[];
  /** Has the values that the changes write. */
  readonly source: KeyState;
}

interface KeysWritten extends Written {
  readonly keptKeys: ReadonlySet<string>;
}

export class KeysWay implements PutBackWay<KeysPlan, KeysWritten> {
  readonly #selection: KeySelection;
  readonly #ranges: readonly KeyRange[];
  readonly #signal: AbortSignal;
  readonly #undo: Undo | undefined;

  constructor(selection: KeySelection, signal: AbortSignal, undo?: Undo) {
    if (selection.prefix === '')
      throw invalidSelection(
        'the prefix is empty, which would select every key. Name one, or restore the whole cluster',
      );
    this.#selection = selection;
    this.#ranges = toRanges(selection);
    this.#signal = signal;
    this.#undo = undo;
  }

  async plan({ history, revision }: SourceAtMoment, live: LiveKeys, base: number): Promise<KeysPlan> {
    const past = stateOfHistory(history, this.#ranges, revision, this.#signal);
    const atBase = stateOfCluster(live, this.#ranges, base);
    const compare = async (other: KeyState): Promise<Changes> => {
      const found = await findChanges(past.list(), other.list(), this.#selection.mode ?? 'Missing');
      // With a mistyped moment or source, `Exact` would delete every selected key.
      if (found.selected === 0) throw this.#nothingSelectedError(revision);
      return found;
    };
    const undo = this.#undo;
    const source = undo === undefined ? past : await this.#openBefore(undo, live);
    const { changes, leftOut } =
      undo === undefined
        ? await compare(atBase)
        : await findUndoChanges((await compare(source)).changes, undo.base, atBase.list());
    const keys = changes.map(({ key }) => key);
    await expectNoKubernetes(live, this.#ranges, keys);
    return {
      changes,
      source,
      steps: changes.map(({ key, from, to }) => ({
        key,
        sourceRevision: to?.modRevision ?? 0,
        ifModRevision: from?.modRevision ?? 0,
      })),
      preview: {
        isAtomic: fitsOneTransaction(changes),
        comesBack: nameChanges(changes),
        leftOut: sortByKey(leftOut).map(({ key, reason }) => ({ kind: 'Key', name: toText(key), reason })),
        warnings: [],
      },
    };
  }

  expectSpace({ changes }: KeysPlan, live: LiveKeys): Promise<UnknownQuota | undefined> {
    return expectSpaceFor(changes, live);
  }

  async write(
    { changes, source }: KeysPlan,
    live: LiveKeys,
    onProgress: (done: number, total: number) => void,
  ): Promise<KeysWritten> {
    const { kept, ...counts } = await writeChanges(changes, source, live, onProgress);
    return { ...counts, kept: nameChanges(kept), keptKeys: new Set(kept.map(({ key }) => key)) };
  }

  async check({ changes }: KeysPlan, live: LiveKeys, { keptKeys }: KeysWritten): Promise<Checked> {
    const unseen = new Map<string, PlannedChange>();
    for (const change of changes) if (!keptKeys.has(change.key)) unseen.set(change.key, change);
    const changed: PlannedChange[] = [];
    for await (const { key, digest } of stateOfCluster(live, this.#ranges).list()) {
      const change = unseen.get(key);
      unseen.delete(key);
      if (change !== undefined && change.to?.digest !== digest) changed.push(change);
    }
    const gone = [...unseen.values()].filter(({ to }) => to !== undefined);
    return { goneAgain: nameChanges(gone), changedByOthers: nameChanges(changed) };
  }

  /** The keys as they were before the put-back that is undone. */
  async #openBefore({ base, openSafety }: Undo, live: LiveKeys): Promise<KeyState> {
    if (await hasRevision(live, this.#ranges[0]!, base)) return stateOfCluster(live, this.#ranges, base);
    if (openSafety === undefined)
      throw new PutBackError(
        'PUT_BACK_UNDO_COMPACTED',
        `the undo needs revision ${base}, which the members no longer have, and no safety snapshot was taken. If an archive has that revision, put the keys back from there`,
      );
    const history = await openSafety();
    // The snapshot was taken between the plan and its writes. So each of its revisions has the keys that were written
    // as they were before.
    const revision = Math.min(Math.max(base, history.oldest), history.newest);
    return stateOfHistory(history, this.#ranges, revision, this.#signal);
  }

  #nothingSelectedError(revision: number): PutBackError {
    const what = this.#selection.prefix === undefined ? 'none of the named keys existed' : 'no key had that prefix';
    return new PutBackError(
      'PUT_BACK_NOTHING_SELECTED',
      `${what} at revision ${revision}. Check the spelling, and name a moment before the deletion. kubectl raftsman changes CLUSTER lists the changes`,
    );
  }
}

async function hasRevision(live: LiveKeys, range: KeyRange, revision: number): Promise<boolean> {
  try {
    for await (const _ of live.read(range, { revision, keysOnly: true })) break;
    return true;
  } catch (error) {
    if (error instanceof EngineError && error.code === 'ENGINE_REVISION_UNAVAILABLE') return false;
    throw error;
  }
}

const sortByKey = <T extends { readonly key: string }>(all: readonly T[]): T[] =>
  all.toSorted((first, other) => (first.key < other.key ? -1 : 1));

/** Most keys are ASCII, and need no second copy in memory. */
const toText = (key: string): string => (/[\x80-\xff]/.test(key) ? Buffer.from(key, 'latin1').toString() : key);

const nameChanges = (changes: readonly PlannedChange[]): Named[] =>
  sortByKey(changes).map(({ key, from, to }) => ({
    kind: from === undefined ? 'Created' : to === undefined ? 'Deleted' : 'Overwritten',
    name: toText(key),
  }));

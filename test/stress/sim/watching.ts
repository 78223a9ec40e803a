/**
 * At each member, a client watches all keys, and continues where it was when the member returns. All clients must get
 * the same events for a revision. No revision may be missing, and none may come before it is committed (RS-29).
 */

import { WatchResponse } from '../../../src/etcd/gen/rpc.ts';
import type { WatchHub } from '../../../src/member/serve/watch/watch-hub.ts';
import type { Reader } from '../../../src/member/serve/watch/watcher.ts';
import type { KeyValues } from '../../../src/member/state/kv.ts';
import type { Product } from './product.ts';
import { Violation } from './violation.ts';

const everything = { kind: 'from', from: '\0' } as const;
const request = {
  ...{ key: Buffer.from('\0'), rangeEnd: Buffer.from('\0'), filters: [], watchId: '0' },
  ...{ prevKv: false, fragment: false, progressNotify: false },
};

export class Watching {
  /** The events of each revision, as the first client got them. */
  readonly #told = new Map<number, string>();
  /** The next revision for the client at each member, by the member's name. */
  readonly #next = new Map<string, number>();
  readonly #guard: (check: () => void) => void;

  constructor(guard: (check: () => void) => void) {
    this.#guard = guard;
  }

  /**
   * Called when a member's process begins. The caller tells the returned hub what is applied. `commit`: the member's
   * commit index.
   */
  begin(
    { watchHub, watcher }: Product,
    name: string,
    keyValues: Pick<KeyValues, 'store' | 'appliedIndex'>,
    commit: () => number,
  ): WatchHub {
    const hub = new watchHub.WatchHub(() => keyValues.store);
    // As in a stream, no answer passes one that waits for the disk. A failed read ends the member.
    let told: Promise<unknown> = Promise.resolve();
    const inTurn = (hear: () => void, filling?: Promise<void>): void => {
      told = Promise.all([told, filling]).then(() => this.#guard(hear));
      told.catch(() => {});
    };
    const watch = (next: number): void => {
      inTurn(() => this.#next.set(name, next));
      hub.add(new watcher.Watcher(reader, '0', everything, next, { ...request, startRevision: next }));
    };
    const reader: Reader = {
      isReady: true,
      hold: () => {},
      onUpToDate: () => true,
      tell: (_, { bytes, filling }, revision) =>
        this.#guard(() => {
          // The hub may only tell what is applied, and nothing may be applied before it is committed.
          if (keyValues.appliedIndex > commit())
            throw new Violation(`a watcher at ${name} is told of ${revision} before it is committed`);
          inTurn(() => this.#hear(name, bytes, revision), filling);
        }),
      tellCompacted: (_, compactRevision) => watch(compactRevision),
    };
    watch(this.#next.get(name) ?? keyValues.store.revision + 1);
    return hub;
  }

  #hear(name: string, bytes: Uint8Array, through: number): void {
    const byRevision = Map.groupBy(WatchResponse.decode(bytes).events, ({ kv }) => kv!.modRevision);
    let next = this.#next.get(name)!;
    for (const [revision, events] of byRevision) {
      if (revision !== next)
        throw new Violation(`a watcher at ${name} is told of revision ${revision} in place of ${next}`);
      next++;
      const told = JSON.stringify(events);
      const known = this.#told.get(revision);
      if (known === undefined) this.#told.set(revision, told);
      else if (known !== told)
        throw new Violation(`a watcher at ${name} is told something else of revision ${revision}`);
    }
    if (next !== through + 1)
      throw new Violation(`a watcher at ${name} is told of ${next - 1} revisions, not of ${through}`);
    this.#next.set(name, next);
  }
}

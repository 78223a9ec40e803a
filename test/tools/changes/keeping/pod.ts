/** Runs `Keeping` beside a test's follower, with a store and a further one for copies. */
import { afterEach } from '@jest/globals';
import { createLog } from '../../../../src/base/log.ts';
import { MINUTE_MS } from '../../../../src/base/time-units.ts';
import { Keeping } from '../../../../src/tools/changes/keeping/keeping.ts';
import type { KeptStore } from '../../../../src/tools/changes/keeping/kept-store.ts';
import { prefix, start } from './names.ts';
import { TestClock, TestStore } from './stores.ts';

let stop = async () => {};
afterEach(() => stop());

const keep = (one: TestStore, more: Partial<KeptStore> = {}): KeptStore => ({
  store: one.store,
  keepDays: 7,
  packing: async () => one.packing,
  ...more,
});

export function beginPod(real?: KeptStore['store']) {
  const clock = new TestClock();
  const [home, copy] = [new TestStore(clock, real), new TestStore(clock)];
  let keeping: Keeping;
  return {
    clock,
    home,
    copy,
    keeping: () => keeping,
    report: () => keeping.report(),
    /** Replaces the pod. */
    async pod(rules: Partial<KeptStore> = {}, copyRules?: Partial<KeptStore>) {
      await stop();
      const copies = copyRules ? [{ ...keep(copy, copyRules), number: 1 }] : [];
      keeping = new Keeping({ prefix, home: keep(home, rules), copies, clock, log: createLog({ write: () => {} }) });
      const stopping = new AbortController();
      const running = keeping.run(stopping.signal);
      stop = () => {
        stopping.abort();
        return running;
      };
      clock.loops = 2 + 2 * copies.length;
      await clock.pass();
    },
    /** The follower stores an object, and then some time passes. */
    async store(first: number, last: number, ms = MINUTE_MS, into?: string) {
      const stored = await home.write(first, last, { into });
      keeping.noteStored(stored);
      await clock.pass(ms);
      return stored.key;
    },
  };
}

export const minute = (count: number) => new Date(start + count * MINUTE_MS).toISOString();

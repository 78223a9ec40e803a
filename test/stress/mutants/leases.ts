/** Mutants for the rules of the leader's clock, which ends leases. */
import type { Mutant } from './mutant.ts';

const source = 'RS-28';
const checkers = ['leases'] as const;

export const leases: readonly Mutant[] = [
  {
    name: 'lease-ended-by-a-deposed-leader',
    rule: 'the end of a lease counts only in the term of the leader that decided it',
    source,
    changes: [
      {
        file: 'member/state/kv.ts',
        from: 'if (expired.term !== term) return;',
        to: 'if (expired.term > term) return;',
      },
    ],
    checkers,
  },
  {
    name: 'lease-begins-anew-too-early',
    rule: 'a new leader adds to the time of each lease what the one before it may have promised since',
    source,
    changes: [
      {
        file: 'member/serve/lease/lessor.ts',
        from: 'const from = clock.monotonic() + electionMs;',
        to: 'const from = clock.monotonic();',
      },
    ],
    checkers,
  },
  {
    name: 'lease-kept-alive-without-a-quorum',
    rule: 'a leader keeps a lease alive only when a quorum has just confirmed that it leads',
    source,
    changes: [{ file: 'member/serve/lease/lessor.ts', from: '        await driver.linearize();\n', to: '' }],
    checkers,
  },
  {
    name: 'lease-never-ends',
    rule: 'a lease that is not kept alive ends',
    source,
    changes: [{ file: 'member/serve/lease/lessor.ts', from: 'this.#wakeAt(end);', to: '' }],
    checkers,
  },
];

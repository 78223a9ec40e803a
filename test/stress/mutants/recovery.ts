/**
 * Mutants for the recovery of a cluster that has lost a majority: which data go on, who may start, and what a user has
 * accepted.
 */
import type { Mutant } from './mutant.ts';

const checkers = ['recovery'] as const;

export const recovery: readonly Mutant[] = [
  {
    name: 'older-lineage-starts',
    rule: 'a member with data of an older lineage does not go on with them',
    source: 'ADR 0019',
    changes: [
      {
        file: 'member/storage/lineage-folders.ts',
        from: `if (found === number) return { state: 'present' };`,
        to: `if (found !== undefined) return { state: 'present' };`,
      },
    ],
    checkers,
  },
  {
    name: 'longest-log-survives',
    rule: 'the survivor is the one whose log ends in the newest term, not the longest log',
    source: 'thesis §3.6.1',
    changes: [
      {
        file: 'operator/restores/recovery/recovering.ts',
        from: 'b.lineage - a.lineage || b.term - a.term || b.index - a.index',
        to: 'b.index - a.index',
      },
    ],
    checkers,
  },
  {
    name: 'earlier-acknowledgement-accepted',
    rule: 'a loss that was accepted when other facts were known is not accepted now',
    source: 'docs/recover/lost-majority.md',
    changes: [
      {
        file: 'operator/restores/recovery/recovery-plan.ts',
        from: 'if (recovery.spec.acknowledge !== acknowledgementFor(cluster, left)) return undefined;',
        to: 'if (recovery.spec.acknowledge === undefined) return undefined;',
      },
    ],
    checkers,
  },
];

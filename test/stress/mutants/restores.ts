/**
 * Mutants for the rules that keep a restore from making things worse. The simulation of the operator has to catch each.
 */
import type { Mutant } from './mutant.ts';

const source = 'docs/internals/architecture.md';
const checkers = ['world'] as const;

export const restores: readonly Mutant[] = [
  {
    name: 'shut-without-asking',
    rule: 'a restore finds out that there is no room before it keeps clients out',
    source,
    changes: [
      {
        file: 'operator/restores/in-place/in-place-plan.ts',
        from: 'goalObstacle(seen, goal)',
        to: 'undefined',
      },
    ],
    search: ['--kind', 'shut-in-vain', '--engine', 'Etcd', '--only', 'archive'],
    checkers,
  },
  {
    name: 'step-without-a-deadline',
    rule: 'each step of a restore takes its exit when its time is over',
    source,
    changes: [
      {
        file: 'operator/restores/in-place/replacing-data.ts',
        from: 'ageMs >= limitMs && pollingMs >= START_MS',
        to: 'ageMs < 0',
      },
    ],
    search: ['--kind', 'never-serves', '--only', 'moment,loseMachine'],
    checkers,
  },
  {
    name: 'lock-taken-from-a-restore',
    rule: 'a restore waits while another object holds the lock',
    source,
    changes: [
      {
        file: 'operator/resources/replacement/lock.ts',
        from: 'holder.kind === raftRestore.kind && isOwn && isOverdue ?',
        to: 'holder.kind === raftRestore.kind ?',
      },
    ],
    search: ['--kind', 'two-operations', '--only', 'archive,compact'],
    checkers,
  },
  {
    name: 'lineage-travels-with-spec',
    rule: 'a template that is held back gets the lineage all the same',
    source,
    changes: [
      {
        file: 'operator/clusters/managed/objects/cluster-objects.ts',
        from: 'withLineageOf(template, countAllPods(withoutRestart(keptTemplate)))',
        to: 'countAllPods(withoutRestart(keptTemplate))',
      },
    ],
    search: ['--kind', 'never-serves', '--only', 'moment,setFlag'],
    checkers,
  },
  {
    name: 'member-without-a-verdict',
    rule: 'a member that cannot make the new data says so, and joins the others',
    source,
    changes: [
      {
        file: 'member/storage/lineage-folders.ts',
        from: `if (why !== undefined) return { state: 'old', found, why };`,
        to: 'if (why !== undefined) throw new Error(why);',
      },
    ],
    search: ['--kind', 'lock-kept', '--only', 'archive,switchOff'],
    checkers,
  },
  {
    name: 'only-the-last-data-kept',
    rule: 'members keep all data that the record of the cluster names',
    source,
    changes: [
      {
        file: 'operator/resources/replacement/kept-aside.ts',
        from: 'keep: keep.sort((a, b) => a - b) }',
        to: 'keep: keep.sort((a, b) => a - b).slice(-1) }',
      },
    ],
    search: ['--kind', 'aside-deleted', '--only', 'moment,restart'],
    checkers,
  },
  {
    name: 'restore-outlives-its-facts',
    rule: 'a restore that has waited while the data were replaced asks before it begins',
    source,
    changes: [
      {
        file: 'operator/restores/in-place/order.ts',
        from: 'if (risk === undefined || restore.spec.acknowledge === acknowledge) return undefined;',
        to: 'if (acknowledge) return undefined;',
      },
    ],
    search: ['--kind', 'other-history', '--only', 'archive,syncRestore'],
    checkers,
  },
  {
    name: 'members-begin-with-other-users',
    rule: 'only members with the same users and roles begin a lineage together',
    source,
    changes: [
      {
        file: 'operator/restores/in-place/comparing-members.ts',
        from: ' ?? compareBeginners(underway, compared)',
        to: '',
      },
    ],
    search: ['--kind', 'writes-lost', '--engine', 'Etcd', '--only', 'moment,addRoles'],
    checkers,
  },
  {
    name: 'empty-beside-a-backup',
    rule: 'a cluster with spec.autoRestore starts empty only if its store has no backup',
    source,
    changes: [
      {
        file: 'operator/clusters/managed/auto-restore/auto-restore-plan.ts',
        from: 'if (disks) return { blocked: disks };',
        to: 'return { blocked: disks };',
      },
    ],
    search: ['--kind', 'backup-ignored', '--only', 'applyAgain'],
    checkers,
  },
  {
    name: 'restores-by-itself-twice',
    rule: 'the operator creates one RaftRestore for a cluster, even if that is deleted',
    source,
    changes: [
      {
        file: 'operator/clusters/managed/auto-restore/auto-restore-plan.ts',
        from: 'restore?.metadata.name ?? recorded;',
        to: 'restore?.metadata.name;',
      },
    ],
    search: ['--kind', 'unasked-restore', '--only', 'applyAgain,deleteRecord'],
    checkers,
  },
  {
    name: 'store-wins-over-disks',
    rule: 'a cluster with spec.autoRestore starts on the disks that it finds',
    source,
    changes: [
      {
        file: 'operator/clusters/managed/objects/cluster-ownership.ts',
        from: '(blocked === undefined && kept.some(',
        to: '(blocked === undefined && !spec.autoRestore && kept.some(',
      },
    ],
    search: ['--kind', 'never-serves', '--only', 'applyAgain'],
    checkers,
  },
];

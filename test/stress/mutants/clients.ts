/**
 * Mutants for the rules that keep a cluster the same to its clients. The simulation of the operator has to catch each.
 */
import type { Mutant } from './mutant.ts';

const checkers = ['world'] as const;
const ofClients = 'docs/run/clients.md';
const ofNamespaces = 'docs/recover/rebuild.md#a-namespace-from-velero';

export const clients: readonly Mutant[] = [
  {
    name: 'deleted-client-keeps-its-user',
    rule: 'the user of a deleted RaftClient is removed',
    source: ofClients,
    changes: [
      {
        file: 'operator/users/clients/declared-users.ts',
        from: 'await target.users.remove(target.endpoints, name, target.options);',
        to: '',
      },
    ],
    search: ['--kind', 'client-let-in', '--only', 'deleteClient'],
    checkers,
  },
  {
    name: 'client-keeps-its-first-rights',
    rule: 'a user has exactly the rights of its RaftClient',
    source: ofClients,
    changes: [
      {
        file: 'operator/users/clients/declared-users.ts',
        from: 'if (same(known.declared.get(user.name), user)) continue;',
        to: 'if (known.declared.has(user.name)) continue;',
      },
    ],
    search: ['--kind', 'client-locked-out', '--only', 'changeClient'],
    checkers,
  },
  {
    name: 'client-admitted-without-users',
    rule: 'no RaftClient gets credentials while users are off',
    source: ofClients,
    changes: [{ file: 'operator/users/clients/admit-client.ts', from: 'wantsUsers(cluster) !== true', to: 'false' }],
    search: ['--kind', 'users-off', '--only', 'disableUsers'],
    checkers,
  },
  {
    name: 'new-log-begins-low',
    rule: 'the log of a restored etcd begins above that of every earlier cluster',
    source: 'docs/internals/restores.md',
    changes: [{ file: 'base/lineage.ts', from: 'Math.floor(timeMs) * ENTRIES_PER_MS', to: '5' }],
    search: ['--kind', 'index-fell', '--engine', 'Etcd', '--only', 'applyAgain'],
    checkers,
  },
  {
    name: 'takes-nothing-back',
    rule: 'the operator takes back its objects that have lost their owners',
    source: ofNamespaces,
    changes: [{ file: 'operator/runtime/adoption.ts', from: ' || isOrphan(object, labels)', to: '' }],
    search: ['--only', 'comeBack'],
    checkers,
  },
  {
    name: 'old-records-run-again',
    rule: 'a record that has ended, and comes back, does not run again',
    source: ofNamespaces,
    changes: [
      {
        file: 'operator/resources/conditions/outcome.ts',
        from: 'if (!kept || !same(kept.order, orderOf(record))) return undefined;',
        to: 'if (!kept || record.metadata.labels?.[BROUGHT_BACK]) return undefined;',
      },
    ],
    search: ['--kind', 'ran-again', '--only', 'archive,comeBack'],
    checkers,
  },
];

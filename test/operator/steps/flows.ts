/** What users do about archives, and the result. */
import type { RaftRestore } from '../../../src/api/restore.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { clusterOf, policyOf, restoreOf, snapshotOf } from '../resources/objects.ts';
import type { Flow, World } from './world.ts';

const shop = { labels: { team: 'shop' } };
const mine = { deletionPolicy: 'Delete' };
const cluster = (world: World) => world.apply(clusterOf('c'));
const snapshot = (world: World) => world.apply(snapshotOf('n', mine));

export interface Told extends Flow {
  /** The records and archives that are left in the end. */
  readonly rest: readonly string[];
  /** The data that clients of the cluster met, in order. */
  readonly served?: readonly string[];
}

const policy: Omit<Told, 'minutes'> = {
  acts: {
    0: cluster,
    1: (world) => {
      const copies = [{ storeName: 'away', retention: { last: 1 } }];
      world.apply(policyOf({ schedule: '0 * * * *', retention: { last: 1 }, copies }));
    },
  },
  rest: [
    'away/default/c/p-29922000-away',
    'p-29922000-away: Succeeded',
    'p-29922000: Succeeded',
    'p: Scheduled',
    's/default/c/p-29922000',
  ],
};

/** Replaces the data of the running cluster. */
function replace(world: World, name: string, source: RaftRestore['spec']['source']): void {
  const { spec, metadata, ...rest } = restoreOf(source);
  const target = { cluster: { name: 'c' } };
  world.apply({ ...rest, metadata: { ...metadata, name }, spec: { source, target } } as Live<RaftRestore>);
}
const moment = { moment: { clusterName: 'c', revision: 700 } };

export const flows: Readonly<Record<string, Told>> = {
  'a snapshot is taken': {
    acts: { 0: cluster, 1: snapshot },
    minutes: 40,
    rest: ['n: Succeeded', 's/default/c/n'],
  },
  'a snapshot is deleted, and its archive with it': {
    acts: { 0: cluster, 1: snapshot, 20: (world) => world.delete('RaftSnapshot', 'n') },
    minutes: 50,
    rest: [],
  },
  'a snapshot is deleted while it is taken': {
    acts: {
      0: cluster,
      1: (world) => {
        snapshot(world);
        world.clock.after(8_000, () => world.delete('RaftSnapshot', 'n'));
      },
    },
    minutes: 30,
    rest: [],
  },
  'a snapshot is deleted, and its archive stays': {
    acts: {
      0: cluster,
      1: (world) => world.apply(snapshotOf('n', { deletionPolicy: 'Retain' })),
      20: (world) => world.delete('RaftSnapshot', 'n'),
    },
    minutes: 30,
    rest: ['s/default/c/n'],
  },
  'a snapshot is copied and deleted, and the copy stays': {
    acts: {
      0: cluster,
      1: (world) => {
        snapshot(world);
        world.apply(snapshotOf('n-away', { ...mine, storeName: 'away', copyOf: 'n' }));
      },
      40: (world) => world.delete('RaftSnapshot', 'n'),
    },
    minutes: 70,
    rest: ['away/default/c/n-away', 'n-away: Succeeded'],
  },
  'a cluster is restored': {
    acts: { 0: cluster, 1: snapshot, 20: (world) => world.apply(restoreOf({ snapshotName: 'n' })) },
    minutes: 70,
    rest: ['n: Succeeded', 'r: Succeeded', 's/default/c/n'],
  },
  'the data of a running cluster are replaced, and that is undone': {
    acts: {
      0: cluster,
      1: (world) => replace(world, 'r', moment),
      70: (world) => replace(world, 'u', { undoOf: 'r' }),
    },
    minutes: 140,
    rest: ['r: Succeeded', 'u: Succeeded'],
    served: ['all', 'all until 700', 'all'],
  },
  'two restores want to replace the data of a cluster: the second one waits for an answer, and is deleted': {
    acts: {
      0: cluster,
      1: (world) => {
        replace(world, 'r', moment);
        replace(world, 's', moment);
      },
      70: (world) => void world.server.delete('RaftRestore', { namespace: 'default', name: 's' }),
    },
    minutes: 140,
    rest: ['r: Succeeded'],
    served: ['all', 'all until 700'],
  },
  'a policy takes snapshots, copies them, and deletes expired ones': { ...policy, minutes: 170 },
  'a policy does so in the operator’s own namespace': { ...policy, minutes: 170, operatorNamespace: 'default' },
  'a policy takes snapshots of all selected clusters, until one is excluded': {
    acts: {
      0: (world) => {
        for (const name of ['a', 'b']) world.apply(clusterOf(name, {}, undefined, shop));
        world.apply(clusterOf('c'));
      },
      1: (world) => {
        const spec = { clusterName: undefined, clusterSelector: { matchLabels: shop.labels }, schedule: '0 * * * *' };
        world.apply(policyOf({ ...spec, retention: { last: 1 } }));
      },
      80: (world) =>
        world.edit('RaftCluster', 'b', { metadata: { annotations: { 'raftsman.dev/skip-snapshots': 'true' } } }),
    },
    minutes: 100,
    rest: [
      'p-a-e78d3757cc-29921940: Succeeded',
      'p-a-e78d3757cc: Scheduled',
      'p-b-5ee3b64243-29921940: Succeeded',
      'p: Scheduled',
      's/default/a/p-a-e78d3757cc-29921940',
      's/default/b/p-b-5ee3b64243-29921940',
    ],
  },
};

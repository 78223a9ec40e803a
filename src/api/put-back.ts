/**
 * The fields of a RaftRestore that puts some keys, or objects of Kubernetes, back into a cluster that goes on serving.
 */
import * as Type from 'typebox';
import { maxClusterName } from './cluster.ts';
import { plainNamePattern } from './names.ts';
import { choice, count, flag, listOf, nameOf, rules, spelled, text, time } from './schema.ts';

const clusterName = nameOf('The RaftCluster that is written to. An external one needs spec.external.allowPutBack.', {
  maxLength: maxClusterName,
});

const nonEmpty = (description: string, maxLength: number) => Type.String({ description, minLength: 1, maxLength });

const someOf = (item: Type.TString, description: string) =>
  Type.Optional(Type.Array(item, { ...listOf(item, { description, maxItems: 64 }), minItems: 1 }));

export const keysTarget = Type.Object(
  {
    clusterName,
    prefix: Type.Optional(nonEmpty('Selects all keys that begin with this text, such as /shop/.', 1024)),
    names: someOf(nonEmpty('A whole key.', 1024), 'Selects these keys.'),
    mode: Type.Optional(
      choice(
        ['Missing', 'Overwrite', 'Exact'],
        'What is written. Missing: keys that are gone are created. Overwrite: changed keys also get their old values. Exact: keys that were created since are also deleted. Default: Missing.',
      ),
    ),
    safetyStoreName: Type.Optional(
      nameOf(
        'The RaftSnapshotStore for a snapshot that is taken first. With it, an undo also works after a compaction. Default: none is taken.',
        { maxLength: 63 },
      ),
    ),
  },
  {
    description:
      'Some keys of an existing RaftCluster: clusterName, and exactly one of prefix and names. The cluster goes on serving, and its other keys stay as they are.',
    ...rules({
      rule: 'has(self.prefix) != has(self.names)',
      message: 'spec.target.keys must have exactly one of prefix, names',
    }),
  },
);

export const objectsTarget = Type.Object(
  {
    clusterName,
    namespaces: someOf(
      Type.String({
        description: 'The name of a namespace.',
        maxLength: 63,
        ...spelled(
          plainNamePattern,
          'must be the name of a namespace, such as shop: lower-case letters, digits and "-"',
        ),
      }),
      'Selects the objects in these namespaces. Without kinds and names, it also selects the Namespaces themselves.',
    ),
    kinds: someOf(
      nonEmpty('A kind as kubectl takes it, such as deployment, pvc or widgets.shop.test.', 317),
      'Selects objects of these kinds.',
    ),
    names: someOf(nonEmpty('NAME or KIND/NAME, such as deployment/web.', 571), 'Selects objects with these names.'),
    deletedUntil: Type.Optional(
      time(
        'Selects objects whose deletion began after the moment of the source, and by this time. Each comes back as it was right before its deletion. Default: the objects of that moment, as they were then.',
      ),
    ),
    deletedUntilRevision: Type.Optional(
      count('The same as deletedUntil, with a revision. If both are set, the revision counts.'),
    ),
    etcdPrefix: Type.Optional(
      nonEmpty(
        'The --etcd-prefix of the API server, such as /registry. Required if the cluster holds more than one Kubernetes. Default: that of the only one.',
        1024,
      ),
    ),
  },
  {
    description:
      'Deleted objects of the Kubernetes that keeps its data in an existing RaftCluster. They come back with their UIDs, and objects that exist stay as they are. An object must match all selectors that are set.',
    ...rules({
      rule: 'has(self.namespaces) || has(self.kinds) || has(self.names) || has(self.deletedUntil) || has(self.deletedUntilRevision)',
      message:
        'spec.target.objects must have at least one of namespaces, kinds, names, deletedUntil, deletedUntilRevision',
    }),
  },
);

const kind = text('The kind of the objects. For keys: Created, Overwritten or Deleted.', 317);
const reason = text('The reason, as one word for programs.', 63);
const howMany = count('How many there are.');

export const putBack = Type.Object(
  {
    step: choice(
      ['Planning', 'Asking', 'Saving', 'Writing', 'Checking'],
      'The current step. Planning: a Job compares the source with the cluster. Asking: copy status.acknowledge to spec.acknowledge. Saving: a snapshot is taken first. Writing: a Job writes the plan. Checking: that Job looks at what became of its writes.',
    ),
    since: time('The time when this step began.'),
    job: Type.Optional(text('The Job whose log has the names of the keys or objects.', 63)),
    round: Type.Optional(count('How many Jobs have ended before the current one. Its name has this number.')),
    lost: Type.Optional(count('How many Jobs in a row have ended without a result.')),
    clusterId: Type.Optional(text('The ID of the Raft cluster that the plan is for, in hex.', 64)),
    readsAside: Type.Optional(flag('Whether the moment is also looked for in the data that a member keeps aside.')),
    undoBase: Type.Optional(count('For an undo: the base of the restore that is taken back.')),
    plan: Type.Optional(text('The hash of the plan.', 128)),
    base: Type.Optional(count('The revision of the cluster that the source was compared with.')),
    period: Type.Optional(
      Type.Object(
        {
          until: count('The last revision whose deletions count.'),
          readUntil: count('The last revision that is read from the source. It is lower if the source ends earlier.'),
        },
        { description: 'The end of the selected deletions, as the first plan has fixed it.' },
      ),
    ),
    deletedBefore: Type.Optional(count('The revision of the first deletion that is left out as DeletedBefore.')),
    olderSnapshot: Type.Optional(
      Type.Object(
        {
          name: text('The name of the RaftSnapshot.', 253),
          time: time('The time when it was taken.'),
          tried: count('How many snapshots have been tried, with this one.'),
        },
        {
          description:
            'The snapshot that the objects come from, since neither the members nor the archived changes have the requested moment.',
        },
      ),
    ),
    difference: Type.Optional(text('How this plan differs from the one before it, in counts.', 1024)),
    isAtomic: Type.Optional(flag('Whether one transaction writes all of the plan.')),
    comesBack: Type.Optional(
      listOf(Type.Object({ kind, count: howMany }, { description: 'The count for one kind.' }), {
        description: 'What the plan writes.',
        maxItems: 128,
      }),
    ),
    leftOut: Type.Optional(
      listOf(
        Type.Object(
          { reason, kind: Type.Optional(kind), count: howMany },
          { description: 'The count for one reason.' },
        ),
        { description: 'What is selected, and is not written.', maxItems: 128 },
      ),
    ),
    warnings: Type.Optional(
      listOf(Type.Object({ reason, count: howMany }, { description: 'The count for one reason.' }), {
        description: 'What to know before you acknowledge the plan.',
        maxItems: 128,
      }),
    ),
    unknownQuota: Type.Optional(
      Type.Object(
        {
          neededBytes: count('About how many bytes the plan needs.'),
          usedBytes: Type.Optional(count('How many bytes the cluster uses.')),
        },
        { description: 'Set if the cluster does not tell its quota, so that the plan may fill it.' },
      ),
    ),
    affectedClients: Type.Optional(
      text('The RaftClients whose prefixes overlap the selected keys. Empty if there are none.', 1024),
    ),
    mayHaveWritten: Type.Optional(flag('Whether a Job was told to write.')),
    written: Type.Optional(
      Type.Object(
        {
          count: count('How many keys or objects were written.'),
          alreadyThere: count('How many were already as the plan wanted them.'),
          keptNewer: count('How many were not written, because a client had written them since the plan.'),
          lastRevision: Type.Optional(count('The revision of the last write.')),
          goneAgain: count('How many were deleted again within seconds.'),
          changedByOthers: count('How many were changed by clients within seconds.'),
        },
        { description: 'What became of the plan.' },
      ),
    ),
  },
  { description: 'The plan and the progress of a restore with spec.target.keys or spec.target.objects.' },
);

export type KeysTarget = Type.Static<typeof keysTarget>;
export type ObjectsTarget = Type.Static<typeof objectsTarget>;
export type PutBack = Type.Static<typeof putBack>;

/** The names of the empty Roles with which an undelete tests the garbage collector begin with this. */
export const COLLECTOR_PROBE = 'raftsman-collector-probe';

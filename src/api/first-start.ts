/** `status.firstStart` of a RaftCluster. */
import * as Type from 'typebox';
import { count, flag, listOf, nameOf, text, time } from './schema.ts';

export const MAX_SEARCHED_STORES = 64;
export const MAX_OTHER_NAMES = 5;
/** In place of the ID of a history whose archive cannot be read. */
export const UNREAD = 'unread';

const data = {
  storeName: nameOf('The RaftSnapshotStore with these data.'),
  clusterId: text('The ID of their history, or "unread".', 128),
  revision: count('Their last revision.'),
  time: time('The time of their last backup.'),
};

const searchedStore = Type.Object(
  {
    name: nameOf('The name of the RaftSnapshotStore.'),
    location: Type.Optional(text('Its bucket and prefix, or its volume, at the start.', 1024)),
    otherNames: Type.Optional(
      listOf(text('The name of a cluster.', 253), {
        description: 'Other clusters of this namespace with backups there, if this one had none.',
        maxItems: MAX_OTHER_NAMES,
      }),
    ),
    message: Type.Optional(text('Why it gave no answer at the start.', 512)),
    answeredFor: Type.Optional(text('A hash of the spec with which it last answered.', 64)),
    answerTime: Type.Optional(time('The time of that answer.')),
  },
  { description: 'A store that the operator has asked for backups of this cluster.' },
);

export const firstStart = Type.Object(
  {
    time: time('The time of the choice.'),
    taken: Type.Optional(
      Type.Object(
        {
          ...data,
          since: time('The time of the first backup of their history.'),
          createdTime: Type.Optional(time('When the RaftCluster was created that had them.')),
          isRestored: flag('Whether that cluster had its data from a restore.'),
        },
        { description: 'The data that the operator has chosen. Absent if the cluster has started empty.' },
      ),
    ),
    stores: listOf(searchedStore, { description: 'Where the operator has looked.', maxItems: MAX_SEARCHED_STORES }),
    missed: Type.Optional(
      Type.Object(data, { description: 'Data that a store has shown since, and that this cluster lacks.' }),
    ),
    acceptedUntil: Type.Optional(time('A user has accepted the loss of missed data up to this time.')),
  },
  {
    description:
      'How a new cluster has started: empty, or with the data that spec.autoRestore has chosen. Absent once a user has chosen a backup.',
  },
);

export type FirstStart = Type.Static<typeof firstStart>;
export type MissedData = NonNullable<FirstStart['missed']>;

/** The value of the annotation that accepts this loss. One that is left in Git accepts no later loss. */
export const nameLoss = ({ clusterId, time }: MissedData): string => `${clusterId}-${time.replaceAll(/\D/g, '')}`;

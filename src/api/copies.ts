/** `spec.copies` of a RaftSnapshotPolicy. */
import * as Type from 'typebox';
import {
  DEFAULT_LAST,
  type FilledRetention,
  fillRetention,
  maxTotalSize,
  type RetentionSpec,
  retentionFields,
} from './retention.ts';
import { listOf, nameOf } from './schema.ts';
import { lockDays } from './snapshot.ts';

const retention = Type.Object(
  { ...retentionFields, maxTotalSize: maxTotalSize('spec.copies.retention') },
  {
    description: `Which copies to keep. The others are deleted. Default: the newest ${DEFAULT_LAST}, and those that spec.retention would keep. Its limits on age and size delete no copy.`,
  },
);

const entry = Type.Object(
  {
    storeName: nameOf(
      "The RaftSnapshotStore for the copies, in this namespace. It must be different from the policy's own store.",
      { maxLength: 63 },
    ),
    retention: Type.Optional(retention),
    lockDays: lockDays('a copy'),
  },
  { description: 'A store for copies, and how long they are kept.' },
);

export const copies = Type.Optional(
  listOf(entry, {
    description: 'Further stores, which get a copy of each successful snapshot.',
    maxItems: 8,
    keys: ['storeName'],
  }),
);

export type CopiesEntry = Type.Static<typeof entry>;

/** `ofPolicy`: its `spec.retention`. */
export function retentionOf({ retention: own = {} }: CopiesEntry, ofPolicy: RetentionSpec): FilledRetention {
  if (Object.keys(own).length > 0) return fillRetention(own);
  // A limit is meant for the room in the first store.
  const { maxAgeDays: _age, maxTotalSize: _size, last, ...kept } = fillRetention(ofPolicy);
  return { ...kept, last: Math.max(last, DEFAULT_LAST) };
}

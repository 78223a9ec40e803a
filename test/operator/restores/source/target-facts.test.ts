import { expect, test } from '@jest/globals';
import { takesUsers } from '../../../../src/operator/restores/source/target-facts.ts';
import { clusterOf, formedStatus, restoreOf, settings } from '../../resources/objects.ts';

test.each([true, false])(
  "a restore in place with restoreUsers: %s warns of the archive's users only then",
  (restoreUsers) => {
    const order = restoreOf({ snapshotName: 'n' });
    const restore = { ...order, spec: { ...order.spec, target: { cluster: { name: 'c', restoreUsers } } } };
    const observed = { restore, target: clusterOf('c', {}, formedStatus), settings };
    expect(takesUsers(observed as never, { isInPlace: true } as never, {} as never)).toBe(restoreUsers);
  },
);

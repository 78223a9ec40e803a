import { expect, test } from '@jest/globals';
import { findInPlaceObstacle } from '../../../../src/operator/restores/in-place/obstacles.ts';
import { clusterOf, condition, formedStatus, now, restoreOf } from '../objects.ts';

test.each([
  ['waits', 'SecretNotFound', 'SecretNotFound'],
  ['waits', 'HostNotCovered', 'HostNotCovered'],
  ['waits', 'PlainTextMembers', 'PlainTextMembers'],
  ['waits', 'Refused', 'MembersReady'],
  ['waits', 'DisksDiffer', 'DisksDiffer'],
  ['begins', 'DisksDiffer', 'MembersNotReady'],
  ['begins', 'VersionRefused', 'MembersReady'],
  ['begins', 'UpToDate', 'MembersReady'],
])('a restore in place %s while Progressing says %s, and Ready %s', (outcome, progressing, ready) => {
  const conditions = [
    condition('Available', 'True', 'QuorumServes'),
    condition('Ready', ready === 'MembersReady' ? 'True' : 'False', ready),
    condition('Progressing', 'False', progressing),
  ];
  const made = restoreOf({ snapshotName: 'n' });
  const restore = { ...made, spec: { ...made.spec, target: { cluster: { name: 'c' } } } };
  const target = clusterOf('c', {}, { ...formedStatus, conditions });
  const obstacle = findInPlaceObstacle({ restore, target } as never, now);
  expect(obstacle?.message).toEqual(outcome === 'waits' ? expect.stringContaining(progressing) : undefined);
});

/** What happens to a cluster whose objects Kubernetes refuses, for example because of a quota. */
import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { ApiError } from '../../../../src/kube/errors.ts';
import { ControllerWorld } from './controller-world.ts';

const quota = new ApiError('PATCH statefulsets', 403, { message: 'exceeded quota: members' });

test('a refusal is reported once, and the objects are requested less and less often, until they are accepted', async () => {
  const world = new ControllerWorld(undefined, { formed: false });
  const progressing = () => findCondition(world.cluster.status?.conditions, 'Progressing');
  await world.awaitPolicies();
  world.refuses.set('StatefulSet c', quota);
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 1 });
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 15_000 });
  const countWrites = () => world.writes.filter((write) => write === 'status').length;
  const writesUntilReported = countWrites();
  expect(progressing()).toMatchObject({ status: 'False', reason: 'Refused' });
  expect(progressing()?.message).toContain('exceeded quota: members');
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 15_000 });
  await world.clock.advance(60_000);
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 60_000 });
  await world.clock.advance(6_000_000);
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 600_000 });
  expect(countWrites()).toBe(writesUntilReported);
  expect(world.told.filter((reason) => reason === 'Refused')).toHaveLength(1);

  world.refuses.clear();
  expect(await world.reconcile()).toEqual({ requeueAfterMs: 1 });
  await world.reconcile();
  expect(world.writes).toContain('StatefulSet c');
  expect(progressing()).toMatchObject({ status: 'True', reason: 'StartingMembers' });
});

test('of several refusals the same one is reported, whichever comes first, since another one would be written and lead to another try', async () => {
  const world = new ControllerWorld(undefined, { formed: false });
  const refused = ['Service c-peers', 'Service c-client'];
  for (const what of refused) world.refuses.set(what, new ApiError(`PATCH ${what}`, 403, { message: 'has no owner' }));
  await world.reconcile();
  for (const what of [...refused, ...refused]) {
    world.answeredLast.clear();
    world.answeredLast.add(what);
    await world.reconcile();
  }
  expect(world.writes.filter((write) => write === 'status')).toHaveLength(1);
});

test('a refused status is logged as an error, since no status can report it', async () => {
  const world = new ControllerWorld(undefined, { formed: false });
  world.refuses.set('status', new ApiError('PUT raftclusters', 403, { message: 'not allowed' }));
  await expect(world.reconcile()).rejects.toThrow(/the status is refused: .*not allowed/);
});

/** The order of the controller's writes. */
import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { formedStatus } from '../../resources/objects.ts';
import { ControllerWorld, urlOf } from './controller-world.ts';

describe('a plan is carried out in its order', () => {
  test('every disk is marked, and the status says that the cluster has formed, before its configuration does', async () => {
    const world = new ControllerWorld(undefined, { formed: false });
    await world.awaitPolicies();
    // The first reconcile creates the objects, and then their pods exist.
    await world.reconcile();
    await world.reconcile();
    await world.until(() => world.cluster.status?.formed === true, 5_000);
    const { writes } = world;
    const formed = writes.lastIndexOf('status');
    expect(world.cluster.status?.formed).toBe(true);
    expect(writes.slice(formed - 3, formed + 2)).toEqual([
      'patch data-c-0',
      'patch data-c-1',
      'patch data-c-2',
      'status',
      'ConfigMap c-config',
    ]);
  });
});

describe('an operator that starts', () => {
  test('does not change a healthy cluster’s status before it has asked the members', async () => {
    const world = new ControllerWorld(formedStatus);
    await world.reconcile();
    await world.reconcile();
    await world.until(() => world.stateOf('c-2') === 'Serving', 5_000);
    await world.until(() => false, 1_000);
    const { status } = world.cluster;
    world.writes.length = 0;
    world.startOperator();
    await world.reconcile();
    await world.until(() => false, 10_000);
    expect(world.cluster.status).toEqual(status);
    expect(world.writes).not.toContain('status');
  });

  test('reports a member that hangs once it has waited for its answer', async () => {
    const world = new ControllerWorld(formedStatus);
    await world.reconcile();
    await world.reconcile();
    await world.until(() => world.stateOf('c-2') === 'Serving', 5_000);
    world.startOperator();
    world.takes.set(urlOf(1), 60_000);
    await world.reconcile();
    await world.until(() => world.stateOf('c-1') === 'Hung', 10_000);
    expect(world.stateOf('c-1')).toBe('Hung');
    expect(findCondition(world.cluster.status?.conditions, 'Available')).toMatchObject({ status: 'True' });
  });
});

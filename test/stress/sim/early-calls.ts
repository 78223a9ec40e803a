/** Clients that ask a member at its start, before it has applied its log. */
import { methods } from '../../../src/etcd/methods.ts';
import type { Route } from '../../../src/etcd/routes.ts';
import type { Running } from './member.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

const caller = { token: undefined, commonName: undefined, requiresLeader: false, onGone: () => {} };

export function askEarly(world: World, name: string, running: Running, storedCommit: number): void {
  const { gate, keyValues, driver, wal } = running;
  const { known } = world.history;
  const ask = (method: Route['method'], leastIndex: () => number): void => {
    const perform = async (): Promise<void> => {
      world.count('early calls');
      const [applied, least] = [keyValues.appliedIndex, leastIndex()];
      world.guard(() => {
        if (applied < least)
          throw new Violation(`${name} admits ${method.path} at entry ${applied}, before it has applied ${least}`);
      });
    };
    const route = gate.of({ kind: 'unary', method, perform });
    // A refusal breaks no promise.
    if (route.kind === 'unary') route.perform({ serializable: true }, caller).catch(() => {});
  };
  ask(methods.txn, () => known);
  ask(methods.range, () => (driver.leader === null || wal.isStuck ? storedCommit : known));
}

import { expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import type { EventRecorder } from '../../../src/kube/contract.ts';
import { configMaps } from '../../../src/kube/kinds.ts';
import { NamespaceGate } from '../../../src/operator/runtime/namespace-gate.ts';
import type { Responsibility } from '../../../src/operator/runtime/responsibility.ts';
import type { Manager, ReconcileContext } from '../../../src/operator/runtime/runtime-types.ts';

test('a running reconcile is aborted when another operator takes the namespace, runs again when this one gets it back, and leaves no listener', async () => {
  let ours = true;
  const asked: string[] = [];
  const manager = {
    cache: () => ({ keys: () => [], get: () => undefined }),
    enqueue: (name: string, key: string) => asked.push(`${name} ${key}`),
  } as unknown as Manager;
  const responsibility = { acts: () => ours, other: () => 'other/operator' } as unknown as Responsibility;
  const events = { record: () => {} } as unknown as EventRecorder;
  const gate = new NamespaceGate({ manager, responsibility, events, operator: 'ops/raftsman', telling: 'cluster' });
  let began = () => {};
  const under = new Promise<void>((resolve) => {
    began = resolve;
  });
  const { reconcile } = gate.keep({
    name: 'copy',
    kind: configMaps,
    reconcile: (_, { signal }) =>
      new Promise((_done, reject) => {
        signal.addEventListener('abort', () => reject(new Error('aborted')), { once: true });
        began();
      }),
  });
  const process = new AbortController();
  let listening = 0;
  const { signal } = process;
  const [add, remove] = [signal.addEventListener.bind(signal), signal.removeEventListener.bind(signal)];
  Object.assign(signal, {
    addEventListener: (...args: Parameters<typeof add>) => {
      listening++;
      add(...args);
    },
    removeEventListener: (...args: Parameters<typeof remove>) => {
      listening--;
      remove(...args);
    },
  });
  const context = { signal, log: createLog({ write: () => {} }) } as unknown as ReconcileContext;
  const result = reconcile('team/a', context);
  await under;
  ours = false;
  gate.changed('team');
  expect(await result).toEqual({});
  expect(listening).toBe(0);
  expect(asked).toEqual([]);
  ours = true;
  gate.changed('team');
  expect(asked).toEqual(['copy team/a']);
});

/** The whole operator, in the simulated world, still says what the recordings have. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { readScreens } from '../screens.ts';
import { clusterIn, expectAsRecorded, type Sight, surroundingsIn } from './sight.ts';
import type { Accident } from './simulated.ts';

let sights: Record<Accident, { sight: Sight; after: object }>;
// Jest's module loader takes real time, and would make the stories differ.
beforeAll(async () => {
  const script = join(import.meta.dirname, 'simulated.ts');
  sights = JSON.parse((await promisify(execFile)(process.execPath, [script], { maxBuffer: 1 << 24 })).stdout);
});

test.each(['dead-node', 'lost-majority', 'all-disks-lost'] as const)('%s is as recorded', (situation) =>
  expectAsRecorded(situation, sights[situation].sight),
);

test.each<[Accident, number]>([
  ['dead-node', 3],
  ['lost-majority', 3],
  ['all-disks-lost', 3],
  ['two-disks-lost', 3],
  ['two-dead-nodes-of-five', 5],
  ['only-disk-lost', 1],
])('after %s, a person who follows the events with kubectl gets %i members back', (accident, readyReplicas) => {
  expect(sights[accident].after).toEqual({ state: 'Healthy', readyReplicas, failures: [] });
});

test.each<[Accident, RegExp, string[]]>([
  ['two-disks-lost', /The data of c-\d.* are gone/, ['recover c']],
  ['two-dead-nodes-of-five', /Nodes node-\d, node-\d do not answer/, ['taint node', 'delete node', 'replace c']],
  ['only-disk-lost', /All disks are lost/, ['restore c -n default last moment']],
  ['only-node-dead', /its node node-0 does not answer/, ['taint node node-0', 'last moment --into restored']],
  ['slow-node', /The pod of c-1 does not end/, ['"kubectl get node node-1" shows Ready, wait', 'stays NotReady']],
  ['held-pod', /its pod is being deleted/, ['logs c']],
])('after %s, status says %s, and the events give no other cure', (accident, cause, cures) => {
  const { sight } = sights[accident];
  const { status } = readScreens(clusterIn(sight), surroundingsIn(sight), sight.now);
  expect(status).toMatch(cause);
  for (const cure of cures) expect(status).toContain(cure);
  const drastic = /taint node|delete node|recover c|raftsman replace|last moment(?: --into restored)?/g;
  const inEvents = sight.events.flatMap(({ note = '' }) => note.match(drastic) ?? []);
  expect(inEvents.filter((one) => !status.match(drastic)?.includes(one))).toEqual([]);
  expect(sight.events.length).toBeLessThan(10);
});

import { expect, test } from '@jest/globals';
import type { Replacement } from '../../../../src/api/restore.ts';
import {
  decodeRestoreState,
  type RestoreState,
  type RestoreStep,
} from '../../../../src/operator/resources/replacement/restore-state.ts';

const since = '2026-01-01T00:00:00Z';
const before = { lineage: 4, revision: 90 };
const failure = 'it broke';
const restored = { before, lineage: { number: 5, origin: { aside: 4, until: 41 } } };
const returned = { before, failure, lineage: { number: 6, origin: { aside: 4, until: 90 } } };
const revived = { before, failure, lineage: { number: 7, origin: { untouched: 4 } } };
const written = { before, compared: 0, lineage: { number: 7, origin: { untouched: 5 } } };

test.each<[RestoreState['kind'], RestoreStep, Omit<Replacement, 'since'>]>([
  ['Restoring', 'Shutting', { step: 'Saving' }],
  ['Restoring', 'Shutting', { step: 'Verifying' }],
  ['Restoring', 'Shutting', { step: 'Shutting' }],
  ['Restoring', 'Replacing', { step: 'Replacing', ...restored }],
  ['Restoring', 'Comparing', { step: 'Comparing', ...restored }],
  ['Restoring', 'Opening', { step: 'Opening', ...restored }],
  ['Restoring', 'Opening', { step: 'Opening', ...restored, compared: 3 }],
  ['KeepingWrites', 'Opening', { step: 'Opening', ...restored, compared: 0 }],
  ['KeepingWrites', 'Reviving', { step: 'Returning', ...written }],
  ['KeepingWrites', 'Opening', { step: 'Opening', ...written }],
  ['Cancelled', 'Opening', { step: 'Opening', failure }],
  ['Abandoned', 'Opening', { step: 'Opening', ...restored, failure }],
  ['RollingBack', 'Returning', { step: 'Returning', ...returned }],
  ['RollingBack', 'Rechecking', { step: 'Comparing', ...returned }],
  ['RollingBack', 'Opening', { step: 'Opening', ...returned }],
  ['RollingBack', 'Opening', { step: 'Opening', ...returned, compared: 0 }],
  ['FallingBack', 'Reviving', { step: 'Returning', ...revived }],
  ['FallingBack', 'Opening', { step: 'Opening', ...revived }],
])('status %# means %s, in the step %s', (kind, step, recorded) => {
  const course = recorded.failure ? { data: 'old', failure } : { data: 'restored' };
  // 0.11.0 writes no name, or leaves the first one in a status that it continues.
  for (const state of [kind, undefined, 'Restoring'] as const)
    expect(decodeRestoreState({ ...recorded, state, since })).toEqual({ kind, step, ...course });
});

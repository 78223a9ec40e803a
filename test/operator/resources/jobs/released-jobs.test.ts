/** Jobs of 0.11.0 that have ended when a later operator finds them. Their arguments are flags. */

import { expect, test } from '@jest/globals';
import { readNotes } from '../../../../src/operator/backups/snapshot/snapshot-jobs.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import { readCheck } from '../../../../src/operator/backups/store/store-check.ts';
import { OUTCOME, outcomeOf, provenOutcome } from '../../../../src/operator/resources/conditions/outcome.ts';
import { readJob } from '../../../../src/operator/resources/jobs/job-state.ts';
import {
  archiveResult,
  checksumHex,
  completeJob,
  condition,
  endedPod,
  jobOf,
  now,
  ownerOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
} from '../objects.ts';
import { findRequest } from './requests.ts';

function ended(name: string, words: string, result: object) {
  const job = jobOf(name, ownerOf('RaftSnapshot', 'n'), completeJob, runningVerb(...words.split(' ')));
  const pods = [endedPod(job, JSON.stringify(result))];
  return { job, pods, state: readJob(job, pods, now) };
}

const data = { revision: 7, keys: 5, hash: 'h', recordsHash: 9, oldestRevision: 1, newestRevision: 8 };
const { checksum: baseChecksum, ...base } = archiveResult;
const changes = { folder: 'default.changes/c/cafe/', count: 3 };
const putBack = { revision: 7, base: 9, acknowledge: 'a', isAtomic: true, comesBack: [], leftOut: [], warnings: [] };

test.each([
  ['save --endpoints=http://c:2379 --key=a --once', archiveResult, { ...archiveResult, checksum: checksumHex }],
  ['find --newest --prefix=default/c/', { key: '', notes: ['none'] }, { key: '', notes: ['none'] }],
  ['survey --prefix=default/c/', { key: '', backups: { kind: 'None' } }, { backups: { kind: 'None' } }],
  ['moment --endpoints=http://c:2379 --revision=7', { key: '', ...data, lineage: 1 }, { ...data, lineage: 1 }],
  [
    'moment --prefix=default/c/ --last',
    { ...base, baseChecksum, changes },
    { ...base, checksum: checksumHex, changes },
  ],
  ['put-back --endpoints=http://c:2379 --last', { key: '', putBack }, { key: '', putBack }],
  ['delete --key=a', { key: 'a' }, { key: 'a' }],
])('the result of %s counts', (words, left, result) => {
  expect(ended('j', words, left).state).toEqual({ kind: 'succeeded', verb: words.split(' ')[0], result });
});

test('the result of a check is not used, since it follows the order of its arguments', () => {
  const { job, state } = ended('j', 'check --prefix=default/ --archives=i44FAA==', { key: '', presence: 'izaIBQA=' });
  expect([state.kind, readCheck(job, state, 'volume v')]).toEqual(['succeeded', undefined]);
});

test('a note is written again, and only then recorded', () => {
  const { job, pods } = ended('n-note', 'note --key=a --facts={"version":1,"sizeBytes":9,"kept":true}', { key: 'a' });
  const status = {
    key: 'a',
    sizeBytes: 9,
    completionTime: now.toISOString(),
    conditions: [condition('Complete', 'True', 'Succeeded')],
  };
  const snapshot = snapshotOf('n', { deletionPolicy: 'Delete' }, status, {
    annotations: { 'raftsman.dev/keep-archive': 'true' },
  });
  const plan = (left: object) =>
    planSnapshot({ snapshot, store: storeOf(), jobs: [], pods: [], settings, ...left }, now).actions;
  Object.assign(snapshot.metadata.annotations!, { [OUTCOME]: outcomeOf(snapshot, status) });
  Object.assign(snapshot, { status: provenOutcome(snapshot) });
  const first = plan({ jobs: [job], pods });
  expect(readNotes(job)).toBeUndefined();
  expect(first).toContainEqual(expect.objectContaining({ kind: 'deleteJob', name: 'n-note' }));
  expect(JSON.stringify(first)).not.toContain('"kept"');
  expect(findRequest(plan({}))).toMatchObject({ verb: 'note', facts: { kept: true } });
});

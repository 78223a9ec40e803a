/** The step of a proof that verifies archived changes. */

import { expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import type { Running } from '../../../../src/operator/backups/verification/verification-status.ts';
import type { VerificationObserved } from '../../../../src/operator/backups/verification/verification-types.ts';
import { verificationName } from '../../../../src/operator/resources/names.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  completeJob,
  condition,
  endedPod,
  failedJob,
  jobOf,
  now,
  ownerOf,
  policyOf,
} from '../../resources/objects.ts';
import { archived, planned } from './planned.ts';

const policy = policyOf({ changes: {} });

function plan(running: Partial<Running>, seen: Partial<VerificationObserved> = {}, more: RaftSnapshotStatus = {}) {
  const verification = { running: { mode: 'Checksum', since: '2026-11-22T02:10:00Z', ...running } } as const;
  const found = planned(
    { ...archived, completionTime: '2026-11-22T01:00:00Z', verification, ...more },
    { policy, ...seen },
  );
  return {
    ...found,
    running: found.written?.verification?.running,
    changes: findCondition(found.written?.conditions, 'ChangesVerified'),
    events: found.actions.flatMap((action) => (action.kind === 'event' ? [action.event] : [])),
    rebuilds: 'rebuild' in (findRequest(found.actions) ?? {}),
  };
}

function ended(outcome: object, status = completeJob, exitCode = 0) {
  const job = jobOf(verificationName('n'), ownerOf('RaftSnapshot', 'n'), status);
  return { jobs: [job], pods: [endedPod(job, JSON.stringify(outcome), exitCode)] };
}

const failure = ended(
  { error: { code: 'ARCHIVE_TRUNCATED', message: 'it ends early', permanent: true } },
  failedJob(),
  3,
);

test.each([
  ['Checksum', 'createJob'],
  ['Restore', 'createRestore'],
] as const)('with mode %s, the changes come first, and the archive follows', (mode, creation) => {
  expect(plan({ mode })).toMatchObject({
    kinds: ['status', 'createJob'],
    rebuilds: true,
    running: { changes: 'Running' },
  });
  const job = ended({ ...archiveResult, rebuilt: { verdict: 'Equal', base: 'a.snap', count: 2 } });
  const { running, verified, changes, events } = plan({ mode, changes: 'Running' }, job);
  expect([verified?.status, events]).toEqual(['Unknown', []]);
  expect(changes).toMatchObject({
    status: 'True',
    message: 'archive "a.snap" and 2 archived changes give this snapshot\'s revision, keys and hash',
  });
  expect(plan(running!, job).kinds).toEqual(['deleteJob']);
  expect(plan(running!)).toMatchObject({ kinds: ['status', creation], rebuilds: false, running: { changes: 'Done' } });
});

test.each([
  ['a policy without changes', {}, { policy: policyOf() }, {}],
  ['a snapshot without a policy', {}, { policy: undefined }, {}],
  ['a proof that began before the policy had changes', { tried: '2026-11-22T02:10:00Z' }, {}, {}],
  ['Vault', {}, {}, { engine: 'Vault' }],
])('there is no such step for %s', (_, running, seen, status) => {
  const found = plan(running, seen, status);
  expect([found.kinds, found.rebuilds, found.running?.changes]).toEqual([['status', 'createJob'], false, undefined]);
});

test('the Job waits until the changes up to a new snapshot can be in the store, and for its turn', () => {
  const completionTime = timestamp(new Date(now.getTime() - 5000));
  expect(plan({}, {}, { completionTime })).toMatchObject({ kinds: ['status'], requeueAfterMs: 15_000 });
  expect(plan({}, { full: true })).toMatchObject({ kinds: ['status'], verified: { reason: 'Waiting' } });
});

test("an earlier proof's Job gives no result", () => {
  expect(plan({}, ended({ ...archiveResult, rebuilt: { verdict: 'Equal' } })).kinds).toEqual(['deleteJob']);
});

test.each([
  ['Different', 'False', 'ChangesDiffer'],
  ['Damaged', 'False', 'ChangesDamaged'],
  ['Missing', 'Unknown', 'ChangesMissing'],
  ['NoBase', 'Unknown', 'ChangesNotCompared'],
  ['NoChanges', 'Unknown', 'ChangesNotCompared'],
])(
  'the verdict %s is %s, with a warning if that is False, and says nothing of the archive',
  (verdict, status, reason) => {
    const found = plan(
      { changes: 'Running' },
      ended({ ...archiveResult, rebuilt: { verdict, base: 'a.snap', detail: 'why' } }),
    );
    expect(found).toMatchObject({
      changes: { status, reason },
      verified: { status: 'Unknown' },
      running: { changes: 'Done' },
    });
    expect(found.events).toMatchObject(status === 'False' ? [{ type: 'Warning', reason }] : []);
  },
);

test('a Job that fails does not hold up the archive, and ends no alarm', () => {
  expect(plan({ changes: 'Running' }, failure)).toMatchObject({
    running: { changes: 'Done' },
    changes: { status: 'Unknown', message: 'the changes could not be verified: it ends early (ARCHIVE_TRUNCATED)' },
  });
  const conditions = [...archived.conditions!, condition('ChangesVerified', 'False', 'ChangesDiffer')];
  expect(plan({ changes: 'Running' }, failure, { conditions }).changes).toMatchObject({ reason: 'ChangesDiffer' });
});

import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftRestore, Sending } from '../../../../src/api/restore.ts';
import type { ProductComparison } from '../../../../src/archives/contract/job-result.ts';
import type { Job } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { RESTORE_UID } from '../../../../src/operator/resources/labels.ts';
import type { AnyRestoreObserved } from '../../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  checksumHex,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  failedJob,
  jobOf,
  now,
  ownerOf,
  restoreOf,
  runningVerb,
  settings,
  snapshotOf,
  storeOf,
} from '../../resources/objects.ts';

const serving: RaftClusterStatus = {
  formed: true,
  clusterId: 'ours',
  conditions: [condition('Available', 'True', 'QuorumServes')],
};
const lock = { type: 'Restore', holder: 'RaftRestore/r', since: now.toISOString() } as const;

function vault(status: RaftClusterStatus = {}, spec: object = {}) {
  const external = { engine: 'Vault', endpoints: ['http://vault:8200'], login: { kubernetesRole: 'backup' } };
  return {
    ...clusterOf('c', {}, { ...serving, ...status }),
    spec: { external, ...spec },
  } as unknown as Live<RaftCluster>;
}

interface Order {
  readonly source?: RaftRestore['spec']['source'];
  readonly acknowledge?: string;
  readonly sending?: Partial<Sending>;
  readonly archive?: object;
}

function restore({ source = { snapshotName: 'n' }, acknowledge, sending, archive }: Order = {}): Live<RaftRestore> {
  const status = {
    startTime: now.toISOString(),
    conditions: [condition('Verified', 'True', 'ArchiveWhole')],
    archive: {
      storeName: 's',
      key: 'a.snap',
      checksum: checksumHex,
      engineVersion: '1.20.4',
      clusterId: 'ours',
      ...archive,
    },
    sending: sending && { step: 'Asking', since: now.toISOString(), acknowledge: value, force: false, ...sending },
  } as RaftRestore['status'];
  return { ...restoreOf(source, status), spec: { source, target: { cluster: { name: 'c' } }, acknowledge } };
}

function plan(more: Partial<AnyRestoreObserved> = {}) {
  const empty = { jobs: [], pods: [], disks: [], inherited: [], fingerprints: new Map() };
  const { actions } = planRestore(
    { restore: restore(), target: vault(), store: storeOf(), settings, ...empty, ...more },
    now,
  );
  const status = actions.find((action) => action.kind === 'status')?.status;
  const job = actions.find((action) => action.kind === 'createJob')?.job as unknown as Job | undefined;
  const pod = (job?.spec['template'] as { spec: { containers: { args: string[] }[] } } | undefined)?.spec;
  const { reason, message } = findCondition(status?.conditions, 'Complete') ?? {};
  return {
    kinds: actions.map(({ kind }) => kind).filter((kind) => kind !== 'event'),
    status,
    reason,
    message,
    job,
    pod,
  };
}

/** A Job of the restore that has ended. It was created a moment ago, as the plan would create it. */
function ended(name: string, outcome: object, like?: Job) {
  const isFailure = 'error' in outcome;
  const made = jobOf(
    name,
    ownerOf('RaftRestore', 'r'),
    isFailure ? failedJob() : completeJob,
    runningVerb(name === 'r-send' ? 'send' : 'compare'),
  );
  const metadata = { ...made.metadata, annotations: like?.metadata.annotations, creationTimestamp: now.toISOString() };
  const job = { ...made, metadata };
  return { jobs: [job], pods: [endedPod(job, JSON.stringify(outcome), isFailure ? 3 : 0)] };
}

const compared = (comparison: Partial<ProductComparison>, more: object = {}) => ({
  ...archiveResult,
  comparison: { entries: 40, missing: 3, newer: 1, version: '1.20.1', ...comparison },
  ...more,
});
const value: string = plan(ended('r-look', compared({}))).status!.sending!.acknowledge;
const annotations = { [RESTORE_UID]: restore().metadata.uid };
const safety = snapshotOf(
  'r-before',
  {},
  { key: 'b.snap', conditions: [condition('Complete', 'True', 'Succeeded')] },
  { annotations },
);
const held = (sending: Partial<Sending>) => ({
  restore: restore({ sending, acknowledge: value }),
  target: vault({ operation: lock }),
  safety,
});

describe('before a user has agreed', () => {
  test('the question says that undoHours has no effect', () => {
    const spec = { ...restore().spec, target: { cluster: { name: 'c', undoHours: 48 } } };
    const looked = ended('r-look', compared({}));
    expect(plan({ ...looked, restore: { ...restore(), spec } }).message).toMatch(/undoHours has no effect.*"r-before"/);
    expect(plan(looked).message).not.toContain('undoHours');
  });

  test('a Job compares the archive with the servers. Its token is of no use at the API server', () => {
    const { job, pod } = plan();
    expect(findRequest(job)).toMatchObject({ verb: 'compare', key: 'a.snap' });
    expect(pod).toMatchObject({
      automountServiceAccountToken: false,
      volumes: expect.arrayContaining([
        expect.objectContaining({
          projected: expect.objectContaining({
            sources: [{ serviceAccountToken: { audience: 'raftsman', path: 'login-token' } }],
          }),
        }),
      ]),
    });
  });

  test('the status says what is lost, and the line to paste', () => {
    const { reason, message, kinds } = plan(ended('r-look', compared({})));
    expect([reason, kinds]).toEqual(['NeedsAcknowledgement', ['status', 'expireJob']]);
    expect(message).toContain('it loses 1 entry that the archive does not have as they are, and gets 3 entries back');
    expect(message).toContain(`-p '{"spec":{"acknowledge":"${value}"}}'`);
    expect(message).not.toMatch(/ANOTHER|unseal|cluster port/);
  });

  test.each([
    [{ type: 'shamir', shares: 5, threshold: 3 }, 'only 3 of the 5 unseal keys of the day of the snapshot open it'],
    [{ type: 'awskms' }, 'the auto-unseal (awskms) with the key of the day'],
  ])('the archive of another Vault says so, and what will unseal it: %j', (seal, words) => {
    const other = restore({ archive: { clusterId: 'theirs' } });
    const { message, status } = plan({
      restore: other,
      ...ended('r-look', compared({ hasOtherKeys: true, needsForce: true }, { seal })),
    });
    expect(message).toContain('The archive is of ANOTHER cluster');
    expect(message).toContain(words);
    expect(status?.sending?.force).toBe(true);
  });

  const fiveKeys = { type: 'shamir', shares: 5, threshold: 3 };

  test.each([
    [{ ...fiveKeys, shares: 1, threshold: 1 }, '2.0.1', 'restart each server first, and then unseal it'],
    [{ type: 'transit' }, '2.0.1', 'restart each server first, and then run vault operator unseal -migrate'],
    [
      { type: 'transit' },
      '2.6.2+openbao',
      'This OpenBao has the auto-unseal transit: once it is sealed, restart each server first, and then run bao operator',
    ],
  ])('servers with the seal %j and the version %s are told to restart', (presentSeal, version, words) => {
    const { message, status } = plan({
      target: vault({ version }),
      ...ended('r-look', compared({ hasOtherKeys: true, presentSeal }, { seal: fiveKeys })),
    });
    expect([message, status?.sending?.keys]).toEqual([expect.stringContaining(words), expect.stringContaining(words)]);
    expect(message?.includes('all data of OpenBao')).toBe(version.includes('openbao'));
  });

  test('the longest advice about seals fits into the status', () => {
    const seals = compared(
      { hasOtherKeys: true, presentSeal: { type: 'a'.repeat(32) } },
      { seal: { type: 'b'.repeat(32) } },
    );
    expect(plan(ended('r-look', seals)).status?.sending?.keys?.length).toBeLessThan(1024);
  });

  test.each([
    [{ keyring: { lackedKms: 'keyring "awskms"' } }, 'Before you agree, give each server keyring "awskms"'],
    [{ keyring: { lacksKeystore: true } }, 'Before you agree, copy the files in the folder keystore'],
    [{ isPartial: true }, 'These numbers are for the first entries only'],
  ])('the question warns of %j', (comparison, words) => {
    expect(plan(ended('r-look', compared(comparison))).message).toContain(words);
  });

  test.each([
    ['another cluster', { archive: { clusterId: 'theirs' } }, {}],
    ['other servers with the same cluster ID, as after an earlier copy', {}, { isOfAnother: true }],
  ])('the archive of %s warns that a Vault which runs on can remove these servers', (_, order, comparison) => {
    const { message } = plan({ restore: restore(order), ...ended('r-look', compared(comparison)) });
    expect(message).toMatch(/still run, first block .* cluster port .* To go on: /);
  });

  test.each<[string, Partial<AnyRestoreObserved>, string, string]>([
    [
      'an archive of a newer version',
      ended('r-look', compared({ version: '1.9.10' })),
      'Rejected',
      'Vault 1.20.4 wrote the archive, and the servers run 1.9.10',
    ],
    [
      'a token that may not restore',
      ended('r-look', compared({ lack: 'the token may not' }), plan().job),
      'NeedsYou',
      'the token may not. For this restore',
    ],
    [
      'a sealed Vault',
      { target: vault({ conditions: [condition('Ready', 'False', 'Sealed', 'it is sealed')] }) },
      'ClusterNotReady',
      'it is sealed',
    ],
    [
      'a moment',
      { restore: restore({ source: { moment: { clusterName: 'c', last: true } } }) },
      'Rejected',
      'Vault keeps no old revisions',
    ],
    ['an undo', { restore: restore({ source: { undoOf: 'x' } }) }, 'Rejected', 'Name RaftSnapshot "x-before"'],
    [
      'another value',
      { restore: restore({ sending: {}, acknowledge: 'yes' }) },
      'NeedsAcknowledgement',
      'spec.acknowledge is "yes"',
    ],
    [
      'other servers than were compared',
      { restore: restore({ sending: {}, acknowledge: value }), target: vault({ clusterId: 'new' }) },
      'Rejected',
      'leads to other servers',
    ],
    [
      'a paused cluster',
      { restore: restore({ sending: {}, acknowledge: value }), target: vault({}, { paused: true }) },
      'ClusterPaused',
      'is paused',
    ],
    [
      'a second restore',
      {
        restore: restore({ sending: {}, acknowledge: value }),
        target: vault({ operation: { ...lock, holder: 'RaftRestore/x' } }),
      },
      'WaitingForOperation',
      'RaftRestore/x',
    ],
  ])('%s changes nothing', (_, observed, reason, words) => {
    const found = plan(observed);
    expect([found.reason, found.message]).toEqual([reason, expect.stringContaining(words)]);
    expect(found.kinds.filter((kind) => /^(create|lock)/.test(kind))).toEqual([]);
  });

  test('a comparison that has failed is made again at once if the RaftCluster names another Secret', () => {
    const failed = ended('r-look', { error: { code: 'ENGINE_FORBIDDEN', message: 'no token' } }, plan().job);
    expect(plan(failed).kinds).toEqual(['status']);
    const external = { engine: 'Vault', endpoints: ['http://vault:8200'], secretNames: ['root'] };
    expect(plan({ ...failed, target: vault({}, { external }) }).kinds).toEqual(['deleteJob']);
  });
});

describe('once a user has agreed', () => {
  test('the cluster is locked, and the present data are saved before anything is sent', () => {
    expect(plan({ restore: restore({ sending: {}, acknowledge: value }) }).kinds).toEqual(['lock']);
    expect(plan(held({})).status?.sending?.step).toBe('Saving');
    expect(plan({ ...held({ step: 'Saving' }), safety: undefined }).kinds).toEqual(['status', 'createSnapshot']);
    const failed = { ...safety, status: { completionTime: now.toISOString() } };
    expect(plan({ ...held({ step: 'Saving' }), safety: failed })).toMatchObject({
      reason: 'Failed',
      kinds: ['status', 'lock'],
    });
    expect(plan(held({ step: 'Saving' }))).toMatchObject({
      kinds: ['status'],
      status: { sending: { step: 'Sending' } },
    });
  });

  test('the archive is sent once: neither Kubernetes nor the operator repeats the Job', () => {
    const { job } = plan(held({ step: 'Sending', force: true }));
    expect(findRequest(job)).toMatchObject({ verb: 'send', force: true });
    expect(job?.spec).toMatchObject({ backoffLimit: 0, podFailurePolicy: { rules: [{ action: 'FailJob' }] } });
    const jobs = [jobOf('r-send', ownerOf('RaftRestore', 'r'))];
    const { sending } = plan({ ...held({ step: 'Sending' }), jobs }).status!;
    expect(plan(held(sending!))).toMatchObject({ kinds: ['status'], status: { sending: { step: 'Comparing' } } });
  });

  test.each([
    ['ARCHIVE_NOT_SENT', 'Failed'],
    ['ENGINE_UNAVAILABLE', 'Comparing'],
    ['JOB_STOPPED', 'Comparing'],
  ])('a Job that fails with %s leads to %s', (code, reason) => {
    expect(
      plan({ ...held({ step: 'Sending' }), ...ended('r-send', { error: { code, message: 'why', permanent: true } }) })
        .reason,
    ).toBe(reason);
  });

  test('a Vault that has sealed itself is waited for, with the keys that it needs', () => {
    const sealed = vault({ operation: lock, conditions: [condition('Ready', 'False', 'Sealed', 'it is sealed')] });
    expect(plan({ ...held({ step: 'Comparing', keys: 'Old keys open it' }), target: sealed }).message).toBe(
      'Vault has got the archive, and its data are not compared yet: it is sealed. Old keys open it',
    );
  });

  test('the snapshot of before is read from its own store', () => {
    const elsewhere = { ...safety, spec: { ...safety.spec, storeName: 'other' } };
    const { pod } = plan({
      ...held({ step: 'Comparing' }),
      safety: elsewhere,
      safetyStore: storeOf('other', true, { s3: { bucket: 'second' } }),
    });
    expect(JSON.parse(pod!.containers[0]!.args[2]!)).toMatchObject({ before: 'b.snap' });
    expect(JSON.stringify(pod)).toMatch(/SOURCE_RAFTSMAN_STORE".*snaps.*TARGET_RAFTSMAN_STORE".*second/);
  });

  test.each([
    [
      { isApplied: true, missing: 0, newer: 0 },
      'Succeeded',
      '40 of its 40 entries that users have stored are equal. To undo this',
    ],
    [
      { isApplied: true, behind: ['vault-2'] },
      'Succeeded',
      'clients have changed or deleted 3 and written 1. vault-2 has not caught up',
    ],
    [{ isApplied: true, isProven: false }, 'Failed', 'Vault has not confirmed the restore: it answered 400'],
    [{ isApplied: true, keyring: { answer: 'Unknown' as const } }, 'Succeeded', 'does not tell whether it can decrypt'],
    [{ isApplied: false }, 'Failed', 'Vault still has data of before the restore: it answered 400'],
  ])('the comparison %j ends it, and releases the lock', (comparison, reason, words) => {
    const found = plan({
      ...held({ step: 'Comparing', failure: 'it answered 400' }),
      ...ended('r-compare', compared(comparison)),
    });
    expect([found.reason, found.message, found.kinds.at(-1)]).toEqual([reason, expect.stringContaining(words), 'lock']);
  });

  test('data that were equal before succeed by the answer of the leader, and the message says so', () => {
    const comparison = compared({ isApplied: true, isProven: false, missing: 0, newer: 0 });
    expect(plan({ ...held({ step: 'Comparing' }), ...ended('r-compare', comparison) })).toMatchObject({
      reason: 'Succeeded',
      message: expect.stringContaining(
        'has accepted the archive, but these entries could be the same without a restore',
      ),
    });
  });

  test('a Nomad that cannot use the keys of the archive is waited for, with the block that it needs', () => {
    const comparing = held({ step: 'Comparing' });
    const comparison = compared({ isApplied: true, keyring: { answer: 'Unusable', kms: 'keyring "awskms"' } });
    expect(plan({ ...comparing, ...ended('r-compare', comparison, plan(comparing).job) })).toMatchObject({
      reason: 'NeedsYou',
      message: expect.stringMatching(/^Nomad has the data .* can read no variable. Give each server keyring "awskms"/),
      kinds: ['status'],
    });
  });

  test('a RaftCluster that is deleted ends it, with what its servers may have', () => {
    expect(plan({ ...held({ step: 'Sending' }), target: undefined }).message).toContain(
      'Its servers may have the archive',
    );
  });
});

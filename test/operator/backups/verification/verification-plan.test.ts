/** How the archive of one snapshot is proven, as a table of states and actions. */

import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import { parseRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { VerificationObserved } from '../../../../src/operator/backups/verification/verification-types.ts';
import { VERIFY } from '../../../../src/operator/resources/labels.ts';
import { verificationName } from '../../../../src/operator/resources/names.ts';
import { findRequest } from '../../resources/jobs/requests.ts';
import {
  archiveResult,
  checksumHex,
  completeJob,
  condition,
  endedPod,
  failedJob,
  jobOf,
  now,
  ownerOf,
  storeOf,
} from '../../resources/objects.ts';
import { archived, planned } from './planned.ts';

const good: RaftSnapshotStatus = { ...archived, completionTime: '2026-11-22T01:00:00Z' };
const running = { mode: 'Checksum', since: '2026-11-22T02:10:00Z', tried: '2026-11-22T02:10:00Z' } as const;

function plan(status: RaftSnapshotStatus, seen: Partial<VerificationObserved> = {}, annotations: object = {}) {
  const found = planned(status, seen, { annotations });
  const events = found.actions.flatMap((action) => (action.kind === 'event' ? [action.event.reason] : []));
  return { ...found, events };
}

const job = (status: Parameters<typeof jobOf>[2]) => jobOf(verificationName('n'), ownerOf('RaftSnapshot', 'n'), status);
const ended = (status: Parameters<typeof jobOf>[2], message: object, exitCode = 0) => {
  const one = job(status);
  return { jobs: [one], pods: [endedPod(one, JSON.stringify(message), exitCode)] };
};
const failure = (code: string, message = 'in words') =>
  ended(failedJob(), { error: { code, message, permanent: true } }, 3);

describe('mode Restore for Vault, Nomad and Consul', () => {
  const restoring = { ...running, mode: 'Restore' } as const;
  const of = (engine: string, more: object = {}): RaftSnapshotStatus => ({
    ...good,
    engine,
    engineVersion: '1.20.4',
    verification: { running: restoring },
    ...more,
  });
  const podOf = (status: RaftSnapshotStatus, verification?: object, version?: string) => {
    const cluster = {
      metadata: {},
      spec: { external: { engine: status.engine, verification } },
      status: { version },
    } as VerificationObserved['cluster'];
    const made = plan(status, { cluster }).actions.find((action) => action.kind === 'createJob')!.job;
    return (made['spec'] as { template: { spec: Record<string, Record<string, unknown>[]> } }).template.spec;
  };
  const took = (comparison: object) =>
    ended(completeJob, { ...archiveResult, comparison: { entries: 9, missing: 0, newer: 0, ...comparison } });

  test.each([
    [undefined, 'hashicorp/vault:1.20.4'],
    ['mirror.example.com:5000/openbao', 'mirror.example.com:5000/openbao:1.20.4'],
    ['openbao/openbao:2.4.1', 'openbao/openbao:2.4.1'],
  ])('one Job takes the program out of the image %s', (image, expected) => {
    const { initContainers, containers } = podOf(of('Vault'), { image });
    expect(initContainers).toMatchObject([{ image: expected, volumeMounts: [{ mountPath: '/tmp' }] }]);
    expect(parseRequest((containers![0]!['args'] as string[]).slice(1))).toMatchObject({
      verb: 'try',
      engine: 'Vault',
      program: '/tmp/server',
    });
  });

  test.each([
    ['2.6.2', '2.6.2+openbao', 'openbao/openbao:2.6.2'],
    [undefined, '2.6.1+openbao, 2.6.2+openbao', 'openbao/openbao:2.6.2'],
    ['1.14.1', '2.6.2+openbao', 'hashicorp/vault:1.14.1'],
    ['2.0.1', '2.0.1', 'hashicorp/vault:2.0.1'],
  ])('an archive of %s from servers with %s gets the image %s', (engineVersion, version, image) => {
    expect(podOf(of('Vault', { engineVersion }), undefined, version)['initContainers']).toMatchObject([
      { image, command: expect.arrayContaining([expect.stringContaining('command -v bao')]) },
    ]);
  });

  test('Nomad gets the Secret with its keyring block', () => {
    expect(JSON.stringify(podOf(of('Nomad'), { unsealSecretName: 'kms' }))).toMatch(/unsealDir.*"secretName":"kms"/);
  });

  test.each([
    [{ keyring: { answer: 'Usable' } }, 'and unwrapped the keys of its variables'],
    [{ keyring: { isInKeystore: true } }, 'It could read no variable'],
    [{ isPartial: true }, 'held the first 9 entries'],
    [{ missing: 1, missingKinds: ['Type99'] }, 'lacks 1 of its 9 entries that users have stored (Type99)'],
  ])('the verdict about Nomad says what was tried: %j', (comparison, words) => {
    expect(plan(of('Nomad'), took(comparison)).verified?.message).toContain(words);
  });

  test('a Nomad without its KMS gives no verdict, and the message says what is missing', () => {
    const { jobs, pods } = failure('SERVER_CANNOT_DECRYPT', 'put the block there');
    const recent = jobs.map((one) => ({ ...one, metadata: { ...one.metadata, creationTimestamp: now.toISOString() } }));
    expect(plan(of('Nomad'), { jobs: recent, pods }).verified).toMatchObject({
      status: 'Unknown',
      reason: 'NotRestored',
      message: expect.stringMatching(/is whole, but was not decrypted, .* put the block there/),
    });
  });

  test('Nomad and Consul get memory for their data', () => {
    const kinds = [{ kind: 'KVS', entries: 1, bytes: 2 ** 30 }];
    expect(podOf(of('Consul', { kinds }))['containers']).toMatchObject([{ resources: { limits: { memory: '7Gi' } } }]);
  });

  test.each([
    [took({}), 'True', 'Restored', 'It stayed sealed'],
    [took({ isUnsealed: true }), 'True', 'Restored', 'and was unsealed with it'],
    [took({ missing: 2 }), 'False', 'DataDiffer', 'lacks 2 of its 9 entries'],
    [failure('VAULT_STAYS_SEALED'), 'False', 'StaysSealed', 'If Vault was rekeyed'],
    [failure('ENGINE_UNAVAILABLE'), undefined, undefined, undefined],
  ])('result %#', (seen, status, reason, words) => {
    const { verified } = plan(of('Vault'), seen);
    // A server that does not start says nothing about the archive.
    if (status === undefined) expect(verified?.status).not.toBe('False');
    else expect(verified).toMatchObject({ status, reason, message: expect.stringContaining(words) });
  });
});

test('a snapshot without a requested proof has none, nor has one without an archive', () => {
  expect(plan(good).kinds).toEqual([]);
  const { completionTime: _, ...unfinished } = good;
  const runs = { ...unfinished, conditions: [condition('Complete', 'False', 'Running')] };
  expect(plan(runs, {}, { [VERIFY]: 'Checksum' }).kinds).toEqual([]);
});

describe('an annotation requests it', () => {
  test.each(['Checksum', 'checksum', 'Checksum 2026-11-22', ' checksum,again '])('%j', (value) => {
    const { written, verified } = plan(good, {}, { [VERIFY]: value });
    expect(verified).toMatchObject({ status: 'Unknown', reason: 'Waiting' });
    expect(written?.verification).toMatchObject({ running: { mode: 'Checksum' }, request: value.trim() });
    expect(plan({ ...good, verification: { request: value.trim() } }, {}, { [VERIFY]: value }).kinds).toEqual([]);
  });

  test('an unknown value gets one event with the known ones', () => {
    const { events, written, actions } = plan(good, {}, { [VERIFY]: 'yes' });
    expect(events).toEqual(['UnknownProof']);
    expect(JSON.stringify(actions)).toContain('Checksum');
    expect(written?.verification).toEqual({ request: 'yes' });
  });
});

describe('the Job that reads the archive', () => {
  const { tried: _, ...fresh } = running;

  test('is in the status before it is created, and reads exactly this archive', () => {
    const { kinds, verified, actions } = plan({ ...good, verification: { running: fresh } });
    expect(kinds).toEqual(['status', 'createJob']);
    expect(verified).toMatchObject({ status: 'Unknown', reason: 'Proving' });
    expect(findRequest(actions.at(-1))).toMatchObject({ key: archiveResult.key });
  });

  test('is created after that of an earlier proof was deleted', () => {
    expect(plan({ ...good, verification: { running: fresh } }, { jobs: [job(completeJob)] }).kinds).toEqual([
      'deleteJob',
    ]);
  });

  test.each<[string, Partial<VerificationObserved>, string]>([
    ['the store is not ready', { store: storeOf('s', false) }, 'StoreNotReady'],
    ['the limit of proofs is reached', { full: true }, 'Waiting'],
  ])('waits while %s', (_, seen, reason) => {
    const { kinds, verified } = plan({ ...good, verification: { running: fresh } }, seen);
    expect(kinds).not.toContain('createJob');
    expect(verified).toMatchObject({ status: 'Unknown', reason });
  });

  test('cannot run without its store, and then the earlier result counts again', () => {
    const before = { mode: 'Checksum', time: '2026-11-20T00:00:00Z' } as const;
    expect(plan({ ...good, verification: { ...before, running } }, { store: undefined }).verified).toMatchObject({
      status: 'True',
      reason: 'ChecksumRight',
    });
    const never = plan({ ...good, verification: { running } }, { store: undefined });
    expect(never.written?.conditions?.map(({ type }) => type)).toEqual(['Complete']);
    expect(never.events).toEqual(['ProofAbandoned']);
  });
});

describe('verdicts', () => {
  const proving = { ...good, verification: { running } };

  test('an unchanged archive is proven, with the time', () => {
    const { verified, written, events, kinds } = plan(proving, ended(completeJob, archiveResult));
    expect(verified).toMatchObject({ status: 'True', reason: 'ChecksumRight' });
    expect(written?.verification).toEqual({ mode: 'Checksum', time: '2026-11-22T02:14:00Z' });
    expect(events).toEqual(['ArchiveProven']);
    expect(kinds.at(-1)).toBe('expireJob');
  });

  test.each<[string, object, string]>([
    ['the revision', { revision: 6 }, 'revision is 6, not 7'],
    ['the number of keys', { keys: 4 }, 'number of keys is 4, not 5'],
    ['the hash', { hash: 'beef' }, 'hash of the data is beef, not 0badcafe'],
    ['the size', { sizeBytes: 998 }, 'size in bytes is 998, not 999'],
    ['the checksum', { checksum: 'ef'.repeat(32) }, `SHA-256 is ${'ef'.repeat(32)}, not ${checksumHex}`],
  ])('a different %s is named', (_, different, words) => {
    const { verified, events, written } = plan(proving, ended(completeJob, { ...archiveResult, ...different }));
    expect(verified).toMatchObject({ status: 'False', reason: 'ArchiveChanged' });
    expect(verified?.message).toContain(words);
    expect(events).toEqual(['ProofFailed']);
    expect(written?.verification).toEqual({});
  });

  test.each([
    ['ARCHIVE_TRUNCATED', 'ArchiveDamaged'],
    ['ARCHIVE_HASH_MISMATCH', 'ArchiveDamaged'],
    ['STORE_KEY_MISSING', 'ArchiveMissing'],
  ])('%s means that the archive is bad', (code, reason) => {
    const { verified } = plan(proving, failure(code));
    expect(verified).toMatchObject({ status: 'False', reason });
    expect(verified?.message).toContain(`in words (${code})`);
  });

  test.each([
    'STORE_UNREACHABLE',
    'STORE_ACCESS_DENIED',
    'ARCHIVE_READ_FAILED',
    'ARCHIVE_VERSION_UNSUPPORTED',
    'JOB_STOPPED',
  ])(
    '%s means nothing for the archive: it is tried again, less and less often, and at once when the store is back',
    (code) => {
      const { jobs, pods } = failure(code);
      const made = (creationTimestamp: string) =>
        jobs.map((one) => ({ ...one, metadata: { ...one.metadata, creationTimestamp } }) as Live<(typeof jobs)[0]>);
      const late = { ...good, verification: { running: { ...running, since: '2026-11-21T20:00:00Z' } } };
      const { verified, requeueAfterMs, kinds } = plan(late, { jobs: made('2026-11-22T02:00:00Z'), pods });
      expect(kinds).toEqual(['status', 'event']);
      expect(verified).toMatchObject({ status: 'Unknown', reason: 'NotLookedAt' });
      // It has failed for six hours, and so waits for six hours.
      expect(requeueAfterMs).toBe((6 * 60 - 14) * 60_000);
      expect(plan(late, { jobs: made('2026-11-21T20:00:00Z'), pods }).kinds).toEqual(['deleteJob']);
      // The Job was dated by a clock that has been corrected since.
      expect(plan(late, { jobs: made('2027-11-22T02:00:00Z'), pods }).kinds).toEqual(['deleteJob']);
    },
  );
});

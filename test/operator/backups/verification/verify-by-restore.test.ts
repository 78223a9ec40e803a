/** Proofs by a temporary cluster: its spec, the verdict, and that nothing is left. */

import { describe, expect, test } from '@jest/globals';
import { raftRestore, withDefaults } from '../../../../src/api/kinds.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import { rangeOf } from '../../../../src/engines/count-keys.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import type { VerificationObserved } from '../../../../src/operator/backups/verification/verification-types.ts';
import { VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { phrasesOfNew } from '../../../../src/operator/restores/new-cluster/new-cluster-plan.ts';
import { checksumHex, clusterOf, condition, meta, ownerOf, policyOf } from '../../resources/objects.ts';
import { archived, facts, planned } from './planned.ts';

const running = { mode: 'Restore', since: '2026-11-22T02:00:00Z', tried: '2026-11-22T02:00:00Z' } as const;

function plan(seen: Partial<VerificationObserved> = {}, order: object = running) {
  const { actions, ...rest } = planned({ ...archived, verification: { running: { ...running, ...order } } }, seen);
  const made = actions.flatMap((action) => (action.kind === 'createRestore' ? [action.restore] : []))[0]!;
  return { ...rest, made };
}

function restore(status: RaftRestore['status'], more: object = {}, owner = 'n') {
  return withDefaults(raftRestore, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftRestore',
    metadata: meta('proof-n', {
      ownerReferences: [ownerOf('RaftSnapshot', owner)],
      creationTimestamp: '2026-11-22T02:00:00Z',
      ...more,
    }),
    spec: {
      source: { snapshotName: 'n' },
      target: { newCluster: { name: 'proof-n', spec: { storage: { size: '1Gi' } } } },
    },
    ...(status === undefined ? {} : { status }),
  }) as Live<RaftRestore>;
}
const completionTime = '2026-11-22T02:10:00Z';
const complete = { conditions: [condition('Complete', 'True', 'Succeeded')], completionTime, archive: facts };
const failed = (failureCode?: string) => ({
  conditions: [condition('Complete', 'False', 'Failed', 'what it says')],
  completionTime,
  ...(failureCode ? { failureCode } : {}),
});

describe('the cluster for the proof', () => {
  test('has one member, is otherwise like the real one, and is deleted with its disk', () => {
    const spec = {
      replicas: 5,
      engine: { type: 'Etcd', quotaBytes: 2 ** 30, etcd: { users: { enabled: true } } },
      storage: { size: '20Gi', storageClassName: 'fast' },
      tls: { mode: 'Secrets' },
      podTemplate: { metadata: { labels: { app: 'shop' } }, priorityClassName: 'high', nodeSelector: { disk: 'ssd' } },
    };
    const { kinds, made } = plan({ cluster: clusterOf('c', spec, { version: '3.6.11' }) });
    expect(kinds).toEqual(['status', 'createRestore']);
    expect(made).toMatchObject({
      metadata: {
        name: 'proof-n',
        labels: { [VERIFIED_SNAPSHOT]: 'n' },
        ownerReferences: [{ kind: 'RaftSnapshot', name: 'n' }],
      },
      spec: { source: { archive: { storeName: 's', key: facts.key, checksum: checksumHex } } },
    });
    const { name, spec: made1 } = (made['spec'] as RaftRestore['spec']).target.newCluster!;
    expect(name).toBe('proof-n');
    expect(made1).toMatchObject({
      replicas: 1,
      engine: { type: 'Etcd', version: '3.6.11', quotaBytes: 2 ** 30 },
      storage: { size: '20Gi', storageClassName: 'fast', retention: { whenDeleted: 'Delete' } },
      podTemplate: { nodeSelector: { disk: 'ssd' } },
    });
    expect(JSON.stringify(made1)).not.toMatch(/users|shop|high|Secrets/);
  });

  test('uses the values of the policy', () => {
    const verification = {
      mode: 'Restore',
      priorityClassName: 'low',
      resources: { requests: { memory: '1Gi' } },
      storage: { size: '5Gi', storageClassName: 'cheap' },
    };
    const { made } = plan({ policy: policyOf({ verification }) });
    expect((made['spec'] as RaftRestore['spec']).target.newCluster!.spec).toMatchObject({
      storage: { size: '5Gi', storageClassName: 'cheap' },
      podTemplate: { priorityClassName: 'low', resources: { requests: { memory: '1Gi' } } },
    });
  });

  const specOf = (cluster: VerificationObserved['cluster'], status: object = {}) => {
    const { actions } = planned({ ...archived, ...status, verification: { running } }, { cluster });
    const made = actions.flatMap((action) => (action.kind === 'createRestore' ? [action.restore] : []))[0]!;
    return (made['spec'] as RaftRestore['spec']).target.newCluster!.spec;
  };

  test.each([
    ['members that are being updated', '3.6.18, 3.7.5', undefined],
    ['members with an older version than before', '3.6.18', undefined],
    ['members with the same version as before', '3.7.5', '3.7.5'],
  ])('%s: runs a version that can read the archive', (_, version, expected) => {
    const cluster = clusterOf('c', { engine: { type: 'Etcd' } }, { version });
    expect(specOf(cluster, { engine: 'Etcd', engineVersion: '3.7.5' }).engine?.version).toBe(expected);
  });

  test('has room for the largest possible data of an external cluster', () => {
    const spec = { external: { engine: 'Etcd', endpoints: ['http://theirs:2379'] } };
    const theirs = (status: object) => ({ ...clusterOf(), spec, status }) as unknown as VerificationObserved['cluster'];
    const made = (status: object) => specOf(theirs(status), { engine: 'Etcd', engineVersion: '3.5.37' });
    expect(made({ version: '3.5.37', sizeBytes: 6 * 2 ** 30 })).toMatchObject({
      engine: { type: 'Etcd', quotaBytes: 18 * 2 ** 30 },
      storage: { size: '18Gi' },
    });
    expect(made({})).toMatchObject({ engine: { quotaBytes: 10 * 2 ** 30 }, storage: { size: '10Gi' } });
  });

  test('is created when the one of an earlier try is gone', () => {
    const target = clusterOf('proof-n', {}, undefined, { labels: { [VERIFIED_SNAPSHOT]: 'n' } });
    expect(plan({ target }).kinds).toEqual(['status']);
  });
});

describe('the result of a proof', () => {
  test('equal data prove the archive: a Job records that beside it, and the cluster is deleted', () => {
    const { kinds, verified, written } = plan({ restore: restore(complete) });
    expect(verified).toMatchObject({ status: 'True', reason: 'Restored' });
    expect(written?.verification).toEqual({ mode: 'Restore', time: '2026-11-22T02:14:00Z', restoreSeconds: 840 });
    expect(kinds).toEqual(['createJob', 'status', 'event', 'deleteRestore']);
    // A Job that a quota refuses does not delay the verdict.
    const refused = plan({ restore: restore(complete), refused: 'exceeded quota' });
    expect(refused.kinds).toEqual(['status', 'event', 'createJob', 'deleteRestore']);
  });

  test.each([
    ['DATA_DIFFER', 'DataDiffer'],
    ['ARCHIVE_TRUNCATED', 'ArchiveDamaged'],
    ['STORE_KEY_MISSING', 'ArchiveMissing'],
  ])('%s is a verdict', (code, reason) => {
    const { kinds, verified } = plan({ restore: restore(failed(code)) });
    expect(verified).toMatchObject({ status: 'False', reason });
    expect(verified?.message).toContain('what it says');
    expect(kinds.at(-1)).toBe('deleteRestore');
  });

  test.each([undefined, 'STORE_UNREACHABLE'])('%s is no verdict: the cluster is deleted until the next try', (code) => {
    const { kinds, verified, written, requeueAfterMs } = plan({ restore: restore(failed(code)) });
    expect(verified).toMatchObject({ status: 'Unknown', reason: 'NotRestored' });
    expect(requeueAfterMs).toBe(14 * 60_000);
    expect(written?.verification?.running?.next).toBe('2026-11-22T02:28:00Z');
    expect(kinds).toEqual(['status', 'event', 'deleteRestore']);
    const next = { next: '2026-11-22T02:28:00Z' };
    expect(plan({}, next)).toMatchObject({ kinds: [], requeueAfterMs: 14 * 60_000 });
    expect(plan({}, { next: '2026-11-22T02:13:00Z' }).kinds).toEqual(['status', 'createRestore']);
    // The last try was dated by a clock that has been corrected since.
    expect(plan({}, { next: '2027-11-22T02:28:00Z' }).kinds).toEqual(['status', 'createRestore']);
  });

  test('a field that is too small is named as in the user’s object', () => {
    const said = (words: string) => {
      const conditions = [condition('Complete', 'False', 'Rejected', `${phrasesOfNew.specField}.${words} is 1`)];
      return plan({ restore: restore({ conditions, completionTime }) }).verified?.message;
    };
    expect(said('storage.size')).toContain(': spec.verification.storage.size is 1');
    expect(said('engine.quotaBytes')).toContain(': spec.engine.quotaBytes of RaftCluster "c" is 1');
  });

  test('a proof that takes too long is given up, with what it waited for', () => {
    const waits = { conditions: [condition('Complete', 'False', 'ClusterRefused', 'exceeded quota')] };
    const policy = policyOf({ verification: { mode: 'Restore', timeoutMinutes: 10 } });
    expect(plan({ restore: restore(waits) }).kinds).toEqual(['status']);
    // The API server's clock is hours behind.
    const behind = restore(waits, { creationTimestamp: '2026-11-21T22:00:00Z' });
    expect(plan({ restore: behind, policy }, { tried: '2026-11-22T02:10:00Z' }).kinds).toEqual(['status']);
    const { kinds, verified } = plan({ restore: restore(waits), policy });
    expect(verified?.message).toContain('not finished within 10 minutes: exceeded quota');
    expect(kinds.at(-1)).toBe('deleteRestore');
  });

  test('a user’s restore with the same name is not used', () => {
    expect(plan({ restore: restore(complete, {}, 'other') }).kinds).toEqual(['status', 'createRestore']);
  });
});

describe('expected keys', () => {
  const expected = [{ key: 'a' }, { prefix: 'pods/', atLeast: 3 }];
  const policy = policyOf({ verification: { mode: 'Restore', expect: expected } });
  const counted = (...value: number[]) => plan({ policy, restore: restore(complete), counts: { value } }).verified;

  test('are waited for, counted, and named when they are missing', () => {
    expect(plan({ policy, restore: restore(complete), counts: {} }).verified).toMatchObject({ reason: 'Proving' });
    expect(counted(1, 3)).toMatchObject({ status: 'True', reason: 'Restored' });
    expect(counted(1, 2)).toMatchObject({ status: 'False', reason: 'KeysMissing' });
    expect(counted(1, 2)?.message).toContain('there are 2 keys under "pods/", not 3 or more');
    expect(counted(0, 3)?.message).toContain('there is no key "a"');
  });

  test('are read as a range', () => {
    expect(rangeOf({ key: 'ä' })).toEqual({ key: Buffer.from('ä') });
    expect(rangeOf({ prefix: 'pods/' })).toEqual({ key: Buffer.from('pods/'), rangeEnd: Buffer.from('pods0') });
    expect(rangeOf({ prefix: '' })).toEqual({ key: new Uint8Array(1), rangeEnd: new Uint8Array(1) });
  });
});

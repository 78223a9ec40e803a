/** Whether a restore test gets a claim. */
import { expect, test } from '@jest/globals';
import { ApiError } from '../../../../src/kube/errors.ts';
import { chooseDisk } from '../../../../src/operator/backups/verification/verification-disk.ts';
import { NO_CLAIM } from '../../../../src/operator/resources/labels.ts';
import { clusterOf, policyOf, snapshotOf } from '../../resources/objects.ts';

const classOf = (name: string, reclaimPolicy: string, isDefault = false, provisioner = 'example.com/disks') => ({
  metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': String(isDefault) } },
  reclaimPolicy,
  provisioner,
});
const named = [
  classOf('kept', 'Retain'),
  classOf('freed', 'Delete'),
  classOf('local', 'Delete', false, 'kubernetes.io/no-provisioner'),
];

interface Case {
  readonly members?: string;
  readonly policy?: string;
  /** The reclaim policies of the default classes. */
  readonly defaults?: readonly string[];
  /** The API server's answer in place of the list. */
  readonly status?: number;
}

async function choose({ members, policy, defaults = [], status }: Case): Promise<string> {
  const listAll = async () => {
    if (status !== undefined) throw new ApiError('GET storageclasses', status, {});
    return { items: [...named, ...defaults.map((one) => classOf(one, one, true))] } as never;
  };
  const observed = {
    snapshot: snapshotOf(),
    cluster: clusterOf('c', { storage: { size: '1Gi', storageClassName: members } }),
    policy: policy === undefined ? undefined : policyOf({ verification: { storage: { storageClassName: policy } } }),
  };
  const restore = { apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftRestore', metadata: { name: 'proof-n' } };
  const { metadata } = await chooseDisk({ listAll }, observed, restore, new AbortController().signal);
  return metadata.annotations?.[NO_CLAIM] === undefined ? 'claim' : 'node';
}

test.each<[Case, string]>([
  [{ members: 'freed', defaults: ['Retain'] }, 'claim'],
  [{ members: 'kept', defaults: ['Delete'] }, 'node'],
  [{ members: 'local' }, 'node'],
  [{ members: 'missing' }, 'node'],
  [{ members: 'kept', policy: 'freed' }, 'claim'],
  [{ members: 'freed', policy: 'kept' }, 'node'],
  [{ policy: 'missing' }, 'claim'],
  [{ defaults: ['Delete'] }, 'claim'],
  [{ defaults: ['Retain'] }, 'node'],
  [{ defaults: ['Delete', 'Retain'] }, 'node'],
  [{}, 'node'],
  [{ members: 'freed', status: 403 }, 'node'],
  [{ policy: 'freed', status: 403 }, 'claim'],
])('with %j, the data are on a %s', async (given, disk) => {
  expect(await choose(given)).toBe(disk);
});

test('a failure of the API server decides nothing', async () => {
  await expect(choose({ status: 503 })).rejects.toMatchObject({ status: 503 });
});

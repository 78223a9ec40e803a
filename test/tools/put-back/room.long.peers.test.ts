import { expect, test } from '@jest/globals';
import { oldestEtcd, versions } from '../../../hack/kubernetes/parts.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';

const mebibyte = 2 ** 20;

test.each([
  [oldestEtcd, 16 * mebibyte, 16, true],
  [oldestEtcd, 0, 2048, false],
  [oldestEtcd, -1, Number.POSITIVE_INFINITY, false],
  ['3.5.36', 16 * mebibyte, 16, true],
  [versions.etcd, 16 * mebibyte, 16, true],
  [versions.etcd, -1, Number.POSITIVE_INFINITY, false],
] as const)('an empty etcd %s with the quota %d has room for %d MiB', async (version, quota, room, isSecure) => {
  const etcd = await SecuredEtcd.start({ version, isSecure, flags: [`--quota-backend-bytes=${quota}`] });
  try {
    expect((await etcd.engine.keys(etcd.as('anybody')).room())! / mebibyte).toBeCloseTo(room, 0);
  } finally {
    await etcd.close();
  }
});

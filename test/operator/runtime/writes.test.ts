import { expect, test } from '@jest/globals';
import { raftSnapshot } from '../../../src/api/kinds.ts';
import type { KubeClient } from '../../../src/kube/contract.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import { deleteCascading } from '../../../src/operator/runtime/writes.ts';

const remove = (status: number) => {
  const refuse = () => Promise.reject(new ApiError('DELETE raftsnapshots/n', status));
  return deleteCascading({ delete: refuse } as unknown as KubeClient, raftSnapshot, { name: 'n' }, 'uid');
};

test('a deletion leaves an object alone that was created anew under the same name; any other refusal is thrown', async () => {
  await remove(409);
  await expect(remove(403)).rejects.toThrow('Forbidden');
});

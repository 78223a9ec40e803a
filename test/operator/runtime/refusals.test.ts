import { expect, test } from '@jest/globals';
import { ApiError } from '../../../src/kube/errors.ts';
import { Refusals } from '../../../src/operator/runtime/refusals.ts';
import { manualClock } from '../../base/manual-clock.ts';

const refusal = (message: string) => new ApiError('POST /', 403, { message });

test('a message that differs only in the number of its request is not reported again, since each report would bring another try', () => {
  const refusals = new Refusals(manualClock());
  refusals.note('default/c', refusal('denied (request 6f1c0e5a-1b7e-4f7e-9a53-0d6f3f1f8a11, try 1)'));
  const { refused } = refusals.of('default/c');
  expect(refused).toContain('try 1');
  refusals.note('default/c', refusal('denied (request 0b9d2c44-77aa-41d0-8a0e-5d1f4c9e2b30, try 2)'));
  expect(refusals.of('default/c').refused).toBe(refused);
  refusals.note('default/c', refusal('exceeded quota: pods'));
  expect(refusals.of('default/c').refused).toContain('exceeded quota: pods');
});

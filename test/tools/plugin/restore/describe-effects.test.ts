/** What the preview of a restore in place says of leases. */
import { expect, test } from '@jest/globals';
import { describeEffects } from '../../../../src/tools/plugin/restore/describe-effects.ts';
import { clusterOf } from '../../../operator/resources/objects.ts';

test.each([
  ['by default', {}, {}, 'each one that has expired, or loses or gains a key, ends'],
  ['if all disks are lost', {}, { quorumLoss: { allDataLost: true } }, 'those of up to 10 minutes end'],
  ['with endLeasesOnRestore', { endLeasesOnRestore: true }, {}, 'all end'],
])('%s, it says which leases end, and which services need a restart', (_, spec, status, words) => {
  const facts = describeEffects(clusterOf('c', spec, status as never), { source: {} } as never, true, undefined);
  expect(Object.fromEntries(facts)['Leases']).toMatch(new RegExp(`^${words}.*Restart services that register`));
});

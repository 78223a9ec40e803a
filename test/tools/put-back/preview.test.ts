import { expect, test } from '@jest/globals';
import { terminationMessageLimit } from '../../../src/archives/contract/job-outcome.ts';
import { toPutBackResult } from '../../../src/tools/jobs/put-back/put-back-result.ts';
import { findChanges } from '../../../src/tools/put-back/keys/key-changes.ts';
import { selectionLimits } from '../../../src/tools/put-back/keys/key-state.ts';
import { listPlanned } from '../../../src/tools/put-back/name-list.ts';
import { countPreview } from '../../../src/tools/put-back/preview-counts.ts';
import { describePreview, formatRows } from '../../../src/tools/put-back/preview-lines.ts';
import type { Preview } from '../../../src/tools/put-back/put-back-way.ts';
import { parseOutcome } from '../jobs/job-arguments.ts';

test('a preview of keys says what happens to each, and quotes what a terminal would obey', () => {
  const preview: Preview = {
    isAtomic: true,
    comesBack: [
      { kind: 'Deleted', name: '/a/\x1b[2J' },
      ...['/a/1', '/a/2', '/a/3'].map((name) => ({ kind: 'Created', name })),
    ],
    leftOut: [],
    warnings: [],
  };
  expect(formatRows(describePreview(countPreview(preview), listPlanned(preview), 2)).split('\n')).toEqual([
    '  comes back  3 keys',
    '              /a/1, /a/2 and 1 more',
    '  deleted     1 key',
    '              "/a/\\u001b[2J"',
    '  atomic      yes, one transaction',
  ]);
});

test('a result with very many kinds fits into a termination message, and keeps its sums', () => {
  const named = Array.from({ length: 500 }, (_, at) => ({ kind: `${at}`.padEnd(300, 'k'), name: 'private' }));
  const leftOut = named.map((one) => ({ ...one, reason: 'Exists' as const }));
  const plan = { steps: [], preview: { isAtomic: false, comesBack: named, leftOut, warnings: [] } };
  const source = { revision: 7, times: [], notes: Array(9).fill('\0'.repeat(4_000)) };
  const result = toPutBackResult(source, { plan, base: 9, hash: 'abc' });
  const text = JSON.stringify(result);
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(terminationMessageLimit);
  expect(text).not.toContain('private');
  expect(parseOutcome('put-back', text)).toEqual(result);
  for (const counts of [result.putBack.comesBack, result.putBack.leftOut])
    expect(counts.map(({ count }) => count).reduce((sum, count) => sum + count)).toBe(500);
});

test('a plan beyond the limit is refused while it is made', async () => {
  const facts = { modRevision: 2, hasLease: false, bytes: 0, digest: '' };
  function* endless() {
    for (let at = 0; ; at++) yield { ...facts, key: `${at}`.padEnd(selectionLimits.nameBytes / 1_000) };
  }
  await expect(findChanges([], endless(), 'Exact')).rejects.toMatchObject({ code: 'PUT_BACK_TOO_LARGE' });
});

test('a preview of objects names one of each kind first, each namespace once, and no Event', () => {
  const inShop = (kind: string, ...names: string[]) => names.map((name) => ({ kind, namespace: 'shop', name }));
  const preview: Preview = {
    isAtomic: false,
    comesBack: [
      ...inShop('ConfigMap', 'a', 'b', 'c'),
      { kind: 'Secret', namespace: 'mail', name: 'key' },
      ...inShop('Deployment', 'web'),
      { kind: 'Namespace', name: 'shop' },
    ],
    leftOut: [
      ...inShop('Event', 'web.18f5').map((one) => ({ ...one, reason: 'DescribesPresent' as const })),
      ...inShop('Pod', 'web-x7').map((one) => ({ ...one, reason: 'Generated' as const })),
      ...inShop('Pod', 'debug').map((one) => ({ ...one, reason: 'PodWithoutOwner' as const })),
    ],
    warnings: [],
  };
  const rows = describePreview(countPreview(preview), listPlanned(preview), 5);
  expect(rows.flatMap(([term, text]) => (term === '' ? [text] : []))).toEqual([
    'namespace/shop; in mail: secret/key; in shop: configmap/a, configmap/b, deployment/web and 1 more',
    'in shop: pod/debug',
  ]);
  expect(rows).toContainEqual(['left out', expect.stringContaining('Event 1. Such objects are not restored: ')]);
});

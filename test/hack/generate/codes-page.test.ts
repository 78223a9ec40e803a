import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { formatCodesPage, type Vocabulary } from '../../../hack/generate/codes-page.ts';
import { etcdError } from '../../../src/etcd/errors.ts';

const vocabulary: Vocabulary = {
  reasons: { RaftRestore: { Waiting: 'For a store.' }, RaftCluster: { Waiting: 'For a pod.', Full: 'No room.' } },
  families: [{ heading: 'Stores', appears: 'In logs.', codes: { STORE_FULL: 'Make it larger.' } }],
  others: ['True', 'AWS_*'],
};
const sources = {
  'src/operator/backups/plan.ts': "set('True', isFull ? 'Full' : 'Waiting')",
  'src/archives/store.ts': "fail('STORE_FULL', env['AWS_REGION'], 'Bucket')",
};
const format = (more: Record<string, string> = {}) =>
  formatCodesPage(new Map(Object.entries({ ...sources, ...more })), vocabulary);

test('reasons are sorted, with a row for each place, and codes follow', () => {
  expect(format().match(/^\| `.*/gm)).toEqual([
    '| `Full` | RaftCluster | No room. |',
    '| `Waiting` | RaftRestore | For a store. |',
    '| `Waiting` | RaftCluster | For a pod. |',
    '| `STORE_FULL` | Make it larger. |',
  ]);
});

test.each([
  ['a new reason', 'src/operator/new-room/plan.ts', "wait('NoCA')", "src/operator/new-room/plan.ts has 'NoCA'"],
  ['a new code of a known family', 'src/archives/s3.ts', "fail('STORE_SLOW')", "src/archives/s3.ts has 'STORE_SLOW'"],
  ['a code of a new family', 'src/tools/x.ts', "code = 'X509_BAD'", "src/tools/x.ts has 'X509_BAD'"],
  ['an explanation of a code that is gone', 'src/archives/store.ts', '', "the source has no 'STORE_FULL'"],
  ['an exception that is not needed', 'src/operator/backups/plan.ts', "'Full' 'Waiting'", "the source has no 'True'"],
])('it fails for %s', (_, file, text, message) => {
  expect(() => format({ [file]: text })).toThrow(message);
});

test("every error of etcd's catalogue is listed with the message that clients get", () => {
  const text = readFileSync(new URL('../../../src/etcd/errors.ts', import.meta.url), 'utf8');
  const catalogue = text.slice(0, text.indexOf('} as const'));
  const codes = catalogue.match(/\bETCD_\w+/g) as Parameters<typeof etcdError>[0][];
  const page = format({ 'src/etcd/errors.ts': catalogue });
  expect(codes.length).toBeGreaterThan(50);
  for (const code of codes) expect(page).toContain(`| \`${code}\` | \`${etcdError(code).message}\` |`);
});

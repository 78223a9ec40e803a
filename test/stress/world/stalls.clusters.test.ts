/** The whole operator: work that only waits holds up no cure for a full database, and goes on afterwards. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import type { Stall } from './stalls.ts';

const rows: { stall: Stall; lock?: string; staysFull?: RegExp }[] = [
  { stall: ['scaling', 'policy', 'Etcd', 3], lock: 'ScaleUp' },
  { stall: ['scaling', 'quota', 'Embedded', 3], lock: 'ScaleUp' },
  { stall: ['newDisks', 'policy', 'Etcd', 1], lock: 'ReplaceMember' },
  { stall: ['newDisks', 'compact', 'Etcd', 3], lock: 'ReplaceMember' },
  { stall: ['newDisks', 'quota', 'Etcd', 1], lock: 'ReplaceMember' },
  { stall: ['newDisks', 'quota', 'Etcd', 3], lock: 'ReplaceMember' },
  { stall: ['snapshotFirst', 'policy', 'Embedded', 1], lock: 'ReplaceMember' },
  { stall: ['snapshotFirst', 'quota', 'Embedded', 1], lock: 'ReplaceMember' },
  { stall: ['update', 'policy', 'Embedded', 3], lock: 'Update' },
  { stall: ['update', 'policy', 'Etcd', 3], lock: 'Update', staysFull: /held up.*not defragmented.*does not answer/ },
  { stall: ['growth', 'policy', 'Etcd', 1], lock: 'GrowDisk' },
  { stall: ['growth', 'quota', 'Etcd', 1], lock: 'GrowDisk' },
  { stall: ['putBack', 'policy', 'Etcd', 1], lock: 'PutBack' },
  // These wait without the lock.
  { stall: ['shrinking', 'policy', 'Embedded', 5] },
  { stall: ['defragmentation', 'policy', 'Embedded', 3] },
  { stall: ['defragmentation', 'policy', 'Etcd', 3], staysFull: /held up.*not defragmented.*does not answer/ },
  { stall: ['safetySnapshot', 'policy', 'Embedded', 1] },
  { stall: ['snapshot', 'policy', 'Embedded', 1] },
  { stall: ['restoreOfArchive', 'policy', 'Embedded', 1] },
  { stall: ['restoreOfMoment', 'policy', 'Embedded', 1], staysFull: /held up.*RaftRestore.*reads old revisions/ },
  { stall: ['nothing', 'quota', 'Etcd', 1] },
  { stall: ['nothing', 'compactNothing', 'Etcd', 1], staysFull: /cannot free enough; .* compact .*--keep 0/ },
];

let lines: string[];
// Jest's module loader takes real time, and would make the stories differ.
beforeAll(async () => {
  const args = [join(import.meta.dirname, 'stalls.ts'), JSON.stringify(rows.map(({ stall }) => stall))];
  lines = (await promisify(execFile)(process.execPath, args)).stdout.split('\n');
});

test.each(rows)('what stalls, the cure, the engine and its size: $stall', (row) => {
  expect(JSON.parse(lines[rows.indexOf(row)]!)).toEqual({
    lock: row.lock,
    wasFull: true,
    isFull: row.staysFull !== undefined,
    words: expect.stringMatching(row.staysFull ?? /^(?!It is full)/),
    advisedRecovery: false,
    end: 'UpToDate',
    failures: [],
  });
});

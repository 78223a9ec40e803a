/** What is remembered of a run between two reconciles. */
import { describe, expect, test } from '@jest/globals';
import { EngineError } from '../../../src/base/engine-error.ts';
import type { MemberStatus } from '../../../src/engines/engine.ts';
import { RunMemory } from '../../../src/operator/compaction/compaction-memory.ts';
import type { CompactionStep } from '../../../src/operator/compaction/compaction-work.ts';

const step: CompactionStep = { kind: 'compact', revision: 7, history: '' };
const away = new EngineError('ENGINE_UNAVAILABLE', 'no answer');

describe('a failed step', () => {
  test('is not repeated for at least a quarter of a minute, then for as long as it has been failing', () => {
    const memory = new RunMemory();
    expect(memory.failure(0)).toBeUndefined();
    memory.failed(step, away, 0);
    expect(memory.failure(14_999)).toMatchObject({ of: 'compact', message: 'no answer', count: 1, isFinal: false });
    expect(memory.failure(15_000)).toBeUndefined();
    memory.failed(step, away, 60_000);
    expect(memory.failure(119_999)).toMatchObject({ count: 2 });
    expect(memory.failure(120_000)).toBeUndefined();
    memory.succeeded();
    memory.failed(step, away, 200_000);
    expect(memory.failure(200_000)).toMatchObject({ count: 1 });
  });

  test('is final if the members will never do it', () => {
    const memory = new RunMemory();
    memory.failed(step, new EngineError('ENGINE_REFUSED', 'no'), 0);
    expect(memory.failure(86_400_000)).toMatchObject({ isFinal: true });
  });

  test('does not count against the run if members are busy, or refuse every call', () => {
    const memory = new RunMemory();
    memory.failed(step, new EngineError('ENGINE_BUSY', 'another one'), 0);
    expect(memory.failure(0)).toMatchObject({ refusal: 'MembersBusy' });
    memory.failed(step, new EngineError('ENGINE_FORBIDDEN', 'permission denied'), 0);
    expect(memory.failure(0)).toMatchObject({ refusal: 'AuthenticationRequired' });
    expect(memory.failure(0)?.message).toContain('etcdctl --user=root user grant-role raftsman-operator root');
  });
});

test('space in use is compared with an earlier answer, but not with one before a step on the members', () => {
  const memory = new RunMemory();
  const using = (sizeInUseBytes: number) => [{ name: 'c-0', status: { sizeInUseBytes } as MemberStatus }];
  expect(memory.inUseBefore(using(3), 0)).toBeUndefined();
  expect(memory.inUseBefore(using(2), 500)).toBeUndefined();
  expect(memory.inUseBefore(using(1), 900)).toEqual(new Map([['c-0', 3]]));
  memory.succeeded();
  expect(memory.inUseBefore(using(1), 9_000)).toBeUndefined();
});

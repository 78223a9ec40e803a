import { describe, expect, test } from '@jest/globals';
import { type ArchiveResult, parseProgress } from '../../../src/archives/contract/job-result.ts';
import { formatTerminationMessage, Tracker } from '../../../src/tools/jobs/job-report.ts';
import { parseOutcome } from '../../tools/jobs/job-arguments.ts';

const result: ArchiveResult = {
  key: 'ns/a.tar.gz',
  index: 17,
  term: 2,
  sizeBytes: 100,
  checksum: 'sha-256=x',
  revision: 12,
  keys: 9,
  hash: '00c0ffee',
  engine: 'Embedded',
  engineVersion: '0.1.0',
  clusterId: 'cd',
  cluster: 'demo',
};

describe('the result of a job', () => {
  test('can be read back from its termination message, whatever the outcome', () => {
    const foreign: ArchiveResult = { key: 'k', index: 1, term: 1, sizeBytes: 1, checksum: 'c' };
    const held: ArchiveResult = {
      ...result,
      stateBytes: 4096,
      createdAt: '2026-02-03T04:05:06.000Z',
      users: { enabled: true, root: ['root', 'ann'] },
      alarms: [{ type: 'NoSpace', memberId: 'cafe' }],
      storageVersion: '3.6.0',
      dbSizeInUse: 2048,
    };
    for (const outcome of [
      result,
      held,
      foreign,
      { key: 'k' },
      { error: { code: 'X', message: 'why', permanent: true } },
    ]) {
      expect(parseOutcome('find', formatTerminationMessage(outcome))).toEqual(outcome);
    }
  });

  test('loses only the longest facts of an archive if it is too long', () => {
    const long = { ...result, cluster: 'é'.repeat(5_000), engineVersion: 'x'.repeat(4_000) };
    const message = formatTerminationMessage(long);
    expect(Buffer.byteLength(message)).toBeLessThanOrEqual(4096);
    const { cluster: _, engineVersion: __, ...rest } = result;
    expect(parseOutcome('verify', message)).toEqual(rest);
    expect(formatTerminationMessage({ key: 'k'.repeat(5_000) })).toContain('kkk');
  });

  test('has its users and alarms completely or not at all', () => {
    const parsed = (held: object) => parseOutcome('verify', JSON.stringify({ ...result, ...held }));
    for (const users of [null, 'root', {}, { enabled: 'yes', root: [] }, { enabled: true, root: [1] }])
      expect(parsed({ users })).toEqual(result);
    for (const alarms of [null, {}, [null], [{ type: 'Other', memberId: '1' }], [{ type: 'NoSpace' }]])
      expect(parsed({ alarms })).toEqual(result);
  });

  test('is undefined for any other text', () => {
    for (const message of [
      undefined,
      '',
      'Killed',
      '{',
      '[]',
      '5',
      '{}',
      '{"error":{}}',
      '{"key":"k","checksum":"c"}',
    ]) {
      expect(parseOutcome('verify', message)).toBeUndefined();
    }
  });

  test('fits with a message of any length and any characters, and stays readable', () => {
    for (const letter of ['x', 'é', '"', '\u0001', '😀']) {
      const text = formatTerminationMessage({ error: { code: 'X', message: letter.repeat(5000), permanent: false } });
      expect(Buffer.byteLength(text)).toBeLessThanOrEqual(4096);
      expect(Buffer.byteLength(text)).toBeGreaterThan(3000);
      expect(parseOutcome('verify', text)).toMatchObject({ error: { code: 'X' } });
    }
  });

  test('has a whole percent, 100 only at the end, and none without a total', () => {
    const tracker = new Tracker();
    expect(tracker.progress).toEqual({ phase: 'Starting', bytes: 0 });
    tracker.at('Saving', 10);
    expect(tracker.progress).toEqual({ phase: 'Saving', bytes: 10 });
    tracker.at('Saving', 1, 3);
    expect(tracker.progress).toEqual({ phase: 'Saving', bytes: 1, totalBytes: 3, percent: 33 });
    tracker.at('Checking', 3, 3);
    expect(tracker.progress.percent).toBe(99);
    tracker.done();
    expect(tracker.progress).toEqual({ phase: 'Done', bytes: 3, totalBytes: 3, percent: 100 });
    expect(parseProgress(JSON.stringify(tracker.progress))).toEqual(tracker.progress);
    expect(parseProgress('no')).toBeUndefined();
  });
});

/** The outcome in a record's annotation is used only if it is complete, final and belongs to exactly this order. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { raftCompaction, withDefaults } from '../../../../src/api/kinds.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import type { RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import {
  mayHaveRun,
  type OnceRecord,
  OUTCOME,
  outcomeOf,
  pastOf,
  provenOutcome,
} from '../../../../src/operator/resources/conditions/outcome.ts';
import { condition, meta, restoreOf, snapshotOf } from '../objects.ts';

const seeded = { seed: 20261217, numRuns: 3000 };

const ended: RaftSnapshotStatus = {
  observedGeneration: 1,
  startTime: '2026-11-20T02:00:00Z',
  completionTime: '2026-11-20T02:00:09Z',
  key: 'default/c/n-01234567.snap',
  sizeBytes: 999,
  revision: 7,
  keys: 5,
  conditions: [condition('Complete', 'True', 'Succeeded')],
};

/** The object as a backup tool creates it again: with another uid and without status. */
function broughtBack<R extends OnceRecord>(
  record: Live<R>,
  status: NonNullable<R['status']>,
  more: object = {},
): Live<R> {
  const { status: _, ...rest } = record;
  const annotations = { [OUTCOME]: outcomeOf(record, status) };
  return { ...rest, metadata: { ...record.metadata, uid: 'another', annotations, ...more } } as Live<R>;
}

describe('a record that was created again', () => {
  test('gets its whole final status back, for its present generation', () => {
    const again = broughtBack(snapshotOf(), ended, { generation: 4 });
    const conditions = [{ ...ended.conditions![0], observedGeneration: 4 }];
    expect(pastOf(again)).toEqual({ kind: 'returned', write: { ...ended, observedGeneration: 4, conditions } });
  });

  test('is recognized for every kind that runs once', () => {
    const compaction = withDefaults(raftCompaction, {
      apiVersion,
      kind: 'RaftCompaction',
      metadata: meta('k'),
      spec: { clusterName: 'c', keepRevisions: 5 },
    }) as Live<NonNullable<typeof raftCompaction.shape>>;
    const { startTime, completionTime, conditions } = ended;
    const status = { startTime, completionTime, conditions, observedGeneration: 1 } as const;
    const restore = restoreOf({ snapshotName: 'n' });
    expect(provenOutcome(broughtBack(compaction, { ...status, compactedRevision: 3 }))?.compactedRevision).toBe(3);
    expect(provenOutcome(broughtBack(restore, { ...status, clusterName: 'c2' }))?.clusterName).toBe('c2');
  });

  const copies: [string, object, object][] = [
    ['another name', {}, { name: 'm' }],
    ['another cluster', { clusterName: 'd' }, {}],
    ['another store', { storeName: 't' }, {}],
  ];
  test.each(copies)('and was given %s is a new order, and runs', (_, spec, more) => {
    const { annotations } = broughtBack(snapshotOf(), ended).metadata;
    const labels = { 'velero.io/restore-name': 'monday' };
    const copy = snapshotOf('n', spec, undefined, { annotations, labels, ...more });
    expect(pastOf(copy)).toBeUndefined();
    expect(mayHaveRun(copy)).toBeUndefined();
  });

  test('that is restored from another archive, or to another cluster, is a new order', () => {
    const first = restoreOf({ archive: { storeName: 's', key: 'a.snap' } });
    const { annotations } = broughtBack(first, ended).metadata;
    const second = restoreOf({ archive: { storeName: 's', key: 'b.snap' } });
    expect(pastOf({ ...second, metadata: { ...second.metadata, annotations } } as typeof second)).toBeUndefined();
    expect(pastOf({ ...first, metadata: { ...first.metadata, annotations } } as typeof first)).toBeDefined();
  });

  test('keeps its outcome when a newer version has more defaults', () => {
    const old = snapshotOf();
    const again = broughtBack(old, ended);
    const spec = { ...again.spec, somethingNew: 'its default' };
    expect(pastOf({ ...again, spec } as typeof again)?.kind).toBe('returned');
  });

  test('without an outcome says why it may have run', () => {
    const labels = { 'velero.io/restore-name': 'monday' };
    expect(mayHaveRun(snapshotOf('n', {}, undefined, { labels }))).toContain('velero.io/restore-name');
    expect(mayHaveRun(snapshotOf())).toBeUndefined();
  });
});

describe('a record that has ended', () => {
  test('without an annotation gets one, and then no further write', () => {
    const old = snapshotOf('n', {}, ended);
    expect(pastOf(old)).toEqual({ kind: 'ended', write: ended });
    const annotations = { [OUTCOME]: outcomeOf(old, ended) };
    expect(pastOf(snapshotOf('n', {}, ended, { annotations }))).toEqual({ kind: 'ended' });
  });

  test('and whose spec changes gets its status for the new generation, and then no further write', () => {
    const more = { generation: 4, annotations: { [OUTCOME]: outcomeOf(snapshotOf(), ended) } };
    const conditions = [{ ...ended.conditions![0]!, observedGeneration: 4 }];
    const write = { ...ended, observedGeneration: 4, conditions };
    expect(pastOf(snapshotOf('n', {}, ended, more))).toEqual({ kind: 'ended', write });
    expect(pastOf(snapshotOf('n', {}, write, more))).toEqual({ kind: 'ended' });
  });

  test('with the annotation of the order that it was copied from gets its own', () => {
    const annotations = { [OUTCOME]: outcomeOf(snapshotOf('first'), ended) };
    expect(pastOf(snapshotOf('n', {}, ended, { annotations }))).toEqual({ kind: 'ended', write: ended });
  });
});

describe('the content of the annotation', () => {
  const good = outcomeOf(snapshotOf(), ended);
  const read = (text: string) => provenOutcome(snapshotOf('n', {}, undefined, { annotations: { [OUTCOME]: text } }));

  test('a good one is used', () => expect(read(good)).toEqual(ended));

  test('any other text or JSON is ignored', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => read(text) === undefined),
      seeded,
    );
  });

  /** All places in the JSON, each as a path of fields from the root. */
  const paths = (value: unknown, path: string[] = []): string[][] =>
    typeof value === 'object' && value !== null
      ? [path, ...Object.entries(value).flatMap(([field, inner]) => paths(inner, [...path, field]))]
      : [path];
  const replaced = (value: unknown, [field, ...rest]: readonly string[], by: unknown): unknown => {
    if (field === undefined) return by;
    const inner = replaced((value as Record<string, unknown>)[field], rest, by);
    return Array.isArray(value) ? value.with(Number(field), inner) : { ...(value as object), [field]: inner };
  };

  test('a good one with any value replaced is ignored, or gives a status that the API server accepts', async () => {
    const whole = JSON.parse(good) as object;
    let believed = 0;
    await fc.assert(
      fc.property(fc.constantFrom(...paths(whole)), fc.jsonValue(), (path, by) => {
        const status = read(JSON.stringify(replaced(whole, path, by)));
        if (status === undefined) return;
        believed++;
        expect(Date.parse(status.completionTime ?? '')).not.toBeNaN();
        expect(status.conditions?.some(({ type }) => type === 'Complete')).toBe(true);
        for (const count of [status.revision, status.keys, status.sizeBytes])
          expect(count === undefined || Number.isSafeInteger(count)).toBe(true);
      }),
      seeded,
    );
    expect(believed).toBeGreaterThan(10);
    expect(believed).toBeLessThan(seeded.numRuns / 2);
  });

  test('a status that is not final is ignored', () => {
    const { completionTime: _, ...running } = ended;
    expect(read(outcomeOf(snapshotOf(), running))).toBeUndefined();
  });

  test('the longest status is far below the limit for its size, and is still used', () => {
    const long = Array.from({ length: 16 }, (_, i) =>
      condition(i === 0 ? 'Complete' : `C${i}`, 'True', 'R', '€'.repeat(4096)),
    );
    const text = outcomeOf(snapshotOf(), { ...ended, conditions: long });
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(64 * 1024);
    expect(read(text)?.key).toBe(ended.key);
  });
});

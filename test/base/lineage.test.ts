import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  beginnersTokenOf,
  describeVolume,
  formatDisarmed,
  formatLastWords,
  indexAt,
  keepAsideFrom,
  type LastWords,
  type Lineage,
  lineageFrom,
  notShutWords,
  parseAlarmVerdict,
  parseLastWords,
  raisedAbove,
  raisedIndex,
  survivorRevision,
  tokenOf,
  type VolumeReport,
  volumeReportIn,
} from '../../src/base/lineage.ts';

describe('the record of a lineage', () => {
  const archive = { key: 'prod/demo/1.tar.gz', checksum: 'ab12' };
  test.each<[string, Lineage]>([
    ['whose members exist already', { number: 2 }],
    [
      'that begins with the old data of its members',
      { number: 3, revision: 1_000_000_007, members: ['demo-0', 'demo-2'], origin: { aside: 1, until: 7 } },
    ],
    [
      'that begins with an archive',
      { number: 2, index: 1_000_000_040, revision: 1_000_000_007, members: ['demo-0'], origin: { archive } },
    ],
    ['that begins with an earlier state of an archive', { number: 2, origin: { archive, until: 5 } }],
    ['that begins with all that one member has', { number: 4, members: ['demo-1'], origin: { survivor: 'demo-1' } }],
    ['that takes earlier data as they are', { number: 3, origin: { untouched: 1 } }],
    ['before which members say where their logs end', { number: 3, members: ['demo-1'], origin: { logEnd: true } }],
  ])('%s is read as it was written, without fields that a later version adds', (_, lineage) => {
    expect(lineageFrom(JSON.stringify({ ...lineage, mood: 'good' }))).toEqual(lineage);
  });

  test.each([
    '',
    'null',
    '[2]',
    '{"number":1}',
    '{"number":"2"}',
    '{"number":2,"revision":0}',
    '{"number":2,"members":"demo-0"}',
    '{"number":2,"origin":{"survivor":""}}',
    '{"number":2,"origin":{"logEnd":false}}',
    '{"number":2,"origin":{"moment":7}}',
    '{"number":2,"origin":{"aside":1}}',
    '{"number":2,"origin":{"archive":{}}}',
    '{"number":2,"origin":{"untouched":0}}',
    '{"number":2,"origin":null}',
  ])('%s is refused by this version', (text) => {
    expect(lineageFrom(text)).toBeUndefined();
  });

  test('each lineage has its own cluster token, and the first one has that of the cluster', () => {
    expect([tokenOf('prod/demo/uid', undefined), tokenOf('prod/demo/uid', { number: 3 })]).toEqual([
      'prod/demo/uid',
      'prod/demo/uid/3',
    ]);
  });

  test('members that begin a lineage take its salt into their token, and without one the token stays as it was', () => {
    const tokenFor = (more: object) =>
      beginnersTokenOf('t/2', lineageFrom(JSON.stringify({ number: 2, origin: { survivor: 'c-0' }, ...more }))!);
    expect([{}, { endsLeases: true }, { salt: 'a' }, { salt: 'a', endsLeases: true }].map(tokenFor)).toEqual([
      't/2',
      't/2/without-leases',
      't/2/a',
      't/2/a/without-leases',
    ]);
  });
});

describe('the record of what members keep aside', () => {
  test('is read as it was written', () => {
    expect(keepAsideFrom('{"below":5,"keep":[2,4],"mood":"good"}')).toEqual({ below: 5, keep: [2, 4] });
  });

  test.each(['', '{}', '{"below":5}', '{"keep":[]}', '{"below":"5","keep":[]}', '{"below":5,"keep":["2"]}'])(
    '%s is refused, so that it deletes nothing',
    (text) => {
      expect(keepAsideFrom(text)).toBeUndefined();
    },
  );
});

describe('the report of a volume', () => {
  const count = fc.maxSafeNat();
  const lineage = fc.integer({ min: 2, max: 1_000_000 });
  const reports: fc.Arbitrary<VolumeReport> = fc.record(
    {
      freeBytes: count,
      presentBytes: count,
      aside: fc.array(fc.record({ lineage, bytes: count }), { maxLength: 64, size: 'max' }),
      begunWith: fc.record({ lineage, authRevision: count, usersOn: fc.boolean() }),
    },
    { requiredKeys: ['freeBytes', 'presentBytes', 'aside'] },
  );
  const old = { lineage: 2, revision: 812_540 };

  test('fits into a termination message with the words about old data, and both are read from it', async () => {
    const isRead = fc.property(reports, (report) => {
      const message = `${describeVolume(report)}\n${formatLastWords({ old })}\n`;
      expect(message.length).toBeLessThanOrEqual(4096);
      expect([volumeReportIn(message), parseLastWords(message)]).toEqual([report, { old }]);
    });
    await fc.assert(isRead, { seed: 1 });
  });

  test('that is cut off is no report', async () => {
    const isRefused = fc.property(reports, fc.nat(), (report, at) => {
      const line = describeVolume(report);
      expect(volumeReportIn(line.slice(0, at % line.length))).toBeUndefined();
    });
    await fc.assert(isRefused, { seed: 2 });
  });

  test.each([
    undefined,
    formatLastWords({ old }),
    'VOLUME: {"freeBytes":-1,"presentBytes":0,"aside":[]}',
    'VOLUME: {"freeBytes":1,"presentBytes":0,"aside":[{"lineage":1}]}',
    'VOLUME: {"freeBytes":1,"presentBytes":0,"aside":[],"begunWith":{"lineage":2}}',
  ])('is not in %s', (message) => {
    expect(volumeReportIn(message)).toBeUndefined();
  });
});

describe('what a member says when it ends', () => {
  const file = '/var/lib/raftsman/etcd/member/wal/0000000000000000-0000000000000000.wal';
  const all: readonly LastWords[] = [
    { logEnd: { lineage: 3, term: 14, index: 901_877 } },
    { damage: { file, at: 4096, why: 'its checksum is wrong' } },
    { damage: { file: '/data/snap/db', why: 'page 7 is cut off: it has 3 bytes' } },
    { old: { lineage: 2, revision: 812_540 } },
  ];

  test.each(all)('%j is read as it was said, by either engine, at the end of a log', (said) => {
    const words = formatLastWords(said);
    for (const log of [words, `{"level":"info"}\n${words}\n`, `disk prepared\nraftsman node: ${words}\n`])
      expect(parseLastWords(log)).toEqual(said);
  });

  test('the sentences are a format, which members and operators of other versions write and read', () => {
    expect(all.map(formatLastWords)).toEqual([
      'LOG_ENDS: the last entry of lineage 3 has term 14 and index 901877',
      `LOG_DAMAGED: ${file} is damaged at byte 4096: its checksum is wrong`,
      'LOG_DAMAGED: /data/snap/db is damaged: page 7 is cut off: it has 3 bytes',
      'The data of lineage 2 end at revision 812540 and stay on the disk',
    ]);
  });

  test('data of an older lineage are named after the reason why the member ended', () => {
    const old = { lineage: 1, revision: 7 };
    expect(parseLastWords(`ETCD_DATA_LOST: it does not start empty. ${formatLastWords({ old })}\n`)).toEqual({ old });
  });

  test.each([
    undefined,
    '',
    'killed',
    `the others say "${formatLastWords(all[0]!)}"`,
    `${formatLastWords(all[0]!)}\nand more`,
  ])('%j is nothing of that', (log) => {
    expect(parseLastWords(log)).toBeUndefined();
  });
});

describe('the revision after other data replace those of a cluster', () => {
  test.each([
    // The usual distance for a new cluster, as long as clients have seen no more than the old one can have written
    // meanwhile.
    [1_000, 1_000, 1_000_001_000],
    [1_000, 500_001_000, 1_000_001_000],
    [1_000, 500_001_001, 2_000_001_000],
    // A restore that is undone, and a second restore from the same archive.
    [1_000, 1_000_001_500, 2_000_001_000],
    [1_000, 2_000_001_500, 3_000_001_000],
    // The data are newer than all that clients have seen.
    [5_000_000_000, 7, 6_000_000_000],
  ])('with data at revision %i, and clients that have seen %i, is %i', (revision, seen, raised) => {
    expect(raisedAbove(revision, seen)).toBe(raised);
  });
});

test.each([
  ['as far as the operator knows', 1_000_000_521, 521, 1_000_000_521],
  ['further', 1_000_000_521, 523, 1_000_000_523],
  ['less far', 1_000_000_521, 520, 1_000_000_521],
  ['further, in data that were recovered before', 3_000_000_521, 1_000_000_523, 3_000_000_523],
])('the revision of a survivor whose log leads %s', (_, raised, own, begins) => {
  expect(survivorRevision(raised, own)).toBe(begins);
});

describe('the verdict of a member on the alarm', () => {
  test.each([
    ['its member ended before the cluster was shut', notShutWords, { kind: 'notShut' }],
    [
      'a client has ended the alarm of lineage 12, and may have written',
      formatDisarmed(12),
      { kind: 'disarmed', keptLineage: 12 },
    ],
  ])('keeps the words that other versions read: %s', (words, written, verdict) => {
    expect(written).toBe(words);
    expect(parseAlarmVerdict(`it cannot be used (${words})`)).toEqual(verdict);
  });

  test.each([undefined, 'no space left on device'])('is absent from %s', (message) => {
    expect(parseAlarmVerdict(message)).toBeUndefined();
  });
});

describe('the index at which a restored etcd begins', () => {
  const [now, revision] = [Date.UTC(2030, 0), 2_000_000_007];
  const earlier = indexAt(now - 60_000);

  test.each([
    ['a log that began at its beginning', 5000, revision],
    ['a log that a restore in place began', 1_000_500_000, revision],
    ['a log with far more entries than revisions', 3_000_000_000, indexAt(now)],
    ['the log of a cluster that was restored from an archive', earlier + 5000, indexAt(now)],
    ['a log that is lost', undefined, indexAt(now)],
    ['a log that began while a clock was ahead', indexAt(now + 60_000), indexAt(now + 61_000)],
  ])('after %s', (_, seen, index) => {
    expect(raisedIndex(revision, seen, now)).toBe(index);
  });

  test('stays an exact number', () => {
    expect(indexAt(Date.UTC(2250, 0))).toBeLessThan(1e15);
  });
});

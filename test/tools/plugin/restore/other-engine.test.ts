import { expect, test } from '@jest/globals';
import { withoutGuarded } from '../../../../src/tools/plugin/restore/author-rights.ts';
import { changeEngine } from '../../../../src/tools/plugin/restore/other-engine.ts';
import { clusterOf } from '../../../operator/resources/objects.ts';

const specOf = (engine: object, more = {}) => clusterOf('c', { engine, ...more }).spec;
const timing = { heartbeatMilliseconds: 100, electionMilliseconds: 1000 };
const tuned = { heartbeatMilliseconds: 200, electionMilliseconds: 3000, users: { enabled: true } };
const safe = 'TLS_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';

test.each<[string, object, object, string[]]>([
  ['the quota', { quotaBytes: 2 ** 33 }, { quotaBytes: 2 ** 33 }, []],
  ['users and times', { etcd: tuned }, { embedded: tuned }, []],
  ['no setting that had no effect', { embedded: tuned }, {}, []],
  ['no version or image', { version: '3.6.8', image: 'etcd:1' }, {}, ['engine.version', 'engine.image']],
  [
    'the flags that both have',
    { flags: { 'max-txn-ops': '512', 'auto-compaction-mode': 'periodic', 'auto-compaction-retention': '1h' } },
    { flags: { 'max-txn-ops': '512' } },
    ['engine.flags.auto-compaction-mode', 'engine.flags.auto-compaction-retention'],
  ],
  [
    'the values that both accept',
    { flags: { 'max-request-bytes': '10485760', 'cipher-suites': safe } },
    { flags: { 'max-request-bytes': '10485760', 'cipher-suites': safe } },
    [],
  ],
  [
    'no value with which a member would not start',
    { flags: { 'max-request-bytes': '10485761', 'cipher-suites': `${safe},TLS_RSA_WITH_3DES_EDE_CBC_SHA` } },
    {},
    ['engine.flags.max-request-bytes', 'engine.flags.cipher-suites'],
  ],
])('an embedded copy of etcd keeps %s', (_, first, second, leftOut) => {
  expect(changeEngine(specOf({ type: 'Etcd', ...first }).engine, 'Embedded')).toEqual({
    engine: { type: 'Embedded', embedded: timing, ...second },
    leftOut,
  });
});

test('a copy with etcd names what only embedded members have, and one with the same engine lacks nothing', () => {
  const flags = { 'lease-reads': 'true', 'log-format': 'text', 'log-level': 'debug' };
  const { engine } = specOf({ flags, embedded: { ...tuned, compareMembers: false } });
  expect(changeEngine(engine, 'Etcd')).toEqual({
    engine: { type: 'Etcd', flags: { 'log-level': 'debug' }, etcd: tuned },
    leftOut: ['engine.flags.lease-reads', 'engine.flags.log-format', 'engine.embedded.compareMembers'],
  });
  for (const type of [undefined, 'Embedded'] as const)
    expect(changeEngine(engine, type)).toEqual({ engine, leftOut: [] });
});

const flags = { 'max-txn-ops': '512' };
const usersOff = { embedded: { users: { enabled: false } } };
const labelled = { inheritedMetadata: { labels: { team: 'shop' } } };

test.each<[string[], boolean, object, object, object]>([
  [[], true, { embedded: tuned }, {}, { embedded: tuned }],
  [['inheritedMetadata'], false, { flags }, labelled, { flags }],
  [['engine.flags.max-txn-ops', 'engine.embedded.users'], true, { flags, ...usersOff }, {}, {}],
])('a narrow author goes without %j (another engine: %s)', (leftOut, isOtherEngine, engine, more, left) => {
  expect(withoutGuarded(specOf(engine, more), isOtherEngine)).toEqual({ spec: specOf(left), leftOut });
});

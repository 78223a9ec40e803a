import { describe, expect, test } from '@jest/globals';
import type { RaftClusterSpec } from '../../../src/api/cluster.ts';
import { engine as engineSchema } from '../../../src/api/engine.ts';
import { crash } from '../../../src/engines/etcd/etcd-crash.ts';
import { versionChange } from '../../../src/engines/etcd/releases.ts';
import { flagProblems } from '../../../src/engines/owned-flags.ts';
import type { MemberInput } from '../../../src/engines/profile.ts';
import { profileOf } from '../../../src/engines/register.ts';
import { flags } from '../../../src/member/flags/flag-table.ts';
import { clusterOf } from '../../operator/resources/objects.ts';

describe('versions of etcd', () => {
  test.each([
    ['3.6.18', '3.6.18', 'same'],
    ['3.6.18', 'v3.6.18', 'same'],
    ['3.6.8', '3.6.18', 'patch'],
    ['3.6.18', '3.6.8', 'patch'],
    ['3.5.37', '3.6.18', 'minor'],
    ['3.5.26', '3.6.8', 'minor'],
    ['3.6.11', '3.7.5', 'minor'],
    ['3.7.5', '3.8.0', 'minor'],
    ['3.7.5', '3.6.18', 'downgrade'],
    ['3.6.18', '3.5.37', 'downgrade'],
    ['3.8.0', '3.7.5', 'downgrade'],
    ['3.7.5', '3.5.37', 'goes back one minor version at a time: go to 3.6.18 before 3.5.37'],
    ['3.6.18', '3.4.44', 'etcd 3.4.44 is too old'],
    ['3.6.10', '3.7.5', 'takes over from 3.6.11 or later, and a member runs 3.6.10: update to 3.6.18 before 3.7.5'],
    ['3.5.37', '3.7.5', 'goes up one minor version at a time: update to 3.6.18 before 3.7.5'],
    ['3.6.18', '4.0.0', 'etcd 3.6 cannot become 4.0.0'],
    ['3.6.18', 'latest', '"latest" is not a version: write it as 3.6.18'],
    ['3.6.18', '3.6', '"3.6" is not a version'],
    ['3.6.18', '', '"" is not a version'],
    ['3.5.25', '3.5.25', 'too old to be updated later: use 3.5.26'],
    ['3.5.26', '3.5.26', 'same'],
    ['3.5.20', '3.5.26', 'patch'],
    ['3.5.25', '3.6.18', 'takes over from 3.5.26 or later, and a member runs 3.5.25: update to 3.5.37 before 3.6.18'],
    ['main', '3.6.18', 'the members say that they run "main"'],
  ])('from %j to %j: %s', (from, to, expected) => {
    const change = versionChange(from, to);
    expect(change.kind === 'refused' ? change.reason : change.kind).toContain(expected);
  });

  test.each([
    ['3.5.37', '3.6.3', 'a learner was promoted. Take 3.6.18 instead'],
    ['3.6.18', '3.6.0', 'a learner was promoted. Take 3.6.18 instead'],
    ['3.6.18', '3.7.0-rc.1', 'entries that etcd 3.5 wrote. Take 3.7.5 instead'],
    ['3.6.18', '3.7.3', 'entries that etcd 3.5 wrote. Take 3.7.5 instead'],
    ['3.8.0', '3.7.3', 'entries that etcd 3.5 wrote. Take 3.7.5 instead'],
  ])('from %s, no cluster updates to %s, which has a known fault', (from, to, expected) => {
    expect(versionChange(from, to)).toEqual({ kind: 'refused', reason: expect.stringContaining(expected) });
    // Members that already run this version may stay on it, and an update to it that is half done continues.
    expect(versionChange(to, to)).toEqual({ kind: 'same' });
    expect(versionChange(from, to, [from, to]).kind).not.toBe('refused');
  });

  test('a release with a known fault is valid in a spec, and causes a warning', () => {
    const { engine } = clusterOf('c', { engine: { type: 'Etcd' } }).spec;
    const etcd = profileOf('Etcd');
    for (const version of ['3.6.3', 'v3.7.1']) {
      expect(etcd.problems({ ...engine, version })).toEqual([]);
      expect(etcd.warnings({ ...engine, version })).toEqual([
        expect.stringContaining(`etcd ${version.replace('v', '')} has a fault`),
      ]);
    }
    for (const version of ['3.5.37', '3.6.18', '3.7.5', undefined])
      expect(etcd.warnings(version === undefined ? engine : { ...engine, version })).toEqual([]);
  });

  test.each([
    ['3.6.4', false, 'defragmented while the leader sends it a snapshot', '3.6.18'],
    // The message begins with this fault, so the one above is fixed.
    ['3.6.5', false, 'a fault: a power cut', '3.6.18'],
    ['3.6.8', false, 'a power cut soon after a defragmentation', '3.6.18'],
    ['3.6.8', true, 'get past their permissions', '3.6.18'],
    ['3.6.13', true, 'can watch all keys after it', '3.6.18'],
    ['3.5.32', true, 'can watch all keys after it', '3.5.37'],
    ['3.7.0', true, 'can watch all keys after it', '3.7.5'],
    ['3.5.36', true, 'can read all keys after it', '3.5.37'],
    ['3.6.17', true, 'can read all keys after it', '3.6.18'],
    ['3.7.4', true, 'can read all keys after it', '3.7.5'],
    ['3.6.17', false, 'a power cut', '3.6.18'],
    ['3.7.4', false, 'a power cut', '3.7.5'],
    ['3.6.18', true, undefined, ''],
    ['3.7.5', true, undefined, ''],
    ['3.5.37', true, undefined, ''],
    // Versions of clusters that Raftsman does not run.
    ['3.4.31', false, 'defragmented', '3.5.37'],
    ['3.8.0', true, undefined, ''],
  ])('etcd %s, with users %j: %s', (version, enabled, what, take) => {
    const etcd = profileOf('Etcd');
    const { engine } = clusterOf('c', { engine: { type: 'Etcd', version, etcd: { users: { enabled } } } }).spec;
    const expected =
      what === undefined ? undefined : expect.stringMatching(`etcd ${version} has .*${what}.* Update to ${take}$`);
    expect(etcd.faultIn(version, enabled)).toEqual(expected);
    expect(etcd.faultIn(version, false) ?? '').not.toContain('where users are on');
    expect(etcd.warnings(engine)).toEqual(expected === undefined ? [] : [expect.stringContaining(what!)]);
    // A cluster that already runs this version may stay on it, and update to it.
    if (version !== '3.7.0' && version !== '3.4.31') expect(versionChange(version, version).kind).toBe('same');
    if (version === '3.6.4') expect(versionChange('3.5.37', version).kind).toBe('minor');
  });

  test('a cluster with clients of the old protocol gets a warning before the update to 3.6, whose members would not start', () => {
    const { engine } = clusterOf('c', { engine: { type: 'Etcd', flags: { 'enable-v2': 'true' } } }).spec;
    const etcd = profileOf('Etcd');
    const old = { ...engine, version: '3.5.37' };
    expect(etcd.problems(old)).toEqual([]);
    expect(etcd.warnings(old)).toEqual([expect.stringContaining('etcdutl check v2store')]);
    expect(etcd.warnings({ ...old, flags: { 'enable-v2': 'false' } })).toEqual([]);
    expect(etcd.problems(engine)).toEqual([expect.stringContaining('enable-v2 ended with etcd 3.5')]);
  });

  test('while one member still runs the old minor version, the others may go back to it', () => {
    const running = ['3.5.37', '3.6.18'];
    expect(versionChange('3.6.18', '3.5.37', running)).toEqual({ kind: 'minor' });
    expect(versionChange('3.5.37', '3.5.37', running)).toEqual({ kind: 'same' });
    expect(versionChange('3.6.18', '3.7.5', running)).toMatchObject({ kind: 'refused' });
  });

  test('a downgrade names the format that the data need first', () => {
    expect(versionChange('3.7.5', 'v3.6.18')).toEqual({ kind: 'downgrade', to: '3.6' });
  });
});

describe('a version for members of type Embedded', () => {
  const { engine } = clusterOf('c', {}).spec;
  const { problems, warnings } = profileOf('Embedded');

  test('has no effect, stops nothing, and causes a warning', () => {
    expect(problems({ ...engine, version: '3.6.8' })).toEqual([]);
    expect(warnings({ ...engine, version: '3.6.8' })).toEqual([
      expect.stringMatching(/3\.6\.8 has no effect.*operator/),
    ]);
    expect(warnings({ ...engine, version: '3.6.8', image: 'i' })).toEqual([
      expect.stringContaining('change the image'),
    ]);
    expect(warnings(engine)).toEqual([]);
  });
});

describe('flags for members of type Embedded', () => {
  const { engine } = clusterOf('c', {}).spec;
  const { problems } = profileOf('Embedded');
  const { description } = engineSchema.properties.flags as { description?: string };

  test('are those that kubectl explain lists and members accept', () => {
    const taken = Object.keys(flags).filter((name) => problems({ ...engine, flags: { [name]: 'x' } }).length === 0);
    expect(taken).toEqual(expect.arrayContaining(['max-request-bytes', 'peer-cert-allowed-cn', 'log-level']));
    expect(description).toContain(
      `Embedded accepts ${taken
        .sort()
        .join(', ')
        .replace(/, ([^,]*)$/, ' and $1')}.`,
    );
  });

  test('are passed to members, and replace the operator’s own values', () => {
    const given = { 'peer-cert-allowed-cn': 'member', 'max-request-bytes': '3000000' };
    const { spec } = clusterOf('c', { engine: { flags: given } });
    const args = argsOf(spec, { tls: { server: '/s', peer: '/p', peerHost: 'c-0.c-peers.default.svc' } });
    expect(args).toEqual(expect.arrayContaining(['--peer-cert-allowed-cn=member', '--max-request-bytes=3000000']));
    expect(args.filter((arg) => arg.includes('allowed-hostname'))).toEqual([]);
  });

  test.each([
    ['--log-level', '"--log-level" is not the name of a flag: write it without dashes before it'],
    ['log-levl', 'log-levl is no flag that members of type Embedded take: did you mean log-level?'],
    ['auto-compaction-mode', 'is no flag that members of type Embedded take: they take cipher-suites, lease-reads'],
    ['heartbeat-interval', 'is set by the operator: use spec.engine.embedded.heartbeatMilliseconds'],
    ['force-new-cluster', 'force-new-cluster is refused: it would make each member a cluster of its own'],
  ])('%s: %s', (name, expected) => {
    const found = problems({ ...engine, flags: { [name]: 'x' } });
    expect(found).toEqual([expect.stringContaining(`spec.engine.flags: ${expected.startsWith('is ') ? name : ''}`)]);
    expect(found).toEqual([expect.stringContaining(expected)]);
  });
});

/** The flags with which a member of this spec starts. */
function argsOf(spec: RaftClusterSpec, more: Partial<MemberInput> = {}): readonly string[] {
  const { container } = profileOf(spec.engine.type).member({
    spec,
    settings: { image: 'i', imagePullPolicy: 'Never' },
    host: 'h',
    token: 't',
    config: 'c',
    disk: 'd',
    containerSecurityContext: {},
    ...more,
  });
  return container.args;
}

describe('flags of etcd', () => {
  test.each([
    ['max-request-bytes', undefined],
    ['feature-gates', undefined],
    ['auto-compaction-retention', undefined],
    ['listen-peer-urls', 'listen-peer-urls is set by the operator: leave it out'],
    ['quota-backend-bytes', 'use spec.engine.quotaBytes'],
    ['peer-cert-file', 'use spec.tls'],
    ['initial-cluster-state', 'leave it out'],
    ['force-new-cluster', 'force-new-cluster is refused'],
    ['unsafe-no-fsync', 'lost with the power'],
    ['discovery-srv', 'is refused'],
    ['constructor', undefined],
    ['--name', '"--name" is not the name of a flag'],
    ['name=x --data-dir', 'is not the name of a flag'],
    ['', 'is not the name of a flag'],
  ])('%j: %s', (name, expected) => {
    const problems = flagProblems([name], 'Etcd');
    if (expected === undefined) expect(problems).toEqual([]);
    else expect(problems).toEqual([expect.stringContaining(expected)]);
  });

  test('are refused one by one if the operator sets them itself', () => {
    for (const type of ['Etcd', 'Embedded'] as const) {
      const profile = profileOf(type);
      const { spec } = clusterOf('c', { engine: { type, quotaBytes: 20_000_000 } });
      const set = argsOf(spec, { tls: { server: '/s', peer: '/p' } }).flatMap(
        (arg) => /^--([a-z-]+)=/.exec(arg)?.[1] ?? [],
      );
      expect(set.length).toBeGreaterThan(15);
      // `feature-gates` is the exception: the spec's value is joined to the operator's.
      for (const name of set.filter((each) => each !== 'feature-gates')) {
        const problems = profile.problems({ ...spec.engine, flags: { [name]: 'x' } });
        expect(problems).toEqual([expect.stringContaining(`spec.engine.flags: ${name} `)]);
      }
    }
  });

  test.each([
    ['3.6.8', {}, ['--feature-gates=CompactHashCheck=true']],
    [
      '3.6.8',
      { 'feature-gates': 'LeaseCheckpoint=true' },
      ['--feature-gates=CompactHashCheck=true,LeaseCheckpoint=true'],
    ],
    [
      '3.6.8',
      { 'experimental-compact-hash-check-enabled': 'false' },
      ['--experimental-compact-hash-check-enabled=false'],
    ],
    ['3.5.35', {}, ['--experimental-compact-hash-check-enabled=true']],
    [
      '3.5.35',
      { 'experimental-compact-hash-check-enabled': 'false' },
      ['--experimental-compact-hash-check-enabled=false'],
    ],
  ])(
    'etcd %s with the flags %j compares its members’ data, unless a flag says otherwise',
    (version, flags, expected) => {
      const { spec } = clusterOf('c', { engine: { type: 'Etcd', version, flags } });
      expect(argsOf(spec).filter((arg) => /gates|compact-hash/.test(arg))).toEqual(expected);
    },
  );

  test('a valid spec has no problem, and an invalid version is named', () => {
    const { engine } = clusterOf('c', { engine: { type: 'Etcd' } }).spec;
    const profile = profileOf('Etcd');
    expect(profile.problems(engine)).toEqual([]);
    expect(profile.problems({ ...engine, version: 'newest' })).toEqual([
      'spec.engine.version: "newest" is not a version: write it as 3.6.18',
    ]);
  });
});

describe('the image of etcd', () => {
  const { engine } = clusterOf('c', { engine: { type: 'Etcd' } }).spec;
  const settings = { image: 'raftsman', imagePullPolicy: 'Never' } as const;
  const { image } = profileOf('Etcd');

  test('is that of the version, from the repository in the operator’s settings, unless the spec names an image', () => {
    expect(image(engine, settings)).toBe('quay.io/coreos/etcd:v3.6.18');
    expect(image({ ...engine, version: 'v3.5.35' }, { ...settings, repositories: { Etcd: 'here:5000/etcd' } })).toBe(
      'here:5000/etcd:v3.5.35',
    );
    expect(image({ ...engine, image: 'mine@sha256:0', version: '3.5.35' }, settings)).toBe('mine@sha256:0');
  });

  test.each([
    [{ version: '3.5.35' }, '--experimental-snapshot-catchup-entries=10240'],
    [{ image: 'here:5000/etcd:v3.5.35' }, '--experimental-snapshot-catchup-entries=10240'],
    [{ image: 'here:5000/etcd:3.5.21-2025.01.15' }, '--experimental-snapshot-catchup-entries=10240'],
    [{ version: '3.5.35-01' }, '--experimental-snapshot-catchup-entries=10240'],
    [{ image: 'here:5000/etcd' }, '--snapshot-catchup-entries=10240'],
    [{ version: '3.6.0', image: 'etcd:v3.5.35' }, '--snapshot-catchup-entries=10240'],
  ])('%j is given %s', (more, expected) => {
    const { spec } = clusterOf('c', { engine: { type: 'Etcd', ...more } });
    const input = { settings, host: 'h', token: 't', config: 'c', disk: 'd', containerSecurityContext: {} };
    expect(profileOf('Etcd').member({ spec, ...input }).container.args).toContain(expected);
  });
});

describe('the last log line of etcd', () => {
  const zap = (level: string, msg: string, error?: string) =>
    JSON.stringify({
      level,
      ts: '2026-11-22T09:00:00Z',
      caller: 'a.go:1',
      msg,
      ...(error === undefined ? {} : { error }),
    });

  test.each([
    [undefined, '', undefined],
    ['', '', undefined],
    [`${zap('info', 'closed')}\n`, 'closed', undefined],
    [
      `${zap('fatal', 'discovery failed', 'listen tcp: address already in use')}\n${zap('info', 'closing')}`,
      'discovery failed: listen tcp: address already in use',
      undefined,
    ],
    [
      `"cut off"}\n${zap('panic', 'failed to recover v3 backend from snapshot', 'invalid database')}\npanic: failed\n\ngoroutine 1 [running]:\nmain.main()`,
      'failed to recover v3 backend from snapshot: invalid database',
      'corrupt',
    ],
    [
      `${zap('fatal', 'failed to read WAL, cannot be repaired', 'wal: crc mismatch')}`,
      'failed to read WAL, cannot be repaired: wal: crc mismatch',
      'corrupt',
    ],
    [
      `${zap('fatal', 'failed to open WAL', 'input/output error')}`,
      'failed to open WAL: input/output error',
      undefined,
    ],
    [
      `${zap('fatal', 'failed to open WAL', 'no space left on device')}`,
      'failed to open WAL: no space left on device',
      undefined,
    ],
    [
      `panic: freepages: failed to get all reachable pages\n\ngoroutine 9:\n`,
      'panic: freepages: failed to get all reachable pages',
      'corrupt',
    ],
    // The log of a killed process gives no reason. The messages that etcd prints at each start are no sign of damage.
    [
      `${zap('info', 'Opening db file (/db) with mode -rw------- and with options: {NoFreelistSync: true}')}\n${zap('warn', 'snap: slow')}`,
      'snap: slow',
      undefined,
    ],
    [
      `${zap('fatal', 'failed to open WAL', 'fileutil: file already locked')}`,
      'failed to open WAL: fileutil: file already locked',
      undefined,
    ],
    ['fatal error: runtime: out of memory\n\ngoroutine 1:', 'fatal error: runtime: out of memory', undefined],
    [
      `${zap('warn', 'the member has been permanently removed from the cluster')}\n${zap('info', 'stopped')}`,
      'the member has been permanently removed from the cluster',
      'removed',
    ],
    [
      zap('fatal', 'discovery failed', 'member a437554da4f2a14c has already been bootstrapped'),
      'discovery failed: member a437554da4f2a14c has already been bootstrapped',
      'lost',
    ],
    // etcd catches a panic while it applies an entry, and reports it under another name.
    [
      `${JSON.stringify({ level: 'panic', msg: 'execute job failed', job: 'server_applyAll', panic: 'detected disallowed v2 WAL' })}\npanic: detected disallowed v2 WAL [recovered]\n\tpanic: execute job failed\n\ngoroutine 144 [running]:`,
      'execute job failed: detected disallowed v2 WAL',
      undefined,
    ],
    [
      'flag provided but not defined: -feature-gates\nUsage:\n\n  etcd [flags]\n    Start an etcd server.\n\n  etcd grpc-proxy\n    Run the stateless etcd v3 gRPC L7 reverse proxy.\n\n',
      'flag provided but not defined: -feature-gates',
      undefined,
    ],
    [
      '{"level":"info"}\nETCD_DATA_LOST: the disk of c-1 holds no data',
      'ETCD_DATA_LOST: the disk of c-1 holds no data',
      'lost',
    ],
    [
      '{"level":"info"}\nETCD_DATA_DAMAGED: the data of c-1 cannot be used: the log has no first record',
      'ETCD_DATA_DAMAGED: the data of c-1 cannot be used: the log has no first record',
      'corrupt',
    ],
    ['panic: cannot use none as id', 'panic: cannot use none as id', 'corrupt'],
    [
      zap('fatal', 'failed to unmarshal mvccpb.KeyValue', 'unexpected EOF'),
      'failed to unmarshal mvccpb.KeyValue: unexpected EOF',
      'corrupt',
    ],
  ])('%j', (message, text, verdict) => {
    expect(crash(message)).toEqual({ text, ...(verdict === undefined ? {} : { verdict }) });
  });

  test.each([
    [
      'panic: runtime error: invalid memory address or nil pointer dereference\n[signal SIGSEGV]',
      /^panic: runtime error: inv/,
    ],
    [
      '…e.go:75\nmain.main()\n\tgo.etcd.io/etcd/server/v3@v3.6.18/main.go:32 +0xf',
      /kubectl logs --previous shows the reason/,
    ],
  ])('does not accuse the data if Go’s runtime wrote it: %j', (message, text) => {
    expect(crash(message)).toEqual({ text: expect.stringMatching(text), unexplained: true });
  });

  test('is shortened if it is too long', () => {
    expect(crash(zap('fatal', 'x'.repeat(10_000))).text).toHaveLength(500);
  });
});

/** Manifests, scripts and files for etcd: the setting that each flag leads to, and what the log says about it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import { parseConfigFile } from '../../../src/member/flags/config-file.ts';
import { asks, currentName, foreignFlags } from '../../../src/member/flags/etcd-flags.ts';
import { flags, isFlag } from '../../../src/member/flags/flag-table.ts';
import { type NodeOptions, parseFlags } from '../../../src/member/flags/node-options.ts';
import { etcdFlags } from './etcd-flag-names.ts';

interface Parsed {
  readonly options: NodeOptions;
  readonly remarks: readonly string[];
}

function parsed(argv: readonly string[], environment: NodeJS.ProcessEnv = {}, file?: string): Parsed {
  const values = file === undefined ? undefined : parseConfigFile(Buffer.from(file), 'etcd.yml').values;
  const result = parseFlags(argv, environment, values);
  if (result.help) throw new Error('help');
  return result;
}

const everyName = [...new Set(Object.values(etcdFlags).flat())].sort();

describe('every flag of etcd', () => {
  test('either works, or is accepted and ignored, or is refused: none is unknown, and none is in two lists', () => {
    expect(everyName.length).toBeGreaterThan(150);
    const answers = everyName.map((name) => [isFlag(currentName(name)), foreignFlags.has(currentName(name))]);
    expect(everyName.filter((_, i) => answers[i]![0] === answers[i]![1])).toEqual([]);
  });

  test.each([...foreignFlags])('--%s is answered with the reason', (name, foreign) => {
    const give = () => parsed([`--${name}=what-nobody-has`]);
    if (foreign.answer === 'refused')
      expect(give).toThrow(`--${name}: cannot be "what-nobody-has" here: ${foreign.why}`);
    else expect(give().remarks).toEqual([`--${name} has no effect: ${foreign.why}`]);
    for (const value of foreign.silent ?? [])
      expect([asks(foreign, value), parsed([`--${name}=${value}`]).remarks]).toEqual([false, []]);
  });

  test('that is refused is documented on the page about members without the operator', () => {
    const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/standalone.md'), 'utf8');
    const refused = [...foreignFlags].filter(([, { answer }]) => answer === 'refused').map(([name]) => name);
    expect(refused.filter((name) => !page.includes(`--${name}\``))).toEqual([]);
  });

  test('that was experimental goes by both names', () => {
    const ways = ['--experimental-watch-progress-notify-interval=5s', '--watch-progress-notify-interval=5s'];
    expect(ways.map((flag) => parsed([flag]).options.watchProgressMs)).toEqual([5000, 5000]);
    expect(parsed(['--experimental-enable-lease-checkpoint']).options.leaseCheckpoints).toBe(true);
    expect(parsed(['--feature-gates=LeaseCheckpoint=true,InitialCorruptCheck=true']).options.leaseCheckpoints).toBe(
      true,
    );
    expect(() => parsed(['--feature-gates=LeaseCheckpoints=true'])).toThrow('did you mean LeaseCheckpoint?');
  });
});

describe('values', () => {
  test('have etcd’s defaults', () => {
    expect(parsed([]).options).toMatchObject({
      autoCompaction: undefined,
      limits: { operations: 128, requestBytes: 1_572_864, streams: 4_294_967_295 },
      keepalive: { minTimeMs: 5000, intervalMs: 7_200_000, timeoutMs: 20_000 },
      jsonGateway: true,
      watchProgressMs: 600_000,
      leaseCheckpoints: false,
      authToken: { kind: 'simple' },
      authTokenTtl: 300,
      bcryptCost: 10,
      metrics: 'basic',
      warningApplyMs: 100,
      forceNewCluster: false,
      logOutputs: ['stderr'],
    });
  });

  test.each([
    [['--auto-compaction-retention=1'], { mode: 'periodic', periodMs: 3_600_000 }],
    [['--auto-compaction-retention=30m'], { mode: 'periodic', periodMs: 1_800_000 }],
    [['--auto-compaction-retention=0'], undefined],
    [['--auto-compaction-retention=', '--auto-compaction-mode=revision'], undefined],
    [
      ['--auto-compaction-mode', 'revision', '--auto-compaction-retention', '1000'],
      { mode: 'revision', revisions: 1000 },
    ],
  ])('%j keeps %j', (argv, kept) => {
    expect(parsed(argv).options.autoCompaction).toEqual(kept);
  });

  test.each([
    [['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'], /--auto-compaction-retention: "5m" is not/],
    [['--auto-compaction-retention=-1h'], /--auto-compaction-retention: "-1h" is not a duration/],
    [['--auto-compaction-mode=both'], /--auto-compaction-mode: "both" must be periodic or revision/],
    [['--max-request-bytes=33554432'], /--max-request-bytes: 33554432 is more than 10485760/],
    [['--bcrypt-cost=3'], /--bcrypt-cost: "3" is not a whole number from 4 to 31/],
    [['--logger=capnslog'], /--logger: "capnslog" must be zap/],
    [['--log-outputs=,'], /--log-outputs: no target given/],
    [['--listen-client-url=http://h:1'], /unknown flag --listen-client-url \(did you mean --listen-client-urls\?\)/],
    [['--tls-min-version=TLS1.1', '--listen-peer-urls=https://h:1'], /--tls-min-version: "TLS1.1" must be/],
    [['--peer-auto-tls'], /--listen-peer-urls: http:.* does not use TLS, but --peer-auto-tls is given/],
    [
      ['--peer-auto-tls', '--listen-peer-urls=https://h:1', '--peer-trusted-ca-file=ca'],
      /--peer-trusted-ca-file: cannot be combined with/,
    ],
    [['--cipher-suites=TLS_RSA_WITH_RC4_128_SHA'], /--cipher-suites: TLS_RSA_WITH_RC4_128_SHA is unknown here/],
  ])('%j is refused', (argv, message) => {
    expect(() => parsed(argv)).toThrow(message);
  });

  test('of logs are etcd’s', () => {
    const logs = [
      '--logger=zap',
      '--log-outputs=systemd/journal,stdout,/var/log/etcd.log,default',
      '--log-format=console',
    ];
    expect(parsed([...logs, '--log-level=panic']).options).toMatchObject({
      logLevel: 'error',
      logFormat: 'text',
      logOutputs: ['stderr', 'stdout', '/var/log/etcd.log'],
    });
  });

  test('of ciphers are Go’s names, and do not change TLS 1.3', () => {
    const argv = [
      '--listen-client-urls=https://h:1',
      '--advertise-client-urls=https://h:1',
      '--cert-file=c',
      '--key-file=k',
    ];
    const suites =
      'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_AES_128_GCM_SHA256';
    expect(parsed([...argv, `--cipher-suites=${suites}`]).options.clientTls).toMatchObject({
      ciphers:
        'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305',
    });
  });
});

describe('variables', () => {
  test('of etcd count where there is no flag and no RAFTSMAN_ variable', () => {
    const environment = {
      ETCD_NAME: 'etcd',
      ETCD_DATA_DIR: '"/etcd" ',
      ETCD_HEARTBEAT_INTERVAL: '90',
      RAFTSMAN_DATA_DIR: '/ours',
      RAFTSMAN_NAME: 'ours',
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: '5s',
      ETCD_WAL_DIR: '',
    };
    const { options, remarks } = parsed(['--name=flag'], environment);
    expect(options).toMatchObject({ name: 'flag', dataDir: '/ours', heartbeatMs: 90, watchProgressMs: 5000 });
    expect(remarks).toEqual(['ETCD_NAME has no effect: --name is given']);
  });

  test('that belong to no flag are reported once, except those that Kubernetes sets for a Service', () => {
    const environment = {
      ETCD_ON_K8S: 'yes',
      ETCD_CLUSTER_DOMAIN: 'd',
      ETCD_SERVICE_HOST: '10.0.0.1',
      ETCD_PORT: 'tcp://10.0.0.1:2379',
      ETCD_PORT_2379_TCP_PROTO: 'tcp',
    };
    expect(parsed([], environment).remarks).toEqual(['not flags of etcd: ETCD_CLUSTER_DOMAIN, ETCD_ON_K8S']);
  });
});

/** The keys of etcd's own sample file, with typical values. */
const sample = `
# This is the configuration file for the etcd server.
name: 'm1'
data-dir: /var/lib/etcd
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: https://10.0.0.1:2380
listen-client-urls: https://10.0.0.1:2379,https://127.0.0.1:2379
max-snapshots: 5
cors:
initial-advertise-peer-urls: https://10.0.0.1:2380
advertise-client-urls: https://10.0.0.1:2379
discovery:
discovery-fallback: 'exit'
initial-cluster: m1=https://10.0.0.1:2380
initial-cluster-token: 0123
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-pprof: true
proxy: 'off'
client-transport-security:
  cert-file: c.crt
  key-file: c.key
  client-cert-auth: true
  trusted-ca-file: ca.crt
  auto-tls: true
peer-transport-security:
  cert-file: p.crt
  key-file: p.key
  client-cert-auth: true
  trusted-ca-file: pca.crt
  allowed-cn: [a, b]
  allowed-hostname:
self-signed-cert-validity: 1
log-level: debug
logger: zap
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
grpc-keepalive-interval: 5000000000
grpc-keepalive-timeout: 7s
cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]
tls-min-version: 'TLS1.2'
`;

describe('a configuration file', () => {
  test('has etcd’s keys, and with one all flags and variables of etcd are ignored', () => {
    const { options, remarks } = parsed(
      ['--name=flag', '--config-file=f'],
      { ETCD_NAME: 'e', RAFTSMAN_LOG_LEVEL: 'warn' },
      sample,
    );
    expect(options).toMatchObject({
      name: 'm1',
      dataDir: '/var/lib/etcd',
      listenClientUrls: ['https://10.0.0.1:2379', 'https://127.0.0.1:2379'],
      initialClusterToken: '0123',
      logLevel: 'warn',
      clientTls: { certFile: 'c.crt', clientCertAuth: true, selfSigned: undefined },
      peerTls: { certFile: 'p.crt', trustedCaFile: 'pca.crt', allowedCommonNames: ['a', 'b'] },
      autoCompaction: { mode: 'periodic', periodMs: 3_600_000 },
      keepalive: { intervalMs: 5000, timeoutMs: 7000 },
    });
    expect(remarks).toEqual([
      'ignored, because there is a configuration file: --name',
      expect.stringMatching(/^--max-snapshots has no effect/),
      expect.stringMatching(/^--strict-reconfig-check has no effect/),
      expect.stringMatching(/^--enable-pprof has no effect/),
    ]);
  });

  test.each([
    ['a: [', /etcd.yml is not YAML/],
    ['name: a\n---\nname: b', /has several documents/],
    ['```\nname: a\n```', /line 1 is a code fence/],
    ['- a', /must have the form "key: value"/],
    ['client-transport-security: yes', /client-transport-security must have keys of its own/],
    ['wal-dir: /fast', /--wal-dir: cannot be "\/fast" here/],
    ['discovery-config: {endpoints: ["http://d:1"], token: t}', /--discovery-(endpoints|token): cannot be/],
    ['heartbeat-interval: fast', /--heartbeat-interval: "fast" is not a whole number/],
  ])('%j is refused', (text, message) => {
    expect(() => parsed([], {}, text)).toThrow(message);
  });

  test('has aliases, switches and numbers as etcd reads them, and names as written', () => {
    const file = `name: no
initial-cluster-token: 1e3
data-dir: 2027-01-09
listen-client-urls: &urls http://10.0.0.1:2379
advertise-client-urls: *urls
Heartbeat-Interval: 0100
election-timeout: 1
election-timeout: 2_000
grpc-keepalive-interval: 5e9
enable-v2: no
proxy: off
lease-reads: yes
---
`;
    expect(parsed([], {}, file).options).toEqual(
      parsed([
        ...['--name=no', '--initial-cluster-token=1e3', '--data-dir=2027-01-09', '--lease-reads'],
        ...['--listen-client-urls=http://10.0.0.1:2379', '--advertise-client-urls=http://10.0.0.1:2379'],
        ...['--heartbeat-interval=64', '--election-timeout=2000', '--grpc-keepalive-interval=5s'],
      ]).options,
    );
  });

  test('that is empty changes nothing, and an unknown key is reported with the most similar known one', () => {
    expect(parsed([], {}, '# nothing').options.name).toBe('default');
    expect(parseConfigFile(Buffer.alloc(0), 'f').remarks).toEqual(['f is empty, so all defaults apply']);
    const { remarks } = parseConfigFile(Buffer.from('datadir: /d\nclient-transport-security: {cert: c}\n'), 'f');
    expect(remarks).toEqual([
      expect.stringMatching(/^f has keys .*: datadir \(data-dir\?\), client-transport-security.cert/),
    ]);
  });

  test('has the same effect as the same flags', async () => {
    const names = Object.keys(flags).filter((name) =>
      ['N', 'MS', 'NAME', 'DIR', 'TOKEN', 'BYTES'].includes(flags[name as keyof typeof flags].value),
    );
    const one = fc.constantFrom(...names).chain((name) => {
      const { value } = flags[name as keyof typeof flags];
      const text = ['N', 'MS', 'BYTES'].includes(value)
        ? fc.integer({ min: 1, max: 900 })
        : fc.stringMatching(/^[a-z0-9][a-z0-9.]{0,9}$/);
      return text.map((its) => [name, its] as const);
    });
    await fc.assert(
      fc.property(fc.uniqueArray(one, { selector: ([name]) => name }), (pairs) => {
        const attempt = (read: () => Parsed) => {
          try {
            return read().options;
          } catch (error) {
            return (error as Error).message;
          }
        };
        const byFlags = attempt(() => parsed(pairs.map(([name, value]) => `--${name}=${value}`)));
        const byFile = attempt(() => parsed([], {}, stringify(Object.fromEntries(pairs))));
        expect(byFile).toEqual(byFlags);
      }),
      { seed: 19, numRuns: 200 },
    );
  });
});

import { describe, expect, test } from '@jest/globals';
import { OperatorUsageError, parseOperatorFlags } from '../../../src/operator/start/operator-flags.ts';

const env = { RAFTSMAN_IMAGE: 'raftsman:dev' };

describe('the operator’s command line', () => {
  test('has defaults for a pod', () => {
    expect(parseOperatorFlags([], env)).toEqual({
      elect: true,
      httpAddress: ':8080',
      page: {},
      logFormat: 'json',
      logLevel: 'info',
      workers: 4,
      clustersAtOnce: 3,
      settings: { image: 'raftsman:dev', imagePullPolicy: 'IfNotPresent' },
    });
  });

  test('serves the page unless told not to, and does not repeat an address that may have a password', () => {
    expect(parseOperatorFlags(['--page=off'], env)).toMatchObject({ page: undefined });
    const prometheus = 'http://prometheus:9090';
    expect(parseOperatorFlags([`--prometheus= ${prometheus} `], env)).toMatchObject({ page: { prometheus } });
    expect(() => parseOperatorFlags(['--prometheus=me:secret@prometheus'], env)).toThrow(/^--prometheus is not a URL/);
  });

  test('takes flags with = and with a space', () => {
    const argv = [
      '--watch-namespace',
      'team',
      '--leader-elect=false',
      '--http-address=',
      '--log-format',
      'text',
      '--workers=8',
      '--clusters-at-once=0',
    ];
    expect(parseOperatorFlags(argv, { ...env, RAFTSMAN_IMAGE_PULL_POLICY: 'Never' })).toEqual({
      namespace: 'team',
      elect: false,
      logFormat: 'text',
      logLevel: 'info',
      workers: 8,
      clustersAtOnce: 0,
      settings: { image: 'raftsman:dev', imagePullPolicy: 'Never', hasRoles: true },
    });
    expect(parseOperatorFlags(['--leader-elect'], env)).toMatchObject({ elect: true });
    expect(parseOperatorFlags(['--leader-elect', 'false'], env)).toMatchObject({ elect: false });
  });

  test('accepts several namespaces, and the names that distinguish one installation from another', () => {
    const argv = ['--watch-namespace=team-a, team-b,team-a', '--name=second', '--lease=second-operator'];
    expect(parseOperatorFlags(argv, env)).toMatchObject({
      namespace: 'team-a,team-b',
      name: 'second',
      lease: 'second-operator',
    });
    expect(parseOperatorFlags(['--store-secrets=labelled'], env)).toMatchObject({ storeSecrets: 'Labelled' });
    expect(parseOperatorFlags(['--cluster-domain=K8s.example.'], env)).toMatchObject({
      settings: { clusterDomain: 'k8s.example' },
    });
  });

  test('accepts settings for every pod, and that Kubernetes chooses the ids of users', () => {
    const pods = { nodeSelector: { pool: 'raft' }, resources: { limits: { cpu: 2, memory: '1Gi' } } };
    const given = parseOperatorFlags(['--user-ids=assigned'], { ...env, RAFTSMAN_PODS: JSON.stringify(pods) });
    expect(given).toMatchObject({ settings: { pods, userIds: 'Assigned' } });
  });

  test.each([
    ['{', 'RAFTSMAN_PODS is not JSON'],
    ['[]', 'pods must be an object'],
    ['{"toleration":[]}', 'pods.toleration is not a field: use metadata, resources'],
    ['{"tolerations":[{"key":"a"},{"efect":"NoSchedule"}]}', 'pods.tolerations[1].efect is not a field: use key'],
    ['{"tolerations":{"key":"a"}}', 'pods.tolerations must be array'],
    ['{"resources":{"limits":{"memory":"10GB"}}}', 'pods.resources.limits.memory must be an amount such as 10Gi'],
    ['{"nodeSelector":{"ssd":true}}', 'pods.nodeSelector.ssd must be string'],
    ['{"securityContext":{"runAsUser":0}}', 'pods.securityContext.runAsUser must be >= 1'],
    ['{"volumes":[{"name":"a","hostPath":{"path":"/"}}]}', 'pods.volumes[0].hostPath is not a field'],
  ])('refuses pods that Kubernetes would refuse, by the name of the field: %s', (json, message) => {
    expect(() => parseOperatorFlags([], { ...env, RAFTSMAN_PODS: json })).toThrow(message);
  });

  test.each([
    [['--user-ids=root'], env, '--user-ids: "root" is not one of fixed, assigned'],
    [['--foo'], env, 'unknown flag --foo'],
    [['--log-levle=info'], env, 'unknown flag --log-levle: did you mean --log-level?'],
    [['foo'], env, "Unexpected argument 'foo'"],
    [['--workers=0'], env, '--workers: "0"'],
    [['--clusters-at-once=few'], env, '--clusters-at-once: "few"'],
    [['--clusters-at-once='], env, '--clusters-at-once: ""'],
    [['--leader-elect=maybe'], env, '--leader-elect: "maybe" is not one of true, false'],
    [['--log-format=xml'], env, '--log-format: "xml"'],
    [['--http-address=8080'], env, '--http-address: "8080" is not HOST:PORT'],
    [['--http-address=:80800'], env, '--http-address: ":80800" is not HOST:PORT'],
    [['--workers'], env, '--workers needs a value'],
    [['--watch-namespace=A_B'], env, '--watch-namespace: "A_B"'],
    [['--watch-namespace=a,B'], env, '--watch-namespace: "B"'],
    [['--watch-namespace=a,'], env, '--watch-namespace: ""'],
    [['--store-secrets=none'], env, '--store-secrets: "none" is not one of any, labelled'],
    [['--name=A'], env, '--name: "A"'],
    [['--cluster-domain=a b'], env, '--cluster-domain: "a b" is not a domain, such as cluster.local'],
    [[], {}, 'RAFTSMAN_IMAGE is not set'],
    [[], { RAFTSMAN_IMAGE: 'raftsman dev' }, 'RAFTSMAN_IMAGE is "raftsman dev", which is not the name of an image'],
    [[], { ...env, RAFTSMAN_ETCD_REPOSITORY: 'https://quay.io/coreos/etcd' }, 'is not a repository without a tag'],
    [[], { ...env, RAFTSMAN_IMAGE_PULL_POLICY: 'Sometimes' }, 'RAFTSMAN_IMAGE_PULL_POLICY: "Sometimes"'],
    [[], { ...env, RAFTSMAN_ETCD_REPOSITORY: 'etcd:v3.6.8' }, 'RAFTSMAN_ETCD_REPOSITORY: "etcd:v3.6.8"'],
  ])('%j is refused in one line', (argv, environment, words) => {
    const parse = () => parseOperatorFlags(argv, environment as Record<string, string>);
    expect(parse).toThrow(OperatorUsageError);
    expect(parse).toThrow(words);
    try {
      parse();
    } catch (error) {
      expect((error as Error).message).not.toContain('\n');
    }
  });
});

/** Which flags and mounts of a lost node reach the ClusterConfiguration of its replacement. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { carrySettings } from '../../../../src/tools/archive/kubeadm/carried-settings.ts';
import { type PodName, readProgram } from '../../../../src/tools/archive/kubeadm/static-pods.ts';
import { parseKubeadm, toRequestWords } from '../../../../src/tools/archive/kubeadm-flags.ts';

const apiVersion = 'kubeadm.k8s.io/v1beta4';
const toArgs = (words: string) =>
  words.split(' ').flatMap((word) => (word ? { name: word.split('=')[0]!, value: word.replace(/^.*?=/, '') } : []));

function carry(
  name: PodName,
  words: string,
  configuration: object = {},
  mounts: { name: string; mountPath: string }[] = [],
) {
  const command = [name, ...words.split(' ').map((word) => `--${word}`)];
  const volumes = mounts.map((mount) => ({ name: mount.name, hostPath: { path: '/host' } }));
  const pod = { spec: { containers: [{ name, command, volumeMounts: mounts }], volumes } };
  const node = { name: 'one', address: '10.0.0.5', port: 6443, taints: [], nodeAddresses: [], otherPods: [] };
  return carrySettings({ apiVersion, ...configuration }, { ...node, pods: { [name]: readProgram(pod, name) } });
}

test.each([
  ["kubeadm's own", 'authorization-mode=Node,RBAC tls-cert-file=/etc/kubernetes/pki/apiserver.crt', '', ''],
  ['addresses', 'advertise-address=10.0.0.5 etcd-servers=https://127.0.0.1:2379 secure-port=6443', '', ''],
  ['an added flag', 'oidc-issuer-url=https://10.0.0.5', '', 'oidc-issuer-url=https://10.0.0.5'],
  [
    'a changed value',
    'enable-admission-plugins=NodeRestriction,AlwaysPullImages',
    '',
    'enable-admission-plugins=NodeRestriction,AlwaysPullImages',
  ],
  ['a declared flag', 'authorization-mode=Node,RBAC', 'authorization-mode=Node,RBAC', 'authorization-mode=Node,RBAC'],
  ['a declared flag that was changed', 'audit-log-maxage=30', 'audit-log-maxage=7', 'audit-log-maxage=30'],
  [
    'a second value beside the usual one',
    'service-account-issuer=https://a service-account-issuer=https://kubernetes.default.svc.cluster.local',
    '',
    'service-account-issuer=https://a service-account-issuer=https://kubernetes.default.svc.cluster.local',
  ],
])('kube-apiserver with %s', (_, ran, declared, expected) => {
  const { configuration, leftOut } = carry('kube-apiserver', ran, { apiServer: { extraArgs: toArgs(declared) } });
  const apiServer = expected ? { extraArgs: toArgs(expected) } : {};
  expect([configuration, leftOut]).toEqual([{ apiVersion, apiServer }, []]);
});

test.each([
  ['a declared flag that was replaced', 'authentication-config=/a', 'oidc-client-id=x'],
  [
    'a declared address of the old node',
    'authentication-config=/a advertise-address=10.0.0.5',
    'advertise-address=10.0.0.5',
  ],
])('%s is left out, and a user is told', (_, ran, declared) => {
  const { configuration, leftOut } = carry('kube-apiserver', ran, { apiServer: { extraArgs: toArgs(declared) } });
  expect(configuration).toEqual({ apiVersion, apiServer: { extraArgs: toArgs('authentication-config=/a') } });
  expect(leftOut).toEqual([`--${declared} of kube-apiserver`]);
});

test.each([
  ['b=2 a=1', []],
  ['a=1 b=0 a=2', []],
  ['a=1 a=1', []],
  ['a=2 b=0 a=1', ['--a=2 --a=1 of kube-apiserver']],
  ['a=x a=Y', ['--a=x --a=Y of kube-apiserver']],
])('of the flags %s, kubeadm may sort %j', (ran, expected) => {
  expect(carry('kube-apiserver', ran).unsorted).toEqual(expected);
});

test('v1beta3 keeps the last value of a repeated flag, and a user is told the others', () => {
  const old = { apiVersion: 'kubeadm.k8s.io/v1beta3' };
  const { configuration, leftOut } = carry('kube-apiserver', 'service-account-issuer=a service-account-issuer=b', old);
  expect(configuration).toEqual({ ...old, apiServer: { extraArgs: { 'service-account-issuer': 'b' } } });
  expect(leftOut).toEqual(['--service-account-issuer=a of kube-apiserver']);
});

test('etcd gets no address, no member list and no --force-new-cluster, and a user is told what else it lacks', () => {
  const ran =
    'name=one initial-cluster=one=https://10.0.0.5:2380 initial-cluster-state=existing force-new-cluster=true listen-client-urls=https://10.0.0.5:2379 listen-metrics-urls=http://127.0.0.1:2381,http://10.0.0.5:2381 quota-backend-bytes=8000000000';
  const declared = { etcd: { local: { imageTag: '3', extraArgs: toArgs('force-new-cluster=true') } } };
  const { configuration, leftOut } = carry('etcd', ran, declared, [{ name: 'backups', mountPath: '/backups' }]);
  expect(configuration).toEqual({
    apiVersion,
    etcd: { local: { imageTag: '3', extraArgs: toArgs('quota-backend-bytes=8000000000') } },
  });
  expect(leftOut).toEqual([
    '--listen-metrics-urls=http://127.0.0.1:2381,http://10.0.0.5:2381 of etcd',
    'the mount of /host of etcd',
  ]);
});

test('v1beta3 gets a map, and a volume that is mounted twice gets two names', () => {
  const old = { apiVersion: 'kubeadm.k8s.io/v1beta3' };
  const mounts = [
    { name: 'kubeconfig', mountPath: '/etc/kubernetes/scheduler.conf' },
    { name: 'own', mountPath: '/a.yaml', subPath: 'a.yaml' },
    { name: 'own', mountPath: '/b' },
  ];
  expect(carry('kube-scheduler', 'bind-address=0.0.0.0 leader-elect=true', old, mounts).configuration).toEqual({
    ...old,
    scheduler: {
      extraArgs: { 'bind-address': '0.0.0.0' },
      extraVolumes: [
        { name: 'own', hostPath: '/host/a.yaml', mountPath: '/a.yaml' },
        { name: 'own-1', hostPath: '/host', mountPath: '/b' },
      ],
    },
  });
});

test('the words that finish a restore are the same request', async () => {
  const text = fc.stringMatching(/^[a-z][a-z '"$.]{0,12}$/);
  const property = fc.property(text, text, fc.constantFrom('30m', '2027-01-04 03:35:00 UTC'), (store, name, at) => {
    const { request } = parseKubeadm({ store, 'store-name': name, cluster: 'a/b', at }, [], Date.parse('2027-02-01'));
    expect(toRequestWords(request)).toEqual(['--store', store, '--store-name', name, '--cluster', 'a/b', '--at', at]);
  });
  await fc.assert(property, { seed: 20270104, numRuns: 300 });
});

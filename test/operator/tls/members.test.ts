import { describe, expect, test } from '@jest/globals';
import type { Pod } from '../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../src/kube/objects.ts';
import { saveJob } from '../../../src/operator/backups/snapshot/snapshot-jobs.ts';
import { type ClusterInput, clusterObjects } from '../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { ownershipOf } from '../../../src/operator/clusters/managed/objects/cluster-ownership.ts';
import { memberTemplate } from '../../../src/operator/clusters/managed/objects/member-template.ts';
import { outdated } from '../../../src/operator/clusters/managed/updates/template-revision.ts';
import { type Labels, TEMPLATE, TRUST } from '../../../src/operator/resources/labels.ts';
import { secretsOf } from '../../../src/operator/resources/tls/certificates.ts';
import { buildCertificate } from '../../../src/operator/tls/cert-manager.ts';
import { leafOf } from '../../../src/operator/tls/certificate-names.ts';
import { findRequest } from '../resources/jobs/requests.ts';
import { clusterOf, settings, snapshotOf, storeOf } from '../resources/objects.ts';

function input(spec: object, more: Partial<ClusterInput> = {}): ClusterInput {
  const cluster = clusterOf('demo', { tls: { mode: 'Managed' }, ...spec });
  return { cluster, owner: ownedBy(cluster), settings, token: 't', formed: false, size: 3, trust: 'a', ...more };
}

const etcd = { engine: { type: 'Etcd' } };

describe('the certificates of members', () => {
  test.each([
    ['embedded', {}],
    ['etcd', etcd],
  ])(
    '%s members have one volume for all certificates, https addresses, and require certificates of clients',
    (_, spec) => {
      const { spec: pod } = memberTemplate(input(spec)) as unknown as {
        spec: { volumes: unknown[]; containers: { args: string[]; volumeMounts: unknown[] }[] };
      };
      const items = (role: string) => ['tls.crt', 'tls.key', 'ca.crt'].map((key) => ({ key, path: `${role}/${key}` }));
      expect(pod.volumes).toContainEqual({
        name: 'certificates',
        projected: {
          defaultMode: 0o440,
          sources: ['server', 'peer'].map((role) => ({ secret: { name: `demo-${role}-tls`, items: items(role) } })),
        },
      });
      const [member] = pod.containers;
      expect(member!.volumeMounts).toContainEqual({
        name: 'certificates',
        mountPath: '/etc/raftsman/tls',
        readOnly: true,
      });
      for (const flag of [
        '--listen-client-urls=https://0.0.0.0:2379',
        '--initial-advertise-peer-urls=https://$(POD_NAME).demo-peers.default.svc:2380',
        '--listen-metrics-urls=http://0.0.0.0:2381',
        '--cert-file=/etc/raftsman/tls/server/tls.crt',
        '--client-cert-auth=true',
        '--peer-trusted-ca-file=/etc/raftsman/tls/peer/ca.crt',
        '--peer-client-cert-auth=true',
      ])
        expect(member!.args).toContain(flag);
      expect(
        (clusterObjects(input(spec)).config as { data?: Record<string, string> }).data?.['initial-cluster'],
      ).toMatch(/^demo-0=https:\/\/demo-0\.demo-peers\.default\.svc:2380,/);
    },
  );

  test('members of etcd are replaced when their trusted CAs change, embedded ones read the files again', () => {
    const hashes = (spec: object, trust: string): Readonly<Record<string, string | undefined>> =>
      memberTemplate(input(spec, { trust })).metadata.annotations;
    const replaced = (spec: object) => {
      const pod = { metadata: { annotations: hashes(spec, 'a') } } as unknown as Live<Pod>;
      return outdated(pod, { annotations: hashes(spec, 'b') as Labels }, true);
    };
    expect(hashes(etcd, 'a')[TRUST]).toBe('a');
    expect(replaced(etcd)).toBe(true);
    expect(replaced({})).toBe(false);
  });

  test.each([
    ['3.6.8', '--peer-skip-client-san-verification=true'],
    ['3.5.26', '--experimental-peer-skip-client-san-verification=true'],
  ])('etcd %s verifies its peers by their CA, and does not ask DNS for them', (version, flag) => {
    const { spec } = memberTemplate(input({ engine: { type: 'Etcd', version } }));
    expect((spec.containers[0] as unknown as { args: string[] }).args).toContain(flag);
  });

  test('given Secrets are mounted by their own names', () => {
    const tls = { mode: 'Secrets', secrets: { server: 'x', peer: 'y', client: 'z' } };
    const text = JSON.stringify(memberTemplate(input({ tls })));
    expect(text).toContain('"name":"x","items"');
    expect(text).toContain('"name":"y","items"');
    expect(text).not.toContain('"name":"z"');
  });

  test('the operator has its own certificate, whatever the cluster is called, or uses that of clients', () => {
    const named = (secrets: object) =>
      secretsOf(
        clusterOf('demo', { tls: { mode: 'Secrets', secrets: { server: 'x', peer: 'y', client: 'z', ...secrets } } }),
      );
    expect(named({}).operator).toBe('z');
    expect(named({ operator: 'o' }).operator).toBe('o');
    expect(secretsOf(clusterOf('demo', { tls: { mode: 'Managed' } })).operator).toBe('demo-operator-tls');
    expect(leafOf('operator', 'demo', 'default')).toEqual(leafOf('operator', 'other', 'elsewhere'));
  });

  test('if the CA has issued other certificates, a peer must have a member’s name; no member is restarted for that', () => {
    const secrets = { server: 'x', peer: 'y', client: 'z' };
    const given = (spec: object) => memberTemplate(input(spec));
    const flag = '--peer-cert-allowed-hostname=demo-0.demo-peers.default.svc';
    for (const engine of [{ type: 'Embedded' }, { type: 'Etcd' }]) {
      const { spec, metadata } = given({ engine, tls: { mode: 'Secrets', secrets } });
      expect(spec.containers[0]!.args).toContain(flag);
      expect(String(given({ engine }).spec.containers[0]!.args)).not.toContain('peer-cert-allowed');
      // The hash is the same as for members without the flag.
      const own = { engine: { ...engine, flags: { 'peer-cert-allowed-cn': 'me' } }, tls: { mode: 'Secrets', secrets } };
      expect(String(given(own).spec.containers[0]!.args)).not.toContain(flag);
      expect(metadata.annotations[TEMPLATE]).toBe(given({ engine }).metadata.annotations[TEMPLATE]);
    }
  });

  test('members without TLS have no certificate', () => {
    const text = JSON.stringify(clusterObjects(input({ tls: { mode: 'Disabled' } })));
    expect(text).not.toMatch(/https|tls|certificates/);
  });

  test('a Job that saves uses the operator’s certificate, or that of clients while the first does not exist yet', () => {
    const cluster = clusterOf('c', { tls: { mode: 'Managed' } });
    const job = saveJob({ snapshot: snapshotOf(), cluster, jobs: [], pods: [], settings }, storeOf());
    const text = JSON.stringify(job);
    expect(findRequest(job)).toMatchObject({
      endpoints: expect.arrayContaining(['https://c-0.c-peers.default.svc:2379']),
      tlsDirs: ['/etc/raftsman/tls/operator', '/etc/raftsman/tls/client'],
    });
    expect(text).toMatch(/"secret":\{"name":"c-operator-tls",[^}]*\}[^}]*\}[^}]*\}\],"optional":true/);
    expect(text).toMatch(/"secret":\{"name":"c-client-tls",[^}]*\}[^}]*\}[^}]*\}\]\}/);
  });
});

describe('members that were created without certificates', () => {
  const statefulSet = (mode: string) => clusterObjects(input({ tls: { mode } })).statefulSet as never;
  const reasonOf = (spec: object, made: string) =>
    ownershipOf({ cluster: clusterOf('demo', spec), children: { statefulSet: statefulSet(made) }, disks: [] }).blocked
      ?.reason;

  test('are not replaced, since one by one they would be cut off', () => {
    expect(reasonOf({ tls: { mode: 'Managed' } }, 'Disabled')).toBe('PlainTextMembers');
    expect(reasonOf({ tls: { mode: 'Managed' } }, 'Managed')).toBeUndefined();
    expect(reasonOf({ tls: { mode: 'Disabled' } }, 'Disabled')).toBeUndefined();
  });
});

describe('the requests to cert-manager', () => {
  test.each([
    [undefined, { algorithm: 'ECDSA', size: 256 }],
    ['RSA', { algorithm: 'RSA', size: 2048 }],
  ])('ask for the keys of keyAlgorithm %s', (keyAlgorithm, privateKey) => {
    const certManager = { issuerRef: { name: 'ours' }, keyAlgorithm };
    const cluster = clusterOf('demo', { tls: { mode: 'CertManager', certManager } });
    expect(buildCertificate('server', cluster)['spec']).toMatchObject({ privateKey });
  });

  test('are for a certificate that peers use on both sides, with a label by which the operator finds the Secret', () => {
    const certManager = { issuerRef: { name: 'ours', kind: 'ClusterIssuer' } };
    const cluster = clusterOf('demo', { tls: { mode: 'CertManager', certManager } });
    expect(buildCertificate('peer', cluster)['spec']).toMatchObject({
      secretName: 'demo-peer-tls',
      secretTemplate: { labels: { 'raftsman.dev/cluster': 'demo', 'app.kubernetes.io/managed-by': 'raftsman' } },
      commonName: 'demo-peer',
      dnsNames: ['*.demo-peers.default.svc'],
      usages: ['digital signature', 'server auth', 'client auth'],
      duration: '2160h0m0s',
      renewBefore: '720h0m0s',
      issuerRef: { name: 'ours', kind: 'ClusterIssuer', group: 'cert-manager.io' },
    });
    expect(buildCertificate('client', cluster)['spec']).not.toHaveProperty('dnsNames');
    expect(buildCertificate('server', cluster)['spec']).not.toHaveProperty('ipAddresses');
  });

  test('contain the names of spec.tls.extraNames for clients, with addresses in their own field', () => {
    const certManager = { issuerRef: { name: 'ours' } };
    const extraNames = ['db.example.com', '203.0.113.7', '[2001:db8::1]'];
    const cluster = clusterOf('demo', { tls: { mode: 'CertManager', certManager, extraNames } });
    const { spec } = buildCertificate('server', cluster, 'k8s.example');
    expect(spec).toMatchObject({
      dnsNames: expect.arrayContaining(['db.example.com', 'demo-client.default.svc.k8s.example', 'localhost']),
      ipAddresses: ['203.0.113.7', '2001:db8::1'],
    });
    expect(buildCertificate('peer', cluster)['spec']).toMatchObject({ dnsNames: ['*.demo-peers.default.svc'] });
  });

  test('name clients by a URI where spec wants no common name', () => {
    const tls = { mode: 'CertManager', certManager: { issuerRef: { name: 'ours' } }, clientWithoutName: true };
    const { spec } = buildCertificate('client', clusterOf('demo', { tls }));
    expect(spec).not.toHaveProperty('commonName');
    expect(spec).toMatchObject({ uris: ['urn:raftsman:default:demo-client-tls'] });
  });

  test('keep Argo CD from deleting the Secret, which gets neither an application’s label nor an owner', () => {
    const certManager = { issuerRef: { name: 'ours' } };
    const { spec } = buildCertificate('peer', clusterOf('demo', { tls: { mode: 'CertManager', certManager } }));
    const { secretTemplate } = spec as { secretTemplate: { labels: object; annotations: object } };
    expect(secretTemplate.labels).not.toHaveProperty(['app.kubernetes.io/instance']);
    expect(secretTemplate.annotations).toEqual({ 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' });
  });
});

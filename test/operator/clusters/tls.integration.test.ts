import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { pods, secrets, statefulSets } from '../../../src/kube/kinds.ts';
import type { Manifest } from '../../../src/kube/objects.ts';
import type { Role } from '../../../src/operator/resources/tls/certificates.ts';
import { certificates } from '../../../src/operator/tls/cert-manager.ts';
import { leafOf } from '../../../src/operator/tls/certificate-names.ts';
import { issueLeaf, newAuthority, type Pair } from '../../../src/operator/tls/x509.ts';
import { crds } from '../../api/install-kinds.ts';
import { until } from '../../setup/until.ts';
import { put } from '../resources/data.ts';
import { type Ground, kinds, type Plane, plane, small } from '../resources/plane.ts';
import { certificatesReady, DAY, freshClient, MINUTE, secretOf, shown } from '../tls/served.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-tls');
});
afterAll(async () => {
  await server?.stop();
});

const saidOf = (cluster: { status?: { conditions?: [] } } | undefined) =>
  findCondition(cluster?.status?.conditions, 'CertificatesReady')?.message;

describe('a cluster with managed certificates', () => {
  test('does not change a foreign Secret with a needed name, and starts when it is gone', () =>
    server.on('taken', async (ground) => {
      const { client, namespace } = ground;
      const ref = { namespace, name: 'c-server-tls' };
      await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: ref, data: { mine: 'AA==' } });
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, tls: { mode: 'Managed' } });
      const cluster = await certificatesReady(ground, { status: 'False', reason: 'NameTaken' });
      expect(saidOf(cluster as never)).toContain('Secret "c-server-tls" is in the way');
      expect((await secretOf(ground, 'c-server-tls')).data).toEqual({ mine: 'AA==' });
      expect(await client.find(statefulSets, { namespace, name: 'c' })).toBeUndefined();
      await client.delete(secrets, ref);
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
    }));
});

const lifetime = () => ({ notBefore: Date.now() - MINUTE, notAfter: Date.now() + 90 * DAY });

function contents(role: Role, ca: Pair, namespace: string, more: Record<string, string | undefined> = {}) {
  const { certificate, key } = issueLeaf(ca, leafOf(role, 'c', namespace), lifetime());
  const stringData = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate, ...more };
  return Object.fromEntries(
    Object.entries(stringData).flatMap(([name, text]) =>
      text === undefined ? [] : [[name, Buffer.from(text).toString('base64')]],
    ),
  );
}

async function give({ client, namespace }: Ground, name: string, data: Record<string, string>, labels = {}) {
  const there = await client.find(secrets, { namespace, name });
  if (there) await client.replace(secrets, { ...there, data });
  else await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, labels }, data });
}

describe('a cluster with given Secrets', () => {
  test('names each faulty one, creates nothing, and starts when all are right; later faults change nothing', () =>
    server.on('given', async (ground) => {
      const { client, namespace } = ground;
      const ca = newAuthority('theirs', lifetime());
      const other = newAuthority('foreign', lifetime());
      const tls = { mode: 'Secrets', secrets: { server: 'srv', peer: 'pr', client: 'cl' } };
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, tls });
      const says = async (reason: string, what: RegExp) => {
        await ground.until(kinds.cluster, 'c', (one) => {
          const found = findCondition(one?.status?.conditions, 'CertificatesReady');
          return found?.status === 'False' && found.reason === reason && what.test(found.message);
        });
      };
      await says(
        'SecretNotFound',
        /Secret "srv" does not exist.*Secret "pr" does not exist.*Secret "cl" does not exist/,
      );
      await give(ground, 'pr', contents('peer', ca, namespace));
      await give(ground, 'cl', contents('client', ca, namespace));
      await give(ground, 'srv', contents('server', ca, namespace, { 'tls.key': undefined }));
      await says('SecretKeyMissing', /^Secret "srv" has no key tls\.key/);
      await give(ground, 'srv', contents('server', other, namespace));
      await says('CertificateUntrusted', /Secret "srv".*Secret "cl"|Secret "cl".*Secret "srv"/);
      expect(await client.find(statefulSets, { namespace, name: 'c' })).toBeUndefined();
      await give(ground, 'srv', contents('server', ca, namespace));
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      await until(async () => (await ground.events('c')).includes('SecretNotFound'));

      const [pod] = (await client.listAll(pods, { namespace })).items;
      const wrong = contents('server', ca, namespace, {
        'tls.key': issueLeaf(ca, leafOf('server', 'c', 'x'), lifetime()).key,
      });
      await give(ground, 'srv', wrong);
      await says('KeyMismatch', /^Secret "srv": tls\.key does not belong/);
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      const etcd = await freshClient(ground, { replicas: 1, secret: 'cl' });
      await put(etcd, 'a', '1');
      etcd.close();
      await give(ground, 'srv', contents('server', ca, namespace));
      await certificatesReady(ground, { status: 'True' });
      expect((await client.listAll(pods, { namespace })).items.map(({ metadata }) => metadata.uid)).toEqual([
        pod!.metadata.uid,
      ]);
      const ref = { namespace, name: 'c' };
      await client.patch(kinds.cluster, ref, { spec: { tls: { extraNames: ['db.example.com'] } } });
      await says(
        'NamesMissing',
        /^the certificate in Secret "srv" is not for db\.example\.com, which spec\.tls\.extraNames/,
      );
      // They belong to the user, so not even a label has changed.
      expect((await secretOf(ground, 'srv')).metadata.labels ?? {}).toEqual({});
    }));
});

/** The part of cert-manager's own definition that the API server needs to serve it. */
const certificateCrd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'certificates.cert-manager.io' },
  spec: {
    group: 'cert-manager.io',
    scope: 'Namespaced',
    names: { kind: 'Certificate', listKind: 'CertificateList', plural: 'certificates', singular: 'certificate' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
} as Manifest;

describe('a cluster with certificates of cert-manager', () => {
  test('requests them, waits for them, and starts with the Secrets that cert-manager fills', () =>
    server.on('cert-manager', async (ground) => {
      const { client, namespace } = ground;
      const tls = { mode: 'CertManager', certManager: { issuerRef: { name: 'ours' } } };
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, tls });
      const without = await certificatesReady(ground, { status: 'False', reason: 'CertManagerNotFound' });
      expect(saidOf(without as never)).toContain('install cert-manager');
      await client.apply(crds, certificateCrd);
      const waits = await certificatesReady(ground, { status: 'False', reason: 'CertificatePending' });
      expect(saidOf(waits as never)).toContain('cert-manager has not issued Certificate "c-server-tls" yet');

      const ca = newAuthority('of the issuer', lifetime());
      for (const role of ['server', 'peer', 'client'] as const) {
        const certificate = await client.get(certificates, { namespace, name: `c-${role}-tls` });
        const { spec } = certificate as unknown as {
          spec: Record<string, unknown> & { secretTemplate: { labels: object } };
        };
        expect(spec).toMatchObject({ secretName: `c-${role}-tls`, issuerRef: { name: 'ours', kind: 'Issuer' } });
        // The test does cert-manager's work.
        await give(ground, `c-${role}-tls`, contents(role, ca, namespace), spec.secretTemplate.labels);
      }
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      const first = await shown(ground, 'c-0');
      await give(ground, 'c-server-tls', contents('server', ca, namespace));
      await until(async () => (await shown(ground, 'c-0')).serialNumber !== first.serialNumber);
      await certificatesReady(ground, { status: 'True', reason: 'Valid' });

      const extraNames = ['db.example.com', '203.0.113.7'];
      await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { tls: { extraNames } } });
      const lacks = await certificatesReady(ground, { status: 'False', reason: 'NamesMissing' });
      expect(saidOf(lacks as never)).toContain('kubectl describe certificate c-server-tls says why');
      const asked = (await client.get(certificates, { namespace, name: 'c-server-tls' })) as unknown as Manifest;
      expect(asked['spec']).toMatchObject({ ipAddresses: ['203.0.113.7'] });
      const issued = issueLeaf(ca, leafOf('server', 'c', namespace, { extraNames }), lifetime());
      const named = { 'tls.crt': issued.certificate, 'tls.key': issued.key };
      await give(ground, 'c-server-tls', contents('server', ca, namespace, named));
      await certificatesReady(ground, { status: 'True', reason: 'Valid' });

      // The next cluster takes back the Certificates that have lost their owner.
      await client.patch(certificates, { namespace, name: 'c-peer-tls' }, { metadata: { ownerReferences: null } });
      await client.delete(kinds.cluster, { namespace, name: 'c' }, { propagationPolicy: 'Orphan' });
      await ground.until(kinds.cluster, 'c', (one) => one === undefined);
      const { uid } = (await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, tls })).metadata;
      await ground.until(certificates, 'c-peer-tls', (one) => one?.metadata.ownerReferences?.[0]?.uid === uid);
    }));
});

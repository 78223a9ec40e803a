/**
 * Tests members of etcd with certificates from another issuer. They accept clients with a certificate of its CA, and no
 * others.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { EtcdError } from '../../src/etcd/errors.ts';
import { roles, secretNames } from '../../src/operator/resources/tls/certificates.ts';
import { leafOf } from '../../src/operator/tls/certificate-names.ts';
import { issueLeaf, newAuthority, type Pair } from '../../src/operator/tls/x509.ts';
import { patientClient } from '../etcd/client.ts';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { newNamespace, ready, removeNamespace } from './namespace.ts';
import { onCluster, type Target } from './target.ts';

const namespace = 'e2e-given';
const name = 'given';
const day = 24 * 60 * 60_000;
const lifetime = { notBefore: Date.now() - 60_000, notAfter: Date.now() + 90 * day };

let kubectl: Kubectl;
beforeAll(async () => {
  kubectl = await newNamespace(namespace);
});
afterAll(() => removeNamespace(kubectl));

/** The Secrets as the issuer fills them. */
function secretsOf(ca: Pair): readonly object[] {
  return roles.map((role) => {
    const { certificate, key } = issueLeaf(ca, leafOf(role, name, namespace), lifetime);
    const stringData = { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate };
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name: secretNames[role](name) }, stringData };
  });
}

/**
 * Each client has a forwarded port of its own: kubectl ends when a member resets a connection, as it may with a client
 * that it refuses.
 */
function reads(as: (valid: Target) => Target): Promise<unknown> {
  return onCluster(kubectl, name, async (valid) => {
    const { url, tls } = as(valid);
    const client = patientClient({ endpoints: [url], ...(tls ? { tls } : {}) });
    try {
      return await client.range({ key: Buffer.from('anything') });
    } finally {
      client.close();
    }
  });
}

test('etcd starts with given Secrets, forms a cluster with them, and refuses clients without TLS or with another certificate', async () => {
  const ca = newAuthority('an issuer of ours', lifetime);
  for (const secret of secretsOf(ca)) await kubectl.apply(JSON.stringify(secret));
  const secrets = Object.fromEntries(roles.map((role) => [role, secretNames[role](name)]));
  await kubectl.apply(
    JSON.stringify({
      apiVersion: 'raftsman.dev/v1alpha1',
      kind: 'RaftCluster',
      metadata: { name },
      spec: {
        replicas: 3,
        engine: { type: 'Etcd' },
        storage: { size: '128Mi' },
        tls: { mode: 'Secrets', secrets },
      },
    }),
  );
  await ready(kubectl, name);
  await onCluster(kubectl, name, async (target) => {
    const { expected } = await writeData(target, 'given', 50);
    expect(differences(expected, (await readData(target)).items)).toEqual([]);
  });
  const stranger = issueLeaf(newAuthority('a stranger', lifetime), leafOf('client', name, namespace), lifetime);
  const [cert, key] = [Buffer.from(stranger.certificate), Buffer.from(stranger.key)];
  await expect(reads(({ url, tls }) => ({ url, tls: { ...tls!, cert, key } }))).rejects.toThrow(EtcdError);
  await expect(reads(({ url }) => ({ url: url.replace('https:', 'http:') }))).rejects.toThrow(EtcdError);
  // A valid client is still accepted, so the refusals above have the right reason.
  await reads((valid) => valid);
  const { status } = (await kubectl.get('raftcluster', name))!;
  expect(status).toMatchObject({
    conditions: expect.arrayContaining([expect.objectContaining({ type: 'CertificatesReady', status: 'True' })]),
  });
});

test('members that were left with an earlier CA, and refuse the operator, restart by themselves', async () => {
  const pause = (paused: boolean) =>
    kubectl.run(['patch', 'raftcluster', name, '--type=merge', '-p', JSON.stringify({ spec: { paused } })]);
  const { items } = await onCluster(kubectl, name, readData);
  await pause(true);
  // As after an upgrade from a release that kept no copy.
  await kubectl.run(['delete', 'secret', `${name}-carried-tls`]);
  for (const secret of secretsOf(newAuthority('its successor', lifetime))) await kubectl.apply(JSON.stringify(secret));
  await pause(false);
  const cluster = await LiveCluster.of(kubectl, name);
  try {
    const before = (await cluster.pods()).map(({ metadata }) => metadata.uid);
    await cluster.until('to restart all members', 400_000, async () =>
      (await cluster.pods()).every(({ metadata }) => !before.includes(metadata.uid)),
    );
    await cluster.calm(3);
  } finally {
    await cluster.close();
  }
  expect((await onCluster(kubectl, name, readData)).items).toEqual(items);
});

/** A RaftClient and its application, for tests with a real API server and real members. */
import { expect } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { type Secret, secrets } from '../../../../src/kube/kinds.ts';
import { textAt } from '../../../../src/operator/tls/inspect-secret.ts';
import { patientClient } from '../../../etcd/client.ts';
import { until } from '../../../setup/until.ts';
import { put, valueAt } from '../../resources/data.ts';
import { type Ground, kinds } from '../../resources/plane.ts';

export const right = (prefix: string, permission = 'ReadWrite') => ({ prefix, permission });

/** Connects as an application does that has this Secret. */
export function use<T>(
  ground: Ground,
  secret: Secret,
  work: (etcd: EtcdClient) => Promise<T>,
  member = 'c-0',
): Promise<T> {
  const [ca, cert, key, name, password, url] = [
    'ca.crt',
    'tls.crt',
    'tls.key',
    'username',
    'password',
    'endpoints',
  ].map((item) => textAt(secret, item));
  const etcd = patientClient({
    endpoints: [ground.node.endpoint(member, ca ? 'https' : 'http')],
    tls: ca ? { ca, cert, key, serverName: url ? new URL(url).hostname : 'c-client' } : undefined,
    user: name && password ? { name, password } : undefined,
  });
  return work(etcd).finally(() => etcd.close());
}

/** `rw`, `r-` or `--`. */
export function rightsOf(ground: Ground, secret: Secret, key: string, member?: string): Promise<string> {
  const refused = (error: Error) => {
    expect(error.message).toMatch(/permission denied|authentication failed|user name is empty/);
    return '-';
  };
  const tryBoth = async (etcd: EtcdClient) =>
    (await valueAt(etcd, key).then(() => 'r', refused)) + (await put(etcd, key, 'x').then(() => 'w', refused));
  return use(ground, secret, tryBoth, member);
}

export function application({ client, namespace: home }: Ground, namespace: string, name: string) {
  const ref = { namespace, name };
  const reaches = (reason: string) =>
    until(`${name} to be ${reason}`, async () => {
      const { metadata, status } = await client.get(kinds.client, ref);
      const ready = findCondition(status?.conditions, 'Ready');
      expect(ready).toMatchObject({ reason, observedGeneration: metadata.generation });
      return ready!.message;
    });
  return {
    ref,
    reaches,
    apply: (spec: object) =>
      client.apply(kinds.client, {
        apiVersion,
        kind: 'RaftClient',
        metadata: ref,
        spec: { cluster: { name: 'c', namespace: home }, ...spec },
      } as never),
    secret: () => reaches('SecretReady').then(() => client.get(secrets, ref)),
    /** Resolves to what is left of the Secret. */
    losesCertificate: () =>
      until(`${name} to lose its certificate`, async () => {
        const secret = await client.get(secrets, ref);
        return !secret.data?.['tls.crt'] && !secret.data?.['tls.key'] && secret;
      }),
    delete: () => client.delete(kinds.client, ref),
  };
}

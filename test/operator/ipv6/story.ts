/** Creates clusters of both engines, archives them in a bucket, and restores them into new clusters, over IPv6 only. */
import { deepEqual, equal } from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { startS3 } from '../../archives/stores/s3/versitygw.ts';
import { patientClient } from '../../etcd/client.ts';
import { dataAt } from '../resources/data.ts';
import { type Ground, kinds, plane, small } from '../resources/plane.ts';
import { here, podNetwork } from './pods.ts';

const addresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
equal(addresses.filter(({ family }) => family === 'IPv4').length, 0);

const done = { status: 'True' } as const;

/** Uses the certificate that the operator has made for clients. */
async function memberOf({ client, namespace, node }: Ground, cluster: string): Promise<Endpoint> {
  const { data } = await client.get(secrets, { namespace, name: `${cluster}-client-tls` });
  const file = (name: string) => Buffer.from(data![name]!, 'base64');
  const serverName = `${cluster}-0.${cluster}-peers.${namespace}.svc`;
  const tls = { ca: file('ca.crt'), cert: file('tls.crt'), key: file('tls.key'), serverName };
  return { url: node.endpoint(`${cluster}-0`, 'https'), tls };
}

const valuesIn = (data: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(data).map(([key, value]) => [key, value.replace(/ @\d+$/, '')]));

const s3 = await startS3({ address: `[${here}]` });
const server = await plane('ipv6', { alone: true });
await server.on(
  'ipv6',
  async (ground) => {
    const { client, namespace } = ground;
    const { accessKeyId, secretAccessKey } = s3.credentials;
    await client.create(secrets, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: 'bucket' },
      stringData: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey },
    } as never);
    const place = { bucket: s3.bucket, endpoint: s3.endpoint, region: 'us-east-1', forcePathStyle: true };
    await ground.create(kinds.store, 'archives', { s3: { ...place, credentialsSecret: { name: 'bucket' } } });
    await ground.condition(kinds.store, 'archives', 'Ready', done);
    for (const type of ['Embedded', 'Etcd']) {
      const name = type.toLowerCase();
      const spec = { storage: small.storage, replicas: 3, engine: { type } };
      await ground.create(kinds.cluster, name, spec);
      await ground.condition(kinds.cluster, name, 'Ready', done);
      const member = await memberOf(ground, name);
      const writer = patientClient({ endpoints: [member.url], tls: member.tls });
      for (let at = 0; at < 30; at++) await writer.put({ key: Buffer.from(`k${at}`), value: Buffer.from(`${at}`) });
      writer.close();
      const data = valuesIn(await dataAt(member));
      equal(Object.keys(data).length, 30);

      await ground.create(kinds.snapshot, name, { clusterName: name, storeName: 'archives' });
      await ground.condition(kinds.snapshot, name, 'Complete', done);
      await ground.create(kinds.restore, name, {
        source: { snapshotName: name },
        target: { newCluster: { name: `${name}-again`, spec } },
      });
      await ground.condition(kinds.restore, name, 'Complete', done);
      deepEqual(valuesIn(await dataAt(await memberOf(ground, `${name}-again`))), data);
      process.stdout.write(`${type}: ${Object.keys(data).length} keys\n`);
    }
  },
  { podNetwork: podNetwork() },
);
await server.stop();
await s3.close();

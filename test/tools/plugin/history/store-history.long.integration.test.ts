/**
 * The plugin's lists reach archived changes: a real member, follower and S3 server. The tests write each status in the
 * operator's place.
 *
 * @needs root conda go
 */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { changesPrefix } from '../../../../src/archives/changes/change-keys.ts';
import { persistentVolumeClaims, secrets } from '../../../../src/kube/kinds.ts';
import { CLUSTER } from '../../../../src/operator/resources/labels.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { condition, Place } from '../../../operator/web-ui/world.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { placeFor, s3Server, startMember, useStore } from '../../changes/following.ts';
import { jobsOf } from '../../jobs/store-jobs.ts';
import { launchWith } from '../launch.ts';

let server: Plane;
let here: Place;

useStore();
beforeAll(async () => {
  server = await plane('plugin-store-history');
  here = await Place.in(server, 'plugin-store-history');
});
afterAll(() => server?.stop());

test('changes and undelete list what the members have compacted, up to their last second, and what a deleted cluster had', async () => {
  const { client, ...member } = await startMember('Embedded');
  const write = async (path: string) =>
    (await client.put({ key: Buffer.from(`/registry/${path}`), value: Buffer.from('a-secret-value') })).header!
      .revision;
  const remove = async (path: string) =>
    (await client.deleteRange({ key: Buffer.from(`/registry/${path}`) })).header!.revision;
  const { endpoint, bucket, credentials } = s3Server();
  const stringData = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey };
  const spec = { s3: { endpoint, bucket, forcePathStyle: true, credentialsSecret: { name: 'keys' } } };
  const ready = (observedGeneration: number) => ({
    conditions: [{ ...condition('Ready', 'True', 'Ready'), observedGeneration }],
  });
  const place = await placeFor(member);
  const follower = await place.follow({ prefix: changesPrefix(here.namespace, 'live') });
  await follower.archives(await write('namespaces/kube-system'));
  const job = jobsOf({ s3: { endpoint, bucket, forcePathStyle: true } }, stringData, newFolder());
  const key = `${here.namespace}/live/base-0badcafe.snap`;
  expect(await job({ verb: 'save', endpoints: member.endpoints, engine: 'Embedded', key })).toMatchObject({
    status: 0,
  });
  // The time in an archive is rounded up, and earlier times of later revisions would not count.
  const saved = Date.now();
  await until('the next second', () => Date.now() > saved + 1_000);
  await write('deployments/shop/old');
  await write('deployments/shop/new');
  const compacted = await remove('deployments/shop/old');
  const { clusterId } = await follower.archives(await write('configmaps/shop/both'));
  await follower.stop();
  await client.compact(compacted);
  await remove('deployments/shop/new');
  await Promise.all([
    here.create(secrets, 'keys', { stringData }),
    here.put(kinds.store, 'near', { volume: { claimName: 'near' } }, ready(1)),
    here.put(kinds.store, 'bucket', spec, ready(1)),
    here.put(kinds.policy, 'live', { clusterName: 'live', storeName: 'bucket', schedule: '@daily', changes: {} }),
    here.put(kinds.cluster, 'live', { external: { engine: 'Embedded', endpoints: member.endpoints } }, { clusterId }),
  ]);
  const plugin = async (line: string, env: NodeJS.ProcessEnv = {}) => {
    const result = await launchWith(server.kubeconfig, [...line.split(' '), '-n', here.namespace], env).ended;
    expect(result.stdout + result.stderr).not.toContain('a-secret-value');
    const listed = [...result.stdout.matchAll(/(put|delete) +\w+\/(\w+)/g)].map(([, what, name]) => `${what} ${name}`);
    return { ...result, listed };
  };
  const archived = ['put old', 'put new', 'delete old', 'put both'];
  expect((await plugin('changes live')).listed).toEqual(['put both', 'delete new']);
  expect((await plugin('changes live --since 3')).listed).toEqual([...archived, 'delete new']);
  expect(
    (await plugin('changes live --since 1h --prefix /registry/deployments/ -o json')).stdout.match(/"revision"/g),
  ).toHaveLength(4);
  expect((await plugin('undelete live')).stdout.match(/Deployment +shop +\w+/g)).toHaveLength(2);

  const getOld = (at: string) => plugin(`get live /registry/deployments/shop/old --at ${at}`);
  for (const at of [`${compacted - 1}`, 'before-deletion'])
    expect(await getOld(at)).toMatchObject({ code: 0, stdout: expect.stringContaining('shop/old') });

  expect((await plugin('usage live --store bucket')).stdout).toMatch(/include archived changes.*\nDeployment /s);

  const useStore = (storeName: string) => server.client.patch(kinds.policy, here.ref('live'), { spec: { storeName } });
  await useStore('near');
  expect(await plugin('changes live --since 3')).toMatchObject({
    code: 0,
    listed: ['put both', 'delete new'],
    stderr: expect.stringMatching(/only pods can\s+mount/),
  });
  await useStore('bucket');
  expect(await plugin('changes live --store near')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/only pods can\s+mount/),
  });

  await server.client.delete(kinds.cluster, here.ref('live'));
  const gone = await plugin('changes live --since 3');
  expect(gone.listed).toEqual(archived);
  expect(gone.stdout.match(/^<?20\S+Z /gm)).toHaveLength(archived.length);
  expect(gone.stderr).toContain(
    `restore live -n ${here.namespace} revision ${compacted} --size SIZE --replicas MEMBERS`,
  );
  expect(gone.stderr).toMatch(/Fill\s+in\s+the\s+old\s+size/);
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const metadata = { ...here.ref('data-live-0'), labels: { [CLUSTER]: 'live' } };
  await server.client.create(persistentVolumeClaims, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata,
    spec: claim,
  } as never);
  const { stderr: withDisk } = await plugin('changes live --since 3');
  expect(withDisk).toMatch(/Apply\s+its\s+RaftCluster\s+again/);
  expect(withDisk).not.toContain('--size');

  // The operator has not allowed this Secret for the store yet.
  await server.client.patch(kinds.store, here.ref('bucket'), {
    spec: { s3: { credentialsSecret: { name: 'other' } } },
  });
  expect(await plugin('changes live')).toMatchObject({ code: 1, stderr: expect.stringMatching(/not\s+checked/) });
});

/**
 * Archives outlast their RaftSnapshots, and count only at their whole size. With real members, Jobs and stores.
 *
 * @needs root conda go
 */

import { execFile } from 'node:child_process';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { secrets } from '../../../src/kube/kinds.ts';
import { judgeArchive } from '../../../src/operator/resources/backups/restorable.ts';
import { CHECK, POLICY } from '../../../src/operator/resources/labels.ts';
import { checkClusters } from '../../../src/tools/plugin/inspect/check.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { createCluster, write } from '../changes/archiving.ts';
import { everythingOf } from '../resources/data.ts';
import { createClaim, createSettledPolicy, type Ground, kinds, type Plane, plane } from '../resources/plane.ts';
import { newCluster, restore } from '../restores/changes/archiving.ts';

let server: Plane;
let s3: S3Server;
beforeAll(async () => {
  [server, s3] = await Promise.all([plane('whole-archives'), startS3()]);
});
afterAll(() => Promise.all([server?.stop(), s3?.close()]));

const take = { clusterName: 'c', storeName: 's' };
const encryption = { secretName: 'keys' };

async function createSecret({ client, namespace }: Ground, name: string, stringData: object) {
  await client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace },
    stringData,
  } as never);
}

async function createBucket(ground: Ground): Promise<Store> {
  const { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY } = s3.credentials;
  const environment = { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY };
  const { bucket, endpoint } = s3;
  const spec = { s3: { bucket, endpoint, forcePathStyle: true, credentialsSecret: { name: 'login' } } };
  await createSecret(ground, 'login', environment);
  await ground.create(kinds.store, 's', { ...spec, encryption });
  return openStore(spec, { environment });
}

async function createVolume(ground: Ground): Promise<Store> {
  await createClaim(ground, 's');
  const spec = { volume: { claimName: 's' } };
  await ground.create(kinds.store, 's', { ...spec, encryption });
  return openStore(spec, { volumeMount: ground.node.disk('s') });
}

async function kubectl(command: string) {
  const words = command.split(' ').slice(1);
  await promisify(execFile)(await tool('kubectl'), [...words, `--kubeconfig=${server.kubeconfig}`]);
}

const listRecords = async ({ client, namespace }: Ground) =>
  (await client.listAll(kinds.snapshot, { namespace })).items;

describe.each([
  ['bucket', createBucket],
  ['volume', createVolume],
])('in an encrypted %s', (kind, createStore) => {
  /** `work` gets the policy's first snapshot, which has the cluster's data. */
  const withSnapshot = (
    name: string,
    work: (ground: Ground, store: Store, name: string, key: string) => Promise<void>,
  ) =>
    server.on(`${name}-${kind}`, async (ground) => {
      await createSecret(ground, 'keys', { first: Buffer.alloc(32, 7).toString('base64') });
      const [store] = await Promise.all([createStore(ground), createCluster(ground, 'c')]);
      await write(ground, 'c', 'a');
      await createSettledPolicy(ground, 'p', { ...take, schedule: '@hourly' });
      ground.clock.aheadMs += 3_600_000;
      await ground.client.patch(
        kinds.policy,
        { namespace: ground.namespace, name: 'p' },
        { spec: { failedHistoryLimit: 2 } },
      );
      const policy = await ground.until(kinds.policy, 'p', (one) => one?.status?.lastSuccessfulTime !== undefined);
      const { metadata, status } = (await ground.get(kinds.snapshot, policy!.status!.lastSnapshotName!))!;
      await work(ground, store, metadata.name, status!.key!).finally(() => store.close());
    });

  test.concurrent("a policy's deleted snapshot leaves its archive, and the commands of check list and delete it", () =>
    withSnapshot('deleted', async (ground, store, name, key) => {
      const { namespace } = ground;
      await kubectl(`kubectl delete raftsnapshots --all -n ${namespace}`);
      await ground.until(kinds.store, 's', (one) => one?.status?.unrecorded?.[0]?.newer === 1);
      expect([await listRecords(ground), await store.head(key)]).toMatchObject([[], { key }]);

      const said = (await start({ server, namespace }, checkClusters, 'check c').ended).printed.replace(/\s+/g, ' ');
      expect(said).toContain(`1 archive in ${namespace}/c/ of store s has no RaftSnapshot`);
      await kubectl(/kubectl annotate raftsnapshotstore .*?find-archives=\S+/.exec(said)![0]);
      const back = await ground.condition(kinds.snapshot, name, 'Complete', { status: 'True' });
      expect([back.status?.key, back.metadata.labels?.[POLICY]]).toEqual([key, undefined]);
      expect(await restore(ground, 'r', { snapshotName: name }, newCluster('back', {}))).toMatchObject({
        reason: 'Succeeded',
      });
      expect(await everythingOf(ground, 'back-0')).toEqual(await everythingOf(ground, 'c-0'));

      await kubectl(/kubectl annotate raftsnapshot NAME .*?=true/.exec(said)![0].replace('NAME', name));
      await ground.until(kinds.snapshot, name, (one) => one === undefined);
      expect(await store.head(key)).toBeUndefined();
      await ground.until(kinds.store, 's', (one) => one?.status?.unrecorded === undefined);
    }));

  test.concurrent('a truncated archive is bad and is replaced, and the printed command deletes it', () =>
    withSnapshot('cut', async (ground, store, name, key) => {
      const lookAgain = (value: string) =>
        kubectl(`kubectl annotate raftsnapshotstore s -n ${ground.namespace} ${CHECK}=${value} --overwrite`);
      const putBytes = (bytes: Buffer) =>
        store.put(
          key,
          (async function* () {
            yield bytes;
          })(),
        );
      const whole = await buffer((await store.get(key)).chunks);
      const awaitState = (state: string) => ground.until(kinds.snapshot, name, (one) => judgeArchive(one!) === state);
      ground.clock.aheadMs += 61_000;
      await putBytes(whole.subarray(0, -8));
      await lookAgain('cut');
      await awaitState('Bad');
      await until(async () => (await listRecords(ground)).some((one) => judgeArchive(one) === 'Good'));
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.summary === 'A backup is bad');

      await putBytes(whole);
      await lookAgain('whole');
      await awaitState('Good');
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');

      await putBytes(whole.subarray(0, -8));
      await lookAgain('cut-again');
      const { message } = (await awaitState('Bad'))!.status!.conditions!.find(({ type }) => type === 'Stored')!;
      await kubectl(/kubectl .*/.exec(message)![0]);
      await ground.until(kinds.cluster, 'c', (one) => one?.status?.health?.state === 'Healthy');
      await until(async () => (await store.head(key)) === undefined);
    }));
});

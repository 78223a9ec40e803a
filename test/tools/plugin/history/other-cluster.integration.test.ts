/** A rehearsal has backed up under the name of production, into a volume that the plugin reads through its Job. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { pods } from '../../../../src/kube/kinds.ts';
import { CHANGES } from '../../../../src/operator/resources/labels.ts';
import { ArchivedCluster, Bucket } from '../../../archives/changes/archived-cluster.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { condition, Place, small } from '../../../operator/web-ui/world.ts';
import { newFolder } from '../../../setup/folder.ts';
import { mainFile } from '../../../setup/program.ts';
import { launchWith } from '../launch.ts';

let server: Plane;
let here: Place;
const tools = newFolder();

beforeAll(async () => {
  server = await plane('plugin-other-cluster');
  here = await Place.in(server, 'plugin-other-cluster');
  const bucket = new Bucket();
  await new ArchivedCluster(bucket, 'c0').write('a=production').snapshot();
  await Object.assign(new ArchivedCluster(bucket, 'c1'), { now: 30 }).write('a=rehearsal').snapshot();
  renameSync(join(bucket.path, 'prod'), join(bucket.path, here.namespace));
  const spec = { volume: { claimName: 'near' } };
  const env = `RAFTSMAN_STORE='${JSON.stringify(spec)}' RAFTSMAN_STORE_MOUNT=${bucket.path}`;
  const read = `${process.execPath} ${mainFile} job read ${here.namespace}/demo`;
  writeFileSync(join(tools, 'kubectl'), `#!/bin/sh\n${env} exec ${read}\n`, { mode: 0o700 });
  const job = { name: 'job', image: 'raftsman' };
  const running = { ...job, imageID: '', ready: true, restartCount: 0, state: { running: {} } };
  await Promise.all([
    here.put(kinds.store, 'near', spec, {
      conditions: [{ ...condition('Ready', 'True', 'Ready'), observedGeneration: 1 }],
    }),
    here.put(kinds.cluster, 'demo', small, { clusterId: 'c0' }),
    here.create(pods, 'changes', { metadata: { labels: { [CHANGES]: 'near' } }, spec: { containers: [job] } }),
  ]);
  await here.setStatus(pods, 'changes', { containerStatuses: [running] });
});
afterAll(() => server?.stop());

test.each([
  ['', 'production'],
  [' --at last', 'production'],
  [' --at 2', 'production'],
  [' --cluster-id c1', 'rehearsal'],
])('get --store%s reads the data of %s', async (flags, value) => {
  const words = `get demo a -o value --store near${flags} -n ${here.namespace}`.split(' ');
  expect(await launchWith(server.kubeconfig, words, { PATH: tools }).ended).toMatchObject({ code: 0, stdout: value });
});

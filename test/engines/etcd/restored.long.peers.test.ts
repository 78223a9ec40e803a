import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { type EtcdVersion, etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { toArguments } from '../../tools/jobs/job-arguments.ts';
import { Pods, volumeStore } from './pods.ts';

const [six, , five, seven] = etcdVersions;

/** Saves three keys of a cluster of one version, and starts a cluster of another version from the archive. */
async function restored(from: EtcdVersion, to: EtcdVersion, look: (source: Pods, target: Pods) => Promise<void>) {
  const store = newFolder();
  const { env, list } = volumeStore(store);
  const source = await Pods.of({ version: from });
  const target = await Pods.of({ version: to, archive: { key: 'a.snap', env: list, volumeMounts: [], volumes: [] } });
  try {
    await source.form(1);
    const client = patientClient({ endpoints: [source.endpoint('e-0').url] });
    for (const key of ['a', 'b', 'c']) await client.put({ key: Buffer.from(key), value: Buffer.from(key) });
    client.close();
    // Before that, an archive does not say which version its data have.
    const spoken = `${from.split('.').slice(0, 2).join('.')}.0`;
    await until(
      `the cluster speaks ${spoken}`,
      async () => from === five || (await source.engine.status(source.endpoint('e-0'))).storageVersion === spoken,
      { everyMs: 100 },
    );
    const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(store, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
    const save = toArguments({ verb: 'save', endpoints: [source.endpoint('e-0').url], engine: 'Etcd', key: 'a.snap' });
    expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);
    await look(source, target);
  } finally {
    await Promise.all([source.close(), target.close()]);
  }
}

test.each([
  [five, six],
  [six, seven],
  [five, seven],
  // etcd 3.5 does not check which version wrote the data.
  [six, five],
])('data of etcd %s start a cluster of %s with the same data, which can also restart', async (from, to) => {
  await restored(from, to, async (source, target) => {
    const profile = etcdProfile;
    const names = ['e-0', 'e-1', 'e-2'];
    await target.form(names.length);
    target.config['initial-cluster-state'] = 'existing';
    await Promise.all(names.map((name) => target.kill(name)));
    await Promise.all(names.map((name) => target.start(name)));
    await Promise.all(names.map((name) => target.ready(name)));
    const saved = await source.engine.fingerprint(source.endpoint('e-0'));
    const at = profile.restoredRevision(saved.revision);
    for (const name of names)
      expect(await target.engine.fingerprint(target.endpoint(name), at)).toEqual({ ...saved, revision: at });
    expect((await target.engine.status(target.endpoint('e-0'))).version).toBe(to);
    expect(profile.cannotRestore(from, to)).toBeUndefined();
  });
});

test('data of etcd 3.7 cannot start a cluster of 3.6, and the operator says so before its members would end', async () => {
  await restored(seven, six, async (_, target) => {
    expect(etcdProfile.cannotRestore(seven, six)).toContain('does not read data of 3.7');
    await expect(target.form(1)).rejects.toThrow();
    expect(await target.ended('e-0')).not.toBe(0);
  });
});

test('data of etcd 3.7 can start a cluster of 3.5, but no update could follow, and the operator says so before', async () => {
  await restored(seven, five, async (_, target) => {
    expect(etcdProfile.cannotRestore(seven, five)).toContain('could never be updated');
    await target.form(1);
    await target.kill('e-0');
    target.config['initial-cluster-state'] = 'existing';
    await target.change(six);
    await target.start('e-0');
    expect(await target.ended('e-0')).not.toBe(0);
  });
});

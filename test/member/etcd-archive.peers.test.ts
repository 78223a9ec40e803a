import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import { etcdProfile } from '../../src/engines/etcd/etcd-profile.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { Pods, volumeStore } from '../engines/etcd/pods.ts';
import { patientClient } from '../etcd/client.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { startSingle } from '../etcd/single.ts';
import { loneElections } from '../setup/elections.ts';
import { newFolder } from '../setup/folder.ts';
import { toArguments } from '../tools/jobs/job-arguments.ts';
import { openData } from './data.ts';

test('has its keys with all that belongs to them, its leases and its users', async () => {
  const folder = newFolder();
  const { env } = volumeStore(folder);
  const source = await Pods.of({ engine: { etcd: loneElections } });
  const member = await startSingle();
  const engine = new EmbeddedEngine();
  try {
    await source.form(1);
    const endpoint = source.endpoint('e-0');
    const ctl = (...args: string[]) => etcdctl(source.tools.etcdctl, endpoint.url, args);
    const client = patientClient({ endpoints: [endpoint.url] });
    for (let at = 0; at < 300; at++)
      await client.put({ key: Buffer.from(`key ${at % 70}`), value: Buffer.alloc(at * 7, at) });
    client.close();
    await ctl('del', '--range', 'key 1', 'key 2');
    await ctl('put', 'key 12', 'there again');
    const lease = /lease ([0-9a-f]+)/.exec(await ctl('lease', 'grant', '3600'))![1]!;
    await ctl('put', `--lease=${lease}`, 'leased', 'x');
    await ctl('role', 'add', 'reader');
    await ctl('role', 'grant-permission', 'reader', 'read', 'key', 'kez');
    await ctl('user', 'add', 'anna:secret');
    await ctl('user', 'grant-role', 'anna', 'reader');
    const held = await source.engine.fingerprint(endpoint);
    const job = { ...env, RAFTSMAN_TERMINATION_LOG: join(folder, 'termination.json'), RAFTSMAN_PROGRESS_PORT: '0' };
    const save = toArguments({ verb: 'save', endpoints: [endpoint.url], engine: 'Etcd', key: 'a.snap' });
    expect(await runJob(save, job, { stdout: () => {}, stderr: () => {} })).toBe(0);

    const revision = etcdProfile.restoredRevision(held.revision);
    const state = await openData(join(folder, 'm1'), [
      `--restore-revision=${revision}`,
      '--name=m1',
      '--initial-cluster=m1=http://m1:2380',
      `--restore-archive=${join(folder, 'a.snap')}`,
    ]);
    await member.keyValues.restore(state.snapshot().slices());
    expect(await engine.fingerprint({ url: member.url })).toEqual({ ...held, revision });
    expect([...state.store.leases.values()]).toEqual([
      { id: BigInt(`0x${lease}`).toString(), ttl: 3600, remaining: 0, keys: new Set(['leased']) },
    ]);
    expect(state.users.userOf('anna')).toEqual({ password: expect.stringMatching(/^\$2a\$/), roles: ['reader'] });
    expect(state.users.permissionsOf('reader')).toEqual([{ kind: 'read', key: 'key', end: 'kez' }]);
  } finally {
    engine.close();
    await Promise.all([source.close(), member.close()]);
  }
});

/**
 * Checks what each version of etcd allows a user other than root, and what a Job reports if the user lacks a right.
 * docs/external/README.md has the same table.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type EtcdVersion, oldestEtcd } from '../../../hack/kubernetes/parts.ts';
import type { Endpoint } from '../../../src/engines/engine.ts';
import { jobsOf } from '../../tools/jobs/store-jobs.ts';
import { SecuredEtcd } from './secured.ts';

const all: readonly EtcdVersion[] = [oldestEtcd, '3.5.37', '3.6.8', '3.6.18', '3.7.5'];
const root = '--user=root:secret';

describe.each(all)('etcd %s', (version) => {
  let etcd: SecuredEtcd;
  let reader: Endpoint;
  beforeAll(async () => {
    etcd = await SecuredEtcd.start({ version, isSecure: false });
    await etcd.enableByHand();
    for (const words of [
      'role add reads',
      'role grant-permission reads --prefix=true read a',
      'user add reader:secret',
      'user grant-role reader reads',
      'put a 1',
      'put a 2',
      'put a 3',
    ])
      await etcd.ctl('', root, ...words.split(' '));
    reader = { url: etcd.urls[0]!, user: { name: 'reader', password: 'secret' } };
  });
  afterAll(() => etcd?.close());

  test('all users may read the status; snapshots and defragmentation need root', async () => {
    const { engine } = etcd;
    const may = (asked: Promise<unknown>) =>
      asked.then(
        () => 'yes',
        (error: { code?: string }) => (error.code === 'ENGINE_FORBIDDEN' ? 'no' : String(error)),
      );
    const since = version === oldestEtcd || version === '3.6.8' ? 'yes' : 'no';
    const status = version === '3.6.8' ? 'no' : 'yes';
    expect({
      status: await may(engine.status(reader)),
      snapshot: await may(engine.openSnapshot([reader]).then((open) => open.close())),
      defragment: await may(engine.defragment(reader)),
      compact: await may(engine.compact([reader], 2)),
      disarm: await may(engine.disarm([reader], { memberId: '1', type: 'NoSpace' })),
    }).toEqual({ status, snapshot: 'no', defragment: 'no', compact: since, disarm: since });
  });

  test('if a Job may not take a snapshot, it names the user and the command that grants the right, and after that it may', async () => {
    const folder = join(etcd.folder, 'job');
    const store = join(etcd.folder, 'store');
    for (const each of [folder, store]) await mkdir(each);
    await writeFile(join(folder, 'username'), 'reader\n');
    await writeFile(join(folder, 'password'), 'secret\n');
    const job = jobsOf({ volume: { claimName: 'claim' } }, { RAFTSMAN_STORE_MOUNT: store }, folder);
    const save = () =>
      job({
        verb: 'save',
        endpoints: [reader.url],
        credentialsDirs: [folder],
        engine: 'Etcd',
        cluster: 'c',
        key: 'n/c/a.snap',
      });
    const refused = await save();
    expect(refused).toMatchObject({ status: 3, outcome: { error: { code: 'ENGINE_FORBIDDEN', permanent: true } } });
    const command = /As root run: etcdctl (.*)$/.exec(JSON.parse(JSON.stringify(refused.outcome)).error.message)![1]!;
    expect(command).toBe('user grant-role reader root');
    await etcd.ctl('', root, ...command.split(' '));
    expect(await save()).toMatchObject({ status: 0, outcome: { keys: 1, revision: 4 } });
  });
});

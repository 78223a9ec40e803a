/** The manual's way from nothing but a store to a plain etcd. */
import { expect, test } from '@jest/globals';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { Bucket } from '../../archives/changes/archived-cluster.ts';
import { writeHistory } from '../../archives/state/random-history.ts';
import { commandsOf, recipe } from '../../e2e/pages.ts';
import { mainFile } from '../../setup/program.ts';
import { follow } from '../../tools/jobs/followed-member.ts';
import { readKeys, startMember } from '../../tools/jobs/moment/rebuilt-moments.ts';
import { Leaver, page } from './leaver.ts';

const engines = ['Embedded', versions.etcd] as const;

/** The member is gone when this resolves. Half of its writes are only in archived changes. */
async function archiveAndLose(kind: (typeof engines)[number], bucket: Bucket, user: Leaver) {
  await using member = await startMember(kind);
  await using followed = await follow(member.engine, member.url, bucket.path);
  await user.type(`etcdctl --endpoints=${member.url} --command-timeout=60s user add ann:secret`);
  const onStep = async (done: number) => {
    if (done === 100) await followed.save('base');
  };
  const revision = await writeHistory(member.client, { seed: 20261231, steps: 200, onStep });
  await followed.archived(revision);
  return { revision, keys: await readKeys(member.client) };
}

test.each(engines)('a plain etcd serves the last moment of a lost cluster: %s', async (kind) => {
  await using user = new Leaver();
  const bucket = new Bucket();
  const { revision, keys } = await archiveAndLose(kind, bucket, user);
  user.install('raftsman', `exec node '${mainFile}' "$@"`);

  const [, exporting = ''] = commandsOf(page, '1. Get a snapshot file');
  const own = exporting.replace('NAMESPACE', 'ns').replace('--store store.yaml', (await bucket.flags()).join(' '));
  expect(await user.type(own)).toContain(`: ${keys.length} keys at`);
  const plain = await user.startEtcd();
  expect(await user.type(recipe('leave-count-keys'))).toBe(`"Count" : ${keys.length}\n`);

  expect(await readKeys(plain)).toEqual(keys);
  const leases = keys.map((one) => JSON.parse(one).lease as string).filter((id) => id !== '0');
  expect(leases).not.toEqual([]);
  for (const ID of leases)
    expect((await plain.call(methods.leaseTimeToLive, { ID, keys: false })).TTL).toBeGreaterThan(0);
  expect(await user.type('etcdctl --command-timeout=60s user list')).toBe('ann\n');
  await expect(readKeys(plain, revision)).rejects.toThrow('compacted');
});

/** A single member that has stopped for a restore in place with the default rules, and what it must hold afterwards. */

import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { fetchedArchive, type Lineage, tokenOf } from '../../../src/base/lineage.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { authMethods, methods } from '../../../src/etcd/methods.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { archivesPrefix, follow } from '../../tools/jobs/followed-member.ts';
import { lastMoment } from '../../tools/jobs/job-arguments.ts';
import { bytes, TestCluster, textOf } from '../members.ts';

export const sources = ['a snapshot', 'archived changes'] as const;
/** More than a member keeps in memory. */
export const STATE_BYTES = 18_000_000;

const [spared, ended, long] = ['1', '2', '3'];
const FIRST_REVISION = 1e9;
const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };

export async function stopForRestore(source: (typeof sources)[number]) {
  const cluster = await (await TestCluster.create(1)).start();
  const member = cluster.members[0]!;
  const [engine, endpoints] = [new EmbeddedEngine(), [{ url: member.clientUrl }]];
  const addUser = (name: string) =>
    member.client.call(authMethods.userAdd, { name, password: '', hashedPassword: '', options: { noPassword: true } });
  const listKeys = async () =>
    (await member.client.range(all)).kvs.map((kv) => ({ ...kv, key: textOf(kv.key), value: textOf(kv.value) }));

  await using followed = await follow('Embedded', member.clientUrl);
  for (const ID of [spared, ended, long]) {
    await member.client.call(methods.leaseGrant, { ID, TTL: ID === long ? 3600 : 600 });
    for (const n of [1, 2])
      await member.client.put({ key: bytes(`lease-${ID}/${n}`), value: bytes('held'), lease: ID });
  }
  await addUser('anna');
  for (let n = 0; n < 60; n++)
    await member.client.put({ key: bytes(`k${(n * 7) % 60}`), value: Buffer.alloc(STATE_BYTES / 60, `old ${n};`) });
  const base = await followed.save('base');
  const fetched = join(member.dataDir, fetchedArchive);
  const fetching = [`--key=${base.key}`, `--checksum=${base.checksum}`, `--output=${fetched}`];
  let moment: number | undefined;
  if (source === 'archived changes') {
    moment = (await member.client.put({ key: bytes('k7'), value: bytes('replaced') })).header!.revision;
    await followed.archived(moment);
    const compactAbove = 1e9;
    const { outcome } = await followed.job({
      verb: 'moment',
      prefix: archivesPrefix,
      moment: lastMoment,
      compactAbove,
    });
    fetching.push(
      `--changes=${(outcome as ArchiveResult).changes!.folder}`,
      `--until=${moment}`,
      `--compact-above=${compactAbove}`,
    );
  }
  const expected = (await listKeys()).filter(({ lease }) => lease !== ended);

  await member.client.call(methods.leaseRevoke, { ID: ended });
  await member.client.deleteRange({ key: bytes('k'), rangeEnd: bytes('l') });
  await addUser('bert');
  await engine.shut(endpoints);
  expect(await member.stop()).toBe(0);
  expect(await followed.job('fetch', ...fetching)).toMatchObject({ status: 0 });
  const copy = newFolder();
  cpSync(member.dataDir, copy, { recursive: true });

  const lineage: Lineage = {
    ...{
      number: 2,
      revision: FIRST_REVISION,
      origin: { archive: { key: base.key }, ...(moment && { until: moment }) },
    },
    ...{ endsLeasesUpTo: 600, sparesLeases: true, marksEndedLeases: true, keepsUsers: true },
  };
  const start = (environment: NodeJS.ProcessEnv = {}) => {
    member.environment = { RAFTSMAN_LINEAGE: JSON.stringify(lineage), ...environment };
    member.output = '';
    const restoring = [`--restore-archive=${fetched}`, '--restore-archive-once', '--restore-archive-verified'];
    member.start(
      `--initial-cluster-token=${tokenOf('test', lineage)}`,
      '--initial-cluster-state=existing',
      ...restoring,
    );
  };
  /** It is not ready while it keeps clients out. */
  const answers = async () => /alarm CORRUPT|^ok/.test((await member.http('/readyz')).text);
  const answering = () => until('the member to answer', answers, { seen: () => member.output });
  return {
    member,
    answers,
    answering,
    start,
    /** Back to the moment after the init container. */
    async reset(): Promise<void> {
      await member.stop('SIGKILL');
      rmSync(member.dataDir, { recursive: true });
      cpSync(copy, member.dataDir, { recursive: true });
    },
    async expectRestored(): Promise<void> {
      await answering();
      await engine.open(endpoints);
      expect(await listKeys()).toEqual(expected);
      // The keys of the ended lease go in one revision.
      expect((await member.client.status()).header!.revision).toBe(FIRST_REVISION + 1);
      const { leases } = await member.client.call(methods.leaseLeases, {});
      expect(leases.map(({ ID }) => ID).sort()).toEqual([spared, long]);
      expect((await member.client.call(authMethods.userList, {})).users).toEqual(['anna', 'bert']);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      engine.close();
      await cluster.end();
    },
  };
}

/** Runs what a restore in place runs while clients are shut out, with the rules that the operator chooses. */

import { join } from 'node:path';
import type { ArchiveResult } from '../../src/archives/contract/job-result.ts';
import { type Lineage, lineageVariable, raisedAbove, tokenOf } from '../../src/base/lineage.ts';
import { openEngine, profileOf } from '../../src/engines/register.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { authMethods, methods } from '../../src/etcd/methods.ts';
import type { WithCluster } from '../../src/operator/restores/existing-cluster/existing-cluster.ts';
import { chooseRules } from '../../src/operator/restores/in-place/choose-rules.ts';
import type { Goal } from '../../src/operator/restores/in-place/goal.ts';
import { beginningAt } from '../../src/operator/restores/replacement/replaced-members.ts';
import { until } from '../../test/setup/until.ts';
import { type MemberPlace, type Pods, runJob, startMember, withFolder } from './pod-processes.ts';
import { type Setting, WITHIN_MS } from './setting.ts';

const LEASES = 200;
const USERS = 10;

/**
 * Half of the leases are short enough for a restore to end them. Users stay off: the operator would show a certificate,
 * and here each process would pay for a password instead.
 */
export async function addUsersAndLeases(client: EtcdClient): Promise<void> {
  for (let n = 1; n <= LEASES; n++) {
    await client.call(methods.leaseGrant, { ID: `${n}`, TTL: n % 2 === 1 ? 600 : 3600 });
    await client.put({ key: Buffer.from(`/locks/${n}`), value: Buffer.from('held'), lease: `${n}` });
  }
  for (let n = 0; n < USERS; n++) {
    const name = `user-${n}`;
    await client.call(authMethods.roleAdd, { name });
    await client.call(authMethods.userAdd, { name, password: '', options: { noPassword: true }, hashedPassword: '' });
    await client.call(authMethods.userGrantRole, { user: name, role: name });
  }
}

/** For a cluster and a restore whose specs have only defaults, and an archive of that cluster. */
function chooseLineage({ key, checksum, revision }: ArchiveResult, seen: { revision: number; index: number }): Lineage {
  const [origin, status] = [{ archive: { key, checksum } }, { clusterId: 'own' }];
  const restore = { spec: { source: {}, target: {} }, status: { archive: status } };
  const { rules } = chooseRules({ restore, target: { spec: {}, status } } as WithCluster, { origin } as Goal);
  const beginning = beginningAt(raisedAbove(revision!, seen.revision), [seen], new Date());
  return { number: 2, ...beginning, members: ['m'], origin, ...rules };
}

/** Works on a copy of the member's data. Counts from the call that shuts clients out to their first write. */
export const measureInPlace = (setting: Setting, name: string, pods: Pods, own: MemberPlace, archive: ArchiveResult) =>
  withFolder(async (folder) => {
    const place = { ...own, dataDir: join(folder, 'data') };
    const [engine, endpoint, limits] = [openEngine(pods.engine), { url: place.url }, { timeoutMs: WITHIN_MS }];
    await setting.run('cp', '--archive', own.dataDir, place.dataDir);
    // etcd logs its orderly end as errors.
    await using old = await startMember(pods, place, pods.engine === 'Etcd' ? ['--log-level=fatal'] : []);
    await old.write();
    await old.waitFor('a lease has ended', (client) => client.call(methods.leaseRevoke, { ID: '1' }).then(() => true));
    const replace = async () => {
      await engine.shut([endpoint], limits);
      const lineage = chooseLineage(archive, await engine.status(endpoint, limits));
      await old.stop();
      await using member = await startRenewed(pods, place, archive, lineage);
      await member.waitFor('an answer', (client) => client.status().then(() => true));
      const { hash } = await setting.asOperator(() =>
        until('a digest', () => engine.recordsHash(endpoint, lineage.revision!, limits), { withinMs: WITHIN_MS }),
      );
      const { recordsHash } = archive;
      if (recordsHash !== undefined && hash !== profileOf(pods.engine).raisedHash(recordsHash, lineage.revision!))
        throw new Error(`the member of ${pods.engine} has other data after a restore in place`);
      await until('clients are let in', () => engine.open([endpoint], limits).then(() => true));
      await member.write();
    };
    await setting.measure(name, replace, old.pid).finally(() => engine.close());
  });

/** The init container, and then the member. */
async function startRenewed(pods: Pods, place: MemberPlace, { key, checksum }: ArchiveResult, lineage: Lineage) {
  const { dataDir, peer } = place;
  const [fetched, token] = [join(dataDir, 'fetched'), tokenOf('etcd-cluster', lineage)];
  const wanted = { [lineageVariable]: JSON.stringify(lineage) };
  const verb =
    pods.engine === 'Etcd'
      ? ['prepare', `--data-dir=${dataDir}`, `--token=${token}`]
      : ['fetch', `--output=${fetched}`, `--if-older=${dataDir}`, '--engine=Embedded'];
  const pod = { POD_NAME: 'm', RAFTSMAN_INITIAL_CLUSTER: `m=${peer}`, RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing' };
  await runJob(pods, [...verb, `--key=${key}`, `--checksum=${checksum}`], { ...pod, ...wanted });
  const flags = [`--initial-cluster-token=${token}`, '--initial-cluster-state=existing'];
  if (pods.engine === 'Embedded')
    flags.push(`--restore-archive=${fetched}`, '--restore-archive-once', '--restore-archive-verified');
  return startMember(pods, place, flags, wanted);
}

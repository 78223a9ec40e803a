/** A restore in place of an etcd that a client has filled to its quota. */

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { MomentResult } from '../../../../src/archives/contract/job-result.ts';
import { shutId } from '../../../../src/base/lineage.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { databaseIn } from '../../../../src/tools/jobs/prepare/etcd-damage.ts';
import { renewMember } from '../../../../src/tools/jobs/prepare/renew-member.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { newFolder } from '../../../setup/folder.ts';
import { atRevision } from '../job-arguments.ts';
import { readKeys } from '../moment/rebuilt-moments.ts';
import { jobsOf } from '../store-jobs.ts';

test('the restored file has the size of its data, and the member takes writes again', async () => {
  const [from, into] = [join(newFolder(), 'data'), join(newFolder(), 'data')];
  const quota = { 'quota-backend-bytes': String(4 << 20) };
  const value = Buffer.alloc(300_000);
  const shut = { alarm: AlarmType.CORRUPT, memberID: String(BigInt(`0x${shutId}`)) };
  const full = await startEtcd({ ...quota, 'data-dir': from });
  const job = jobsOf({ volume: { claimName: 'none' } }, {}, newFolder());
  let keys: string[];
  let found: MomentResult;
  try {
    for (const key of ['a', 'b']) await full.client.put({ key: Buffer.from(key), value: Buffer.from(key) });
    keys = await readKeys(full.client);
    const fill = async () => {
      for (;;) await full.client.put({ key: Buffer.from('a'), value });
    };
    await expect(fill()).rejects.toThrow(/space/);
    found = (await job({ verb: 'moment', endpoints: [full.url], engine: 'Etcd', moment: atRevision(3) }))
      .outcome as MomentResult;
    await full.client.call(methods.alarm, { ...shut, action: AlarmRequest_AlarmAction.ACTIVATE });
    // Writes the alarm into the database.
    await full.client.defragment();
  } finally {
    await full.stop();
  }

  const member = { name: 'real', initialCluster: 'real=http://127.0.0.1:1', token: 't', isShut: true };
  expect(await renewMember(into, from, 3, member)).toBeUndefined();
  expect(statSync(databaseIn(into)).size).toBeLessThan(200_000);
  expect(found.stateBytes).toBeGreaterThanOrEqual(statSync(databaseIn(into)).size);
  expect(found.stateBytes).toBeLessThan(300_000);
  const { client, stop } = await startEtcd({ ...quota, 'data-dir': into });
  try {
    await client.call(methods.alarm, { ...shut, action: AlarmRequest_AlarmAction.DEACTIVATE });
    expect(await readKeys(client)).toEqual(keys);
    await client.put({ key: Buffer.from('next'), value });
  } finally {
    await stop();
  }
});

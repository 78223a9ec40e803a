/**
 * Alarms that are part of a real etcd's data, and would keep the restored cluster from serving until the operator lifts
 * them.
 */

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { etcdVersions } from '../../../../hack/kubernetes/parts.ts';
import type { EngineError } from '../../../../src/base/engine-error.ts';
import { type Endpoint, OPERATOR_USER } from '../../../../src/engines/engine.ts';
import { lettingIn } from '../../../../src/engines/missing-rights.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { compare, phrasesOfNew } from '../../../../src/operator/restores/new-cluster/new-cluster-plan.ts';
import type { MemberFingerprint } from '../../../../src/operator/restores/new-cluster/new-cluster-types.ts';
import { inheritedAlarms } from '../../../../src/operator/restores/new-cluster/new-members.ts';
import { findIncompatibility } from '../../../../src/operator/restores/source/archive-fits.ts';
import { SecuredEtcd } from '../../../engines/etcd/secured.ts';
import { patientClient } from '../../../etcd/client.ts';
import { until } from '../../../setup/until.ts';
import { restoreOf } from '../../resources/objects.ts';

const started: SecuredEtcd[] = [];
const start = async (options: Parameters<typeof SecuredEtcd.start>[0]): Promise<SecuredEtcd> => {
  const etcd = await SecuredEtcd.start(options);
  started.push(etcd);
  return etcd;
};
afterEach(async () => {
  for (const etcd of started.splice(0)) await etcd.close();
});

/** Raises an alarm like a member that runs out of space, or finds that its data differ. */
async function raise({ url, tls }: Endpoint, memberId: string, type: AlarmType): Promise<void> {
  const client = patientClient({ endpoints: [url], ...(tls ? { tls } : {}) });
  const memberID = BigInt(`0x${memberId}`).toString();
  const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: type, memberID };
  try {
    await client.call(methods.alarm, alarm);
  } finally {
    client.close();
  }
}

test.each(etcdVersions)(
  'etcd %s: alarms of the old members are active in the new cluster, are distinguished from its own, and disarmed',
  async (version) => {
    const old = await start({ version });
    const [before] = old.as('anybody') as [Endpoint];
    await old.ctl('anybody', 'put', 'key', 'value');
    const { memberId } = await old.engine.status(before);
    await raise(before, memberId, AlarmType.NOSPACE);
    await raise(before, memberId, AlarmType.CORRUPT);
    // etcd 3.5 does not name the member with the wrong data.
    await raise(before, '0', AlarmType.CORRUPT);
    const snapshot = join(old.folder, 'saved.db');
    await old.ctl('anybody', 'snapshot', 'save', snapshot);

    const restored = await start({ version, snapshot, count: 3 });
    const { engine } = restored;
    const endpoints = restored.as('anybody');
    const look = () => Promise.all(endpoints.map((endpoint) => engine.status(endpoint)));
    await expect(engine.proveWrite(endpoints)).rejects.toThrow();
    const alarms = inheritedAlarms(await look(), false);
    expect(alarms.map((alarm) => `${alarm.type} ${alarm.memberId}`).sort()).toEqual(
      ['Corrupt 0', `Corrupt ${memberId}`, `NoSpace ${memberId}`].sort(),
    );
    for (const alarm of alarms) await engine.disarm(endpoints, alarm);
    await engine.proveWrite(endpoints);
    const [own] = await look();
    await raise(endpoints[0]!, own!.memberId, AlarmType.NOSPACE);
    expect((await look())[0]?.alarms).toEqual([{ type: 'NoSpace', memberId: own!.memberId }]);
    expect(inheritedAlarms(await look(), false)).toEqual([]);
    await expect(engine.proveWrite(endpoints)).rejects.toThrow('database space exceeded');
    expect(await restored.ctl('anybody', 'get', 'key', '--print-value-only')).toBe('value\n');
  },
);

test('a database of etcd above the quota accepts no write, however much of it is free, so the restore is refused for certain', async () => {
  const old = await start({});
  const [member] = old.as('anybody') as [Endpoint];
  const { ca, cert, key } = member.tls!;
  const client = patientClient({ endpoints: [member.url], tls: { ca: ca!, cert: cert!, key: key! } });
  const value = new Uint8Array(1024 ** 2);
  for (let at = 0; at < 20; at++) await client.put({ key: new Uint8Array([at + 1]), value });
  await client.deleteRange({ key: new Uint8Array(1), rangeEnd: new Uint8Array(1) });
  const { revision } = await old.engine.status(member);
  await old.engine.compact([member], revision, { physical: true });
  const quotaBytes = 16 * 1024 ** 2;
  const inUse = async () => (await old.engine.status(member)).sizeInUseBytes;
  // etcd measures its free space only when it commits to its file, and it commits only after a change.
  await until('the space is free', async () => {
    await client.put({ key: new Uint8Array(1), value: new Uint8Array(1) });
    return (await inUse()) < quotaBytes / 2;
  });
  client.close();
  const snapshot = join(old.folder, 'saved.db');
  await old.ctl('anybody', 'snapshot', 'save', snapshot);

  const restored = await start({ snapshot, flags: [`--quota-backend-bytes=${quotaBytes}`] });
  await expect(restored.engine.proveWrite(restored.as('anybody'))).rejects.toThrow('database space exceeded');
  const { spec } = restoreOf({ snapshotName: 'n' }, undefined, { engine: { type: 'Etcd', quotaBytes } } as never).spec
    .target.newCluster!;
  const stateBytes = statSync(snapshot).size;
  expect(
    findIncompatibility({ name: 'c', spec, phrases: phrasesOfNew }, { stateBytes, dbSizeInUse: await inUse() }),
  ).toContain(`${stateBytes} bytes`);
});

test('an archive whose users do not include the operator can be compared as soon as the operator is added', async () => {
  const old = await start({});
  await old.ctl('anybody', 'put', 'key', 'value');
  await old.enableByHand();
  // Released versions named the operator's user after the cluster.
  for (const words of lettingIn('old-client').split(' && '))
    await old.ctl('anybody', '--user=root:secret', ...words.split(' ').slice(1));
  const snapshot = join(old.folder, 'saved.db');
  await old.ctl('old-client', 'snapshot', 'save', snapshot);
  const held = await old.engine.fingerprint(old.as('old-client')[0]!);

  const restored = await start({ snapshot });
  const { engine } = restored;
  const endpoints = restored.as(OPERATOR_USER);
  const compared = async () => {
    const proof = await engine.fingerprint(endpoints[0]!, held.revision).then(
      (fingerprint): MemberFingerprint => ({ fingerprint }),
      ({ code, message }: EngineError): MemberFingerprint => ({ code, error: message }),
    );
    return compare(held, ['m0'], new Map([['m0', proof]])).kind;
  };
  expect(await compared()).toBe('forbidden');
  await engine.users.letIn(endpoints, { name: OPERATOR_USER, rootPassword: 'secret' });
  expect(await compared()).toBe('equal');
  await engine.proveWrite(endpoints);
});

import { afterEach, describe, expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { Pods } from './pods.ts';

const [six, , five, seven] = etcdVersions;
const names = ['e-0', 'e-1', 'e-2'];
const within = { timeoutMs: 60_000, everyMs: 100 } as const;

let pods: Pods;
afterEach(() => pods.close());

const statuses = () => Promise.all(names.map((name) => pods.engine.status(pods.endpoint(name))));
/** The data of each member at one revision. */
async function data(): Promise<unknown[]> {
  const { revision } = await pods.engine.fingerprint(pods.endpoint('e-0'));
  return Promise.all(
    names.map((name) => pods.engine.fingerprint(pods.endpoint(name), revision, { timeoutMs: 20_000 })),
  );
}

async function write(from: number): Promise<void> {
  const client = patientClient({ endpoints: names.map((name) => pods.endpoint(name).url) });
  for (let at = from; at < from + 20; at++)
    await client.put({ key: Buffer.from(`k${at}`), value: Buffer.from(`${at}`) });
  client.close();
}

/** The leader comes last, as when the operator does it. */
async function order(): Promise<string[]> {
  const [{ leaderId } = { leaderId: '' }] = await statuses();
  const leader = (await statuses()).findIndex(({ memberId }) => memberId === leaderId);
  return [...names.filter((_, at) => at !== leader), names[leader]!];
}

describe.each([
  [seven, six, '3.6'],
  [six, five, '3.5'],
] as const)('members of etcd %s', (from, to, minor) => {
  test(`go back to ${to} one by one, once all have their data in its format, and nothing is lost`, async () => {
    pods = await Pods.of({ version: from });
    const { engine } = pods;
    await pods.form(3);
    const endpoints = names.map((name) => pods.endpoint(name));
    expect(etcdProfile.versionChange(from, to)).toEqual({ kind: 'downgrade', to: minor });
    // The members agree on their common version soon after the last one has started.
    await until(
      'the cluster uses its version',
      async () => {
        const told = await statuses();
        return told.every(({ storageVersion }) => from.startsWith(storageVersion?.replace(/\.0$/, '.') ?? 'none'));
      },
      within,
    );
    await write(0);
    await engine.downgrade(endpoints, 'validate', minor);
    await engine.downgrade(endpoints, 'enable', minor);
    await expect(engine.downgrade(endpoints, 'enable', minor)).rejects.toMatchObject({ code: 'ENGINE_BUSY' });
    await until(
      'all members have their data in the old format',
      async () => {
        const told = await statuses();
        return told.every(({ storageVersion }) => storageVersion?.startsWith(`${minor}.`));
      },
      within,
    );
    const before = await data();
    for (const name of await order()) {
      const running = (await statuses()).map(({ version }) => version);
      expect(etcdProfile.versionChange(from, to, running).kind).toBe(running.includes(to) ? 'minor' : 'downgrade');
      await pods.kill(name);
      await pods.change(to);
      await pods.start(name);
      await pods.ready(name);
    }
    expect((await statuses()).map(({ version }) => version)).toEqual([to, to, to]);
    const after = await data();
    expect(after).toEqual(before);
    expect(new Set(after.map((one) => JSON.stringify(one))).size).toBe(1);
    // etcd ends the downgrade by itself. After that, it refuses the next one for a different reason.
    await until(
      'etcd has finished the change',
      async () => {
        const [refusal] = await Promise.all([
          engine.downgrade(endpoints, 'validate', '3.1').catch((error: unknown) => error),
        ]);
        return (refusal as { code?: string }).code !== 'ENGINE_BUSY';
      },
      within,
    );
    await write(100);
    // After a downgrade, members can restart and be updated again.
    await Promise.all(names.map((name) => pods.kill(name)));
    await Promise.all(names.map((name) => pods.start(name)));
    await Promise.all(names.map((name) => pods.ready(name)));
    await pods.change(from);
    for (const name of await order()) {
      await pods.kill(name);
      await pods.start(name);
      await pods.ready(name);
    }
    const again = await data();
    expect(again[0]).toMatchObject({ keys: 40 });
    expect(new Set(again.map((one) => JSON.stringify(one))).size).toBe(1);
  });
});

test('members go from 3.5 through 3.6 to 3.7 while their logs still have entries from 3.5', async () => {
  pods = await Pods.of({ version: five, engine: { flags: { 'experimental-corrupt-check-time': '1m' } } });
  await pods.form(3);
  await write(0);
  const before = await data();
  for (const [from, to] of [
    [five, six],
    [six, seven],
  ] as const) {
    await pods.change(to);
    for (const name of await order()) {
      const running = (await statuses()).map(({ version }) => version);
      expect(etcdProfile.versionChange(from, to, running)).toEqual({ kind: 'minor' });
      await pods.kill(name);
      await pods.start(name);
      await pods.ready(name);
    }
    const minor = to.split('.').slice(0, 2).join('.');
    await until(
      'the cluster uses its version',
      async () => (await statuses()).every(({ storageVersion }) => storageVersion === `${minor}.0`),
      within,
    );
  }
  expect((await statuses()).map(({ version }) => version)).toEqual([seven, seven, seven]);
  expect(await data()).toEqual(before);
});

test('a downgrade that was enabled is cancelled, and the members have their data in their own format again', async () => {
  pods = await Pods.of({ version: six });
  const { engine } = pods;
  await pods.form(3);
  const endpoints = names.map((name) => pods.endpoint(name));
  const all = (version: string) => async () =>
    (await statuses()).every(({ storageVersion }) => storageVersion === version);
  await until('the cluster uses its version', all('3.6.0'), within);
  await engine.downgrade(endpoints, 'enable', '3.5');
  await until('all hold their data in the old form', all('3.5.0'), within);
  await engine.downgrade(endpoints, 'cancel', '3.5');
  await until('all hold their data in their own form', all('3.6.0'), within);
});

/** The etcd of a Kubernetes, which its owner restores or loses. Each write takes a minute. */

import { readdirSync } from 'node:fs';
import { describe, expect, jest, test } from '@jest/globals';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { indexAt, revisionStep } from '../../../src/base/lineage.ts';
import { archive } from '../../tools/archive/run.ts';
import { ArchivedCluster, Bucket, minute } from '../changes/archived-cluster.ts';
import { atMinute, find, findNewest, last, whole } from './find.ts';

const system = (uid: string, prefix = '/registry/') =>
  `${prefix}namespaces/kube-system={"apiVersion":"v1","kind":"Namespace","metadata":{"uid":"${uid}"}}`;
const deployment = '/registry/deployments/kube-system/coredns';
const pods = (...names: string[]) => names.map((name) => `/registry/pods/default/${name}=1`);
const heartbeat = '/registry/masterleases/192.0.2.1=1';
const ambiguous = { code: 'ARCHIVE_HISTORY_AMBIGUOUS' };
const passedOver = (id: string) =>
  `history ${id} was passed over: that Kubernetes began empty, and never had a Deployment`;

/**
 * A snapshot of revision 3, and changes up to revision 7, of minute 6. `isNoted`: the facts name the Kubernetes, as
 * since 0.8.0.
 */
async function begin({ isNoted = false, first = [system('a'), `${deployment}=1`] } = {}) {
  const bucket = new Bucket();
  const old = Object.assign(new ArchivedCluster(bucket), { kubernetesId: isNoted ? 'a' : undefined });
  await old.write(...first).archive();
  const base = await old.snapshot();
  await old.write(...pods('a', 'b', 'c', 'bad')).archive();
  return { bucket, old, base };
}

/** As the follower does when it finds another history. */
async function follow(next: ArchivedCluster): Promise<ArchivedCluster> {
  if (next.name.includes('-')) await next.noteOrigin();
  await next.archive();
  return next;
}

async function restore(from: ArchivedCluster, name: string, revision: number, raised: number, now: number) {
  const next = await follow(
    Object.assign(from.restore(name, revision, raised), { now, kubernetesId: from.kubernetesId }),
  );
  const key = await next.snapshot();
  await next.write(...pods(name)).archive();
  return { next, key, end: whole(next, raised + 1) };
}

async function startEmpty(bucket: Bucket, name: string, now: number, ...steps: string[]) {
  const empty = await follow(Object.assign(new ArchivedCluster(bucket, name), { now }));
  await empty.write(...steps).archive();
  return empty;
}

const list = async (bucket: Bucket) => (await archive('list', ...(await bucket.flags()))).out;

const raises: [string, (revision: number, now: number) => number][] = [
  ['a revision from the clock', (_, now) => indexAt(minute(now))],
  ['a fixed bump', (revision) => revision + revisionStep],
  ['no bump', (revision) => revision],
];

describe.each([
  ['this release', true],
  ['0.7.0', false],
])('in a store of %s', (_, isNoted) => {
  describe.each([
    ['its ID', (count: number) => `c1-${count}`],
    ['another ID', (count: number) => `c${count}`],
  ])('an etcd with %s', (_, nameOf) => {
    test.each(raises)('continues its history through two rollbacks with %s', async (_, raise) => {
      const { bucket, old } = await begin({ isNoted });
      const first = await restore(old, nameOf(2), 6, raise(6, 10), 10);
      expect(await find(bucket, last)).toMatchObject({
        ...first.end,
        notes: [`history ${nameOf(2)} continues c1: both are of the same Kubernetes`],
      });
      expect(await find(bucket, atMinute(3.5))).toMatchObject(whole(old, 4));

      const second = await restore(old, nameOf(3), 4, raise(4, 20), 20);
      expect(await find(bucket, last)).toMatchObject(second.end);
      expect(await findNewest(bucket)).toMatchObject({ key: second.key });
      expect(await find(bucket, atMinute(11))).toMatchObject(first.end);
      expect(await find(bucket, last, { clusterId: 'c1' })).toMatchObject(whole(old, 7));
      const listed = await list(bucket);
      expect(listed).not.toContain('lost history');
      expect(listed).toContain(`key: ${second.key}}`);
      expect(listed).toContain(`clusterId: "${nameOf(3)}", revision: ${second.end.revision}}`);
    });

    test.each(raises)('loses its folder twice, and comes back with %s', async (_, raise) => {
      const { bucket, old } = await begin({ isNoted });
      await startEmpty(bucket, nameOf(2), 8, heartbeat, system('b'));
      expect(await find(bucket, last)).toMatchObject({
        ...whole(old, 7),
        notes: expect.arrayContaining([passedOver(nameOf(2))]),
      });
      const first = await restore(old, nameOf(3), 7, raise(7, 15), 15);
      expect(await find(bucket, last)).toMatchObject(first.end);

      await (await startEmpty(bucket, nameOf(4), 20, system('c'))).snapshot();
      expect(await find(bucket, last)).toMatchObject(first.end);
      const { revision } = first.end;
      const second = await restore(first.next, nameOf(5), revision, raise(revision, 30), 30);
      expect(await find(bucket, last)).toMatchObject(second.end);
      expect(await list(bucket)).not.toContain('lost history');
    });

    test('is refused while a copy of it runs at the same time', async () => {
      const { bucket, old } = await begin({ isNoted });
      const { next: copy } = await restore(old, nameOf(2), 6, revisionStep + 6, 10);
      await Object.assign(old, { now: 15 })
        .write(...pods('d'))
        .archive();
      await expect(find(bucket, last)).rejects.toThrow('have run at the same time');
      await Object.assign(copy, { now: 20 }).snapshot();
      await expect(find(bucket, last)).rejects.toThrow('have run at the same time');
      expect(await findNewest(bucket)).toMatchObject({ error: ambiguous });
    });
  });
});

describe('a Kubernetes that began empty', () => {
  test('is passed over by all readers, which say so, and write nothing', async () => {
    const { bucket, base } = await begin();
    await (await startEmpty(bucket, 'c1-2', 8, heartbeat, system('b'))).snapshot();
    const listFiles = () => readdirSync(bucket.path, { recursive: true }).sort();
    const before = listFiles();
    expect(await findNewest(bucket)).toMatchObject({ key: base, notes: [passedOver('c1-2')] });
    const source = [...(await bucket.flags()), '--cluster=prod/demo'];
    expect(await archive('get', ...source, '/registry/pods/default/bad', '-o', 'value')).toMatchObject({
      out: '1\n',
      err: expect.stringContaining(passedOver('c1-2')),
    });
    const listed = await list(bucket);
    expect(listed).toContain(passedOver('c1-2'));
    expect(listed).toContain('--cluster prod/demo --cluster-id c1 --to');
    expect(listed).not.toContain('To restore one');
    // `autoRestore` could tell no user what it passes over.
    const { signal } = new AbortController();
    expect(await findBackups(bucket.store, 'prod/demo/', { signal })).toMatchObject({ kind: 'Unclear' });
    expect(listFiles()).toEqual(before);
  });

  test('is passed over before it has kube-system, and so is the next one', async () => {
    const { bucket, old } = await begin();
    await startEmpty(bucket, 'c1-2', 8, heartbeat);
    expect(await find(bucket, last)).toMatchObject(whole(old, 7));
    await startEmpty(bucket, 'c1-3', 12, system('b'));
    expect(await find(bucket, last)).toMatchObject(whole(old, 7));
  });

  test('can still be named', async () => {
    const { bucket } = await begin();
    const empty = await startEmpty(bucket, 'c1-2', 8, system('b'));
    await empty.snapshot();
    expect(await find(bucket, last, { clusterId: 'c1-2' })).toMatchObject(whole(empty, 2));
  });

  test.each([
    ['has a Deployment', [system('b'), `${deployment}=1`]],
    ['had one, which only its changes show', [system('b'), `${deployment}=1`, deployment]],
    ['is no Kubernetes', ['/app/key=1']],
  ])('is not passed over if it %s', async (_, steps) => {
    const { bucket } = await begin();
    const next = await startEmpty(bucket, 'c1-2', 8, ...steps);
    await expect(find(bucket, last)).rejects.toThrow('no snapshot leads to the newest changes');
    await next.snapshot();
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
    expect(await list(bucket)).toContain('has a lost history, c1,');
  });

  test('is not passed over if an older snapshot has a Deployment', async () => {
    const { bucket } = await begin();
    const next = Object.assign(new ArchivedCluster(bucket, 'c2'), { now: 8 });
    await next.write(system('b'), `${deployment}=1`).snapshot();
    await next.write(deployment).snapshot();
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
  });

  test('is not passed over if the one before it had no Deployment either', async () => {
    const { bucket } = await begin({ first: [system('a'), heartbeat] });
    await (await startEmpty(bucket, 'c1-2', 8, system('b'))).snapshot();
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
  });

  test('is not passed over if its changes have a gap, or if the other one ran beside it', async () => {
    const { bucket, old } = await begin();
    const next = await startEmpty(bucket, 'c2', 8, system('b'));
    const middle = await next.write(heartbeat).archive();
    await next.write(...pods('a', 'b', 'c')).archive();
    await next.snapshot();
    await Object.assign(old, { now: 11 }).archive();
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
    await bucket.remove(middle);
    await expect(find(bucket, last)).rejects.toThrow('its data were not compared');
  });

  test('is not passed over once a user has restored it', async () => {
    const { bucket } = await begin();
    const empty = await startEmpty(bucket, 'c1-2', 8, system('b'));
    await restore(empty, 'c1-3', 2, revisionStep + 2, 12);
    await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
  });
});

describe('a history whose archived changes begin late, and that has no snapshot', () => {
  test.each([
    ['is passed over if the follower found no Deployment', { id: 'b', hasDeployments: false }, true],
    ['is not if it found one', { id: 'b', hasDeployments: true }, false],
    ['is not if it is the same Kubernetes', { id: 'a', hasDeployments: false }, false],
    ['is not if the follower was of 0.7.0', undefined, false],
  ])('%s', async (_, kubernetes, isPassedOver) => {
    const { bucket, old } = await begin();
    const next = await follow(Object.assign(old.restore('c1-2', 1, 250), { notes: { kubernetes } }));
    await next.write(heartbeat).archive();
    if (isPassedOver) expect(await find(bucket, last)).toMatchObject(whole(old, 7));
    else await expect(find(bucket, last)).rejects.toThrow('no snapshot leads to the newest changes');
  });

  test('gets no advice for the history that it has left', async () => {
    const { bucket, old } = await begin();
    await (await startEmpty(bucket, 'c1-2', 8, system('b'))).snapshot();
    const notes = { kubernetes: { id: 'a', hasDeployments: true } };
    await follow(Object.assign(old.restore('c1-3', 6, revisionStep + 6), { now: 12, notes }));
    expect(await list(bucket)).not.toContain('To restore');
  });

  test('is refused without naming the last moment of the history that it has left', async () => {
    const { bucket, old } = await begin();
    const notes = { kubernetes: { id: 'a', hasDeployments: true } };
    const next = await follow(Object.assign(old.restore('c1-2', 6, revisionStep + 6), { now: 12, notes }));
    await next.write(heartbeat).archive();
    await expect(find(bucket, last)).rejects.toThrow(/c1-2\/\. A restore has left history c1: name the moment/);
    await expect(find(bucket, last)).rejects.toThrow('wait a minute for the new snapshot');
  });
});

test('a restore of the first Kubernetes leaves the second on purpose, but one of the second does not decide about the first', async () => {
  const { bucket, old } = await begin();
  const other = await startEmpty(bucket, 'c1-2', 8, system('b'), `${deployment}=1`);
  await other.snapshot();
  await restore(other, 'c1-3', 3, revisionStep + 3, 15);
  await expect(find(bucket, last)).rejects.toThrow(/c1-3, does not continue c1:.*Kubernetes b.*Kubernetes a/);
  const { end } = await restore(old, 'c1-4', 7, revisionStep + 7, 20);
  expect(await find(bucket, last)).toMatchObject(end);
});

test.each([
  ['another prefix', [system('a', '/other/'), '/other/deployments/a/b=1']],
  ['encrypted namespaces', ['/registry/namespaces/kube-system=k8s:enc:aescbc:v1:one:random', `${deployment}=1`]],
  ['no Deployment', [system('a'), heartbeat]],
])('a Kubernetes with %s continues its history too', async (_, first) => {
  const { bucket, old } = await begin({ first });
  const { end } = await restore(old, 'c1-2', 6, 6, 10);
  expect(await find(bucket, last)).toMatchObject(end);
});

test('the restored data of another program stay in doubt', async () => {
  const { bucket, old } = await begin({ first: ['a=1', 'b=1'] });
  await restore(old, 'c1-2', 6, revisionStep + 6, 10);
  await expect(find(bucket, last)).rejects.toMatchObject(ambiguous);
});

test.each([true, false])('the earlier archive is read only if its facts do not tell (noted: %s)', async (isNoted) => {
  const { bucket, old, base } = await begin({ isNoted });
  const { end } = await restore(old, 'c1-2', 6, 6, 10);
  const get = jest.spyOn(bucket.store, 'get');
  expect(await find(bucket, last)).toMatchObject(end);
  expect(get.mock.calls.some(([key]) => key === base)).toBe(!isNoted);
});

test('an archive that cannot be opened leaves the doubt, and the refusal and the list say why', async () => {
  const bucket = new Bucket();
  const old = Object.assign(new ArchivedCluster(bucket), { packing: { key: { id: 'gone', key: Buffer.alloc(32) } } });
  await old.write(system('a'), `${deployment}=1`).snapshot();
  await old.restore('c2', 3).snapshot();
  await expect(find(bucket, last)).rejects.toThrow('its data were not compared: ARCHIVE_KEY_MISSING');
  expect(await list(bucket)).toContain('could not be compared (ARCHIVE_KEY_MISSING)');
});

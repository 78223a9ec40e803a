/** Which deletions a period selects, and with which values: from an archive, and from archived changes. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import type { RequestOf } from '../../../../src/archives/contract/job-requests.ts';
import type { PutBackResult } from '../../../../src/archives/contract/job-result.ts';
import { openHistory } from '../../../../src/archives/state/open-history.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { readDeletedPast, readValues } from '../../../../src/tools/put-back/objects/deleted-past.ts';
import { ArchivedCluster, Bucket, minute } from '../../../archives/changes/archived-cluster.ts';
import { patientClient } from '../../../etcd/client.ts';
import { TestCluster } from '../../../member/members.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../../archive/run.ts';
import { atRevision, atTime, parseOutcome, toArguments } from '../../jobs/job-arguments.ts';
import { kubernetes } from './stored-facts.ts';

const { signal } = new AbortController();

/**
 * `a=1` writes the ConfigMap a, `a=1<b` with the owner b, and `a=1!` as Terminating. `a` deletes it. `shop` is their
 * namespace.
 */
function toStep(word: string): string {
  const [, name = '', text, owner, isMarked] = /^([\w-]+)(?:=(\w+)(?:<(\w+))?(!)?)?$/.exec(word)!;
  const namespace = name.length === 1 ? 'shop' : undefined;
  const key = `/registry/${namespace ? 'configmaps/shop' : 'namespaces'}/${name}`;
  const ownerReferences = owner && [{ kind: 'ConfigMap', name: owner, uid: owner }];
  const metadata = {
    name,
    namespace,
    uid: name,
    ownerReferences,
    deletionTimestamp: isMarked && '2026-01-05T10:00:00Z',
  };
  return text
    ? `${key}=${JSON.stringify({ apiVersion: 'v1', kind: namespace ? 'ConfigMap' : 'Namespace', metadata, text })}`
    : key;
}
const write = (cluster: ArchivedCluster, words: string) =>
  cluster.write(...words.split(' ').filter(Boolean).map(toStep)).data.revision;

test.each([
  ['the last value', 'a=1 | a=2 a |', 'a=2'],
  ['an object that is newer than the start', '| a=1 a |', 'a=1'],
  ['no deletion outside of the period', 'a=1 b=1 c=1 a | b | c', 'b=1'],
  ['the value before the mark', 'a=1 | a=2 a=3! a=4! | a', 'a=2'],
  ['a deletion that a first attempt has cancelled since', 'a=1 | a=2! | a=1', 'a=1'],
  ['no deletion that began before', 'a=1 a=2! | a |', ''],
  ['the first of two deletions', 'a=1 | a a=2 a |', 'a=1 twice'],
  ["the values before an owner's deletion", 'c=1 b=1<c a=1<b | a=2<b c=1! a=0<b a | b c', 'a=2 b=1 c=1'],
  ['a dependent that went before its owner', 'b=1 a=1<b | a b=2 b |', 'a=1 b=2'],
  ['no orphan', 'b=1 a=1<b | b=1! a=2 b | a', 'b=1'],
  ["the values before a namespace's deletion", 'a=1 | shop=1! a=0 a shop |', 'a=1 shop=1'],
  ['nothing of a new namespace', '| shop shop=2 a=1 | a', 'shop=1'],
])('a period takes %s: %s', async (_, story, expected) => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  const [start = 0, end = 0] = `shop=1 ${story}`.split('|').map((words) => write(cluster, words));
  const { history, close } = await openHistory(
    bucket.store,
    { objects: [await cluster.snapshot({ compact: false })] },
    { signal },
  );
  const { past, moments, deletedAgain } = await readDeletedPast(
    { history, kubernetes, isWanted: () => true, signal },
    start,
    end,
  );
  const deleted = past.all.filter(({ key }) => moments.has(key));
  const values = await readValues(history, deleted, signal).finally(close);
  const found = deleted.map(
    ({ key, name }) => `${name}=${JSON.parse(`${values.get(key)}`).text}${deletedAgain.has(key) ? ' twice' : ''}`,
  );
  expect(found.join(' ')).toBe(expected);
});

const endings: (() => unknown)[] = [];
afterEach(() => Promise.all(endings.splice(0).map((end) => end())));

/** From revision 5 and minute 4 on: a changes, b is created, and both are deleted by minute 8. Then c is revoked. */
async function afterPrune() {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket);
  const members = await TestCluster.create(1);
  endings.push(() => members.end());
  const url = (await members.start()).members[0]!.clientUrl;
  const client = patientClient({ endpoints: [url] });
  endings.push(() => client.close());
  write(cluster, 'kube-system=1 shop=1 a=1');
  await cluster.snapshot();
  const changes: string[] = [];
  for (const words of ['c=1', 'a=2 b=1 a b', 'c']) {
    write(cluster, words);
    changes.push(await cluster.archive());
  }
  for (const word of ['kube-system=1', 'shop=1']) {
    const [key = '', value = ''] = toStep(word).split('=');
    await client.put({ key: Buffer.from(key), value: Buffer.from(value) });
  }
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'archives' } }),
    RAFTSMAN_STORE_MOUNT: bucket.path,
    RAFTSMAN_TERMINATION_LOG: join(newFolder(), 'termination.json'),
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_CHECK_AFTER_MS: '0',
  };
  const job = async (objects: object, more: Partial<RequestOf<'put-back'>>) => {
    await runJob(toArguments({ verb: 'put-back', endpoints: [url], selection: { objects }, ...more }), env, {
      stdout() {},
      stderr() {},
    });
    return parseOutcome('put-back', await readFile(env.RAFTSMAN_TERMINATION_LOG, 'utf8')) as PutBackResult;
  };
  const read = async () => {
    const { kvs } = await client.range({ key: Buffer.from('/registry/c'), rangeEnd: Buffer.from('/registry/d') });
    return kvs
      .map(({ value }) => JSON.parse(`${Buffer.from(value)}`))
      .map(({ metadata, text }) => `${metadata.name}=${text}`);
  };
  return { bucket, changes, url, job, read };
}

const [since, deletedUntil] = [4, 8].map((number) => new Date(minute(number)).toISOString());

test('Jobs read the archived changes until the end of the period, and write the first plan', async () => {
  const { job, read } = await afterPrune();
  const { key, changes, putBack } = await job({ deletedUntil }, { prefix: 'prod/demo/', moment: atTime(since!) });
  expect(putBack).toMatchObject({ revision: 5, period: { until: 9, readUntil: 9 }, warnings: [] });
  const source = {
    archive: { key, changes: { folder: changes!.folder, until: 9 } },
    moment: atRevision(5),
    readUntil: 9,
  };
  await job(
    { deletedUntil, deletedUntilRevision: 9 },
    { ...source, acknowledge: { plan: putBack.acknowledge, base: putBack.base } },
  );
  expect(await read()).toEqual(['a=2', 'b=1']);
});

test('raftsman archive put-back reads them too', async () => {
  const { bucket, url, read } = await afterPrune();
  const source = [...(await bucket.flags()), '--cluster=prod/demo'];
  expect(await archive('put-back', ...source, '--at=5', '--until=9', '--into', url, '--yes')).toMatchObject({
    status: 0,
  });
  expect(await read()).toEqual(['a=2', 'b=1']);
});

test.each(['remove', 'damage'] as const)('a source that ends before the deletions warns of that: %s', async (harm) => {
  const { bucket, changes, job } = await afterPrune();
  await bucket[harm](changes[1]!);
  const { putBack } = await job({ deletedUntil, kinds: ['cm'] }, { prefix: 'prod/demo/', moment: atRevision(5) });
  expect(putBack).toMatchObject({ period: { readUntil: 5 }, warnings: [{ reason: 'DeletionNotInSource', count: 2 }] });
});

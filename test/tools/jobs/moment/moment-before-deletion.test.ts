/** The moment before a deletion that Kubernetes makes in steps, as Jobs find it and as `archive log` advises it. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { encryptedObject, jsonObject, protobufObject } from '../../../archives/kubernetes/kubernetes-values.ts';
import { patientClient } from '../../../etcd/client.ts';
import { saveAs } from '../../../etcd/saved.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../../archive/run.ts';
import { beforeDeletion } from '../job-arguments.ts';
import { jobsOf, type StoreJob } from '../store-jobs.ts';

let folder: string;
let member: Single;
let client: EtcdClient;
let job: StoreJob;

beforeEach(async () => {
  folder = newFolder();
  job = jobsOf({ volume: { claimName: 'claim' } }, { RAFTSMAN_STORE_MOUNT: folder }, folder);
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
});
afterEach(async () => {
  client.close();
  await member.close();
});

const key = Buffer.from('/ns');
const [live, marked] = [protobufObject(false), protobufObject(true)];
/** One revision for each step. The first one is 2. */
async function write(...steps: readonly (Buffer | 'delete' | 'other')[]): Promise<void> {
  for (const step of steps) {
    if (step === 'delete') await client.deleteRange({ key });
    else await client.put(step === 'other' ? { key: Buffer.from('/other') } : { key, value: step });
  }
}
const find = async (source: object = { endpoints: [member.url] }) =>
  (await job({ verb: 'moment', ...source, moment: beforeDeletion('/ns') })).outcome;
const refusal = (text: string) => ({
  error: { code: 'ARCHIVE_MOMENT_MISSING', message: expect.stringContaining(text) },
});
const advice = async (...flags: string[]) =>
  (await archive('log', `--endpoints=${member.url}`, '--prefix=/ns', ...flags)).out;

async function save(name: string, hour: number): Promise<string> {
  const saved = `ns/demo/${name}-0badcafe.snap`;
  expect((await job({ verb: 'save', endpoints: [member.url], key: saved })).status).toBe(0);
  const facts = join(folder, saved.replace(/snap$/, 'json'));
  const createdAt = new Date(Date.UTC(2026, 0, 1, hour)).toISOString();
  await writeFile(facts, JSON.stringify({ ...JSON.parse(await readFile(facts, 'utf8')), createdAt }));
  return saved;
}

test.each([
  ['protobuf', protobufObject],
  ['JSON', jsonObject],
  // Larger than the window in which the state is read.
  ['a large value', (isTerminating: boolean) => jsonObject(isTerminating, 'x'.repeat(1_200_000))],
])('the moment is the revision before the first value with a deletionTimestamp: %s', async (_, object) => {
  await write(object(false), 'other', object(true), 'other', object(true), 'delete');
  expect(await find()).toMatchObject({
    revision: 3,
    notes: [
      '4 later changes are taken out',
      'Kubernetes began to delete key "/ns" at revision 4, and finished at revision 7',
    ],
  });
  const advised = /Kubernetes began to delete \/ns at revision 4\. To restore what was there before:\n.* \/ns --at 3 /;
  expect(await advice('--what=delete')).toMatch(advised);
  expect(await advice('--until=6')).toMatch(advised);
  const file = join(folder, 'etcd.db');
  await saveAs('etcdctl', member.url, file);
  expect((await archive('log', file, '--prefix=/ns')).out).toMatch(advised);
});

test('an object that is still Terminating counts before an earlier deletion', async () => {
  await write(live, marked, 'delete', live, marked, 'other');
  expect(await find()).toMatchObject({
    revision: 5,
    notes: [
      '2 later changes are taken out',
      expect.stringContaining('at revisions 3, 6.'),
      expect.stringContaining('at revision 6, and has not finished'),
    ],
  });
});

test('an object that was created again is found before its deletion', async () => {
  await write(live, marked, 'delete', live);
  expect(await find()).toMatchObject({ revision: 2 });
  expect(await advice()).toMatch(/before the last change:\n.* \/ns --at 4 /);
});

test('the moment is refused if it is compacted, also if the end of the deletion is not', async () => {
  await write(live, 'other', marked, 'other', 'delete');
  await client.compact(3);
  expect(await find()).toMatchObject({ revision: 3 });
  await client.compact(4);
  expect(await find()).toMatchObject(refusal('had begun to delete key "/ns" by revision 4'));
  expect(await advice()).toContain('What was there before is compacted');
});

test('an older archive gives the beginning of the same deletion, and never an earlier deletion', async () => {
  await write(live, 'delete', live);
  await save('a', 1);
  await write(marked, 'other');
  const middle = await save('b', 2);
  await client.compact(6);
  await write('delete');
  await save('c', 3);
  expect(await find({ prefix: 'ns/demo/' })).toMatchObject({ key: middle, revision: 4 });
  await writeFile(join(folder, middle), 'damaged');
  expect(await find({ prefix: 'ns/demo/' })).toMatchObject(refusal('had begun to delete key "/ns" by revision 5'));
});

test('of an encrypted value that was changed, the result says what it cannot know', async () => {
  const doubt = 'at revision 5 is encrypted, so it is not known whether Kubernetes had begun to delete the object';
  await write(encryptedObject, 'delete');
  expect(await find()).toMatchObject({ notes: ['1 later change is taken out'] });
  await write(encryptedObject, encryptedObject);
  await client.compact(4);
  expect(await find()).toMatchObject(refusal(doubt));
  await write('delete');
  expect(await find()).toMatchObject({
    revision: 5,
    notes: ['1 later change is taken out', expect.stringContaining(doubt)],
  });
  expect(await advice()).toContain(doubt);
});

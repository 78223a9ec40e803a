/** `raftsman archive` with a cluster that was lost, and created again under its name. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { ArchivedCluster, Bucket } from '../../archives/changes/archived-cluster.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

const bucket = new Bucket();
let [store, source] = [[''], ['']];

beforeAll(async () => {
  store = await bucket.flags();
  source = [...store, '--cluster=prod/demo'];
  for (const [at, id] of ['c1', 'c2'].entries()) {
    const cluster = new ArchivedCluster(bucket, id);
    cluster.now = 60 * at;
    await cluster.write('a=1').skip().snapshot();
    await cluster.write(`a=early-${id}`, `a=${id}`).archive();
  }
});

test('export does not choose between two histories', async () => {
  const folder = newFolder();
  const { status, err } = await archive('export', ...source, '--to', join(folder, 'db'));
  expect([status, readdirSync(folder)]).toEqual([1, []]);
  for (const word of ['c1', 'c2', '--cluster-id', 'ARCHIVE_HISTORY_AMBIGUOUS']) expect(err).toContain(word);
});

test.each(['c1', 'c2'])('each verb reads the history %s, and so does the command that log advises', async (id) => {
  const named = [...source, '--cluster-id', id];
  const file = join(newFolder(), 'db');
  await archive('export', ...named, '--raise-revision=false', '--to', file);
  for (const from of [named, [...named, '--at=last'], [file], [file, '--at=last']])
    expect((await archive('get', ...from, 'a', '-o', 'value')).out).toBe(`${id}\n`);
  expect((await archive('diff', ...named, '--since=3', '-o', 'yaml')).out).toContain(`early-${id}`);
  const { out } = await archive('log', ...named);
  expect(out).toContain(`clusterId: "${id}", revision: 3`);
  const advised = /look at it: +raftsman archive (.*)/.exec(out)![1]!.split(' ');
  expect((await archive(...advised)).out).toContain(`early-${id}`);
  expect(JSON.parse((await archive('list', ...store, '--cluster-id', id, '--last=1', '-o', 'json')).out)).toMatchObject(
    {
      count: 1,
      archives: [{ clusterId: id }],
      changes: [{ folder: `prod.changes/demo/${id}/` }],
    },
  );
});

test('the advice of list leads to the lost history, unless the user names the other', async () => {
  const { out } = await archive('list', ...store);
  expect(out).toContain('kubectl raftsman restore demo -n prod last moment --store NAME --cluster-id c1');
  expect(out.match(/spec: .*/g)).toEqual([expect.stringContaining('clusterId: "c1", last: true')]);
  expect((await archive('list', ...store, '--cluster-id=c2')).out).toContain('clusterId: "c2", revision: 4');
});

test.each([
  ['get file --cluster-id=c1', 'use it with --store and --cluster'],
  ['get --store=s --cluster=a/b --cluster-id=', '--cluster-id is ""'],
])('%s is refused', async (line, words) => {
  expect(await archive(...line.split(' '))).toMatchObject({ status: 2, err: expect.stringContaining(words) });
});

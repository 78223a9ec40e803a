/** A question about some keys keeps only their archived changes. */
import { expect, test } from '@jest/globals';
import { ArchivedCluster, Bucket } from '../../../archives/changes/archived-cluster.ts';
import { archive } from '../run.ts';

test('get and log give for one key what they give for it among all', async () => {
  const bucket = new Bucket();
  const cluster = new ArchivedCluster(bucket).write('/a=0');
  await cluster.snapshot();
  // Beyond the first thousand, which are always kept.
  for (let round = 0; round < 4; round++) {
    const writes = Array.from({ length: 600 }, (_, at) => (at % 100 === 7 ? `/a=${round}.${at}` : `/b${at % 9}=${at}`));
    await cluster.write(...writes, '/a', '/b1').archive();
  }
  const ask = async (...words: string[]) => {
    const { status, out, err } = await archive(...words, ...(await bucket.flags()), '--cluster=prod/demo', '-ojson');
    expect([status, err]).toEqual([0, expect.any(String)]);
    const { keys, changes, ...head } = JSON.parse(out);
    return [head, (keys ?? changes).filter(({ key }: { key: string }) => key === '/a')];
  };
  for (const question of [
    ['log', '--since=1'],
    ['get', '--at=1500'],
    ['get', '--at=2300'],
    ['diff', '--since=1500', '--until=2300'],
  ]) {
    const whole = await ask(...question);
    expect(whole[1]).not.toEqual([]);
    expect(await ask(...question, '/a')).toEqual(whole);
    expect(await ask(...question, '--prefix=/a')).toEqual(whole);
  }
});

/**
 * What holds for members of every engine: a Job finds moments in the data that they have put aside, and they can go
 * back to these.
 */

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { EngineType } from '../../../../src/api/engine.ts';
import type { JobFailure, MomentResult } from '../../../../src/archives/contract/job-result.ts';
import type { Moment } from '../../../../src/archives/format/moment.ts';
import { raisedAbove } from '../../../../src/base/lineage.ts';
import { encodeTimes } from '../../../../src/base/revision-times.ts';
import { protobufObject } from '../../../archives/kubernetes/kubernetes-values.ts';
import { begin, type Members, shut } from '../../../engines/lineages.ts';
import { patientClient } from '../../../etcd/client.ts';
import { newFolder } from '../../../setup/folder.ts';
import { atRevision, atTime, beforeDeletion } from '../job-arguments.ts';
import { jobsOf } from '../store-jobs.ts';

/** The name, the time of the last change and the content of all that is kept aside. */
const listAside = (volume: string) =>
  readdirSync(volume, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.startsWith('before-'))
    .sort()
    .map((name) => {
      const path = join(volume, name);
      const stat = statSync(path);
      return [name, stat.mtimeMs, stat.isFile() && createHash('sha1').update(readFileSync(path)).digest('hex')];
    });

export async function findMomentsAside(members: Members): Promise<void> {
  const { engine, names } = members;
  const endpoints = names.map((name) => members.endpoint(name));
  const client = patientClient({ endpoints: endpoints.map(({ url }) => url) });
  const job = jobsOf({ volume: { claimName: 'none' } }, {}, newFolder());
  const volume = members.disk(names[1]!);
  const look = async (moment: Moment, more = {}) =>
    (
      await job({
        verb: 'moment',
        endpoints: endpoints.map(({ url }) => url),
        engine: engine.type as EngineType,
        moment,
        ...more,
      })
    ).outcome;
  const put = async (key: string, value: Buffer = Buffer.from(key)) =>
    (await client.put({ key: Buffer.from(key), value })).header!.revision;
  /** What the members say of a revision while they still have it. */
  const factsOf = async (revision: number) => {
    const { keys, hash, recordsHash } = (await look(atRevision(revision))) as MomentResult;
    expect(hash).toEqual(expect.any(String));
    return { revision, keys, hash, recordsHash };
  };
  const restore = async (number: number, aside: number, until: number) => {
    const revision = raisedAbove(until, await shut(members));
    await begin(members, client, { number, revision, members: names, origin: { aside, until } });
    await engine.open(endpoints);
    return revision;
  };

  try {
    const compacted = await put('old');
    await client.compact(await put('old'));
    const whole = await factsOf(await put('/ns', protobufObject(false)));
    const marked = await put('/ns', protobufObject(true));
    await client.deleteRange({ key: Buffer.from('old') });
    await client.deleteRange({ key: Buffer.from('/ns') });
    await put('later');
    // The first try goes back too little: the namespace is still Terminating.
    const second = await restore(2, 1, marked + 1);
    const ofSecond = await factsOf(await put('second'));
    await put('wrong');
    const third = await restore(3, 2, ofSecond.revision);

    const before = listAside(volume);
    const hour = (count: number) => Date.UTC(2020, 0, 1, count);
    const samples = [whole.revision, marked + 3, second, third].map((revision, at) => ({ time: hour(at), revision }));
    const aside = (moment: Moment, lineages = [2, 1]) =>
      look(moment, { aside: { lineages, volume }, times: encodeTimes(samples) });
    const found = { ...whole, lineage: 1, newerChanges: 4, reachedAt: new Date(hour(0)).toISOString() };
    for (const moment of [beforeDeletion('/ns'), atRevision(whole.revision), atTime('2020-01-01T00:00:01Z')])
      expect(await aside(moment)).toMatchObject(found);
    expect(await aside(atRevision(ofSecond.revision))).toMatchObject({ ...ofSecond, lineage: 2, newerChanges: 1 });
    const present = await aside(atRevision(third));
    expect([present, 'lineage' in present!]).toMatchObject([{ revision: third }, false]);
    expect(await aside(atRevision(whole.revision), [7, 1])).toMatchObject({
      ...found,
      notes: [
        expect.stringContaining('it is of lineage 1'),
        expect.stringContaining('Lineage 7, which is kept aside, cannot be read'),
      ],
    });
    const { error } = (await aside(atRevision(compacted))) as JobFailure;
    expect(error).toMatchObject({ code: 'ARCHIVE_MOMENT_MISSING', permanent: true });
    for (const held of [
      `The members have only revision ${third} (from 2020-01-01T03:00:00Z to `,
      `Lineage 2, which is kept aside, has revisions ${second} to ${second + 2} (`,
      `Lineage 1, which is kept aside, has revisions ${compacted + 1} to ${marked + 3} (from 2020-01-01T00:00:00Z to 2020-01-01T01:00:00Z)`,
    ])
      expect(error.message).toContain(held);
    expect(listAside(volume)).toEqual(before);

    const fourth = await restore(4, 1, whole.revision);
    expect(await factsOf(fourth)).toEqual({ ...whole, revision: fourth });
  } finally {
    client.close();
  }
}

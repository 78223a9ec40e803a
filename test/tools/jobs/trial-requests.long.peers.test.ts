/** A store that has passed its trial must not meet a new kind of request at its first snapshot. */
import type { IncomingMessage } from 'node:http';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { bucketKinds, startBucket, type TestBucket } from '../../archives/stores/three-buckets.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { fill, jobsOf } from './store-jobs.ts';

let [small, large] = [] as Single[];

beforeAll(async () => {
  [small, large] = await Promise.all([startSingle(), startSingle()]);
  await fill(large, 20);
});
afterAll(() => Promise.all([small?.close(), large?.close()]));

/**
 * Without keys, ids and numbers. The status tells a missing object from an existing one, and a last part from the
 * others.
 */
function kindOf({ method, url = '', headers }: IncomingMessage, status: number): string {
  const query = [...new URL(url, 'http://store').searchParams].map(([name, value]) =>
    ['alt', 'comp', 'uploadType', 'x-id'].includes(name) ? `${name}=${value}` : name,
  );
  const conditions = Object.keys(headers).filter((name) => /^if-|range$/.test(name));
  return [method, ...query.sort(), ...conditions.sort(), status].join(' ');
}

/** The kinds of all requests until the next call. */
function watchKinds({ front }: TestBucket): ReadonlySet<string> {
  const kinds = new Set<string>();
  front.be(() => async (request, answer, far) => {
    const { status, headers, body } = await far();
    kinds.add(kindOf(request, status));
    answer.writeHead(status, headers).end(body);
  });
  return kinds;
}

test.each(bucketKinds)('%s: a check with a trial makes every kind of request that a save makes', async (kind) => {
  const bucket = await startBucket(kind);
  try {
    const job = jobsOf(bucket.spec, bucket.credentials, newFolder());
    const tried = watchKinds(bucket);
    const { outcome } = await job({ verb: 'check', prefix: 'ns/', trial: '1' });
    expect(outcome).toHaveProperty('trial', { lists: true, ranges: true, writeOnce: expect.any(Boolean) });
    const saved = watchKinds(bucket);
    for (const [name, member] of Object.entries({ small, large })) {
      const save = {
        verb: 'save',
        once: true,
        endpoints: [member!.url],
        key: `ns/${name}/a-0badcafe.snap`,
        refuseOthers: `ns/${name}/`,
      } as const;
      // The second pod finds the archive of the first.
      for (const _pod of [1, 2]) expect(await job(save)).toMatchObject({ status: 0 });
    }
    expect(saved.size).toBeGreaterThan(6);
    expect([...saved].filter((one) => !tried.has(one))).toEqual([]);
  } finally {
    await bucket.close();
  }
});

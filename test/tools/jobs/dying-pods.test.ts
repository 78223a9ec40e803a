import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { parseFacts } from '../../../src/archives/stores/archive-facts.ts';
import { runArchiveJob } from '../../../src/tools/jobs/archive-command.ts';
import { hex } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { Bucket, Pod } from './dying-pods.ts';
import { type JobOutcome, parseOutcome, toArguments } from './job-arguments.ts';

/**
 * If the pod of a Job dies, at any point, the Job creates another one. After that, the store looks as if no pod had
 * died.
 */

const key = 'ns/demo/a-0badcafe.snap';
const beside = key.replace('snap', 'json');
const second = 'ns/demo/a-away-0badcafe.snap';
const lock = { lockDays: 40 };

let member: Single;
let folder: string;
let writes = 0;
beforeAll(async () => {
  member = await startSingle();
  folder = newFolder();
});
afterAll(async () => {
  await member.close();
});

interface Buckets {
  readonly near: Bucket;
  readonly away: Bucket;
}

async function run(pod: Pod, request: JobRequest): Promise<{ status: number; outcome: JobOutcome | undefined }> {
  const spec = (bucket: keyof Buckets) => JSON.stringify({ s3: { bucket } });
  const log = join(folder, 'termination.json');
  const env = {
    RAFTSMAN_STORE: spec('near'),
    SOURCE_RAFTSMAN_STORE: spec('near'),
    TARGET_RAFTSMAN_STORE: spec('away'),
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const status = await runArchiveJob(
    toArguments(request),
    env,
    { stdout: () => {}, stderr: () => {} },
    { open: pod.open },
  );
  return { status, outcome: parseOutcome(request.verb, await readFile(log, 'utf8')) };
}

/** The data change, so that a second archive differs from the first. */
async function write(): Promise<void> {
  const client = patientClient({ endpoints: [member.url] });
  await client.put({ key: Buffer.from('k'), value: Buffer.from(`${++writes}`) });
  client.close();
}

/**
 * Lets the pod die after each of its requests in turn, the last one included, and another pod repeat the work. `check`
 * then looks at the stores. Resolves to the requests.
 */
async function dieEverywhere(
  request: JobRequest,
  prepare: () => Promise<Buckets>,
  check: (end: Awaited<ReturnType<typeof run>>, buckets: Buckets, before: Buckets) => void,
): Promise<readonly string[]> {
  for (let requests = 0; ; requests++) {
    const buckets = await prepare();
    const first = new Pod({ ...buckets }, requests);
    await run(first, request);
    const before = { near: copyOf(buckets.near), away: copyOf(buckets.away) };
    await write();
    try {
      check(await run(new Pod({ ...buckets }), request), buckets, before);
    } catch (error) {
      (error as Error).message = `dead after "${first.asked.at(-1)}": ${(error as Error).message}`;
      throw error;
    }
    if (!first.isDead) return first.asked;
  }
}

function copyOf({ objects, holds }: Bucket): Bucket {
  const copy = new Bucket(holds);
  for (const [name, held] of objects) copy.objects.set(name, held);
  return copy;
}

const empty = async (): Promise<Buckets> => ({ near: new Bucket(), away: new Bucket() });
const save = (): JobRequest => ({
  verb: 'save',
  endpoints: [member.url],
  key,
  once: true,
  refuseOthers: 'ns/demo/a-',
  ...lock,
});

/**
 * Expects one archive under this key, locked and with its facts beside it. If a whole archive was there before, it must
 * still be the same one.
 */
function expectOne(bucket: Bucket, before: Bucket, name: string, result: JobOutcome | undefined): void {
  const facts = name.replace('snap', 'json');
  expect([...bucket.objects.keys()].sort()).toEqual([facts, name]);
  const { bytes, lockedUntil } = bucket.objects.get(name)!;
  expect(Math.abs(lockedUntil!.getTime() - Date.now() - 40 * 86_400_000)).toBeLessThan(3_600_000);
  const earlier = before.objects.get(name);
  if (earlier) expect(hex(bytes)).toBe(hex(earlier.bytes));
  expect((result as ArchiveResult).checksum).toBe(hex(bytes));
  expect(parseFacts(bucket.objects.get(facts)!.bytes.toString())).toMatchObject({ checksum: hex(bytes) });
}

describe('a pod dies at any request', () => {
  test('of save: there is one archive, which was taken once, with its lock and its facts', async () => {
    const asked = await dieEverywhere(save(), empty, ({ status, outcome }, { near }, before) => {
      expect(status).toBe(0);
      expectOne(near, before.near, key, outcome);
    });
    expect(asked).toEqual(expect.arrayContaining([`begin ${key}`, `put ${key}`, `lock of ${key}`, `put ${beside}`]));
  });

  test('of save, in a bucket that accepts a lock and ignores it: the error says so, and no archive remains', async () => {
    const open = async () => ({ near: new Bucket(false), away: new Bucket() });
    await dieEverywhere(save(), open, ({ status, outcome }, { near }) => {
      expect({ status, outcome }).toMatchObject({ status: 3, outcome: { error: { code: 'STORE_NOT_LOCKABLE' } } });
      expect([...near.objects.keys()]).toEqual([]);
    });
  });

  const saved = async () => {
    const buckets = await empty();
    expect(await run(new Pod({ ...buckets }), save())).toMatchObject({ status: 0 });
    return buckets;
  };

  test('of copy: there is one copy with its lock and its facts, and the first archive is unchanged', async () => {
    const copy: JobRequest = { verb: 'copy', from: key, key: second, ...lock };
    await dieEverywhere(copy, saved, ({ status, outcome }, { near, away }, before) => {
      expect(status).toBe(0);
      expectOne(away, before.away, second, outcome);
      expect(near.objects).toEqual(before.near.objects);
    });
  });

  test('of delete: neither the archive nor its facts remain', async () => {
    await dieEverywhere({ verb: 'delete', key }, saved, ({ status }, { near }) => {
      expect([status, near.objects.size]).toEqual([0, 0]);
    });
  });

  test('of a verification: the facts record it, and the archive is unchanged', async () => {
    await dieEverywhere({ verb: 'verify', key, note: 'Checksum' }, saved, ({ status, outcome }, { near }, before) => {
      expect(status).toBe(0);
      expectOne(near, before.near, key, outcome);
      const facts = parseFacts(near.objects.get(beside)!.bytes.toString());
      expect(facts).toMatchObject({ verification: { mode: 'Checksum' } });
    });
  });
});

describe('a pod sleeps before any request, as its machine may, while another one does its work', () => {
  const first = async () => {
    const buckets = await empty();
    expect(await run(new Pod({ ...buckets }), save())).toMatchObject({ status: 0 });
    return buckets;
  };
  test.each<[string, () => JobRequest, () => Promise<Buckets>, keyof Buckets, string]>([
    ['save', save, empty, 'near', key],
    ['copy', (): JobRequest => ({ verb: 'copy', from: key, key: second, ...lock }), first, 'away', second],
  ])(
    'of %s: the archive whose checksum is recorded stays, and both pods report it',
    async (_, request, prepare, where, name) => {
      for (let requests = 0, woke = true; woke; requests++) {
        const buckets = await prepare();
        let other: JobOutcome | undefined;
        woke = false;
        const pod = new Pod({ ...buckets }, requests, async () => {
          woke = true;
          await write();
          other = (await run(new Pod({ ...buckets }), request())).outcome;
        });
        const { status, outcome } = await run(pod, request());
        if (!woke) continue;
        const { checksum } = (other ?? {}) as ArchiveResult;
        const stored = hex(buckets[where].objects.get(name)!.bytes);
        const asleep = `asleep before "${pod.asked[requests]}"`;
        expect([asleep, status, stored, (outcome as ArchiveResult).checksum]).toEqual([asleep, 0, checksum, checksum]);
      }
    },
  );
});

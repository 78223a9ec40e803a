import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import type { TakenFacts } from '../../../src/archives/format/types.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { collect, sampleMeta, sampleState, stream, written } from '../../archives/format/samples.ts';
import { type CuttingProxy, startCuttingProxy } from '../../archives/stores/cutting-proxy.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { newFolder } from '../../setup/folder.ts';
import { type JobOutcome, parseOutcome, toArguments } from './job-arguments.ts';
import { startRefusingFront } from './refusing-front.ts';

/** A server with credentials of its own, and a proxy in front of it whose connections can break. */
interface Side {
  readonly server: S3Server;
  readonly way: CuttingProxy;
  readonly store: S3Store;
}
let near: Side;
let away: Side;
let folder: string;
let bytes: Buffer;

const from = 'ns/demo/first-00000001.snap';
const key = 'ns/demo/copy-00000002.snap';
/** The size of three parts of an upload. */
const size = 18_000_000;

async function sideOf(user: string): Promise<Side> {
  const server = await startS3({ user });
  const { bucket, endpoint, credentials } = server;
  const store = new S3Store({ bucket, endpoint, forcePathStyle: true }, { credentials });
  return { server, way: await startCuttingProxy(server.port), store };
}

beforeAll(async () => {
  folder = newFolder();
  [near, away] = await Promise.all([sideOf('near'), sideOf('away')]);
  const facts = { ...(sampleMeta(0).raftsman as TakenFacts), hash: 'c0ffee'.repeat(8) };
  bytes = await written(sampleState(size), { raftsman: facts });
  await near.store.put(from, stream(bytes));
});
beforeEach(() => {
  near.way.heal();
  away.way.heal();
});
afterAll(async () => {
  for (const side of [near, away]) {
    side?.store.close();
    await side?.way.close();
    await side?.server.close();
  }
});

const environmentFor = ({ server }: Side, part: string, endpoint: string) => ({
  [`${part}_RAFTSMAN_STORE`]: JSON.stringify({ s3: { bucket: server.bucket, endpoint, forcePathStyle: true } }),
  [`${part}_AWS_ACCESS_KEY_ID`]: server.credentials.accessKeyId,
  [`${part}_AWS_SECRET_ACCESS_KEY`]: server.credentials.secretAccessKey,
});

async function copy(target = away.way.endpoint): Promise<{ status: number; outcome: JobOutcome | undefined }> {
  const log = join(folder, 'termination.json');
  const env = {
    ...environmentFor(near, 'SOURCE', near.way.endpoint),
    ...environmentFor(away, 'TARGET', target),
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_STORE_PATIENCE: '0',
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const status = await runJob(toArguments({ verb: 'copy', from, key }), env, { stdout: () => {}, stderr: () => {} });
  return { status, outcome: parseOutcome('copy', await readFile(log, 'utf8')) };
}

const passing = (code: string) => ({ status: 1, outcome: { error: { code, permanent: false } } });

test('an archive is copied from one S3 server to another, each with its own access keys', async () => {
  const { status, outcome } = await copy();
  expect({ status, outcome }).toMatchObject({ status: 0, outcome: { key, revision: 12, sizeBytes: bytes.length } });
  const { checksum } = outcome as ArchiveResult;
  expect(checksum).toMatch(/^[0-9a-f]{64}$/);
  expect((await collect((await away.store.get(key)).chunks)).equals(bytes)).toBe(true);
  await away.store.delete(key);
});

test.each([
  ['first', 0.5],
  ['second', 0.02],
  ['second', 0.97],
] as const)(
  'if the connection to the %s store breaks at %d of the archive, nothing remains there, and a retry succeeds',
  async (which, part) => {
    const { way } = which === 'first' ? near : away;
    way.cutAfter(part * bytes.length);
    expect(await copy()).toMatchObject(passing('STORE_UNREACHABLE'));
    expect(way.cuts).toBeGreaterThan(0);
    way.heal();
    expect(await away.store.head(key)).toBeUndefined();
    expect((await copy()).status).toBe(0);
    await away.store.delete(key);
  },
);

test('if the second server rejects the access keys midway, nothing remains there', async () => {
  const front = await startRefusingFront(away.server.port);
  try {
    // The upload can still begin (POST), but its parts are refused.
    front.refuse('PUT');
    expect(await copy(front.endpoint)).toMatchObject(passing('STORE_ACCESS_DENIED'));
    expect(await away.store.head(key)).toBeUndefined();
    front.refuse();
    expect((await copy(front.endpoint)).status).toBe(0);
  } finally {
    await front.close();
  }
});

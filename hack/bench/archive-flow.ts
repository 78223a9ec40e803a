/**
 * Measures a member's archive in a store: how much memory it takes, and how much it slows down the
 * member's clients.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '../../src/etcd/client.ts';
import type { startS3 } from '../../test/archives/stores/s3/versitygw.ts';
import type { EngineName } from './bare.ts';
import { output } from './owned.ts';
import { median } from './table.ts';
import { timed, watched } from './timed.ts';

const withinMs = 1_800_000;

/** Gives a Job the priority of its pod, which requests a tenth of the processor time that members request. */
export const jobNiceness = 10;
/** The number of clients that write, and the shortest time that is measured. */
const [writers, calmMs] = [16, 5_000];

export interface Place {
  readonly raftsman: string;
  readonly etcdctl: string;
  readonly s3: Awaited<ReturnType<typeof startS3>>;
  /** For temporary files. */
  readonly folder: string;
}

export interface Beside {
  /** In seconds, like `theirs`. */
  readonly ours: number;
  readonly theirs: number;
  /** One for each round. */
  readonly ratios: readonly number[];
}

/** Runs both in turn, and returns the median times of all rounds. */
async function beside(rounds: number, ours: () => Promise<unknown>, theirs: () => Promise<unknown>): Promise<Beside> {
  const taken: { ours: number; theirs: number }[] = [];
  for (let round = 0; round < rounds; round++) taken.push({ theirs: await timed(theirs), ours: await timed(ours) });
  return {
    ours: median(taken.map((one) => one.ours)),
    theirs: median(taken.map((one) => one.theirs)),
    ratios: taken.map((one) => one.ours / one.theirs),
  };
}

/** Compares `etcdctl snapshot save` of an embedded member with that of an etcd with the same data. */
export const measureSaves = (
  place: Place,
  endpoints: Readonly<Record<EngineName, string>>,
  rounds: number,
): Promise<Beside> =>
  beside(
    rounds,
    () => saveByEtcdctl(place, endpoints.Embedded),
    () => saveByEtcdctl(place, endpoints.Etcd),
  );

/** The peak memory while an archive is saved, in MiB. */
export async function memoryOfSaving(place: Place, engine: EngineName, endpoint: string): Promise<number> {
  const [, peak] = await watched(place.raftsman, saving(engine, endpoint, storeIn(place)));
  return peak;
}

export interface Answered {
  /** Writes per second while nothing else runs. */
  readonly most: number;
  /** The share of these writes that is answered while the member is archived, and while etcdctl saves its snapshot. */
  readonly all: Readonly<Record<'archived' | 'saved', number>>;
  /** The same, if only half as many writes are sent. */
  readonly half: Readonly<Record<'archived' | 'saved', number>>;
}

export async function writesMeanwhile(place: Place, engine: EngineName, endpoint: string): Promise<Answered> {
  const client = new EtcdClient({ endpoints: [endpoint], deadlineMs: 60_000 });
  const command = [place.raftsman, ...saving(engine, endpoint, storeIn(place))];
  const works = {
    archived: () => output('nice', ['-n', `${jobNiceness}`, ...command], withinMs),
    saved: () => saveByEtcdctl(place, endpoint),
  };
  /**
   * Returns the answers per second while `work` runs. `perSecond`: how many writes all clients send together. If some
   * had to wait, the next ones follow at once.
   */
  const rate = async (work: () => Promise<unknown>, perSecond = Number.POSITIVE_INFINITY): Promise<number> => {
    let answered = 0;
    let goesOn = true;
    const begun = performance.now();
    const write = async (writer: number) => {
      for (let n = 0; goesOn; n++) {
        const due = begun + ((n * writers + writer) * 1000) / perSecond;
        const early = due - performance.now();
        if (early > 0) await delay(early);
        await client.put({ key: Buffer.from(`bench/${writer}/${n % 100}`), value: Buffer.alloc(256, n) });
        answered++;
      }
    };
    const writing = Promise.all(Array.from({ length: writers }, (_, writer) => write(writer)));
    try {
      const seconds = await timed(work);
      return answered / seconds;
    } finally {
      goesOn = false;
      await writing;
    }
  };
  const shares = async (sent: number, perSecond?: number) => ({
    archived: (await rate(works.archived, perSecond)) / sent,
    saved: (await rate(works.saved, perSecond)) / sent,
  });
  try {
    await rate(() => delay(calmMs / 5));
    const most = await rate(() => delay(calmMs));
    return { most, all: await shares(most), half: await shares(most / 2, most / 2) };
  } finally {
    client.close();
  }
}

async function saveByEtcdctl({ etcdctl, folder }: Place, endpoint: string): Promise<string> {
  const file = join(folder, 'saved.db');
  rmSync(file, { force: true });
  await output(etcdctl, ['--endpoints', endpoint, 'snapshot', 'save', file], withinMs);
  return file;
}

/** Flags for this store and an archive in it. */
function storeIn({ s3: { endpoint, bucket, credentials }, folder }: Place): string[] {
  const s3 = { bucket, endpoint, forcePathStyle: true, credentialsSecret: { name: 's3' } };
  const objects = [
    { kind: 'RaftSnapshotStore', metadata: { name: 'bench' }, spec: { s3 } },
    {
      kind: 'Secret',
      metadata: { name: 's3' },
      stringData: { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
    },
  ];
  const manifest = join(folder, 'store.yaml');
  writeFileSync(manifest, objects.map((object) => JSON.stringify(object)).join('\n---\n'));
  return ['--store', manifest, '--key', 'a.snap'];
}

const saving = (engine: EngineName, endpoint: string, store: readonly string[]): string[] => [
  ...['archive', 'save', '--engine', engine, '--endpoints', endpoint, '--force'],
  ...store,
];

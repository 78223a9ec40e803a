/**
 * Every figure that has a limit, with its kind. Promises and aims are stated here. The ratios of regressions are
 * measured, and in ratios.yaml.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { quantity } from '../../src/kube/quantity.ts';
import { jobResources } from '../../src/operator/resources/pods/pod-resources.ts';
import type { EngineName } from './bare.ts';
import type { Aim, Promised, Regression } from './limits.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');
export const ratios = parse(read('hack/bench/ratios.yaml')) as Readonly<Record<string, number>>;
const chart = parse(read('charts/raftsman/values.yaml')) as { resources: { limits: { memory: string } } };

function mebibytes(whose: string, limit: unknown): number {
  const bytes = quantity(limit);
  if (bytes === undefined)
    throw new Error(`the memory limit of ${whose} is ${limit}, which is no amount such as 384Mi`);
  return bytes / 2 ** 20;
}
const operatorMebibytes = mebibytes('the chart', chart.resources.limits.memory);
const jobMebibytes = mebibytes('a Job', jobResources().limits?.['memory']);

const promise = (what: string, bound: Promised['bound'], value: number, because: string): Promised => ({
  kind: 'promise',
  what,
  bound,
  value,
  because,
});
function regression(what: string, of: Regression['of']): Regression {
  const value = ratios[what];
  if (value === undefined) throw new Error(`hack/bench/ratios.yaml has no ratio for "${what}": measure it, and add it`);
  return { kind: 'regression', what, of, value };
}
const aim = (what: string, value: number, bound: Aim['bound'] = 'at most'): Aim => ({
  kind: 'aim',
  what,
  bound,
  value,
});

/** This many MiB more are no growth, because V8 decides when to free memory. */
const noGrowth = 64;

export const sizes = {
  peak: (load: string) =>
    promise(
      `${load}: peak MiB at a start, restore or received snapshot, less twice those of the running member`,
      'at most',
      192,
      'people set the limit by what a running member uses, and an update restarts every member',
    ),
  start: (load: string) => aim(`${load}: from kill -9 to the first write, compared with etcd`, 1),
};

export const restart = aim('a large member: from kill -9 to the first write, compared with etcd', 1.3);

const servingAim = (work: string, value = 1.5) => aim(`${work}: processor time, compared with etcd`, value);
export const serving = {
  import: servingAim('an import of 100,000 keys', 1),
  list: servingAim('a list of 1,000 scattered keys', 1.2),
  pages: servingAim('100,000 keys in pages of 500', 0.5),
  'keys-only': servingAim('lists of 100,000 keys without values', 1),
  'old-watch': servingAim('a watch from an old revision'),
  'large-values': servingAim('puts and gets of 1 MB'),
  connections: servingAim('new connections', 1),
  'sign-ins': servingAim('sign-ins with a password', 1.2),
};

export const rareList = aim('a list after a pause: processor time, compared with the next one', 1.5);

export const stalls = {
  elections: (read: string) =>
    promise(
      `elections under a read of ${read}`,
      'at most',
      0,
      'one large read must not stop the writes of all clients',
    ),
  write: (read: string) => aim(`longest write beside a read of ${read}, ms`, 100),
};

export const cloudJobs = (job: string) => aim(`${job}: peak MiB more than with the last release`, 40);

export const promises = {
  narrowElections: promise(
    'elections under puts of 1 MB, at 10 Mbit/s',
    'at most',
    0,
    'one large write must not stop the writes of all clients',
  ),
  idleRequests: promise(
    'requests per minute of an idle operator',
    'at most',
    0,
    'everything else in Kubernetes needs the same API server',
  ),
  idleWrites: promise(
    'writes after a restart with a thousand clusters',
    'at most',
    0,
    "each write loads Kubernetes' own etcd, and wakes all who watch the object",
  ),
  operatorMemory: promise(
    'MiB of the operator with a thousand clusters and the page open',
    'below',
    0.75 * operatorMebibytes,
    `the operator is killed at the chart's limit of ${operatorMebibytes} MiB, and needs a quarter of that for peaks`,
  ),
  snapshotCost: promise(
    'CPU time per snapshot with 500 clusters, compared with 50',
    'at most',
    1.2,
    'a cost that grows with the number of clusters makes the snapshots of many clusters late',
  ),
  crowd: promise(
    'slowdown of a start by 40 waiting clusters, beyond that of a bare start',
    'at most',
    1.2,
    'clusters that cannot start must not hold up those of others',
  ),
  savingMemory: promise(
    'MiB more to save 5 GB than 500 MB',
    'at most',
    noGrowth,
    'a Job whose memory grows with the data is killed one day, and takes no more snapshots',
  ),
  convertingMemory: promise(
    'MiB more to convert 2 GB than 200 MB',
    'at most',
    noGrowth,
    'a snapshot that is larger than the memory could not be converted',
  ),
  vaultMemory: promise(
    'MiB of a Job that saves 1 GB of Vault',
    'at most',
    jobMebibytes / 2,
    `a Job is killed at its default limit of ${jobMebibytes} MiB, and larger Vaults need a margin`,
  ),
} as const;

function each<Key extends string | number, T>(keys: readonly Key[], make: (key: Key) => T): Readonly<Record<Key, T>> {
  return Object.fromEntries(keys.map((key) => [key, make(key)])) as Record<Key, T>;
}

/** `make` gets the engine's name in a sentence. */
function eachEngine<T>(make: (engine: string) => T): Readonly<Record<EngineName, T>> {
  return { Embedded: make('embedded'), Etcd: make('etcd') };
}

/** `make` gets the content's name in a sentence. */
const eachContent = <T>(make: (content: string) => T) => ({
  shrinks: make('JSON'),
  'hardly shrinks': make('hardly compresses'),
});

/** Requests per second and their p99. */
export interface Rate {
  readonly perSecond: Regression;
  readonly p99: Regression;
}

const rate = (what: string): Rate => ({
  perSecond: regression(`${what}, per second, to etcd`, 'speed'),
  p99: regression(`${what}, p99, to etcd`, 'time'),
});

/** By the milliseconds that are added to each fsync, and by the number of clients. */
export const puts = each([0, 1, 10], (ms) =>
  each([1, 16, 64, 256], (clients) => {
    const what = `puts of ${clients} ${clients === 1 ? 'client' : 'clients'}`;
    return rate(ms === 0 ? what : `${what}, +${ms} ms`);
  }),
);

/** By the number of clients. */
export const putCpu = each<number, Readonly<Record<'leader' | 'follower', Regression>>>([64, 256], (clients) =>
  each(['leader', 'follower'], (role) =>
    regression(`CPU time of a ${role} per put, ${clients} clients, to etcd`, 'time'),
  ),
);

export const network = {
  slowDns: aim('first write after a restart, with DNS answers after 800 ms, to etcd', 1.5),
  farPut: aim('a put of 1 MB from 40 ms away, to etcd', 1),
  puts: aim('puts of 64 clients on loopback, per second, to etcd', puts[0][64].perSecond.value, 'at least'),
  cpu: each(['leader', 'follower'], (role) =>
    aim(`CPU time of a ${role} per put on loopback, to etcd`, putCpu[64]![role].value),
  ),
};

export const ranges = each(['linearizable', 'serializable'], (row) => rate(`${row} ranges`));

export const streams = each(
  ['events to 100 watchers', 'events to 10,000 watchers', 'keep-alives of 10,000 leases'],
  (row) => rate(row),
);

const memoryRatio = (row: string) => regression(`memory, ${row}, to etcd`, 'memory');
export const memory = {
  idle: memoryRatio('new member'),
  many: memoryRatio('250,000 puts of 256 bytes to 100,000 keys'),
  large: memoryRatio('150,000 keys of 1 KiB'),
  idleMebibytes: aim('MiB of a new member', 72),
};

export const life = eachEngine((engine) => {
  const toBare = (row: string, bare = engine) => regression(`${engine}, ${row}, to bare ${bare}`, 'time');
  const within = (row: string, value: number, unit: string) => aim(`${engine}, ${row}, ${unit}`, value);
  return {
    start: toBare('apply to three Ready'),
    up: within('3 to 5 members', 6, 's'),
    down: within('5 to 3 members', 3, 's'),
    follower: toBare('deleted follower back'),
    move: within('outage: planned move of the leader', 50, 'ms'),
    delete: within("outage: leader's pod deleted", 50, 'ms'),
    kill: toBare('outage: `kill -9` of the leader', 'etcd'),
    hung: within('hung member shown', 10, 's'),
    dead: within('dead member shown', 10, 's'),
  };
});

const external = (row: string, of: Regression['of']) => regression(`${row}, external to own`, of);
const ofVaults = (row: string, of: Regression['of']) => regression(`${row}, Vaults to external etcds`, of);
export const foreign = {
  external: {
    processorMs: external('CPU time', 'time'),
    memoryMb: external('resident memory', 'memory'),
    apiRequests: external('requests to the API server', 'count'),
    memberRequests: external('requests to members', 'count'),
  },
  vault: { processorMs: ofVaults('CPU time', 'time'), memoryMb: ofVaults('resident memory', 'memory') },
  own: {
    processorMs: aim('CPU time for own clusters, ms', 1200),
    memoryMb: aim('resident memory for own clusters, MiB', 96),
  },
};

const pauseMs = 100;
export const thousand = {
  pause: aim('longest pause until the start is over, ms', pauseMs),
  pauseWithSnapshots: aim('longest pause until all snapshots are taken, ms', pauseMs),
  settled: aim('settled after a restart, s', 8),
  processor: aim('CPU time per minute at rest, s', 2),
  memory: aim('memory at rest, MiB', 192),
  firstView: aim('first view of the page, s', 1),
  pageMemory: aim('memory that the page adds, MiB', 20),
  status: aim('status of one cluster, s', 0.5),
  places: aim('time for 500 snapshots, to ten at a time without a gap', 1.2),
};

export const archive = {
  byEtcdctl: eachContent((content) => regression(`etcdctl snapshot save, ${content}, embedded to etcd`, 'time')),
  formats: eachContent((content) =>
    each(['gzip write', 'zstd write', 'gzip verify', 'zstd verify'], (work) =>
      regression(`speed of ${work}, ${content}, to raft-snapshot`, 'speed'),
    ),
  ),
  writes: eachEngine((engine) =>
    aim(`${engine}, share of writes answered during a snapshot at half load`, 0.9, 'at least'),
  ),
};

export const vault = regression("a Job's snapshot, to Vault's own command", 'time');

export const convert = regression('conversion of 2 GB, to etcdutl and sha256sum', 'time');

/** The given aims are for the default engine. With etcd, our checks come on top of all that is done by hand. */
function besideHand(shape: string, [snapshot, restore, join]: readonly [number, number, number]) {
  const of = (work: string, Embedded: number, Etcd: number) =>
    eachEngine((engine) =>
      aim(`${engine}, ${shape}, processor time ${work}, to that by hand`, engine === 'etcd' ? Etcd : Embedded),
    );
  return {
    snapshot: of('of a snapshot', snapshot, 1.5),
    restore: of('to restore and compare', restore, 1.8),
    'in-place': of('to restore in place and compare', restore, 1.8),
    join: { Embedded: aim(`${shape}, processor time for a new member, embedded to etcd`, join) },
    restart: { Embedded: aim(`${shape}, from kill -9 to the first write, embedded to etcd`, 1.3) },
  };
}
const diskReads = (work: string) => eachEngine((engine) => aim(`${engine}, disk reads ${work}, for each GB`, 20_000));
export const recover: Readonly<Record<string, Readonly<Record<string, Partial<Record<EngineName, Aim>>>>>> = {
  kubernetes: besideHand('data like a Kubernetes', [0.75, 0.95, 1.3]),
  'small-keys': besideHand('small keys', [1.2, 0.8, 1]),
  cloud: { snapshot: diskReads('of a snapshot'), restore: diskReads('to restore and compare') },
};

/** The seconds for which clients wait on a real node however few the data are, since Kubernetes replaces the pods. */
export const floorSeconds = 7;
/** The seconds that the data may add to that, by their megabytes. */
const shareSeconds = { 1: 0, 50: 1, 512: 10 };
/** By the megabytes of data. */
export const undo = eachEngine((engine) =>
  each([1, 50, 512], (megabytes) => {
    const share = shareSeconds[megabytes];
    const of = (how: string) =>
      aim(`${engine}, ${megabytes} MB ${how}, floor of ${floorSeconds} s plus our share`, floorSeconds + share);
    return { restore: of('taken back'), undo: of('undone') };
  }),
);

export const changesLog = eachEngine((engine) => aim(`${engine}, archive log of 100,000 changes, s`, 2));

export const objectHistory = eachEngine((engine) => ({
  time: aim(`${engine}, archive log --diff of one object in a million changes, to the list of all`, 1.5),
  memory: aim(`${engine}, memory of that diff, MiB`, 300),
}));

export const questions = {
  dayTime: aim('archive get of one object behind a day of changes, to the last release', 0.3),
  dayFiles: aim('its temporary files, to the last release', 0.1),
  yamlTime: aim('archive get of 9,000 pods as YAML, to the last release', 0.15),
  yamlMemory: aim('memory for those pods as YAML, MiB', 300),
  jsonMemory: aim('memory for those pods as JSON, MiB', 300),
  membersTime: aim('archive get of one object from running members, to the last release', 0.25),
  fileTime: aim('archive get of one object from a .db of 280 MB, to the last release', 0.5),
  fileFiles: aim('temporary files for that .db, to the last release', 0.01),
  manySnapshots: aim('processor time of archive get in a store of 2,000 snapshots, to that in one of 200', 2),
};

export const archiveGet = eachEngine((engine) => ({
  time: aim(`${engine}, archive get of one object, to archive verify`, 1.2),
  memory: aim(`${engine}, memory of archive get, to that for a quarter of the data`, 1.2),
  usageTime: aim(`${engine}, archive usage, to archive verify`, 2),
  usageMemory: aim(`${engine}, memory of archive usage, to that for values of a quarter the size`, 1.2),
  exportMemory: aim(`${engine}, memory of archive export, to that for a quarter of the data`, 1.2),
}));

const eachPass = "each pass over gigabytes takes minutes on a cloud's volume";
export const moment = eachEngine((engine) => ({
  readBytes: promise(`${engine}, bytes that a restore to a time reads, to the data`, 'at most', 7.5, eachPass),
  writtenBytes: promise(`${engine}, bytes that it writes, to the data`, 'at most', 3.5, eachPass),
  byHand: aim(`${engine}, processor time of a restore to a time, to the way by hand`, 2.5),
}));

const notWithTheWeek = 'a restore reads only the changes behind its snapshot';
export const rebuild = eachEngine((engine) => ({
  added: aim(`${engine}, 100,000 changes behind a snapshot of 512 MB, s more for its restore`, 2),
  busyMemory: aim(`${engine}, memory of a restore with changes of ten quotas, to that without`, 1.5),
  busyDisk: aim(`${engine}, the member's disk in that restore, to that without`, 1.5),
  busyTime: aim(`${engine}, time of that restore, to that with five quotas`, 2),
  weekTime: promise(
    `${engine}, time of a restore beside a week of changes, to that without`,
    'at most',
    2,
    notWithTheWeek,
  ),
  weekMemory: promise(
    `${engine}, memory of a restore beside a week of changes, to that without`,
    'at most',
    1.5,
    notWithTheWeek,
  ),
}));

export const follow = eachEngine((engine) => ({
  atRisk: promise(
    `${engine}, time for which a write is at risk, to everySeconds`,
    'at most',
    2,
    'users choose everySeconds by what they can afford to lose',
  ),
  writes: aim(`${engine}, writes while changes are archived, to those without`, 0.95, 'at least'),
}));

export const followingAtRest = {
  memory: aim('a pod that archives the changes of 100 clusters at rest, MiB', 100),
  processor: aim('a pod that archives the changes of 100 clusters at rest, % of a core', 1),
};

export const putKeys = eachEngine((engine) => ({
  seconds: aim(`${engine}, 100,000 keys put back, s`, 15),
  refused: promise(`${engine}, writes refused while keys are put back`, 'at most', 0, 'the cluster goes on serving'),
}));

export const undeletedNamespace = aim("a namespace of 30 objects is back, s beyond the Job's start", 5);

const ofPause = (row: string, ms: number) => aim(`${row}, ms of own work`, ms);
export const pause = {
  take: ofPause('leader takes a snapshot', 20),
  send: ofPause('leader sends it', 20),
  install: ofPause('follower installs it', 100),
};

const during = (work: string) => ({
  elections: promise(`elections during ${work}`, 'at most', 0, 'one slow read must not stop the writes of all clients'),
  write: aim(`longest write during ${work}, ms more than at rest`, 300),
});
export const cloudDisk = {
  list: during('a list'),
  watch: during('a watch from an old revision'),
  backup: during('a backup'),
  comparison: during('a comparison of members'),
  join: during('a join'),
};

export const cachedLists = {
  range: aim('processor time to list cached keys by Range, to etcd', 1.5),
  rangeStream: aim('processor time to list cached keys by RangeStream, to etcd', 1.5),
};

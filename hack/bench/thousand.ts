/**
 * Measures what a thousand clusters cost the operator: while it starts, at rest, and while snapshots of many clusters
 * are taken.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findCondition } from '../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../src/api/snapshot.ts';
import { createLog } from '../../src/base/log.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import type { Live } from '../../src/kube/objects.ts';
import { createReflector } from '../../src/kube/reflector.ts';
import { FLEET } from '../../src/operator/resources/labels.ts';
import { createClaim, kinds as types } from '../../test/operator/resources/plane.ts';
import { findChromium } from '../../test/operator/web-ui/browser.ts';
import { until } from '../../test/setup/until.ts';
import { promises, thousand } from './figures.ts';
import { judge, type Limit, type Verdict } from './limits.ts';
import { type Account, accountIn, type OperatorProcess, startOperator } from './operator-process.ts';
import { removeFolder, temporaryFolder } from './owned.ts';
import { looks } from './page.ts';
import { memoryOf, processorMicroseconds } from './spent.ts';
import { standInApi } from './stand-in-api.ts';
import { type StandInPods, standInPods } from './stand-in-pods.ts';
import { row, title } from './table.ts';

const namespace = 'thousand';
const madeAtOnce = 32;

type Group = 'few' | 'many';

/** The size of a run. A test makes a small one, to notice when the operator no longer works with the stand-ins. */
export interface Scale {
  readonly clusters: number;
  /** One policy takes snapshots of a few clusters, and another one of many. */
  readonly groups: Readonly<Record<Group, number>>;
  /** How many snapshots a policy takes at a time. */
  readonly places: number;
  readonly jobMs: number;
  /** The pause after the first operator, and the time for which the operator is measured at rest. */
  readonly pauseMs: number;
  readonly restMs: number;
  /** The operator has settled after this many seconds in which it was not busy. */
  readonly calmSeconds: number;
  /**
   * A schedule names whole minutes. With `atOnce`, policies are dated back instead, so their snapshots begin while
   * others are prepared.
   */
  readonly due: 'bySchedule' | 'atOnce';
  /** Whether the page and the plugin are measured. That needs Chromium. */
  readonly hasLooks: boolean;
  /** The run fails if no further cluster or snapshot is done for this long. */
  readonly patienceMs: number;
}

const fullScale: Scale = {
  clusters: 1_000,
  groups: { few: 50, many: 500 },
  places: 10,
  jobMs: 1_000,
  pauseMs: 5_000,
  restMs: 60_000,
  calmSeconds: 8,
  due: 'bySchedule',
  hasLooks: true,
  patienceMs: 300_000,
};

export interface Run {
  readonly verdicts: readonly Verdict[];
  /** The figure for each limit. */
  readonly figures: ReadonlyMap<Limit, number | undefined>;
  /** Counted at the end, in the API server. */
  readonly readyClusters: number;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  /** The last operator's requests for changes, until the end. */
  readonly writes: number;
}

interface Scene {
  readonly scale: Scale;
  readonly client: KubeClient;
  readonly account: Account;
  readonly folder: string;
  readonly pods: StandInPods;
}

export const benchThousand = async (): Promise<readonly Verdict[]> => (await runClusters(fullScale)).verdicts;

export async function runClusters(scale: Scale): Promise<Run> {
  const { clusters, places, restMs } = scale;
  // The page is measured after several minutes. A missing browser must show before that.
  if (scale.hasLooks) findChromium();
  // The timers of the client do not keep this process alive.
  const awake = setInterval(() => {}, 60_000);
  const folder = temporaryFolder('raftsman-bench-thousand-');
  const server = await standInApi();
  const { client } = server;
  const pods = standInPods(client, namespace);
  let operator: Operator | undefined;
  try {
    const account = accountIn(folder, server.url, { token: 'any', namespace, 'ca.crt': server.ca });
    const scene = { scale, client, account, folder, pods };
    // The creation of the clusters is not measured, so this operator gets more workers.
    operator = await begin(scene, ['--workers=32']);
    const made = performance.now();
    await makeClusters(scene, operator);
    console.log(`\n${clusters} clusters were made in ${Math.round((performance.now() - made) / 1000)} s`);
    await operator.stop();
    await delay(scale.pauseMs);
    title(`the operator with ${clusters} clusters of its own`);
    const figures = new Map<Limit, number | undefined>();
    const note = (what: string, figure: number | undefined, limit: Limit) => {
      row(what, figure === undefined ? '' : Math.round(figure * 100) / 100);
      figures.set(limit, figure);
    };
    // The operator runs without the module that records pauses, which wakes up 500 times a second. At rest, that would
    // be a third of its processor time.
    const began = performance.now();
    operator = await begin(scene, [], []);
    const settled = await settledAt(scene, operator);
    note('settled, s', settled && (settled - began) / 1000, thousand.settled);
    const before = processorMicroseconds(operator.pid);
    await delay(restMs);
    note(
      'at rest, s/min',
      ((processorMicroseconds(operator.pid) - before) / 1e6) * (60_000 / restMs),
      thousand.processor,
    );
    const atRestMb = memoryOf(operator.pid, 'VmRSS') / 2 ** 20;
    note('memory, MiB', atRestMb, thousand.memory);
    if (scale.hasLooks) {
      const { firstViewSeconds, moreMb, statusSeconds } = await looks(operator, account, namespace, 'etcd-7');
      note('page, s', firstViewSeconds, thousand.firstView);
      note('page, MiB more', moreMb, thousand.pageMemory);
      note('with page, MiB', atRestMb + moreMb, promises.operatorMemory);
      note('status, s', statusSeconds, thousand.status);
    }
    await operator.stop();

    operator = await begin(scene);
    await settledAt(scene, operator);
    note('writes', linesOf(scene, `${operator.pid}.writes`).length, promises.idleWrites);
    await (await fetch(`${operator.url}/metrics`)).text();
    note('pause, ms', longestPause(scene, operator), thousand.pause);

    await makeStore(scene);
    const [few, many] = [await snapshots(scene, operator, 'few'), await snapshots(scene, operator, 'many')];
    row('ms a snapshot', few.processorMs.toFixed(1), many.processorMs.toFixed(1));
    note('of many clusters', many.processorMs / few.processorMs, promises.snapshotCost);
    note(`${places} places`, many.overPlaces, thousand.places);
    note('pause, ms', longestPause(scene, operator), thousand.pauseWithSnapshots);
    return {
      verdicts: [...figures].map(([limit, figure]) => judge(limit, [figure])),
      figures,
      readyClusters: await countReady(scene),
      snapshots: (await client.listAll<RaftSnapshot>(types.snapshot, { namespace })).items,
      writes: linesOf(scene, `${operator.pid}.writes`).length,
    };
  } finally {
    await operator?.kill();
    await pods.stop();
    await server.close();
    removeFolder(folder);
    clearInterval(awake);
  }
}

interface Operator extends OperatorProcess {
  /** The time of the first answer, in milliseconds since 1970. Until then, the operator loads its modules. */
  readonly answeredAt: number;
}

const watches: readonly string[] = ['pause-watch.ts', 'write-watch.ts'];

async function begin({ account, folder }: Scene, flags: readonly string[] = [], by = watches): Promise<Operator> {
  const operator = await startOperator(account, namespace, {
    flags: ['--log-level=error', ...flags],
    imports: by.map((file) => join(import.meta.dirname, file)),
    environment: {
      RAFTSMAN_BENCH_PAUSES: folder,
      RAFTSMAN_BENCH_WRITES: folder,
    },
  });
  await until('the operator answers', async () => (await fetch(`${operator.url}/healthz`)).ok);
  return Object.assign(operator, { answeredAt: Date.now() });
}

/**
 * Waits until `count` reaches `all`. A run may be slow, but it fails if the count stops growing, or if the operator has
 * ended.
 */
async function untilAll(
  { scale }: Scene,
  operator: OperatorProcess,
  what: string,
  all: number,
  count: () => number | Promise<number>,
  everyMs: number,
): Promise<void> {
  const check = (): void => {
    if (operator.exitCode !== undefined) throw new Error(`the operator has ended with ${operator.exitCode}`);
  };
  for (let done = 0; done < all;) {
    const more = async (): Promise<number | undefined> => {
      const now = await count();
      return now > done ? now : undefined;
    };
    done = await until(`more than ${done} of ${all} ${what}`, more, { withinMs: scale.patienceMs, everyMs, check });
    process.stderr.write(`${done} of ${all} ${what}\n`);
    if (done < all) await delay(everyMs);
  }
}

async function countReady({ client }: Scene): Promise<number> {
  const { items } = await client.listAll(types.cluster, { namespace });
  return items.filter(({ status }) => findCondition(status?.conditions, 'Ready')?.status === 'True').length;
}

async function makeClusters(scene: Scene, operator: OperatorProcess): Promise<void> {
  const { client } = scene;
  const { clusters, groups } = scene.scale;
  const names = Array.from({ length: clusters }, (_, n) => `etcd-${n}`);
  const groupOf = (n: number): Group | 'none' =>
    n < groups.few ? 'few' : n < groups.few + groups.many ? 'many' : 'none';
  const left = [...names.entries()];
  const make = async (): Promise<void> => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const [n, name] = next;
      await client.create(types.cluster, {
        apiVersion: 'raftsman.dev/v1alpha1',
        kind: 'RaftCluster',
        metadata: { name, namespace, labels: { group: groupOf(n) } },
        spec: { replicas: 1, storage: { size: '64Mi' } },
      } as never);
    }
  };
  await Promise.all(Array.from({ length: madeAtOnce }, make));
  // A list takes processor time from the operator, the more the longer it is.
  await untilAll(scene, operator, 'clusters are ready', clusters, () => countReady(scene), 5 * clusters);
}

/** The end of the last second in which the operator was busy. Undefined if it has ended by itself. */
async function settledAt({ scale }: Scene, operator: OperatorProcess): Promise<number | undefined> {
  const [lookMs, calmLooks, busyShare] = [1_000, scale.calmSeconds, 0.25];
  const began = performance.now();
  let last = began;
  for (let calm = 0; calm < calmLooks;) {
    const [from, at] = [processorMicroseconds(operator.pid), performance.now()];
    await delay(lookMs);
    if (operator.exitCode !== undefined) return undefined;
    const now = performance.now();
    const isBusy = processorMicroseconds(operator.pid) - from > busyShare * 1000 * (now - at);
    calm = isBusy ? 0 : calm + 1;
    if (isBusy) last = now;
    if (last - began > scale.patienceMs)
      throw new Error(`the operator is still busy after ${scale.patienceMs / 1000} s`);
  }
  return last;
}

function linesOf({ folder }: Scene, file: string): readonly string[] {
  const path = join(folder, file);
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
}

/**
 * Counts only the time in which the operator's thread was working, since other processes of this machine can delay any
 * process.
 */
function longestPause(scene: Scene, { pid, answeredAt }: Operator): number {
  const pauses = linesOf(scene, `${pid}`).map((line) => line.split(' ').map(Number) as [number, number, number]);
  return Math.max(0, ...pauses.flatMap(([at, , own]) => (at > answeredAt ? own : [])));
}

async function makeStore({ client }: Scene): Promise<void> {
  await createClaim({ client, namespace }, 'archives');
  const spec = { volume: { claimName: 'archives' } };
  const metadata = { name: 'archives', namespace };
  await client.create(types.store, {
    apiVersion: 'raftsman.dev/v1alpha1',
    kind: 'RaftSnapshotStore',
    metadata,
    spec,
  } as never);
  await until('the store is ready', async () => {
    const store = await client.get(types.store, metadata);
    return findCondition(store.status?.conditions, 'Ready')?.status === 'True';
  });
}

interface Taken {
  /** The operator's processor time for one snapshot. */
  readonly processorMs: number;
  /** The time of all snapshots, divided by the least that is possible with `places` Jobs at a time. */
  readonly overPlaces: number;
}

/** Takes one snapshot of each cluster in the group, through one policy. */
async function snapshots(scene: Scene, operator: OperatorProcess, group: Group): Promise<Taken> {
  const { client, pods, scale } = scene;
  const { groups, places, jobMs } = scale;
  pods.jobMs = jobMs;
  const life = new Map<string, { readonly from: number; to?: number }>();
  const see = ({ metadata, status }: Live<RaftSnapshot>): void => {
    if (metadata.labels?.[FLEET] !== group) return;
    const one = life.get(metadata.name) ?? { from: performance.now() };
    life.set(metadata.name, one);
    if (status?.completionTime !== undefined) one.to ??= performance.now();
  };
  const stop = new AbortController();
  const watching = createReflector<RaftSnapshot>({
    client,
    type: types.snapshot,
    selection: { namespace },
    log: createLog({ level: 'error' }),
    sink: { replace: (all) => all.forEach(see), upsert: see, remove: () => {} },
  }).run(stop.signal);
  try {
    // By its schedule, the policy is due after enough time to prepare all clusters.
    const due = new Date(Date.now() + (scale.due === 'atOnce' ? 0 : 90_000));
    await client.create(types.policy, {
      apiVersion: 'raftsman.dev/v1alpha1',
      kind: 'RaftSnapshotPolicy',
      metadata: { name: group, namespace },
      spec: {
        clusterSelector: { matchLabels: { group } },
        maxConcurrent: places,
        storeName: 'archives',
        schedule: `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`,
        timeZone: 'UTC',
        suspend: true,
      },
    } as never);
    await prepareParts(scene, group, due);
    await client.patch(types.policy, { namespace, name: group }, { spec: { suspend: false } });
    await until('the first snapshot is due', () => life.size > 0, { withinMs: scale.patienceMs });
    const [spent, began] = [processorMicroseconds(operator.pid), performance.now()];
    const ended = () => [...life.values()].filter(({ to }) => to !== undefined).length;
    await untilAll(scene, operator, 'snapshots have ended', groups[group], ended, jobMs);
    const all = [...life.values()];
    const took = Math.max(...all.map(({ to }) => to!)) - began;
    // What the last snapshots cause after their end belongs to their cost.
    await delay(jobMs);
    const processorMs = (processorMicroseconds(operator.pid) - spent) / 1000 / groups[group];
    return { processorMs, overPlaces: took / (all.reduce((sum, { from, to }) => sum + to! - from, 0) / places) };
  } finally {
    stop.abort();
    await watching;
  }
}

/**
 * Keeps the policies of a group's clusters from taking a first snapshot, so that only the scheduled one is measured.
 * With `atOnce`, it makes them older than the minute of `due`. Only the stand-in lets a client change that time.
 */
async function prepareParts({ client, scale }: Scene, group: Group, due: Date): Promise<void> {
  const parts = await until(
    'each cluster has its policy',
    async () => {
      const { items } = await client.listAll(types.policy, { namespace });
      const found = items.filter(({ metadata }) => metadata.labels?.[FLEET] === group);
      return found.length === scale.groups[group] && found;
    },
    { withinMs: scale.patienceMs },
  );
  const creationTimestamp = new Date(due.getTime() - 120_000).toISOString();
  for (const { metadata, spec } of parts) {
    const ref = { namespace, name: metadata.name };
    const status = { firstSnapshotFor: `${spec.clusterName}/${spec.storeName}` };
    await client.patch(types.policy, ref, { status }, { subresource: 'status' });
    if (scale.due === 'atOnce') await client.patch(types.policy, ref, { metadata: { creationTimestamp } });
  }
}

/**
 * Measures the pod that archives changes: how long writes are at risk, what it costs the cluster, and what it takes at
 * rest.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { changesPrefix, toArchivesPrefix } from '../../src/archives/changes/change-keys.ts';
import { listChanges } from '../../src/archives/changes/list-changes.ts';
import { parseFollowReport } from '../../src/archives/contract/follow-report.ts';
import type { FollowedCluster } from '../../src/archives/contract/job-requests.ts';
import { formatRequest } from '../../src/archives/contract/job-requests.ts';
import { openStore } from '../../src/archives/stores/open-store.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { type S3Server, startS3 } from '../../test/archives/stores/s3/versitygw.ts';
import { SecuredEtcd } from '../../test/engines/etcd/secured.ts';
import { freePort } from '../../test/setup/ports.ts';
import { compiled, mainFile } from '../../test/setup/program.ts';
import { until } from '../../test/setup/until.ts';
import { jobsOf } from '../../test/tools/jobs/store-jobs.ts';
import { tool } from '../kubernetes/go-build.ts';
import { jobNiceness } from './archive-flow.ts';
import type { EngineName } from './bare.ts';
import { follow, followingAtRest } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { runLoad } from './load.ts';
import { Members } from './members.ts';
import { kill, output, removeFolder, start, temporaryFolder, withFarewell } from './owned.ts';
import { peerTool } from './peer.ts';
import { memoryOf, processorMicroseconds } from './spent.ts';
import { median, row, title } from './table.ts';

const withinMs = 120_000;
/** Shorter than the default, so that the time of an upload counts for more. */
const riskSeconds = 2;
const load = { clients: 64, total: 40_000 };
const restingClusters = 100;
/** A process returns memory only after it has rested. */
const [settleMs, restMs] = [60_000, 60_000];

let count = 0;

const describeCluster = (engine: EngineName, endpoints: readonly string[], everySeconds = 10): FollowedCluster => {
  const name = `c${++count}`;
  return { name, prefix: changesPrefix('bench', name), engine, endpoints: [...endpoints], everySeconds, keepDays: 7 };
};

const describeStore = ({ bucket, endpoint, credentials }: S3Server) => ({
  spec: { s3: { bucket, endpoint, forcePathStyle: true } },
  environment: { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
});

async function withS3<T>(work: (s3: S3Server) => Promise<T>): Promise<T> {
  // In real use, the store runs on another machine.
  const s3 = await startS3({ niceness: jobNiceness });
  return withFarewell(s3.close, () => work(s3).finally(s3.close));
}

interface Pod {
  readonly pid: number;
  /** Resolves when all that the clusters have now is in the store. */
  catchUp(): Promise<unknown>;
}

async function withPod<T>(s3: S3Server, clusters: readonly FollowedCluster[], work: (pod: Pod) => Promise<T>) {
  const [port, folder] = [await freePort(), temporaryFolder('raftsman-bench-follow-')];
  const { spec, environment } = describeStore(s3);
  const command = [process.execPath, mainFile, 'job', ...formatRequest({ verb: 'follow', clusters, spool: folder })];
  const pod = start('nice', ['-n', `${jobNiceness}`, ...command], {
    stdio: 'ignore',
    env: {
      ...compiled,
      ...environment,
      PATH: process.env['PATH'],
      // As in the pod.
      MALLOC_ARENA_MAX: '2',
      MALLOC_MMAP_THRESHOLD_: '16384',
      MALLOC_TOP_PAD_: '0',
      RAFTSMAN_STORE: JSON.stringify(spec),
      RAFTSMAN_PROGRESS_PORT: `${port}`,
    },
  });
  const ask = async () => (await fetch(`http://127.0.0.1:${port}/changes`)).text();
  const catchUp = () => {
    const now = new Date().toISOString();
    const isSafe = async () => parseFollowReport(await ask())!.clusters.every(({ safeUntil = '' }) => safeUntil > now);
    return until('all changes in the store', isSafe, { withinMs, seen: ask });
  };
  try {
    await catchUp();
    return await work({ pid: pod.pid!, catchUp });
  } finally {
    await kill(pod);
    removeFolder(folder);
  }
}

export async function benchFollow(rounds: number, engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  const benchmark = await tool('benchmark');
  const commands = { Embedded: [process.execPath, mainFile, 'node'], Etcd: [await peerTool('etcd')] };
  const verdicts: Verdict[] = [];
  title(
    `Changes are archived: three members, ${load.clients} clients, and the pod on one machine; medians of ${rounds}`,
  );
  row('engine', `at risk, ${riskSeconds} s`, 'puts/s beside', 'without', 'ratio', 'µs per change');
  for (const engine of engines) {
    const members = await Members.start({ name: engine, command: commands[engine] });
    await withS3(async (s3) => {
      const [risks, beside, without, costs]: [number[], number[], number[], number[]] = [[], [], [], []];
      const alone = async () => without.push((await runLoad(benchmark, members, load)).perSecond);
      const followed = () =>
        withPod(s3, [describeCluster(engine, members.endpoints)], async ({ pid, catchUp }) => {
          // A pod runs for weeks, so the time in which V8 compiles its code does not count.
          await runLoad(benchmark, members, { ...load, total: load.total / 4 });
          const before = processorMicroseconds(pid);
          beside.push((await runLoad(benchmark, members, load)).perSecond);
          await catchUp();
          costs.push((processorMicroseconds(pid) - before) / load.total);
        });
      await runLoad(benchmark, members, { ...load, total: load.total / 2 });
      for (let round = 0; round < rounds; round++) {
        for (const run of round % 2 === 0 ? [followed, alone] : [alone, followed]) await run();
        risks.push(await measureRisk(s3, describeCluster(engine, members.endpoints, riskSeconds)));
      }
      const ratios = beside.map((perSecond, round) => perSecond / without[round]!);
      const whole = [beside, without].map((figures) => Math.round(median(figures)));
      row(engine, median(risks).toFixed(2), ...whole, median(ratios).toFixed(2), Math.round(median(costs)));
      const shares = risks.map((seconds) => seconds / riskSeconds);
      verdicts.push(judge(follow[engine].atRisk, shares), judge(follow[engine].writes, ratios));
    }).finally(() => members.stop());
  }
  return verdicts;
}

/**
 * The longest time, in seconds, from the acknowledgement of a write until the store lists it. The pod's own report does
 * not count.
 */
function measureRisk(s3: S3Server, cluster: FollowedCluster): Promise<number> {
  const { spec, environment } = describeStore(s3);
  const [store, client] = [openStore(spec, { environment }), new EtcdClient({ endpoints: cluster.endpoints })];
  return withPod(s3, [cluster], async () => {
    let atRisk: { readonly revision: number; readonly at: number }[] = [];
    let longestMs = 0;
    const end = performance.now() + 5 * riskSeconds * 1000;
    while (performance.now() < end || (atRisk.length > 0 && longestMs < withinMs)) {
      if (performance.now() < end) {
        const { header } = await client.put({ key: Buffer.from('bench/risk'), value: Buffer.alloc(256) });
        atRisk.push({ revision: header!.revision, at: performance.now() });
      }
      await delay(20);
      const stored = Math.max(...(await listChanges(store, cluster.prefix)).map(({ last }) => last));
      longestMs = Math.max(longestMs, performance.now() - atRisk[0]!.at);
      atRisk = atRisk.filter(({ revision }) => revision > stored);
    }
    return longestMs / 1000;
  }).finally(() => {
    client.close();
    store.close();
  });
}

/** One etcd with TLS stands for all clusters: the pod has connections, a watch and a folder for each. */
export async function benchFollowAtRest(): Promise<readonly Verdict[]> {
  // As in the image, whose code was compiled when it was built.
  await output(
    'env',
    [...Object.entries(compiled).map((pair) => pair.join('=')), process.execPath, mainFile, 'job', '--help'],
    withinMs,
  );
  const etcd = await SecuredEtcd.start();
  const close = () => etcd.close();
  const { ca, cert, key } = etcd.as('bench')[0]!.tls!;
  const tlsDir = temporaryFolder('raftsman-bench-tls-');
  for (const [name, content] of Object.entries({ 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key }))
    writeFileSync(join(tlsDir, name), content!);
  const measure = async (s3: S3Server, length: number) => {
    const clusters = Array.from({ length }, () => ({ ...describeCluster('Etcd', etcd.urls), tlsDirs: [tlsDir] }));
    // Without a snapshot, a cluster is not at rest: the pod looks for one.
    const { spec, environment } = describeStore(s3);
    const job = jobsOf(spec, environment, tlsDir);
    for (const { prefix, endpoints } of clusters) {
      const key = `${toArchivesPrefix(prefix)}base-00000000.snap`;
      const saved = await job({ verb: 'save', key, engine: 'Etcd', endpoints, tlsDirs: [tlsDir] });
      if (saved.status !== 0) throw new Error(`no snapshot: ${JSON.stringify(saved.outcome)}`);
    }
    return withPod(s3, clusters, async ({ pid, catchUp }) => {
      await delay(settleMs);
      const [before, from] = [processorMicroseconds(pid), performance.now()];
      await delay(restMs);
      const percent = (processorMicroseconds(pid) - before) / (performance.now() - from) / 10;
      const mebibytes = memoryOf(pid, 'VmRSS') / 2 ** 20;
      await catchUp();
      return { percent, mebibytes };
    });
  };
  const measuring = withS3(async (s3) => {
    await etcd.ctl('bench', 'put', 'bench/rest', 'value');
    return Promise.all([measure(s3, 1), measure(s3, restingClusters)]);
  });
  const [one, all] = await withFarewell(close, () => measuring.finally(close));
  title(`A pod that archives the changes of clusters at rest, over ${restMs / 1000} s`);
  row('clusters', 'MiB resident', '% of a core');
  row(1, one.mebibytes.toFixed(0), one.percent.toFixed(2));
  row(restingClusters, all.mebibytes.toFixed(0), all.percent.toFixed(2));
  return [judge(followingAtRest.memory, [all.mebibytes]), judge(followingAtRest.processor, [all.percent])];
}

/** Measures how soon a cluster accepts writes again if only its archive is left, compared with etcd's own tool and a bare StatefulSet. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { apiVersion } from '../../src/api/meta.ts';
import { runJob } from '../../src/tools/jobs/job-command.ts';
import { etcdTools } from '../kubernetes/go-build.ts';
import { versions } from '../kubernetes/parts.ts';
import { toStderr } from '../kubernetes/progress.ts';
import { s3 } from '../kubernetes/s3.ts';
import type { EngineName } from './bare.ts';
import { withDatabase } from './database.ts';
import { restore } from './figures.ts';
import { type Ground, withGround } from './ground.ts';
import { Life } from './life.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { median, row, title } from './table.ts';

const raftsman = join(import.meta.dirname, '../../bin/raftsman');
const withinMs = 600_000;
const namespace = 'bench-restore';
const storeName = 'backups';
const secretName = 'archive-credentials';
/** On nodes of their own, three members take as long as one. Here they would share the processors. */
const members = 1;

/** In seconds. */
interface Taken {
  readonly ours: number;
  readonly etcdutl: number;
  readonly bare: number;
}

export async function benchRestore(rounds: number, engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  await withGround(async (ground) => {
    verdicts.push(...(await restores(ground, rounds, engines)));
  });
  return verdicts;
}

async function restores(
  ground: Ground,
  rounds: number,
  engines: readonly EngineName[],
  megabytes = 512,
): Promise<readonly Verdict[]> {
  const tools = await etcdTools(versions.etcd);
  const folder = temporaryFolder('raftsman-bench-restore-');
  const database = join(folder, 'saved.db');
  const verdicts: Verdict[] = [];
  const progress = toStderr();
  const life = await Life.start(ground, namespace, new Set());
  const kubectl = ground.kubectl.in(namespace);
  try {
    const store = await storeOf(ground);
    await kubectl.apply(manifestOf(store));
    await kubectl.untilCondition('raftsnapshotstore', storeName, { type: 'Ready', status: 'True' }, withinMs);

    const restored = async (engine: EngineName, cluster: string, name: string): Promise<number> => {
      const from = performance.now();
      await kubectl.apply(restoreOf(engine, cluster, name));
      await life.written(name);
      const seconds = (performance.now() - from) / 1000;
      // The cluster must also pass the comparison with the archive, which is not measured.
      await kubectl.untilCondition('raftrestore', name, { type: 'Complete', status: 'True' }, withinMs);
      await life.remove(name);
      return seconds;
    };

    for (const content of ['shrinks', 'hardly shrinks'] as const) {
      const clusterOf = (engine: EngineName) => `${engine.toLowerCase()}-${content.replace(' ', '-')}`;
      // The same archive as for a RaftSnapshotPolicy with verification.
      const archive = async (engine: EngineName, endpoint: string) => {
        const key = `${namespace}/${clusterOf(engine)}/first-00000000.snap`;
        const env = {
          ...credentials,
          RAFTSMAN_STORE: JSON.stringify(store),
          RAFTSMAN_TERMINATION_LOG: join(folder, 'saved.json'),
          RAFTSMAN_PROGRESS_PORT: '0',
        };
        const said: string[] = [];
        const terminal = { stdout: (text: string) => said.push(text), stderr: (text: string) => said.push(text) };
        for (const argv of [
          ['save', `--endpoints=${endpoint}`],
          ['verify', '--note=Checksum'],
        ])
          if ((await runJob([...argv, `--engine=${engine}`, `--key=${key}`], env, terminal)) !== 0)
            throw new Error(said.join(''));
      };
      await progress.step(`archives of ${megabytes} MB that ${content}`, async () => {
        await withDatabase([tools.etcd], megabytes * 1e6, content, async (endpoint) => {
          await output(tools.etcdctl, ['--endpoints', endpoint, 'snapshot', 'save', database], withinMs);
          if (engines.includes('Etcd')) await archive('Etcd', endpoint);
        });
        if (engines.includes('Embedded'))
          await withDatabase([raftsman, 'node'], megabytes * 1e6, content, (endpoint) => archive('Embedded', endpoint));
      });
      title(
        `From a RaftRestore of ${megabytes} MB that ${content} to the first answered write: seconds, medians of ${rounds}`,
      );
      row('', 'raftsman', 'etcdutl', 'bare start', 'ratio');
      const theirs = ['snapshot', 'restore', database, `--data-dir=${join(folder, 'restored')}`];
      for (const engine of engines) {
        const taken: Taken[] = [];
        for (let round = 0; round < rounds; round++) {
          const name = `${clusterOf(engine)}-${round}`;
          const etcdutl = await timed(() => output(tools.etcdutl, theirs, withinMs));
          rmSync(join(folder, 'restored'), { recursive: true });
          const bare = (await life.bare(engine, `bare-${name}`, members)).get('start');
          if (bare === undefined) throw new Error('the bare StatefulSet did not start');
          taken.push({ ours: await restored(engine, clusterOf(engine), name), etcdutl, bare });
        }
        const ratios = taken.map(({ ours, etcdutl, bare }) => ours / (etcdutl + bare));
        verdicts.push(judge(restore[content][engine], ratios));
        const of = (figure: keyof Taken) => median(taken.map((one) => one[figure])).toFixed(2);
        row(engine, of('ours'), of('etcdutl'), of('bare'), median(ratios).toFixed(2));
      }
    }
    return verdicts;
  } finally {
    await life.stop();
    removeFolder(folder);
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const from = performance.now();
  await work();
  return (performance.now() - from) / 1000;
}

const credentials = { AWS_ACCESS_KEY_ID: s3.accessKeyId, AWS_SECRET_ACCESS_KEY: s3.secretAccessKey };

/** The store's server has an address that both the Jobs on the node and this process can reach. */
async function storeOf({ kubectl }: Ground) {
  const service = await kubectl.in(s3.namespace).get('service', s3.service);
  const endpoint = `http://${service?.spec?.['clusterIP']}:${s3.port}`;
  return { s3: { bucket: s3.bucket, endpoint, forcePathStyle: true, credentialsSecret: { name: secretName } } };
}

function manifestOf(spec: Awaited<ReturnType<typeof storeOf>>): string {
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: secretName }, stringData: credentials },
    { apiVersion, kind: 'RaftSnapshotStore', metadata: { name: storeName }, spec },
  ]
    .map((object) => JSON.stringify(object))
    .join('\n---\n');
}

/** A restore of the newest archive, for a user who has only the bucket. */
const restoreOf = (engine: EngineName, clusterName: string, name: string): string =>
  JSON.stringify({
    apiVersion,
    kind: 'RaftRestore',
    metadata: { name },
    spec: {
      source: { newest: { storeName, clusterName } },
      target: { newCluster: { name, spec: { replicas: members, engine: { type: engine }, storage: { size: '4Gi' } } } },
    },
  });

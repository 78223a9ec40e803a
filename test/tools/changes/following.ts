/** Runs a follower beside real members and a real S3 server, and compares what it has stored with the members. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import type { EtcdVersion } from '../../../hack/kubernetes/parts.ts';
import { coverRevisions, findRuns } from '../../../src/archives/changes/change-chain.ts';
import { changesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { readChanges } from '../../../src/archives/changes/change-object.ts';
import { listChanges, listFolders } from '../../../src/archives/changes/list-changes.ts';
import { type ClusterReport, parseFollowReport } from '../../../src/archives/contract/follow-report.ts';
import type { FollowedCluster, RequestOf } from '../../../src/archives/contract/job-requests.ts';
import type { Keys } from '../../../src/archives/format/types.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { createLog } from '../../../src/base/log.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { type FollowOptions, follow } from '../../../src/tools/changes/follow.ts';
import { startMoodyFront } from '../../archives/stores/moody-front.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { TestCluster } from '../../member/members.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePort } from '../../setup/ports.ts';
import { compiled, mainFile } from '../../setup/program.ts';
import { until } from '../../setup/until.ts';
import { toArguments } from '../jobs/job-arguments.ts';
import { jobsOf } from '../jobs/store-jobs.ts';

export const engines = ['Embedded', 'Etcd'] as const;
export const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** Every key and value of these tests has it, and no log or report may. */
export const secret = 'hush';

let s3: S3Server;
let count = 0;
let endings: (() => unknown)[] = [];

/** The last one runs first. */
export const atEnd = (ending: () => unknown): void => void endings.unshift(ending);

/** Call it once in each file. */
export function useStore(): void {
  beforeAll(async () => {
    s3 = await startS3({ versions: true });
  });
  afterEach(async () => {
    const due = endings;
    endings = [];
    for (const ending of due) await ending();
  });
  afterAll(() => s3?.close());
}

export const s3Server = (): S3Server => s3;

export function clientOf(endpoints: readonly string[]): EtcdClient {
  const client = patientClient({ endpoints });
  atEnd(() => client.close());
  return client;
}

export async function startMember(engine: (typeof engines)[number], version?: EtcdVersion) {
  if (engine === 'Etcd') {
    const etcd = await SecuredEtcd.start({ isSecure: false, version });
    atEnd(() => etcd.close());
    const kill = () => etcd.kill('m0');
    return { engine, endpoints: [...etcd.urls], client: clientOf(etcd.urls), kill, start: () => etcd.start('m0') };
  }
  const cluster = await TestCluster.create(1);
  atEnd(() => cluster.end());
  const member = (await cluster.start()).members[0]!;
  const endpoints = [member.clientUrl];
  return {
    engine,
    endpoints,
    client: clientOf(endpoints),
    kill: () => member.stop('SIGKILL'),
    start: () => member.start(),
  };
}

/** Resolves to the revision. */
export async function put(client: EtcdClient, key: string | number, value: string | Buffer = `${secret}-${key}`) {
  return (await client.put({ key: Buffer.from(`${secret}/${key}`), value: Buffer.from(value) })).header!.revision;
}

/** Resolves to the last revision. */
export async function putMany(client: EtcdClient, times: number, makeValue?: (at: number) => string | Buffer) {
  let next = 0;
  const work = async () => {
    for (let at = next++; at < times; at = next++) await put(client, at % 500, makeValue?.(at));
  };
  await Promise.all(Array.from({ length: 64 }, work));
  return (await client.readHeader()).header!.revision;
}

interface Reporting {
  report(): ClusterReport | Promise<ClusterReport>;
  output(): string;
}

function waitFor({ report, output }: Reporting) {
  const says = (what: string, isSo: (one: ClusterReport) => boolean) =>
    until(
      what,
      async () => {
        const one = await report();
        return isSo(one) && one;
      },
      { seen: async () => `${JSON.stringify(await report())}\n${output()}` },
    );
  return {
    says,
    archives: (revision: number) =>
      says(`revision ${revision} in the store`, (one) => one.archivedRevision === revision),
    is: (state: ClusterReport['state']) => says(state, (one) => one.state === state),
  };
}

/** A cluster's place in the store. Followers reach it through `front`. */
export async function placeFor(members: Pick<FollowedCluster, 'engine' | 'endpoints'>, bucket = s3.bucket) {
  const prefix = changesPrefix('ns', `c${++count}`);
  const front = await startMoodyFront(s3.port);
  const specOf = (endpoint: string) => ({ s3: { bucket, endpoint, forcePathStyle: true } });
  const environment = {
    AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    RAFTSMAN_STORE_PATIENCE: '0',
  };
  const [store, fronted] = [s3, front].map(({ endpoint }) => openStore(specOf(endpoint), { environment })) as [
    Store,
    Store,
  ];
  atEnd(() => Promise.all([store.close(), fronted.close(), front.close()]));
  const { engine, endpoints } = members;
  const cluster: FollowedCluster = { name: 'demo', prefix, engine, endpoints, everySeconds: 0.1, keepDays: 7 };
  const folders = async () => (await listFolders(store, prefix)).map(({ folder }) => folder);
  return {
    cluster,
    store,
    front,
    fronted,
    folders,
    objects: () => listChanges(store, prefix),
    /** As `[first, last]`. */
    runs: async (folder = prefix) => findRuns(await listChanges(store, folder)).map(({ first, last }) => [first, last]),
    /** Takes a snapshot, as its Job does. */
    async save(more: Partial<RequestOf<'save'>> = {}) {
      const key = `${prefix.replace('.changes', '')}s${++count}-0123abcd.snap`;
      const job = jobsOf(specOf(s3.endpoint), environment, newFolder());
      const outcome = await job({ verb: 'save', key, endpoints: endpoints, engine, ...more });
      expect(outcome).toMatchObject({ status: 0 });
    },
    /** In this process. */
    async follow(more: Partial<FollowedCluster> = {}, options: Partial<FollowOptions> = {}) {
      const lines: string[] = [];
      const [stopping, spool] = [new AbortController(), newFolder()];
      const following = await follow({
        clusters: [{ ...cluster, ...more }],
        home: { store: fronted, packing: async () => ({}) },
        spool,
        stop: stopping.signal,
        log: createLog({ level: 'debug', write: (line) => lines.push(line) }),
        ...options,
        limits: { lastMs: 0, ...options.limits },
      });
      const reporting = { report: () => following.report().clusters[0]!, output: () => lines.join('\n') };
      const stop = () => {
        stopping.abort();
        return following.ended;
      };
      atEnd(async () => {
        front.be(() => undefined);
        await stop();
        expect(parseFollowReport(JSON.stringify(following.report()))).toBeDefined();
        expect(reporting.output() + JSON.stringify(following.report())).not.toContain(secret);
      });
      return {
        ...reporting,
        ...waitFor(reporting),
        reports: (stamps?: URLSearchParams) => following.report(stamps).clusters,
        spool,
        stop,
      };
    },
    /** As a process. `before`: arguments for Node. */
    async pod(more: Partial<FollowedCluster> = {}, before: readonly string[] = [], env: NodeJS.ProcessEnv = {}) {
      const [port, folder] = [await freePort(), newFolder()];
      const args = toArguments({ verb: 'follow', clusters: [{ ...cluster, ...more }], spool: folder });
      const child = spawn(process.execPath, [...before, mainFile, 'job', ...args], {
        env: {
          ...compiled,
          ...environment,
          RAFTSMAN_STORE: JSON.stringify(specOf(front.endpoint)),
          RAFTSMAN_PROGRESS_PORT: String(port),
          RAFTSMAN_TERMINATION_LOG: `${folder}/termination`,
          ...env,
        },
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      const ended = once(child, 'close');
      let said = '';
      child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
      const report = async () =>
        parseFollowReport(await (await fetch(`http://127.0.0.1:${port}/changes`)).text())!.clusters[0]!;
      const end = async (signal: NodeJS.Signals) => {
        child.kill(signal);
        await ended;
        return child.exitCode;
      };
      atEnd(async () => {
        await end('SIGKILL');
        rmSync(folder, { recursive: true });
        expect(said).not.toContain(secret);
      });
      const reporting = { report, output: () => said };
      return { ...reporting, ...waitFor(reporting), end };
    },
    /**
     * The changes after `after`, applied to the member's keys at that revision, give its present keys with all their
     * fields.
     */
    async expectWhole(client: EtcdClient, { after = 1, folder = prefix, keys, store: from = store }: Comparison = {}) {
      const hex = (key: Uint8Array) => Buffer.from(key).toString('hex');
      const stateAt = async (revision: number) => {
        const state = new Map<string, string>();
        for (let key: Uint8Array = all.key; ;) {
          const { kvs, more } = await client.range({ ...all, key, revision, limit: 200 });
          for (const one of kvs) state.set(hex(one.key), Buffer.from(KeyValue.encode(one).finish()).toString('latin1'));
          if (!more) return state;
          key = Buffer.concat([kvs.at(-1)!.key, all.key]);
        }
      };
      const { revision: last } = (await client.readHeader()).header!;
      const state = after === 1 ? new Map<string, string>() : await stateAt(after);
      const cover = coverRevisions(await listChanges(from, folder), after, last);
      expect(cover).toBeDefined();
      let reached = after;
      for (const { key } of cover!) {
        const object = await readChanges((await from.get(key)).chunks, { keys });
        for await (const changes of object.changes())
          for (const { revision, isDeletion, record } of changes) {
            if (revision <= reached) continue;
            const name = hex(KeyValue.decode(record).key);
            if (isDeletion) state.delete(name);
            else state.set(name, record.toString('latin1'));
          }
        reached = object.last;
        await object.close();
      }
      const real = await stateAt(last);
      const differing = [...new Set([...state.keys(), ...real.keys()])].filter(
        (key) => state.get(key) !== real.get(key),
      );
      expect(differing).toEqual([]);
    },
  };
}

interface Comparison {
  readonly after?: number;
  readonly folder?: string;
  readonly keys?: Keys;
  readonly store?: Store;
}

/**
 * Simulates the kubelet and the pods of a namespace in this process: members that answer as idle ones do, and Jobs that
 * succeed after a while without doing anything. Thousands of them need little processor time, and it is not measured.
 */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { createServer } from 'node:tls';
import { createLog } from '../../src/base/log.ts';
import { version } from '../../src/base/version.ts';
import { AuthStatusResponse } from '../../src/etcd/gen/auth.ts';
import { MemberListResponse, RangeResponse, ResponseHeader, StatusResponse } from '../../src/etcd/gen/rpc.ts';
import { authMethods, methods } from '../../src/etcd/methods.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { type Route, unary } from '../../src/etcd/routes.ts';
import { type EtcdServer, serveEtcd } from '../../src/etcd/server.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import { isNotFound } from '../../src/kube/errors.ts';
import { type Pod, pods, secrets } from '../../src/kube/kinds.ts';
import type { Live } from '../../src/kube/objects.ts';
import { createReflector } from '../../src/kube/reflector.ts';
import { keyExchanges } from '../../src/member/peers/member-certificates.ts';
import { CLUSTER, isMember } from '../../src/operator/resources/labels.ts';
import { memberHost } from '../../src/operator/resources/names.ts';
import { secretNames } from '../../src/operator/resources/tls/certificates.ts';

export interface StandInPods {
  /** The duration of a Job, in milliseconds. */
  jobMs: number;
  stop(): Promise<void>;
}

const startedAtOnce = 16;
/** Loopback addresses that no other test uses. */
const network = `127.${200 + (process.pid % 50)}`;

export function standInPods(client: KubeClient, namespace: string): StandInPods {
  const stop = new AbortController();
  const seen = new Map<string, Promise<EtcdServer | undefined>>();
  const starting = atOnce(startedAtOnce);

  const report = async ({ metadata }: Live<Pod>, status: object): Promise<void> => {
    const ref = { namespace, name: metadata.name };
    await client.patch(pods, ref, { status }, { subresource: 'status' }).catch((error: unknown) => {
      if (!isNotFound(error) && !stop.signal.aborted) throw error;
    });
  };

  const runMember = async (pod: Live<Pod>, ip: string): Promise<EtcdServer> => {
    const cluster = pod.metadata.labels?.[CLUSTER] ?? '';
    const { data = {} } = await client.get(secrets, { namespace, name: secretNames.server(cluster) });
    const [cert, key] = ['tls.crt', 'tls.key'].map((item) => Buffer.from(data[item] ?? '', 'base64'));
    const server = await serveEtcd({
      routes: routesOf(memberHost(cluster, namespace, pod.metadata.name), pod.metadata.name),
      listen: [`https://${ip}:2379`],
      secureServer: (onConnection) =>
        createServer({ cert, key, ALPNProtocols: ['h2'], ecdhCurve: keyExchanges }, onConnection),
    });
    const { name, image } = containerOf(pod);
    const running = { name, image, imageID: '', ready: true, restartCount: 0, state: { running: {} } };
    await report(pod, {
      phase: 'Running',
      podIP: ip,
      podIPs: [{ ip }],
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [running],
    });
    return server;
  };

  const runJob = async (pod: Live<Pod>): Promise<undefined> => {
    await report(pod, { phase: 'Running' });
    await delay(self.jobMs, undefined, { signal: stop.signal }).catch(() => {});
    const { name, image, args } = containerOf(pod);
    const terminated = { exitCode: 0, reason: 'Completed', message: JSON.stringify(resultOf(args)) };
    const ended = { name, image, imageID: '', ready: false, restartCount: 0, state: { terminated } };
    await report(pod, { phase: 'Succeeded', containerStatuses: [ended] });
  };

  const see = (pod: Live<Pod>): void => {
    const { uid, deletionTimestamp } = pod.metadata;
    if (seen.has(uid) || deletionTimestamp !== undefined || pod.status?.phase === 'Succeeded') return;
    const ip = `${network}.${seen.size >> 8}.${seen.size & 255}`;
    const run = isMember(pod) ? starting(() => runMember(pod, ip)) : runJob(pod);
    seen.set(
      uid,
      run.catch((error: unknown) => {
        if (!stop.signal.aborted) console.error(`${pod.metadata.name}: ${(error as Error).message}`);
        return undefined;
      }),
    );
  };

  const reflector = createReflector<Pod>({
    client,
    type: pods,
    selection: { namespace },
    log: createLog({ level: 'error' }),
    sink: { replace: (all) => all.forEach(see), upsert: see, remove: () => {} },
  });
  const watching = reflector.run(stop.signal);
  const self: StandInPods = {
    jobMs: 0,
    async stop() {
      stop.abort();
      await watching;
      for (const run of seen.values()) await (await run)?.close();
    },
  };
  return self;
}

/** Limits how many calls run at the same time. */
function atOnce(most: number): <T>(work: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = [];
  let under = 0;
  return async (work) => {
    if (under === most) await new Promise<void>((resolve) => waiting.push(resolve));
    else under++;
    try {
      return await work();
    } finally {
      const next = waiting.shift();
      if (next) next();
      else under--;
    }
  };
}

interface Container {
  readonly name: string;
  readonly image: string;
  readonly args: readonly string[];
}

const containerOf = ({ spec }: Live<Pod>): Container =>
  (spec as unknown as { readonly containers: readonly [Container] }).containers[0];

/** The result that the Job would report. For `save`, that of a small archive. */
function resultOf([, verb, request = '{}']: readonly string[]): object {
  const { key = '' } = JSON.parse(request) as { readonly key?: string };
  if (verb === 'survey') return { backups: { kind: 'None' } };
  if (verb !== 'save') return { key };
  const checksum = `sha-256=${createHash('sha256').update(key).digest('base64')}`;
  return { key, index: 9, term: 2, revision: 1, keys: 0, sizeBytes: 1024, stateBytes: 4096, checksum };
}

/** A single member that leads and is idle. */
function routesOf(host: string, name: string): readonly Route[] {
  const id = (of: string): string =>
    BigInt(`0x${createHash('sha256').update(of).digest('hex').slice(0, 15)}`).toString();
  const [memberId, clusterId] = [id(host), id(`cluster of ${host}`)];
  const header = withDefaults(ResponseHeader, { clusterId, memberId, revision: 1, raftTerm: 2 });
  const status = withDefaults(StatusResponse, {
    header,
    version,
    leader: memberId,
    raftIndex: 9,
    raftAppliedIndex: 9,
    raftTerm: 2,
    dbSize: 20_480,
    dbSizeInUse: 16_384,
    dbSizeQuota: 2 ** 31,
  });
  const [peerURLs, clientURLs] = [[`https://${host}:2380`], [`https://${host}:2379`]];
  const member = { ID: memberId, name, peerURLs, clientURLs, isLearner: false };
  const members = withDefaults(MemberListResponse, { header, members: [member] });
  return [
    unary(methods.status, async () => status),
    unary(methods.memberList, async () => members),
    unary(methods.range, async () => withDefaults(RangeResponse, { header })),
    unary(authMethods.authStatus, async () => withDefaults(AuthStatusResponse, { header })),
  ];
}

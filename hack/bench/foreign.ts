/**
 * Compares the operator's costs for a hundred external clusters with those for a hundred clusters of its own. The
 * members are the same.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findCondition } from '../../src/api/conditions.ts';
import { CLUSTER_CREDENTIALS } from '../../src/api/external.ts';
import { secrets } from '../../src/kube/kinds.ts';
import { RealServer } from '../../test/engines/products/real-servers.ts';
import { type Ground, plane, small, kinds as types } from '../../test/operator/resources/plane.ts';
import { until } from '../../test/setup/until.ts';
import { newAuthority } from '../kubernetes/certificates.ts';
import { foreign as limits } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { type Account, serviceAccount, startOperator } from './operator-process.ts';
import { removeFolder, temporaryFolder } from './owned.ts';
import { memoryOf, processorMicroseconds } from './spent.ts';
import { median, row, title } from './table.ts';

const clusters = 100;
const readyWithinMs = 900_000;
/** When an operator has started, it first looks at every object once. */
const settleMs = 30_000;
/** Longer than 30 s, since the Secrets of external clusters are read that often. */
const windowMs = 60_000;
const kinds = ['none', 'own', 'foreign', 'vault'] as const;
type Kind = (typeof kinds)[number];

/** The costs during this time. */
interface Cost {
  readonly processorMs: number;
  readonly memoryMb: number;
  /** All requests to the API server, including those for Leases and watches. */
  readonly apiRequests: number;
  readonly memberRequests: number;
}
const measures = ['processorMs', 'memoryMb', 'apiRequests', 'memberRequests'] as const;

export async function benchForeign(rounds: number): Promise<readonly Verdict[]> {
  // The timers of the client do not keep this process alive.
  const awake = setInterval(() => {}, 60_000);
  const server = await plane('bench-foreign');
  const folder = temporaryFolder('raftsman-bench-foreign-');
  const made: Ground[] = [];
  const ground = async (kind: Kind): Promise<Ground> => {
    made.push(await server.ground(kind));
    return made.at(-1)!;
  };
  try {
    await using vault = await RealServer.begun('Vault');
    const grounds = {
      none: await ground('none'),
      own: await ground('own'),
      foreign: await ground('foreign'),
      vault: await ground('vault'),
    };
    const { own, foreign } = grounds;
    const names = Array.from({ length: clusters }, (_, n) => `etcd-${n}`);
    for (const name of names)
      await own.create(types.cluster, name, { ...small, replicas: 1, engine: { type: 'Etcd' } });
    for (const name of names) await own.condition(types.cluster, name, 'Ready', { status: 'True' }, readyWithinMs);
    for (const each of made) await each.stopOperator();
    await makeForeign(foreign, own.namespace, names);
    await makeVaults(grounds.vault, vault, names);

    const urls = names.map((name) => own.node.endpoint(`${name}-0`));
    const hosts = join(folder, 'hosts.json');
    const addresses = names.map((name, n) => [`${name}-0`, new URL(urls[n]!).hostname]);
    writeFileSync(hosts, JSON.stringify(Object.fromEntries(addresses)));
    const account = await serviceAccount(server, own.namespace, folder);
    const taken: Record<Kind, Cost[]> = { none: [], own: [], foreign: [], vault: [] };
    for (let round = 0; round < rounds; round++) {
      for (const kind of round % 2 === 0 ? kinds : kinds.toReversed())
        taken[kind].push(await costOf(grounds[kind], { account, hosts, urls }));
    }
    return told(taken);
  } finally {
    for (const each of made) await each.stop();
    await server.stop();
    removeFolder(folder);
    clearInterval(awake);
  }
}

/**
 * Creates an external RaftCluster for each of these clusters, with the address that its member reports, and with a
 * Secret, which most of them need.
 */
async function makeForeign(foreign: Ground, namespace: string, names: readonly string[]): Promise<void> {
  const authority = Buffer.from(newAuthority('somebody').certificate).toString('base64');
  const metadata = { name: 'etcd', namespace: foreign.namespace, labels: { [CLUSTER_CREDENTIALS]: 'true' } };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { 'ca.crt': authority } };
  await foreign.client.create(secrets, secret as never);
  for (const name of names) {
    const endpoints = [`http://${name}-0.${name}-peers.${namespace}.svc:2379`];
    await foreign.create(types.cluster, name, { external: { endpoints, secretNames: ['etcd'] } });
  }
}

/** One server answers for all. The operator asks it for each RaftCluster, over a connection of its own. */
async function makeVaults(ground: Ground, { url, token }: RealServer, names: readonly string[]): Promise<void> {
  const metadata = { name: 'vault', namespace: ground.namespace, labels: { [CLUSTER_CREDENTIALS]: 'true' } };
  await ground.client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { token } } as never);
  for (const name of names)
    await ground.create(types.cluster, name, {
      external: { engine: 'Vault', endpoints: [url], secretNames: ['vault'] },
    });
}

interface Place {
  readonly account: Account;
  /** A file with the addresses of the pods' names. */
  readonly hosts: string;
  /** The URLs of all members. */
  readonly urls: readonly string[];
}

/** Measures an operator as a process of its own, for one namespace. */
async function costOf({ client, namespace }: Ground, { account, hosts, urls }: Place): Promise<Cost> {
  const operator = await startOperator(account, namespace, {
    flags: ['--leader-elect=false', `--watch-namespace=${namespace}`, '--log-level=error'],
    hosts,
  });
  try {
    await until(
      'all clusters are ready',
      async () => {
        const { items } = await client.listAll(types.cluster, { namespace });
        return items.every(({ status }) => findCondition(status?.conditions, 'Ready')?.status === 'True');
      },
      { withinMs: readyWithinMs },
    );
    await delay(settleMs);
    const look = async () => ({
      processorMs: processorMicroseconds(operator.pid) / 1000,
      apiRequests: await counted(operator.url, /^raftsman_api_requests (\d+)/gm),
      memberRequests: (
        await Promise.all(urls.map((url) => counted(url, /^grpc_server_started_total\{[^}]*\} (\S+)/gm)))
      ).reduce((sum, each) => sum + each, 0),
    });
    const before = await look();
    await delay(windowMs);
    const after = await look();
    return {
      processorMs: after.processorMs - before.processorMs,
      apiRequests: after.apiRequests - before.apiRequests,
      memberRequests: after.memberRequests - before.memberRequests,
      memoryMb: memoryOf(operator.pid, 'VmRSS') / 2 ** 20,
    };
  } finally {
    await operator.kill();
  }
}

async function counted(url: string, pattern: RegExp): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return [...text.matchAll(pattern)].reduce((sum, [, value]) => sum + Number(value), 0);
}

/**
 * Prints the medians. The costs of an operator without clusters are subtracted, except for memory, where the total
 * counts.
 */
function told(taken: Readonly<Record<Kind, readonly Cost[]>>): readonly Verdict[] {
  title(`The operator in a minute of calm, with ${clusters} clusters`);
  row('', 'no clusters', 'own', 'foreign', 'ratio', 'Vault', 'to foreign');
  return measures.flatMap((measure) => {
    const of = (kind: Kind) => taken[kind].map((cost) => cost[measure]);
    // Costs may be zero, so a ratio uses at least 1.
    const net = (kind: Kind, round: number) =>
      Math.max(of(kind)[round]! - (measure === 'memoryMb' ? 0 : of('none')[round]!), 1);
    const ratios = (kind: Kind, peer: Kind) => taken[kind].map((_, round) => net(kind, round) / net(peer, round));
    const external = ratios('foreign', 'own');
    const cells = [
      measure,
      ...(['none', 'own', 'foreign'] as const).map((kind) => Math.round(median(of(kind)))),
      median(external).toFixed(2),
    ];
    const verdict = judge(limits.external[measure], external);
    if (measure === 'apiRequests' || measure === 'memberRequests') {
      row(...cells);
      return [verdict];
    }
    const vault = ratios('vault', 'foreign');
    row(...cells, Math.round(median(of('vault'))), median(vault).toFixed(2));
    return [verdict, judge(limits.vault[measure], vault), judge(limits.own[measure], of('own'))];
  });
}

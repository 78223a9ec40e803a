/**
 * Three members with the folders, variables and order of their pods, but without Kubernetes. They can get another state
 * of their data.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { type Lineage, tokenOf } from '../../src/base/lineage.ts';
import { EmbeddedEngine } from '../../src/engines/embedded/embedded-engine.ts';
import type { Endpoint, Engine } from '../../src/engines/engine.ts';
import { etcdApartMs, graceSeconds } from '../../src/operator/clusters/managed/cluster-plan.ts';
import { Pods } from '../../test/engines/etcd/pods.ts';
import { TestCluster } from '../../test/member/members.ts';
import type { EngineName } from './bare.ts';

const graceMs = 1_000 * graceSeconds;

export interface Members {
  readonly engine: Engine;
  readonly names: readonly string[];
  readonly endpoints: readonly Endpoint[];
  /** Ends all members as the operator does, and starts each with this lineage as soon as it has ended. */
  renew(lineage: Lineage): Promise<unknown>;
  close(): Promise<void>;
}

export const startMembers = (engine: EngineName): Promise<Members> => (engine === 'Etcd' ? etcds() : embedded());

async function etcds(): Promise<Members> {
  // An election is part of what is measured, so the members must not have the long timeout of tests.
  const etcd = { heartbeatMilliseconds: 100, electionMilliseconds: 1_000 };
  const pods = await Pods.of({ ownProcesses: true, engine: { etcd } });
  await pods.form(3);
  Object.assign(pods.config, { 'initial-cluster-state': 'existing', formed: 'true' });
  const names = ['e-0', 'e-1', 'e-2'];
  return {
    engine: pods.engine,
    names,
    endpoints: names.map((name) => pods.endpoint(name)),
    renew: (lineage) => {
      pods.lineage = lineage;
      return Promise.all(
        names.map(async (name, at) => {
          await delay(at * etcdApartMs);
          await pods.stop(name, graceMs);
          await pods.start(name);
        }),
      );
    },
    close: () => pods.close(),
  };
}

async function embedded(): Promise<Members> {
  const cluster = await TestCluster.create(3, ['--heartbeat-interval=50', '--election-timeout=500']);
  await cluster.start();
  const engine = new EmbeddedEngine();
  const { members } = cluster;
  return {
    engine,
    names: members.map(({ name }) => name),
    endpoints: members.map(({ clientUrl: url }) => ({ url })),
    renew: (lineage) =>
      Promise.all(
        members.map(async (member) => {
          const killing = setTimeout(() => void member.stop('SIGKILL'), graceMs);
          await member.stop();
          clearTimeout(killing);
          member.environment = { RAFTSMAN_LINEAGE: JSON.stringify(lineage) };
          member.start(`--initial-cluster-token=${tokenOf('test', lineage)}`, '--initial-cluster-state=existing');
        }),
      ),
    close: async () => {
      engine.close();
      await cluster.end();
    },
  };
}

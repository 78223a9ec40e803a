/**
 * Measures for how long clients cannot write while a cluster gets an earlier state of its data, and while that is
 * undone. The peer is the time in which etcd's own tool restores the same data on one machine: three machines need at
 * least that.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Lineage, raisedAbove } from '../../src/base/lineage.ts';
import type { Endpoint } from '../../src/engines/engine.ts';
import { EtcdClient } from '../../src/etcd/client.ts';
import { until } from '../../test/setup/until.ts';
import { etcdTools } from '../kubernetes/go-build.ts';
import type { EngineName } from './bare.ts';
import { benchChangesLog } from './changes-log.ts';
import { fill } from './database.ts';
import { undo as aims, floorSeconds } from './figures.ts';
import { judge, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder, withFarewell } from './owned.ts';
import { peerVersion } from './peer.ts';
import { median, row, title } from './table.ts';
import { timed } from './timed.ts';
import { type Members, startMembers } from './undo-members.ts';

const withinMs = 600_000;
/**
 * In megabytes. What the members need for the first size is part of the floor. What they need beyond that is our share.
 */
const sizes = [1, 50, 512] as const;

/** In seconds. */
interface Taken {
  /** Until all members have reported that clients are kept out. */
  readonly shut: number;
  /** From then on, until all have started with the new data and told their hash. */
  readonly renewed: number;
  /** From the beginning to the first write that is accepted again. */
  readonly write: number;
}

export async function benchUndo(rounds: number, engines: readonly EngineName[]): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  title(
    `Clients cannot write while a cluster gets earlier data, and while that is undone: seconds, medians of ${rounds}`,
  );
  row('', 'MB', 'shut', 'new data', 'write', 'floor', 'our share', 'etcdutl', 'write/etcdutl');
  for (const engine of engines) {
    const alone: number[] = [];
    for (const megabytes of sizes) {
      const found: Awaited<ReturnType<typeof withMembers>>[] = [];
      for (let round = 0; round < rounds; round++)
        found.push(await withMembers(await startMembers(engine), megabytes * 1e6));
      for (const [at, what] of (['restore', 'undo'] as const).entries()) {
        const of = (figure: keyof Taken) => median(found.map((one) => one[what][figure]));
        alone[at] ??= of('write');
        const share = Math.max(0, of('write') - Math.min(alone[at], floorSeconds));
        verdicts.push(judge(aims[engine][megabytes][what], [floorSeconds + share]));
        const ratio = median(found.map((one) => one[what].write / one.etcdutl));
        const figures = [of('shut'), of('renewed'), of('write'), floorSeconds, share].map((figure) =>
          figure.toFixed(2),
        );
        const peer = [median(found.map(({ etcdutl }) => etcdutl)), ratio].map((figure) => figure.toFixed(2));
        row(`${engine} ${what}`, megabytes, ...figures, ...peer);
      }
    }
  }
  verdicts.push(...(await benchChangesLog(rounds, engines, startMembers)));
  return verdicts;
}

const withMembers = (members: Members, bytes: number) =>
  withFarewell(
    () => members.close(),
    () => restoreAndUndo(members, bytes),
  );

async function restoreAndUndo(members: Members, bytes: number) {
  const endpoints = members.endpoints.map(({ url }) => url);
  const client = new EtcdClient({ endpoints, deadlineMs: 60_000 });
  const writer = new Writer(members.endpoints);
  try {
    await fill(client, bytes, 'mixed');
    const etcdutl = await secondsOfEtcdutl(endpoints[0]!);
    const { header } = await client.put({ key: Buffer.from('wanted'), value: Buffer.from('1') });
    const wanted = header!.revision;
    const deleted = { key: Buffer.from('/registry/pods/shop-1'), rangeEnd: Buffer.from('/registry/pods/shop-2') };
    await client.deleteRange(deleted);
    // The disk would still be busy with what was written only for this benchmark.
    await output('sync', [], withinMs);
    const common = { members: members.names };
    const restore = await replace(members, writer, (last) => {
      return { ...common, number: 2, revision: raisedAbove(wanted, last), origin: { aside: 1, until: wanted } };
    });
    const undo = await replace(members, writer, (last) => {
      return {
        ...common,
        number: 3,
        revision: raisedAbove(restore.last, last),
        origin: { aside: 1, until: restore.last },
      };
    });
    return { restore, undo, etcdutl };
  } finally {
    await writer.end();
    client.close();
    await members.close();
  }
}

async function secondsOfEtcdutl(endpoint: string): Promise<number> {
  const { etcdctl, etcdutl } = await etcdTools(peerVersion());
  const folder = temporaryFolder('raftsman-bench-undo-');
  const [saved, restored] = [join(folder, 'saved.db'), join(folder, 'restored')];
  try {
    await output(etcdctl, [`--endpoints=${endpoint}`, 'snapshot', 'save', saved], withinMs);
    return await timed(() => output(etcdutl, ['snapshot', 'restore', saved, `--data-dir=${restored}`], withinMs));
  } finally {
    rmSync(restored, { recursive: true, force: true });
    removeFolder(folder);
  }
}

/**
 * The steps of a RaftRestore from the moment when it begins to keep clients out
 * (`restores/in-place/replacing-data.ts`).
 */
async function replace(
  { engine, endpoints, renew }: Members,
  writer: Writer,
  next: (last: number) => Lineage & { readonly revision: number },
): Promise<Taken & { readonly last: number }> {
  const everywhere = <T>(ask: (endpoint: Endpoint) => Promise<T | undefined>) =>
    Promise.all(endpoints.map((endpoint) => answered(() => ask(endpoint))));
  const from = performance.now();
  const since = () => (performance.now() - from) / 1000;
  await engine.shut(endpoints);
  const revisions = await everywhere(async (endpoint) => {
    const { alarms, revision } = await engine.status(endpoint);
    return alarms.some(({ type }) => type === 'Shut') ? revision : undefined;
  });
  const last = Math.max(...revisions);
  const shut = since();
  const lineage = next(last);
  await renew(lineage);
  const hashes = await everywhere(async (endpoint) => {
    await engine.status(endpoint);
    return engine.recordsHash(endpoint, lineage.revision, { timeoutMs: 60_000 });
  });
  if (new Set(hashes.map(({ hash }) => hash)).size !== 1) throw new Error('the members hold different data');
  const renewed = since() - shut;
  await answered(() => engine.open(endpoints).then(() => true));
  const at = await answered(async () => (writer.last.revision > lineage.revision ? writer.last.at : undefined));
  return { shut, renewed, write: (at - from) / 1000, last };
}

/** Asks as often as the operator does, until there is an answer. */
function answered<T>(ask: () => Promise<T | undefined>): Promise<T> {
  return until('the members answer', ask, { withinMs, everyMs: 200 });
}

/** A client that writes all the time. */
class Writer {
  /** The last accepted write. */
  last = { revision: 0, at: 0 };
  #goesOn = true;
  readonly #client: EtcdClient;
  readonly #writing: Promise<void>;

  constructor(endpoints: readonly Endpoint[]) {
    this.#client = new EtcdClient({ endpoints: endpoints.map(({ url }) => url), deadlineMs: 1_000 });
    this.#writing = this.#write();
  }

  async #write(): Promise<void> {
    while (this.#goesOn) {
      const answer = await this.#client
        .put({ key: Buffer.from('busy'), value: Buffer.from('x') })
        .catch(() => undefined);
      if (answer) this.last = { revision: answer.header!.revision, at: performance.now() };
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  }

  async end(): Promise<void> {
    this.#goesOn = false;
    await this.#writing;
    this.#client.close();
  }
}

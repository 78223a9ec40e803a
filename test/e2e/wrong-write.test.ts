/**
 * Somebody deletes keys in a cluster that a client writes to all the time. The commands of the manual's page bring them
 * back and undo that again, and a snapshot takes the place of the cluster's data. `make disasters` runs it, and prints
 * for how long the client had to wait.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { accepts } from '../../src/tools/jobs/prepare/start-order.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { patientClient } from '../etcd/client.ts';
import { mainFile } from '../setup/program.ts';
import { patienceMs, until } from '../setup/until.ts';
import { BULK, digestOfBulk, megabytes, writeBulk } from './bulk.ts';
import { digest, type KeyValue, readData, writeData } from './data.ts';
import { condition, type Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, ready, removeNamespace } from './namespace.ts';
import { commandsOf, pageOf, Reader, recipe } from './pages.ts';
import { onCluster, type Target } from './target.ts';
import { localNode } from './theirs/local.ts';

const shop = '/registry/namespaces/shop';
let kubectl: Kubectl;
let bucket: S3Server;

beforeAll(async () => {
  bucket = await startS3({ address: localNode(kubeconfig()).addresses.host });
  kubectl = await newNamespace('e2e-wrong-write');
  await kubectl.apply(
    example('store-s3.yaml', {
      'AWS_ACCESS_KEY_ID: raftsman': `AWS_ACCESS_KEY_ID: ${bucket.credentials.accessKeyId}`,
      'AWS_SECRET_ACCESS_KEY: raftsman-local-kubernetes': `AWS_SECRET_ACCESS_KEY: ${bucket.credentials.secretAccessKey}`,
      'bucket: raftsman': `bucket: ${bucket.bucket}`,
      'http://s3.s3.svc:7070': bucket.endpoint,
    }),
  );
});
afterAll(async () => {
  await removeNamespace(kubectl);
  await bucket.close();
});

interface Confirmed {
  readonly key: string;
  readonly revision: number;
  readonly at: number;
}

/**
 * Whether a connection is made within a tenth of a second. A Service without endpoints mostly gives no answer, and the
 * kernel tries again only after a second. That second would count as the cluster's.
 */
async function isReached(url: string | undefined): Promise<boolean> {
  const over = delay(100, false);
  return (url !== undefined && (await accepts(new URL(url).host, 100))) || over;
}

/** A client that writes one key after another through the Service, and remembers which writes were confirmed. */
class Writer {
  readonly confirmed: Confirmed[] = [];
  #goesOn = true;
  readonly #done: Promise<void>;

  constructor(cluster: LiveCluster) {
    this.#done = this.#write(cluster);
  }

  async #write(cluster: LiveCluster): Promise<void> {
    let client: EtcdClient | undefined;
    for (let n = 0; this.#goesOn; n++) {
      if (client === undefined && !(await isReached(cluster.endpoints(0)[0]))) continue;
      client ??= patientClient({ endpoints: cluster.endpoints(0), deadlineMs: 1_000, ...cluster.connection() });
      const key = `all-the-time/${String(n).padStart(6, '0')}`;
      const answer = await client.put({ key: Buffer.from(key), value: Buffer.from('x') }).catch(() => undefined);
      if (answer) this.confirmed.push({ key, revision: answer.header!.revision, at: performance.now() });
      else {
        // A new client connects at once, where this one would wait longer and longer.
        client.close();
        client = undefined;
      }
      // Without a pause, its handshakes would take a whole processor from the members and the kubelet.
      await delay(answer ? 10 : 50);
    }
    client?.close();
  }

  end(): void {
    this.#goesOn = false;
  }

  /** Stops after a write to the restored data. They begin at a higher revision than all before. */
  async stop(): Promise<readonly Confirmed[]> {
    const first = this.confirmed[0]?.revision ?? 0;
    await until('a write after the restore', async () => this.confirmed.at(-1)!.revision > first + 400_000_000);
    this.end();
    await this.#done;
    return this.confirmed;
  }
}

/** The longest time between two confirmed writes, in seconds. */
function outage(writes: readonly Confirmed[]): number {
  const pauses = writes.slice(1).map(({ at }, before) => at - writes[before]!.at);
  return Math.round(Math.max(...pauses) / 100) / 10;
}

/** All keys but the bulk. */
async function readAll(target: Target) {
  const [below, above] = [await readData(target, ['\0', BULK[0]]), await readData(target, [BULK[1], '\0'])];
  return { items: [...below.items, ...above.items], revision: above.revision };
}

const others = (items: readonly KeyValue[]) => items.filter(({ key }) => !key.startsWith('all-the-time/'));
const written = (items: readonly KeyValue[]) =>
  items.flatMap(({ key }) => (key.startsWith('all-the-time/') ? [key] : []));
const complete = { type: 'Complete', status: 'True' } as const;

test.each(['Embedded', 'Etcd'])(
  '%s: deleted keys come back while a client writes, that is undone, and a snapshot takes the place of the data',
  async (type) => {
    const name = `demo-${type.toLowerCase()}`;
    const [oops, notOops] = [`oops-${name}`, `not-oops-${name}`];
    await kubectl.apply(
      example('cluster.yaml', {
        'name: demo': `name: ${name}`,
        'spec:\n': `spec:\n  engine: {type: ${type}}\n`,
        'size: 10Gi': `size: ${megabytes > 0 ? 8 : 1}Gi`,
      }),
    );
    await ready(kubectl, name);
    const cluster = await LiveCluster.of(kubectl, name);
    const before = await cluster.get();
    const reader = await Reader.of(kubeconfig(), {
      'not-oops': notOops,
      'name: oops': `name: ${oops}`,
      'raftrestore/oops': `raftrestore/${oops}`,
      'raftrestore oops': `raftrestore ${oops}`,
      'undoOf: oops': `undoOf: ${oops}`,
      'ame: demo': `ame: ${name}`,
    });
    const writers: Writer[] = [];
    const say = (text: string) => process.stdout.write(`${type}${megabytes > 0 ? `, ${megabytes} MB` : ''}: ${text}\n`);
    const withClient = <T>(work: (client: EtcdClient) => Promise<T>) => {
      const client = patientClient({ endpoints: cluster.endpoints(0), ...cluster.connection() });
      return work(client).finally(() => client.close());
    };
    const bulkNow = () => until('the bulk of the data to be read', () => withClient(digestOfBulk));
    try {
      await reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
      const [restore, undo] = commandsOf(pageOf('docs/recover/restore.md#undo-a-wrong-write'), 'With manifests');
      const bulk = await until('the bulk of the data to be written', () => withClient(writeBulk), {
        withinMs: 600_000,
      });
      const known = await onCluster(kubectl, name, async (target) => {
        await writeData(target, 'data', 300);
        const client = patientClient({ endpoints: [target.url], ...(target.tls ? { tls: target.tls } : {}) });
        await client.put({ key: Buffer.from(shop), value: Buffer.from('the shop') });
        const items = (await readAll(target)).items;
        await client.deleteRange({ key: Buffer.from(shop) });
        await client.deleteRange({ key: Buffer.from('data/'), rangeEnd: Buffer.from('data0') });
        client.close();
        return items;
      });

      const writer = new Writer(cluster);
      writers.push(writer);
      expect(await reader.type(restore!)).toMatch(/Succeeded/);
      const during = await writer.stop();
      const restored = await onCluster(kubectl, name, readAll);
      say(`restored: the client waited for ${outage(during)} s`);
      expect(digest(others(restored.items))).toBe(digest(known));
      expect(await bulkNow()).toBe(bulk);
      // Revisions tell which writes were confirmed before clients were kept out, and which after.
      const late = during.filter(({ revision }) => revision > 1_000_000_000).map(({ key }) => key);
      expect(written(restored.items)).toEqual(expect.arrayContaining(late));
      expect(during.map(({ revision }) => revision)).toEqual(
        during.map(({ revision }) => revision).toSorted((a, b) => a - b),
      );

      const second = new Writer(cluster);
      writers.push(second);
      await reader.type(undo!);
      const meanwhile = await second.stop();
      const undone = await onCluster(kubectl, name, readAll);
      say(`undone: the client waited for ${outage(meanwhile)} s`);
      expect(others(undone.items)).toEqual([]);
      expect(await bulkNow()).toBe(bulk);
      const early = during.filter(({ revision }) => revision < 1_000_000_000).map(({ key }) => key);
      expect(written(undone.items)).toEqual(expect.arrayContaining(early));
      expect(undone.revision).toBeGreaterThan(restored.revision);

      // A snapshot takes the place of the data, after another one was taken of them.
      const of = (kind: string, spec: object) =>
        kubectl.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
      await of('RaftSnapshot', { clusterName: name, storeName: 'backups' });
      await kubectl.untilCondition('raftsnapshot', name, complete, patienceMs);
      await onCluster(kubectl, name, (target) => writeData(target, 'later', 50));
      const target = { cluster: { name, safetyStoreName: 'backups' } };
      await of('RaftRestore', { source: { snapshotName: name }, target });
      await kubectl.untilCondition('raftrestore', name, complete, patienceMs);
      expect(condition(await kubectl.get('raftsnapshot', `${name}-before`), 'Complete')).toMatchObject(complete);
      expect(digest((await onCluster(kubectl, name, readAll)).items)).toBe(digest(undone.items));

      await ready(kubectl, name);
      const after = await cluster.get();
      expect(after.spec).toEqual(before.spec);
      expect(after.metadata.generation).toBe(before.metadata.generation);
      expect(after.status?.lineage).toBe(4);
      expect(await bulkNow()).toBe(bulk);

      const compare = recipe('compare-members')
        .replace('kubectl raftsman', `${process.execPath} ${mainFile}`)
        .replace('REVISION', `${(await onCluster(kubectl, name, readAll)).revision}`);
      const hashOf = async (at: number) =>
        /, (\d+)/.exec(
          await reader.type(compare.replace('demo --member demo-0', `${name} --member ${name}-${at}`)),
        )![1];
      expect(new Set(await Promise.all([0, 1, 2].map(hashOf))).size).toBe(1);

      const untilKept = (lineages: string) =>
        cluster.until(`to keep the lineages "${lineages}"`, patienceMs, ({ status }) => {
          const waiting = status?.keptAside?.filter((one) => Date.parse(one.until ?? '9999') > Date.now()) ?? [];
          return waiting.map(({ lineage }) => lineage).join() === lineages;
        });
      const [ofRestore, upToLineage] = recipe('give-up-data-kept-aside').split('\n');
      await untilKept('1,2,3');
      await reader.type(ofRestore!.replace('NAME', 'oops'));
      await untilKept('2,3');
      await reader.type(upToLineage!.replace('demo', name));
      await untilKept('');
    } finally {
      for (const one of writers) one.end();
      reader.leave();
      await cluster.close();
      await kubectl.run(['delete', 'raftcluster', name, '--wait=false']);
    }
  },
);

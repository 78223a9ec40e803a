/** A writer and a watcher that know only the Service's address, and connect again when their member goes. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from '@jest/globals';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { KeyValue } from '../../src/etcd/gen/kv.ts';
import { patientClient } from '../etcd/client.ts';
import { until } from '../setup/until.ts';
import { readData } from './data.ts';
import type { LiveCluster } from './live-cluster.ts';

const PAUSE_MS = 50;
/** A client with a longer deadline would measure that, if a packet goes to a pod that has ended. */
const ATTEMPT_MS = 500;

/**
 * Checks that they miss nothing during `work`, and that the cluster keeps its ID. Resolves to the longest write with
 * its retries, in milliseconds.
 */
export async function underClients(cluster: LiveCluster, work: () => Promise<unknown>): Promise<number> {
  const endpoints = cluster.endpoints(0);
  const ending = new AbortController();
  const [written, watched, clusterIds] = [new Map<number, string>(), new Map<number, string>(), new Set<string>()];
  let [isWriting, longestMs, startRevision, sentAt] = [true, 0, 1, Date.now()];
  const repeat = async (goesOn: () => boolean, use: (client: EtcdClient) => Promise<void>) => {
    while (goesOn()) {
      const client = patientClient({ endpoints, deadlineMs: ATTEMPT_MS, ...cluster.connection() });
      await use(client).catch(() => delay(PAUSE_MS));
      client.close();
    }
  };
  const write = async (client: EtcdClient) => {
    while (isWriting) {
      const key = Buffer.from(`by-service/${written.size}`);
      const { header } = await client.put({ key, value: key });
      if (written.size > 0) longestMs = Math.max(longestMs, Date.now() - sentAt);
      written.set(header!.revision, `${key}`);
      clusterIds.add(header!.clusterId);
      await delay(PAUSE_MS);
      sentAt = Date.now();
    }
  };
  const watch = async (client: EtcdClient) => {
    const range = { key: Buffer.from('by-service/'), rangeEnd: Buffer.from('by-service0') };
    const call = await client.watch({ ...range, startRevision }, { signal: ending.signal });
    for (;;)
      for (const { record } of (await call.next()).events) {
        const { key, modRevision } = KeyValue.decode(record);
        watched.set(modRevision, Buffer.from(key).toString());
        startRevision = modRevision + 1;
      }
  };
  const [writer, watcher] = [repeat(() => isWriting, write), repeat(() => !ending.signal.aborted, watch)];
  const untilNextWrite = (count = written.size) => until('a write through the Service', () => written.size > count);
  try {
    await untilNextWrite();
    await work();
    await untilNextWrite();
    isWriting = false;
    await writer;
    await until('the last event', () => startRevision > [...written.keys()].at(-1)!);
  } finally {
    isWriting = false;
    ending.abort();
    await Promise.all([writer, watcher]);
  }
  expect(clusterIds.size).toBe(1);
  expect([...written].filter(([revision, key]) => watched.get(revision) !== key)).toEqual([]);
  for (const url of await cluster.urls()) {
    const { items } = await until('all keys', () => readData({ url, ...cluster.connection() }));
    const held = new Map(items.map(({ key, value }) => [key, Buffer.from(value, 'hex').toString()]));
    expect([...written.values()].filter((key) => held.get(key) !== key)).toEqual([]);
  }
  return longestMs;
}

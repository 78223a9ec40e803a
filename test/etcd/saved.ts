/**
 * Calls `Maintenance.Snapshot` like another program, and writes the answer to a file as `etcdctl snapshot save` does.
 */
import { open } from 'node:fs/promises';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import type { SnapshotResponse } from '../../src/etcd/gen/rpc.ts';
import { askForOwnForm, metadataKey } from '../../src/etcd/maintenance-stream.ts';
import { methods } from '../../src/etcd/methods.ts';

export interface SavedSnapshot {
  readonly responses: readonly Omit<SnapshotResponse, 'blob'>[];
  /** Only a snapshot in a member's own format has it. */
  readonly described: string | undefined;
}

/**
 * `earlier` writes the engine's own format, which members of Raftsman 0.1.0 and 0.2.0 gave to `etcdctl snapshot save`.
 */
export async function saveAs(who: 'etcdctl' | 'node' | 'earlier', url: string, path: string): Promise<SavedSnapshot> {
  const options = who === 'etcdctl' ? { 'grpc.primary_user_agent': 'grpc-go/1.80.0' } : {};
  const client = new Client(url.replace('http://', ''), credentials.createInsecure(), options);
  const file = await open(path, 'w');
  try {
    const { path: method, requestSerialize, responseDeserialize } = methods.snapshot;
    const asked = who === 'earlier' ? askForOwnForm(new Metadata()) : new Metadata();
    const call = client.makeServerStreamRequest(method, requestSerialize, responseDeserialize, {}, asked);
    let head: Metadata | undefined;
    call.on('metadata', (metadata: Metadata) => {
      head = metadata;
    });
    const responses: Omit<SnapshotResponse, 'blob'>[] = [];
    for await (const { blob, ...response } of call as AsyncIterable<SnapshotResponse>) {
      responses.push(response);
      await file.write(blob);
    }
    return { responses, described: head?.get(metadataKey)[0]?.toString() };
  } finally {
    await file.close();
    client.close();
  }
}

import { open, rm } from 'node:fs/promises';
import { EtcdFile } from '../../../../src/archives/state/embedded/etcd-file.ts';
import { trailerBytes, trailerMarker, writeRecordHead } from '../../../../src/member/mvcc/encoding.ts';
import type { Change } from '../../../../src/member/mvcc/history.ts';
import { preambleBytes } from '../../../../src/member/mvcc/snapshot.ts';
import { memoryInUse } from '../../format/memory.ts';
import { sampleMeta } from '../../format/samples.ts';

/**
 * Run as a process of its own, with --expose-gc. It makes etcd's file from a state with this many changes, and prints
 * the size of the file and the memory in use, at the start and at most.
 */
const [path = '', count = '0'] = process.argv.slice(2);
const valueBytes = 400;

function* state(): Generator<Uint8Array> {
  const revision = Number(count) + 1;
  const header = Buffer.from(JSON.stringify({ index: 7, term: 2, revision, compactRevision: -1 }));
  const preamble = Buffer.alloc(preambleBytes);
  preamble.write('RAFTSMAN\x01');
  preamble.writeUInt32LE(header.length, 17);
  yield Buffer.concat([preamble, header]);
  let [slice, used] = [Buffer.alloc(64 * 1024, 'value'), 0];
  for (let modRevision = 2; modRevision <= revision; modRevision++) {
    if (used + valueBytes + 200 > slice.length) {
      yield slice.subarray(0, used);
      [slice, used] = [Buffer.alloc(64 * 1024, 'value'), 0];
    }
    const key = `/registry/pods/${modRevision}`;
    const change = { key, modRevision, sub: 0, createRevision: modRevision, version: 1, lease: '0', size: valueBytes };
    used = writeRecordHead(slice, used, change as Change) + valueBytes;
  }
  yield slice.subarray(0, used);
  yield Buffer.alloc(trailerBytes, trailerMarker);
}

let size = 0;
const memory = await memoryInUse(async () => {
  const file = await open(path, 'wx+');
  const made = new EtcdFile(sampleMeta(0), file);
  for (const slice of state()) await made.write(slice);
  size = await made.end();
  await file.close();
});
await rm(path);
console.log(JSON.stringify({ size, ...memory }));

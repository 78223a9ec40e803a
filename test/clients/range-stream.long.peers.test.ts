/**
 * Tests ranges that are sent in pieces, as etcd's client requests them since 3.7. A real etcd 3.7 and Raftsman must
 * give the same answers.
 */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { etcdTools } from '../../hack/kubernetes/go-build.ts';
import { buildProgram, perform } from '../compat/go-program.ts';
import { type RealEtcd, startEtcd } from '../compat/real-etcd.ts';
import { type Single, startSingle } from '../etcd/single.ts';

let program: string;
let real: RealEtcd;
let ours: Single;
beforeAll(async () => {
  program = await buildProgram(join(import.meta.dirname, 'range-stream'));
  const { etcd } = await etcdTools('3.7.5');
  [real, ours] = await Promise.all([startEtcd({}, etcd), startSingle()]);
}, 600_000);
afterAll(() => Promise.all([real?.stop(), ours?.close()]));

test('GetStream of the client of 3.7: pieces, limits, revisions and refusals are those of etcd', async () => {
  const [theirs, said] = await Promise.all([real.url, ours.url].map((url) => perform(program, url)));
  expect(theirs).toMatch(/^all: 400 keys in pieces, .* count 400, more false, revision \+0$/m);
  expect(theirs).toMatch(/^deleted meanwhile: 400 keys in pieces, /m);
  expect(said).toBe(theirs);
}, 60_000);

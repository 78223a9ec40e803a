import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { profileOf } from '../../src/engines/register.ts';
import { runNode } from '../../src/member/start/process.ts';
import { runPrepare } from '../../src/tools/jobs/prepare/prepare-command.ts';
import { newFolder } from '../setup/folder.ts';
import { Chance } from '../stress/soak/random.ts';
import { kept } from './kept.ts';

/** A member that is lost, corrupt or removed gets a new disk. No value in a spec may make the operator believe that. */
const dangerous = [
  'NODE_DATA_LOST',
  'raftsman node: NODE_DATA_LOST: gone',
  'raftsman node: NODE_REMOVED: gone',
  'WAL_CORRUPT: bad',
  'ETCD_DATA_LOST: the disk of e-0 holds no data',
  'the member has been permanently removed from the cluster',
  'data-dir used by this member must be removed',
  'member a437554da4f2a14c has already been bootstrapped',
  'wal: crc mismatch',
  'panic: invalid database',
  '{"level":"fatal","msg":"wal: crc mismatch"}',
];
const glue = ['', ' ', '\n', '\r\n', '"', '\\', ': ', ' | ', "'", '%', '=', '\t', '\u2028'];

function textOf(chance: Chance): string {
  const parts = Array.from({ length: 1 + chance.below(4) }, () => chance.pick(glue) + chance.pick(dangerous));
  return `${'x'.repeat(chance.below(3) * 700)}${parts.join('')}${chance.pick(glue)}`;
}

const folder = newFolder();

async function saidByNode(argv: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<string> {
  let said = '';
  const say = (text: string) => {
    said += text;
  };
  const status = await runNode(argv, { environment, stdout: say, stderr: say, stopAsked: Promise.resolve('SIGTERM') });
  expect([status, said]).toEqual([expect.any(Number), expect.stringMatching(/\n$/)]);
  return said;
}

describe('whatever text a spec makes members print', () => {
  const embedded = profileOf('Embedded');
  const etcd = profileOf('Etcd');
  // The port is taken, so etcd always ends.
  const server = createServer();
  let etcdPath = '';
  beforeAll(async () => {
    etcdPath = await tool('etcd');
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  afterAll(() => void server.close());

  test('members of type Embedded are not taken for lost', async () => {
    const chance = new Chance(1);
    for (let run = 0; run < 300; run++) {
      const text = textOf(chance);
      const flag = chance.pick([
        'log-level',
        'log-format',
        'lease-reads',
        'name',
        'data-dir',
        'listen-peer-urls',
        text,
      ]);
      const said = await saidByNode([`--${flag}=${text}`, `--data-dir=${join(folder, 'none')}`, `--cert-file=${text}`]);
      expect([said, embedded.crash(kept(said)).verdict]).toEqual([said, undefined]);
    }
  });

  test('not even if the kubelet has cut off the text before it', async () => {
    const unit = 'raftsman node: NODE_DATA_LOST: ';
    for (let pad = 0; pad < unit.length; pad++) {
      const said = await saidByNode([`--log-level=${'x'.repeat(pad)}${unit.repeat(100)}`]);
      expect(embedded.crash(kept(said)).verdict).toBeUndefined();
    }
  });

  test('members of etcd are not taken for lost either', async () => {
    const chance = new Chance(2);
    const taken = `--listen-peer-urls=http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const flags = ['log-level', 'max-request-bytes', 'cipher-suites', 'auto-compaction-retention', 'tls-min-version'];
    const more = ['auth-token', 'feature-gates', 'auto-compaction-mode', 'client-crl-file', 'cors', 'no-such-flag'];
    for (let run = 0; run < 60; run++) {
      const text = textOf(chance);
      const flag = chance.pick([...flags, ...more]);
      const value = flag === 'auth-token' ? `jwt,pub-key=/${text},priv-key=/${text},sign-method=RS256` : text;
      const argv = [`--${flag}=${value}`, `--data-dir=${join(folder, `e${run}`)}`, taken];
      const ended = await promisify(execFile)(etcdPath, argv, { timeout: 20_000 }).catch((error: unknown) => error);
      const { stdout, stderr } = ended as { stdout: string; stderr: string };
      expect(stderr).not.toBe('');
      expect([argv, etcd.crash(kept(stdout + stderr)).verdict]).toEqual([argv, undefined]);
    }
  });

  test('nor are they because of the container that prepares their disk', async () => {
    const chance = new Chance(3);
    for (let run = 0; run < 100; run++) {
      let said = '';
      const say = (text: string) => {
        said += text;
      };
      const text = textOf(chance);
      const argv = chance.pick([[`--${text}`], [`--data-dir=${folder}/\0${text}`], [text]]);
      expect(await runPrepare(argv, { POD_NAME: text }, { stdout: say, stderr: say })).not.toBe(0);
      expect([argv, etcd.crash(kept(said)).verdict]).toEqual([argv, undefined]);
    }
  });

  test('while their own messages count', async () => {
    let said = '';
    const say = (text: string) => {
      said += text;
    };
    const env = { POD_NAME: 'e-0', RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing' };
    expect(await runPrepare([`--data-dir=${join(folder, 'empty')}`], env, { stdout: say, stderr: say })).toBe(1);
    expect(etcd.crash(kept(said)).verdict).toBe('lost');
    for (const [code, verdict] of [
      ['NODE_DATA_LOST', 'lost'],
      ['NODE_REMOVED', 'removed'],
      ['NODE_DATA_UNUSABLE', 'corrupt'],
      ['WAL_CORRUPT', 'corrupt'],
      ['WAL_MISSING', 'corrupt'],
      ['NODE_NO_ANSWER', 'empty'],
      ['NODE_FLAG_INVALID', undefined],
    ])
      expect(embedded.crash(`{"level":"info"}\nraftsman node: ${code}: why\n`).verdict).toBe(verdict);
  });
});

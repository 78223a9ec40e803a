/** Compares members that begin with an archive with those that etcd's own tool makes. */

import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, etcdVersions } from '../../../../hack/kubernetes/parts.ts';
import type { JobRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../../src/archives/contract/job-result.ts';
import { Bolt } from '../../../../src/archives/format/etcd/bolt.ts';
import { readAt } from '../../../../src/archives/format/file.ts';
import { etcdProfile } from '../../../../src/engines/etcd/etcd-profile.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { makeMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { sampleState } from '../../../archives/format/samples.ts';
import { Pods, volumeStore } from '../../../engines/etcd/pods.ts';
import { patientClient } from '../../../etcd/client.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { atRevision, parseOutcome, toArguments } from '../job-arguments.ts';

const [six, , five, seven] = etcdVersions;
const folder = newFolder();
const store = join(folder, 'store');
const { env, list } = volumeStore(store);
/** The variables of a container whose store encrypts its archives. */
const keyed = [
  {
    name: 'RAFTSMAN_STORE',
    value: JSON.stringify({ volume: { claimName: 'claim' }, encryption: { secretName: 'k' } }),
  },
  { name: 'RAFTSMAN_STORE_MOUNT', value: store },
  { name: 'RAFTSMAN_STORE_KEYS', value: join(folder, 'keys') },
];
let saved: ArchiveResult;
let encrypted: ArchiveResult;
/** What Jobs find in the archives of `c`, of one revision of the past. */
let past: ArchiveResult;

async function job(
  variables: Readonly<Record<string, string>>,
  request: JobRequest<'save' | 'moment'> | JobRequest<'fetch'>,
): Promise<ArchiveResult> {
  const log = join(folder, 'termination.json');
  const own = { ...variables, RAFTSMAN_TERMINATION_LOG: log, RAFTSMAN_PROGRESS_PORT: '0' };
  let said = '';
  const say = (text: string) => {
    said = text;
  };
  const status = await runJob(toArguments({ ...request, engine: 'Etcd' }), own, { stdout: say, stderr: say });
  if (status !== 0) throw new Error(said);
  return parseOutcome(request.verb, readFileSync(log, 'utf8')) as ArchiveResult;
}

beforeAll(async () => {
  for (const name of ['keys', 'store']) mkdirSync(join(folder, name));
  writeFileSync(join(folder, 'keys', 'first'), Buffer.from(sampleState(32)).toString('base64'));
  const source = await Pods.of({ version: five });
  try {
    await source.form(1);
    const { url } = source.endpoint('e-0');
    const client = patientClient({ endpoints: [url] });
    for (let at = 0; at < 400; at++)
      await client.put({ key: Buffer.from(`k${at % 300}`), value: Buffer.from(sampleState(at * 10, at)) });
    client.close();
    saved = await job(env, { verb: 'save', endpoints: [url], key: 'a.snap' });
    await job(env, { verb: 'save', endpoints: [url], key: 'ns/c/a-0badcafe.snap' });
    past = await job(env, { verb: 'moment', prefix: 'ns/c/', moment: atRevision(250) });
    const variables = Object.fromEntries(keyed.map(({ name, value }) => [name, value]));
    encrypted = await job(variables, { verb: 'save', endpoints: [url], key: 'e.snap' });
    await job(env, { verb: 'fetch', key: 'a.snap', extract: true, output: join(folder, 'state.db') });
  } finally {
    await source.close();
  }
});

/** The content of all buckets of a database. */
async function contentOf(path: string): Promise<Record<string, string[]>> {
  const file = await open(path);
  const content: Record<string, string[]> = {};
  try {
    const bolt = await Bolt.open((position, length) => readAt(file, position, length));
    for await (const { key } of bolt.buckets()) {
      const name = Buffer.from(key).toString();
      content[name] = [];
      for await (const entry of (await bolt.bucket(name))!.entries())
        content[name].push(entry.map((bytes) => Buffer.from(bytes).toString('latin1')).join(': '));
    }
  } finally {
    await file.close();
  }
  return content;
}

test.each([five, six, seven])('the data folder of a member equals the one that etcdutl %s makes', async (version) => {
  const { etcdutl } = await etcdTools(version);
  const cluster = 'e-0=http://e-0.example:2380,e-1=http://e-1.example:2380,e-2=http://e-2.example:2380';
  const [ours, theirs] = [join(folder, `ours-${version}`), join(folder, `theirs-${version}`)];
  const state = join(folder, 'state.db');
  const flags = ['--name=e-1', `--initial-cluster=${cluster}`, '--initial-cluster-token=t', `--data-dir=${theirs}`];
  const self = '--initial-advertise-peer-urls=http://e-1.example:2380';
  const bump = ['--bump-revision=1000000000', '--mark-compacted'];
  execFileSync(etcdutl, ['snapshot', 'restore', state, ...flags, self, ...bump], { stdio: 'ignore' });
  await makeMember(ours, { name: 'e-1', initialCluster: cluster, token: 't' }, async () => {
    copyFileSync(state, join(ours, 'member/snap/db'));
  });
  const inBoth = (path: string) => [ours, theirs].map((place) => join(place, 'member', path)) as [string, string];
  const [database, other] = inBoth('snap/db');
  expect(await contentOf(database)).toEqual(await contentOf(other));
  for (const path of ['snap', 'wal']) {
    const [mine, his] = inBoth(path).map((place) => readdirSync(place));
    expect(mine).toEqual(his);
  }
  // Since 3.7, etcdutl leaves out fields that are zero, so the files differ.
  const [log, otherLog] = inBoth('wal/0000000000000000-0000000000000000.wal').map((path) => readFileSync(path));
  if (version !== seven) expect(log!.equals(otherLog!)).toBe(true);
  // etcdutl checks that each page is in use or free.
  const status = (path: string) => execFileSync(etcdutl, ['snapshot', 'status', path], { encoding: 'utf8' });
  expect(status(database).split(',')[0]).toBe(status(other).split(',')[0]);
});

describe('a cluster that starts from an archive', () => {
  async function withTarget(
    archive: { readonly key: string; readonly checksum?: string; readonly until?: number; readonly env?: typeof keyed },
    look: (target: Pods) => Promise<void>,
    version: EtcdVersion = six,
  ): Promise<void> {
    const target = await Pods.of({ version, archive: { env: list, volumeMounts: [], volumes: [], ...archive } });
    target.config['initial-cluster'] = `e-0=${target.peerUrl('e-0')}`;
    try {
      await look(target);
    } finally {
      await target.close();
    }
  }

  async function expectData(target: Pods, name: string): Promise<void> {
    const { keys, hash } = await target.engine.fingerprint(
      target.endpoint(name),
      etcdProfile.restoredRevision(saved.revision!),
    );
    expect({ keys, hash }).toEqual({ keys: saved.keys, hash: saved.hash });
  }

  test.each([five, six, seven])('of etcd %s gives its data to a member that joins later', async (version) => {
    const look = async (target: Pods) => {
      await target.form(1);
      target.config['initial-cluster-state'] = 'existing';
      const peerUrls = [target.peerUrl('e-1')];
      const added = await target.engine.addMember([target.endpoint('e-0')], { peerUrls, learner: true });
      target.config['initial-cluster'] += `,e-1=${peerUrls[0]}`;
      target.config['joining'] = 'e-1';
      await target.start('e-1');
      const patience = { timeoutMs: 30_000, everyMs: 100 };
      const succeeds = (call: Promise<unknown>) =>
        call.then(
          () => true,
          () => false,
        );
      await until('it serves', () => succeeds(target.engine.status(target.endpoint('e-1'))), patience);
      const promote = () => target.engine.promoteMember([target.endpoint('e-0')], added.id);
      await until('it has caught up', () => succeeds(promote()), patience);
      await target.ready('e-1');
      for (const name of ['e-0', 'e-1']) await expectData(target, name);
    };
    await withTarget({ key: 'a.snap', checksum: saved.checksum }, look, version);
  });

  test.each([five, six, seven])('of etcd %s begins with the revision that was asked for', async (version) => {
    const { key, checksum, revision, keys, hash, recordsHash } = past;
    expect([revision, keys === saved.keys]).toEqual([250, false]);
    const look = async (target: Pods) => {
      await target.form(1);
      const raised = etcdProfile.restoredRevision(250);
      const endpoint = target.endpoint('e-0');
      expect(await target.engine.fingerprint(endpoint, raised)).toEqual({ revision: raised, keys, hash });
      const records = etcdProfile.raisedHash(recordsHash!, raised);
      expect(await target.engine.recordsHash(endpoint, raised)).toEqual({ hash: records, compactRevision: raised });
    };
    await withTarget({ key, checksum, until: 250 }, look, version);
  });

  test('that is encrypted has its data', async () => {
    await withTarget({ key: 'e.snap', checksum: encrypted.checksum, env: keyed }, async (target) => {
      await target.form(1);
      await expectData(target, 'e-0');
    });
  });

  test('refuses a damaged archive, and one that differs from the verified one, and leaves nothing of either', async () => {
    const good = readFileSync(join(store, 'a.snap'));
    const bad = Buffer.from(good);
    bad[bad.length >> 1]! ^= 1;
    const refused: (readonly [Buffer, string | undefined, RegExp])[] = [
      [bad, undefined, /^ARCHIVE_(ZSTD_CORRUPT|HASH_MISMATCH): /],
      [bad, saved.checksum, /^ARCHIVE_(ZSTD_CORRUPT|CHANGED): /],
      [good, encrypted.checksum, /^ARCHIVE_CHANGED: /],
      [good.subarray(0, -100), saved.checksum, /^ARCHIVE_TRUNCATED: /],
    ];
    for (const [bytes, checksum, why] of refused) {
      writeFileSync(join(store, 'b.snap'), bytes);
      await withTarget({ key: 'b.snap', ...(checksum === undefined ? {} : { checksum }) }, async (target) => {
        const { status, output } = await target.prepare('e-0');
        expect(status).toBe(1);
        expect(output.trimEnd().split('\n').at(-1)).toMatch(why);
        expect(etcdProfile.crash(output)).toMatchObject({ text: expect.stringMatching(why), verdict: undefined });
        expect(readdirSync(target.disk('e-0'))).not.toContain('etcd');
        // An older operator ran etcdutl. If that was interrupted, it left this file, which has to be removed too.
        writeFileSync(join(target.disk('e-0'), 'restore.db.0123.partial'), 'half');
        writeFileSync(join(store, 'b.snap'), good);
        if (checksum === encrypted.checksum) return;
        await target.form(1);
        expect(readdirSync(target.disk('e-0'))).toEqual(['etcd']);
        await expectData(target, 'e-0');
      });
    }
  });
});

/** What holds for members of every engine when keys are put back. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { EngineType } from '../../../src/api/engine.ts';
import type { JobRequest, RequestOf } from '../../../src/archives/contract/job-requests.ts';
import type { JobFailure, PutBackResult } from '../../../src/archives/contract/job-result.ts';
import type { LiveKeys } from '../../../src/engines/live-keys.ts';
import { openMemberState } from '../../../src/engines/member-state.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { KeysWay } from '../../../src/tools/put-back/keys/keys-way.ts';
import { parseLoggedNames } from '../../../src/tools/put-back/name-list.ts';
import { planPutBack, writePutBack } from '../../../src/tools/put-back/put-back.ts';
import type { Members } from '../../engines/lineages.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { atRevision, beforeDeletion, parseOutcome, toArguments } from '../jobs/job-arguments.ts';

const { signal } = new AbortController();
const safety = 'ns/c/20260101T000000Z-safety-0123abcd.snap';

async function withCluster(members: Members, story: (cluster: ReturnType<typeof connect>) => Promise<void>) {
  const cluster = connect(members);
  await story(cluster).finally(() => cluster.client.close());
}

type More = Partial<RequestOf<'put-back'>>;

function connect(members: Members) {
  const { engine, names } = members;
  const endpoints = names.map((name) => members.endpoint(name));
  const urls = endpoints.map(({ url }) => url);
  const client = patientClient({ endpoints: urls });
  const live = engine.keys(endpoints);
  const folder = newFolder();
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'archives' } }),
    RAFTSMAN_STORE_MOUNT: newFolder(),
    RAFTSMAN_TERMINATION_LOG: join(folder, 'termination.json'),
    RAFTSMAN_PROGRESS_PORT: '0',
    RAFTSMAN_CHECK_AFTER_MS: '0',
  };
  const job = async (request: Omit<JobRequest<'put-back'>, 'endpoints'> | Omit<JobRequest<'save'>, 'endpoints'>) => {
    const lines: string[] = [];
    const output = { stdout: () => {}, stderr: (line: string) => lines.push(line) };
    await runJob(toArguments({ ...request, endpoints: urls, engine: engine.type as EngineType }), env, output);
    const message = await readFile(env.RAFTSMAN_TERMINATION_LOG, 'utf8');
    expect([message, ...lines].join()).not.toContain('secret');
    return { ...(parseOutcome(request.verb, message) as PutBackResult & JobFailure), names: parseLoggedNames(lines) };
  };
  const plan = (keys: object, more: More) => job({ verb: 'put-back', selection: { keys }, ...more });
  return {
    endpoints,
    client,
    live,
    job,
    plan,
    /** Plans, and returns the Job that writes that plan. */
    async acknowledge(keys: object, more: More) {
      const { putBack, error } = await plan(keys, more);
      expect(error).toBeUndefined();
      return () => plan(keys, { ...more, acknowledge: { plan: putBack.acknowledge, base: putBack.base } });
    },
    put: async (key: string, value: string, lease?: string) =>
      (await client.put({ key: Buffer.from(key), value: Buffer.from(value), lease })).header!.revision,
    remove: (key: string) => client.deleteRange({ key: Buffer.from(key) }),
    async read(prefix: string) {
      const found: Record<string, string> = {};
      for await (const { key, value } of live.read({ prefix })) found[key] = value.toString();
      return found;
    },
  };
}

export const putBackWithJobs = (members: Members) =>
  withCluster(members, async ({ endpoints, client, live, job, plan, acknowledge, put, remove, read }) => {
    const { ID: lease } = await client.call(methods.leaseGrant, { ID: '0', TTL: 3600 });
    for (const name of ['same', 'gone', 'raced', 'changed']) await put(`/a/${name}`, `secret ${name}`);
    const at = { moment: atRevision(await put('/a/leased', 'secret', lease)) };
    for (const name of ['gone', 'raced', 'leased']) await remove(`/a/${name}`);
    for (const name of ['changed', 'new']) await put(`/a/${name}`, 'secret, but wrong');
    const wrong = await read('/a/');
    await job({ verb: 'save', key: safety });

    const missing = await plan({ prefix: '/a/' }, at);
    expect(missing.putBack).toMatchObject({ isAtomic: true, comesBack: [{ kind: 'Created', count: 2 }] });
    expect(missing.names['left out']).toEqual([
      { kind: 'Key', name: '/a/changed', reason: 'OtherValue' },
      { kind: 'Key', name: '/a/leased', reason: 'Leased' },
    ]);
    const overwrite = await plan({ prefix: '/a/', mode: 'Overwrite' }, at);
    expect(overwrite.putBack.comesBack.map(({ kind }) => kind)).toEqual(['Created', 'Overwritten']);
    for (const source of [{ archive: { key: safety } }, { prefix: 'ns/c/' }])
      expect(await plan({ names: ['/a/gone'] }, { ...source, moment: beforeDeletion('/a/gone') })).toMatchObject({
        key: safety,
        checksum: expect.stringMatching(/^[0-9a-f]{64}$/),
        putBack: { comesBack: [{ count: 1 }] },
      });
    const refusal = (code: string) => ({ error: { code, permanent: true } });
    expect(await plan({ prefix: '/b/', mode: 'Exact' }, at)).toMatchObject(refusal('PUT_BACK_NOTHING_SELECTED'));
    expect(await plan({}, at)).toMatchObject(refusal('PUT_BACK_SELECTION_INVALID'));
    for (const keys of [{ prefix: '' }, { prefix: '/a/', mode: 'exact' }])
      expect(await plan(keys, at)).toMatchObject(refusal('JOB_USAGE'));
    const unasked = await plan(
      { prefix: '/a/' },
      { ...at, acknowledge: { plan: 'other', base: missing.putBack.base } },
    );
    expect(unasked.putBack).toEqual({ ...missing.putBack, reachedAt: expect.any(String) });
    expect(await read('/a/')).toEqual(wrong);

    const exact = { prefix: '/a/', mode: 'Exact' };
    const write = await acknowledge(exact, at);
    await put('/a/raced', 'of a client');
    await members.engine.shut(endpoints);
    expect(await write()).toMatchObject(refusal('PUT_BACK_NOT_WRITABLE'));
    await members.engine.open(endpoints);
    const { putBack, names } = await write();
    expect(putBack.written).toMatchObject({ count: 3, keptNewer: 1, goneAgain: 0, changedByOthers: 0 });
    expect(names.kept).toEqual([{ kind: 'Created', name: '/a/raced' }]);
    expect((await write()).putBack.written).toMatchObject({ count: 0, alreadyThere: 3, keptNewer: 1 });
    const raced = { '/a/raced': 'of a client' };
    const old = { '/a/same': 'secret same', '/a/gone': 'secret gone', '/a/changed': 'secret changed' };
    expect(await read('/a/')).toEqual({ ...old, ...raced });

    await client.compact(await put('other', ''), true);
    expect(await write()).toMatchObject(refusal('ARCHIVE_MOMENT_MISSING'));
    const undo = { base: putBack.base };
    expect(await plan(exact, { ...at, undo, archive: { key: safety } })).toMatchObject(
      refusal('PUT_BACK_UNDO_COMPACTED'),
    );
    const writeUndo = await acknowledge(exact, { ...at, undo: { ...undo, safetyKey: safety } });
    await client.compact(await put('other', ''), true);
    const base = await live.revision();
    expect((await writeUndo()).putBack).toMatchObject({ base, written: { count: 3 } });
    expect(await read('/a/')).toEqual({ ...wrong, ...raced });

    await put('/k/namespaces/kube-system', '');
    await put('/k/masterleases/10.0.0.1', '', lease);
    const ofKubernetes = { moment: atRevision(await put('/k/configmaps/shop/app', '')) };
    await remove('/k/configmaps/shop/app');
    for (const prefix of ['/k/configmaps/', '/k'])
      expect(await plan({ prefix }, ofKubernetes)).toMatchObject(refusal('PUT_BACK_KUBERNETES_RUNS'));
    await client.call(methods.leaseRevoke, { ID: lease });
    expect((await plan({ prefix: '/k/' }, ofKubernetes)).putBack.comesBack).toEqual([{ kind: 'Created', count: 1 }]);

    // Fits into a put, and not into a transaction that has the key three times.
    const long = `/large/${'k'.repeat(2_000)}`;
    await put(long, 'x'.repeat(1.5 * 2 ** 20 - 3_000));
    const ofLarge = { moment: atRevision(await put('/large/small', 'secret')) };
    for (const key of [long, '/large/small']) await remove(key);
    expect(await (await acknowledge({ prefix: '/large/' }, ofLarge))()).toMatchObject(
      refusal('PUT_BACK_VALUE_TOO_LARGE'),
    );
    expect(await read('/large/')).toEqual({ '/large/small': 'secret' });
  });

/**
 * Each attempt dies after its first transaction that writes, without its answer. A client writes meanwhile. Two undo at
 * once, and the last time the leader is killed.
 */
export const putBackRandomHistories = (members: Members, seeds: readonly number[]) =>
  withCluster(members, async ({ endpoints, live, put, remove, read }) => {
    const { engine } = members;
    for (const seed of seeds) {
      let state = seed;
      const random = (below: number) => {
        state = (state * 48_271) % 2_147_483_647;
        return state % below;
      };
      const prefix = `/random/${seed}/`;
      const mode = (['Missing', 'Overwrite', 'Exact'] as const)[seed % 3]!;
      const keys = Array.from({ length: 900 }, (_, at) => `${prefix}${at}`);
      const shuffle = (percentDeleted: number) =>
        Promise.all(keys.map((key) => (random(100) < percentDeleted ? remove(key) : put(key, `${random(3)}`))));
      await shuffle(20);
      const [old, revision] = [await read(prefix), await live.revision()];
      await shuffle(60);
      const wrong = await read(prefix);
      const { history, close } = await openMemberState(engine, endpoints, { signal });
      try {
        const past = { history, revision, times: [] };
        const way = new KeysWay({ prefix, mode }, signal);
        const { base, hash } = await planPutBack(way, past, live);
        const ofClient: Record<string, string> = {};
        const writeAsClient = async () => {
          const key = keys[random(keys.length)]!;
          const value = `client ${random(1e9)}`;
          ofClient[key] = value;
          await put(key, value);
        };
        const attempt = async (through: LiveKeys) => {
          const planned = await planPutBack(way, past, live, base);
          expect(planned.hash).toBe(hash);
          return writePutBack(way, planned, through, { signal, checkAfterMs: 0 });
        };
        let deaths = 0;
        for (let isDone = false; !isDone;) {
          let isDead = false;
          let before: Promise<unknown> = Promise.resolve();
          const death = new Error('killed');
          const dying: LiveKeys = {
            revision: () => live.revision(),
            readQuotaUsage: () => live.readQuotaUsage(),
            read: live.read.bind(live),
            change(changes) {
              const answer = before.then(async () => {
                const [changed] = await Promise.all([live.change(changes), writeAsClient()]);
                isDead = changed.found.some(({ isWritten }) => isWritten);
                if (isDead) throw death;
                return changed;
              });
              before = answer;
              return answer;
            },
          };
          await attempt(dying).catch((error: unknown) => expect(error).toBe(death));
          isDone = !isDead;
          if (isDead) deaths++;
        }
        expect(deaths).toBeGreaterThan(3);
        const wanted = { Missing: { ...old, ...wrong }, Overwrite: { ...wrong, ...old }, Exact: old }[mode];
        expect(await read(prefix)).toEqual({ ...wanted, ...ofClient });

        const undo = new KeysWay({ prefix, mode }, signal, { base });
        const planned = await planPutBack(undo, past, live);
        const statuses = await Promise.all(endpoints.map((one) => engine.status(one)));
        const leader = statuses.find(({ memberId, leaderId }) => memberId === leaderId)!.name;
        let killed: Promise<void> | undefined;
        const onProgress = () => {
          if (seed === seeds.at(-1)) killed ??= members.kill(leader);
        };
        await Promise.all([1, 2].map(() => writePutBack(undo, planned, live, { signal, checkAfterMs: 0, onProgress })));
        await killed;
        expect(await read(prefix)).toEqual({ ...wrong, ...ofClient });
      } finally {
        await close();
      }
    }
  });

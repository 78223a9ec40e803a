/** Tests etcdctl's commands for members and maintenance, mirrors, and its own checks. */
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect } from '@jest/globals';
import { until } from '../setup/until.ts';
import { sideBySide } from './etcdctl/side-by-side.ts';

const alike = sideBySide({ realMembers: 3 });
const everywhere = { everywhere: true };

describe('etcdctl', () => {
  alike('version, endpoint health, status and hashkv, alarm, defrag', async (t) => {
    await t.run('version');
    for (const format of ['simple', 'json', 'fields']) await t.run(`endpoint health -w ${format}`);
    expect((await t.run('endpoint health', { ...everywhere, aside: true })).match(/is healthy/g)).toHaveLength(3);
    await t.run('endpoint health --cluster -w json', { aside: true });
    const status = await t.run('endpoint status -w json', { ...everywhere, aside: true });
    const fields = (JSON.parse(status) as { Status: object }[]).map(({ Status }) => Object.keys(Status).sort());
    expect(fields).toHaveLength(3);
    expect(new Set(fields.map((names) => names.join())).size).toBe(1);
    await t.run('endpoint hashkv', everywhere);
    await t.run('endpoint hashkv --rev=1');
    await t.run('endpoint hashkv --rev=100000');
    await t.run('alarm list');
    await t.run('alarm disarm');
    await t.run('defrag', { aside: true });
    expect(await t.run('defrag --cluster', { aside: true })).toContain('Finished defragmenting');
  });

  alike('member list, add, update and remove, and what is refused', async (t) => {
    await t.run('member list --consistency=s', { aside: true });
    // These two members are never started.
    const [joining, other] = [await t.cluster.newMember('new'), await t.cluster.newMember('other')];
    const add = `member add new --learner --peer-urls=${joining.peerUrl}`;
    // Refused until the members have been connected for five seconds.
    const id = await until('added', async () => {
      return /Member +([0-9a-f]+) added as learner/.exec(await t.run(add, { aside: true }))?.[1];
    });
    await t.run(`member add again --learner --peer-urls=${t.cluster.members[0]!.peerUrl}`);
    await t.run(`member promote ${id}`);
    await t.run(`member update ${id} --peer-urls=${other.peerUrl}`);
    await t.run(`member update ${id} --peer-urls=${t.cluster.members[0]!.peerUrl}`);
    await t.run(`member remove ${id}`);
    await t.run(`member remove ${id}`);
    await t.run('member remove 1234');
    await t.run('member promote 1234');
    await t.run('member add');
    await t.run('member add x');
    await t.run('member add x --peer-urls=nothing');
  });

  alike('move-leader', async (t) => {
    const leader = await t.cluster.leader();
    const [follower] = await t.cluster.followers();
    const ids = new Map(
      [...(await t.run('member list', { aside: true })).matchAll(/^([0-9a-f]+), started, (m\d)/gm)].map(
        ([, id, name]) => [name!, id!],
      ),
    );
    expect(await t.run(`move-leader ${ids.get(follower!.name)}`, { ...everywhere, aside: true })).toBe(
      `Leadership transferred from ${ids.get(leader.name)} to ${ids.get(follower!.name)}\n`,
    );
    await until('another leads', async () => (await t.cluster.leader()) === follower);
    await t.run('move-leader 1234', everywhere);
    await t.run('move-leader');
  });

  alike('snapshot save gives a database with its own hash', async (t) => {
    const file = join(t.cluster.folder, 'saved.db');
    await t.run(`put saved ${'v'.repeat(10_000)}`);
    expect(await t.run(`snapshot save ${file}`, { aside: true })).toContain(`Snapshot saved at ${file}`);
    expect((await stat(file)).size % 512).toBe(32);
    expect((await readFile(file)).includes('saved')).toBe(true);
  });

  alike('make-mirror copies the existing keys and follows new writes', async (t) => {
    const from = await t.revision();
    for (const at of [1, 2, 3]) await t.run(`put source/${at} ${at}`);
    // The mirror is in the same cluster, with another prefix.
    const mirror = t.start(`make-mirror --prefix=source/ --dest-prefix=mirror/ ${t.cluster.members[1]!.clientUrl}`, {
      aside: true,
    });
    const has = (expected: string) =>
      until(`the mirror has ${expected}`, async () => {
        const text = await t.run('get --prefix mirror/ --print-value-only', { aside: true });
        return text.replaceAll('\n', '') === expected;
      });
    await has('123');
    await t.run('put source/4 4');
    await t.run('del source/1');
    await t.run('txn', { input: '\nput source/5 5\nput source/6 6\ndel source/2\n\n\n' });
    await has('3456');
    await mirror.end();
    await t.run('get --prefix mirror/');
    expect((await t.revision()) - from).toBeGreaterThan(10);
  });

  alike(
    'check perf completes its minute of load',
    async (t) => {
      const said = await t.run('--command-timeout=70s check perf --auto-compact --auto-defrag', {
        ...everywhere,
        aside: true,
      });
      // PASS or FAIL depends on the machine.
      expect(said).toMatch(/(PASS|FAIL): Throughput/);
      expect(said).toContain('Slowest request took');
      await t.run('get --prefix /etcdctl-check-perf/ --count-only -w fields', { aside: true });
      await t.run('get --prefix /etcdctl-check-perf/ --limit=1');
    },
    150_000,
  );

  alike(
    'check datascale',
    async (t) => {
      const said = await t.run('--command-timeout=100s check datascale --auto-compact --auto-defrag', { aside: true });
      expect(said).toContain('PASS');
      await t.run('get --prefix /etcdctl-check-datascale/ --limit=1');
    },
    150_000,
  );
});

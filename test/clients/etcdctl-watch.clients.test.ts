/** Tests etcdctl's commands for watches, leases, locks and elections. */
import { describe } from '@jest/globals';
import { electionFlags, quickElections } from '../setup/elections.ts';
import { sideBySide } from './etcdctl/side-by-side.ts';
import type { Terminal } from './etcdctl/terminal.ts';

const alike = sideBySide({ flags: electionFlags(quickElections) });

const grant = async (t: Terminal, ttl = 600): Promise<string> => {
  const [, id] = /lease ([0-9a-f]+) granted/.exec(await t.run(`lease grant ${ttl}`))!;
  return id!;
};

describe('etcdctl', () => {
  alike('watch of a key, a range and a prefix, from the past on', async (t) => {
    const first = (await t.revision()) + 1;
    for (const step of ['put watch/a 1', 'put watch/a 2', 'put watch/b 1', 'del watch/a', 'put watch/c 1'])
      await t.run(step);
    for (const [what, last, times] of [
      ['watch/a', 'DELETE\nwatch/a\n\n'],
      ['watch/a watch/c', 'DELETE\nwatch/a\n\n'],
      ['--prefix watch/ --prev-kv', 'watch/c\n1\n'],
      ['--prefix watch/ -w json', '}\n'],
      ['--prefix watch/ -w fields', '"Lease" : 0\n', 5],
    ] as [string, string, number?][]) {
      const watch = t.start(`watch ${what} --rev=${first}`);
      await watch.says(last, times);
      await watch.end();
    }
  });

  alike('watch continues with new events, and runs a command for each', async (t) => {
    const rev = (await t.revision()) + 1;
    const watch = t.start(`watch now --rev=${rev}`);
    const script = 'echo "$ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE"';
    const commands = t.start(['watch', 'now', `--rev=${rev}`, '--', 'sh', '-c', script]);
    for (const value of ['1', '2']) {
      await t.run(`put now ${value}`);
      await watch.says(`\n${value}\n`);
      await commands.says(`"now" "${value}"`);
    }
    await t.run('txn', { input: '\nput now 3\nput now/other 3\n\n\n' });
    await watch.says('\n3\n');
    await commands.says('"now" "3"');
    await t.run('del now');
    await watch.says('DELETE\nnow\n\n');
    await watch.end();
    await commands.says('"DELETE" "now"');
    await commands.end();
  });

  alike('watch -i: several watches on one connection, and progress', async (t) => {
    const rev = (await t.revision()) + 1;
    const watch = t.start('watch -i');
    await t.run('put i/a 1');
    watch.type(`watch i/a --rev=${rev}\n`);
    await watch.says('i/a\n1\n');
    watch.type(`watch --prefix i/b --rev=${rev} --prev-kv\n`);
    await t.run('put i/b1 1');
    await watch.says('i/b1\n1\n');
    await t.run('put i/b1 2');
    await watch.says('i/b1\n2\n');
    await t.run('put i/a 2');
    await watch.says('i/a\n2\n');
    watch.type('progress\n');
    await watch.says('progress notify: ', 2);
    watch.type('what\n');
    watch.type('watch\n');
    watch.closeInput();
    await watch.ended();
  });

  alike('watch of a compacted revision', async (t) => {
    const rev = await t.revision();
    await t.run('put old 1');
    await t.run('put old 2');
    await t.run(`compaction ${rev + 2}`);
    const watch = t.start(`watch old --rev=${rev}`);
    watch.closeInput();
    await watch.ended();
  });

  alike('lease grant, timetolive, list, keep-alive and revoke, with keys', async (t) => {
    const id = await grant(t);
    await t.run(`put lease/a 1 --lease=${id}`);
    await t.run(`put lease/b 1 --lease=${id}`);
    await t.run('put lease/b 2 --ignore-lease');
    await t.run('get --prefix lease/ -w json');
    await t.run(`lease timetolive ${id}`);
    await t.run('put lease/b 3');
    // etcd lists several keys in any order.
    await t.run(`lease timetolive ${id} --keys`);
    await t.run(`lease timetolive ${id} --keys -w json`);
    await t.run('lease list');
    await t.run(`lease keep-alive --once ${id}`);
    await t.run(`lease keep-alive --once ${id} -w json`);
    await t.run(`lease revoke ${id}`);
    await t.run('get --prefix lease/');
    await t.run('lease list');
    await t.run(`lease revoke ${id}`);
    await t.run(`lease timetolive ${id}`);
    await t.run(`lease keep-alive --once ${id}`);
    await t.run(`put lease/c 1 --lease=${id}`);
  });

  alike('lease grant: what is refused', async (t) => {
    for (const ttl of ['0', '-1', 'x', '9000000001']) await t.run(['lease', 'grant', '--', ttl]);
    await t.run('lease grant 600 -w json');
    await t.run('lease revoke zz');
  });

  alike('a lease that ends deletes its keys, and watchers get the events', async (t) => {
    const rev = (await t.revision()) + 1;
    const id = await grant(t, 2);
    await t.run(`put ends 1 --lease=${id}`);
    const watch = t.start(`watch ends --rev=${rev} --prev-kv`);
    await watch.says('ends\n\n');
    await watch.end();
    await t.run('get ends');
    await t.run(`lease timetolive ${id}`);
  });

  alike('lease keep-alive holds a lease for longer than it was granted, until it is revoked', async (t) => {
    const id = await grant(t, 3);
    await t.run(`put kept 1 --lease=${id}`);
    const keeper = t.start(`lease keep-alive ${id}`, { aside: true });
    await keeper.says('keepalived with TTL(3)', 5);
    await t.run('get kept');
    await t.run(`lease revoke ${id}`);
    await keeper.says('expired or revoked');
    await keeper.ended();
  });

  alike('lock: the second waits for the first, and a command runs under it', async (t) => {
    const first = t.start('lock mutex');
    await first.says('mutex/');
    const second = t.start('lock mutex');
    await t.run('get --prefix mutex/ --keys-only', { aside: true });
    const third = t.start([
      'lock',
      'other',
      '--ttl=5',
      '--',
      'sh',
      '-c',
      'echo "$ETCD_LOCK_REV $ETCD_LOCK_KEY"; exit 7',
    ]);
    await third.ended();
    await first.end();
    await second.says('mutex/');
    await second.end('SIGTERM');
    await t.run('get --prefix mutex/');
  });

  alike('a lock whose holder was killed is free when its session ends', async (t) => {
    const killed = t.start('lock dead --ttl=2', { aside: true });
    await killed.says('dead/');
    await killed.end('SIGKILL');
    const next = t.start('lock dead');
    await next.says('dead/');
    await next.end();
  });

  alike('elect: one leads, the next follows it, and a third observes', async (t) => {
    const first = t.start('elect chair one');
    await first.says('one');
    const observer = t.start('elect chair -l');
    await observer.says('one');
    const second = t.start('elect chair two');
    await first.end();
    await second.says('two');
    await observer.says('two');
    await second.end();
    await observer.end();
    await t.run('elect chair');
  });
});

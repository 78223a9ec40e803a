/** A short version of `make test-clients`: one session of etcdctl, with a real etcd and with Raftsman. */
import { describe } from '@jest/globals';
import { sideBySide } from './etcdctl/side-by-side.ts';

const alike = sideBySide();

describe('etcdctl', () => {
  alike('a watch, a lease, a lock, an election and a user', async (t) => {
    const rev = (await t.revision()) + 1;
    const watch = t.start(`watch --prefix quick/ --prev-kv --rev=${rev}`);
    const [, lease] = /lease ([0-9a-f]+) granted/.exec(await t.run('lease grant 600'))!;
    await t.run(`put quick/a 1 --lease=${lease}`);
    await watch.says('quick/a');
    await t.run(`lease revoke ${lease}`);
    await watch.says('quick/a\n\n');
    await watch.end();
    await t.run(['lock', 'mutex', '--', 'sh', '-c', 'echo "$ETCD_LOCK_REV $ETCD_LOCK_KEY"']);
    const leader = t.start('elect chair one');
    await leader.says('one');
    await leader.end();
    await t.run('user add ann:secret');
    await t.run('role add reader');
    await t.run('role grant-permission reader read quick/ --prefix');
    await t.run('user grant-role ann reader');
    await t.run('user get ann --detail');
  });
});

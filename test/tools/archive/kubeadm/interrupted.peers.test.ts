/** Ctrl-C, a closed terminal and a closed pipe, at each step of the real program. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { run } from '../../../../hack/kubernetes/command.ts';
import { describeMoveBack } from '../../../../src/tools/archive/kubeadm/other-nodes.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { startNode } from './node.ts';

type Node = Awaited<ReturnType<typeof startNode>>;
const bin = resolve(import.meta.dirname, '../../../../bin');

function start(node: Node, ...words: string[]) {
  const child = spawn(join(bin, 'raftsman'), [
    'archive',
    'restore-kubeadm',
    ...words,
    '--kubernetes-dir',
    node.folder,
    '--yes',
  ]);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (said += text));
  const ended = once(child, 'close').then(([status]) => ({ status, said }));
  const says = (text: string) =>
    until(text, () => said.includes(text), { seen: () => said, check: () => expect(child.exitCode).toBeNull() });
  return { child, ended, says };
}

/** The kubelet pauses, so the program waits with the manifests parked. */
async function startStopping(node: Node, ...words: string[]) {
  node.kubelet.isAlive = false;
  const restore = start(node, ...words);
  await restore.says('no kubelet runs, so this waits for it. Start it in another terminal:\n  systemctl start kubelet');
  return restore;
}

const listManifests = ({ folder }: Node) => readdirSync(folder).filter((name) => name.startsWith('manifests'));

test('Ctrl-C before any data are moved returns the manifests, and drops the new data', async () => {
  await using node = await startNode();
  const file = await node.save();
  await node.put('configmaps/shop/later', 'later');
  const keys = await node.keys();
  const { child, ended } = await startStopping(node, file);
  child.kill('SIGINT');
  const { status, said } = await ended;
  expect([status, said]).toEqual([
    1,
    expect.stringMatching(/the manifests are back.*cancelled. etcd's data are as they were/s),
  ]);
  expect(said).not.toContain('other nodes');
  expect([listManifests(node), existsSync(join(node.data, 'raftsman/new'))]).toEqual([['manifests'], false]);
  node.kubelet.isAlive = true;
  expect(await node.keys()).toEqual(keys);
  expect((await node.restore(file)).out).not.toContain('earlier run');
  expect(await node.restore(await node.save(), '--yes')).toMatchObject({ status: 0 });
});

test("after --others-moved-away, Ctrl-C says how to move the others' data back, unless a restore has left them behind", async () => {
  await using node = await startNode();
  await node.addMember();
  const file = await node.save();
  const cancel = async (...more: string[]) => {
    const { child, ended } = await startStopping(node, file, '--others-moved-away', ...more);
    child.kill('SIGINT');
    const { said } = await ended;
    node.kubelet.isAlive = true;
    return said;
  };
  expect(await cancel()).toContain(describeMoveBack(node.data).join('\n'));
  expect(await node.restore(file, '--others-moved-away', '--yes')).toMatchObject({ status: 0 });
  expect(await cancel('--again')).toMatch(/cancelled. etcd's data are as they were \[\w+\]\n$/);
});

test("Ctrl-C also says how to move the others' data back if this node's database is lost", async () => {
  await using node = await startNode();
  await node.addMember();
  const file = await node.save();
  rmSync(join(node.data, 'member/snap/db'));
  const { child, ended } = await startStopping(node, file, '--others-moved-away');
  child.kill('SIGINT');
  expect((await ended).said).toContain(describeMoveBack(node.data).join('\n'));
});

test('the line that moves data back takes the newest, and overwrites none', async () => {
  const root = newFolder();
  for (const name of [
    'my etcd',
    'my etcd-before-1700000000',
    'my etcd-before-1800000000',
    'manifests',
    'manifests-parked',
  ])
    mkdirSync(join(root, name));
  for (const name of ['my etcd-before-1800000000/newest', 'manifests-parked/etcd.yaml'])
    writeFileSync(join(root, name), '');
  const line = describeMoveBack(join(root, 'my etcd'))[1]!.replaceAll('/etc/kubernetes', root);
  await run('bash', ['-c', line]);
  await expect(run('bash', ['-c', line])).rejects.toThrow('not empty');
  expect(['my etcd/member', 'manifests'].map((name) => readdirSync(join(root, name)))).toEqual([
    ['newest'],
    ['etcd.yaml'],
  ]);
});

test('once the data are replaced, it finishes through a hang-up and a closed pipe', async () => {
  await using node = await startNode();
  const [file, keys] = [await node.save(), await node.keys()];
  await node.put('configmaps/shop/bad', 'bad');
  const { child, ended, says } = await startStopping(node, file);
  child.kill('SIGHUP');
  await node.killEtcd();
  await says('starting the control plane');
  await says('waiting for the control plane, since etcd does not answer');
  await says('or a firewall forbids it');
  for (const stream of [child.stdout, child.stderr]) stream.destroy();
  child.kill('SIGHUP');
  node.kubelet.isAlive = true;
  expect(await ended).toMatchObject({ status: 0 });
  expect([await node.keys(), existsSync(join(node.data, 'raftsman/new'))]).toEqual([keys, false]);
});

test.each(['SIGINT', 'SIGTERM'] as const)(
  '%s ends the last wait, and it still prints the undo and what is left to do',
  async (signal) => {
    await using node = await startNode();
    await node.addMember();
    const [file, keys] = [await node.save(), await node.keys()];
    await node.put('configmaps/shop/bad', 'bad');
    const { child, ended, says } = await startStopping(node, file, '--others-moved-away', '--again');
    await node.killEtcd();
    await says('starting the control plane');
    child.kill(signal);
    await until('the end', () => child.exitCode !== null, { withinMs: 30_000 });
    const { status, said } = await ended;
    expect([status, listManifests(node)]).toEqual([1, ['manifests']]);
    expect(said).toMatch(/the data are restored.*KUBEADM_NOT_STARTED.*To undo this restore.*Left to do.*kubeadm join/s);
    node.kubelet.isAlive = true;
    const line = /To wait for it again:\n(.*)/.exec(said)![1]!;
    const again = await run('bash', ['-c', line], { env: { ...process.env, PATH: `${bin}:${process.env['PATH']}` } });
    expect(again).toMatch(/not restored a second time.*Kubernetes answers again.*To undo this restore/s);
    expect(await node.keys()).toEqual(keys);
  },
);

test('after a kill, a rehearsal, another restore and Ctrl-C all print a line that finishes it', async () => {
  await using node = await startNode();
  const [saved, keys] = [await node.save(), await node.keys()];
  const file = join(newFolder(), "last night's.snap");
  renameSync(saved, file);
  await node.put('configmaps/shop/bad', 'bad');
  const other = await node.save();
  const first = await startStopping(node, file);
  first.child.kill('SIGKILL');
  await first.ended;

  const second = await startStopping(node, file);
  second.child.kill('SIGINT');
  const screens = [
    (await second.ended).said,
    (await node.restore(other)).out,
    (await node.restore(other, '--yes')).err,
  ];
  expect(screens[0]).toMatch(/interrupted, and the restore of \S+ is unfinished, so the control plane is stopped/);
  expect(screens[1]).toMatch(/! earlier run +the restore of \S+ is unfinished, so the control plane is stopped/);
  const lines = new Set(screens.map((screen) => /To finish it:\n(.*)/.exec(screen)![1]!));
  expect(lines.size).toBe(1);
  node.kubelet.isAlive = true;
  await run('bash', ['-c', [...lines][0]!], { env: { ...process.env, PATH: `${bin}:${process.env['PATH']}` } });
  expect(await node.keys()).toEqual(keys);
});

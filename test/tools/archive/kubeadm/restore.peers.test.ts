/** `restore-kubeadm --yes` replaces the data of a real etcd. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { parseArchiveCommand } from '../../../../src/tools/archive/archive-flags.ts';
import { findEarlierRun, stageData } from '../../../../src/tools/archive/kubeadm/data-folder.ts';
import { describeMoveBack } from '../../../../src/tools/archive/kubeadm/other-nodes.ts';
import { restoreKubeadm } from '../../../../src/tools/archive/kubeadm/restore-kubeadm.ts';
import type { KubeadmCommand } from '../../../../src/tools/archive/kubeadm-flags.ts';
import { canMount, mountDisk } from '../../../setup/mounts.ts';
import { freePort } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';
import { archive } from '../run.ts';
import { startNode } from './node.ts';

type Node = Awaited<ReturnType<typeof startNode>>;

const listKept = ({ data }: Node) => readdirSync(join(data, 'raftsman')).filter((name) => name.startsWith('before-'));

/** A backup, its keys, and a bad change after it. */
async function withBadChange(node: Node) {
  const [file, keys] = [await node.save(), await node.keys()];
  await node.put('configmaps/shop/bad', 'bad');
  return { file, keys };
}

test('K1: each rollback is above all that clients have seen, also one further back, and its undo too', async () => {
  await using node = await startNode();
  const [early, late] = [
    await withBadChange(node),
    await node.put('configmaps/shop/good', 'good').then(() => withBadChange(node)),
  ];
  const expectRestored = async (words: string[], keys: unknown) => {
    const seen = await node.put('configmaps/shop/later', 'later');
    const before = await node.keys();
    const { status, out, err } = await archive(...words);
    expect([status, out, err]).toEqual([0, expect.stringContaining('Kubernetes answers again'), expect.any(String)]);
    expect(await node.keys()).toEqual(keys);
    expect(await node.revision()).toBeGreaterThan(seen + 1e8);
    await expect(node.client.range({ key: Buffer.of(0), revision: seen })).rejects.toThrow('compacted');
    return { before, undo: /^ {2}raftsman archive (.*)$/m.exec(out)![1]!.split(' ') };
  };
  const flags = ['--kubernetes-dir', node.folder, '--yes'];
  await expectRestored(['restore-kubeadm', late.file, ...flags], late.keys);
  const { before, undo } = await expectRestored(['restore-kubeadm', early.file, ...flags], early.keys);
  await expectRestored(undo, before);
  expect([listKept(node).length, readdirSync(node.folder).includes('manifests-parked')]).toEqual([3, false]);
});

test('K3: a deleted folder comes back, although etcd has started again empty', async () => {
  await using node = await startNode();
  const { file, keys } = await withBadChange(node);
  rmSync(node.data, { recursive: true });
  await node.killEtcd();
  expect(await node.keys()).toEqual([]);
  // kube-apiserver writes to it, and still there is nothing to go back to.
  for (const name of ['one', 'two']) await node.put(`leases/kube-system/${name}`, name);
  expect(await node.restore(file, '--yes')).toMatchObject({ status: 0, out: expect.not.stringContaining('To undo') });
  expect(await node.keys()).toEqual(keys);
});

test('a lone member keeps its cluster ID, which the restored RaftCluster knows, and one of several gets a new one', async () => {
  await using node = await startNode();
  const readId = async () => (await node.client.call(methods.status, {})).header!.clusterId;
  const [file, id] = [await node.save(), await readId()];
  expect(await node.restore(file, '--yes')).toMatchObject({ status: 0 });
  expect(await readId()).toBe(id);
  await node.addMember();
  expect(await node.restore(file, '--yes', '--again', '--others-moved-away')).toMatchObject({ status: 0 });
  expect(await readId()).not.toBe(id);
});

test('the same command does not restore twice, unless it says --again, and later it asks', async () => {
  await using node = await startNode();
  const { file, keys } = await withBadChange(node);
  await node.restore(file, '--yes');
  await node.put('configmaps/shop/new', 'new');
  const newer = await node.keys();
  expect(await node.restore(file, '--yes')).toMatchObject({
    status: 0,
    out: expect.stringContaining('not restored a second time'),
  });
  const record = join(node.data, 'member/raftsman-restore.json');
  writeFileSync(record, readFileSync(record, 'utf8').replace(/"startedAt":"\d{4}/, '"startedAt":"2020'));
  expect(await node.restore(file, '--yes')).toMatchObject({ status: 1, err: expect.stringContaining('add --again') });
  writeFileSync(record, '{"format":2}');
  expect(await node.restore(file, '--yes')).toMatchObject({
    status: 1,
    err: expect.stringContaining('newer Raftsman'),
  });
  expect(await node.keys()).toEqual(newer);
  expect(await node.restore(file, '--yes', '--again')).toMatchObject({ status: 0 });
  expect(await node.keys()).toEqual(keys);
});

/**
 * Kills the real program once `isThere`. The kubelet pauses meanwhile, so the program cannot pass a step that waits for
 * it.
 */
async function killAt(node: Node, words: string[], isThere: () => boolean): Promise<void> {
  const all = ['archive', 'restore-kubeadm', ...words, '--kubernetes-dir', node.folder, '--yes'];
  const child = spawn(resolve(import.meta.dirname, '../../../../bin/raftsman'), all, { stdio: 'ignore' });
  const ended = once(child, 'exit');
  await until('the step', isThere, { check: () => expect(child.exitCode).toBeNull() });
  child.kill('SIGKILL');
  await ended;
}

const isParked = (node: Node) => existsSync(join(node.folder, 'manifests-parked/etcd.yaml'));

/** Each leaves what a kill at that step leaves, from a run that was killed while it waited for the kubelet. */
const laterSteps: Record<string, (node: Node, kept: string) => void> = {
  'before the manifests were parked': ({ folder }) =>
    renameSync(join(folder, 'manifests-parked/etcd.yaml'), join(folder, 'manifests/etcd.yaml')),
  'while the pods stop': () => {},
  'between the two renames': ({ data }, kept) => {
    mkdirSync(kept);
    renameSync(join(data, 'member'), join(kept, 'member'));
  },
  'before the manifests were returned': (node, kept) => {
    laterSteps['between the two renames']!(node, kept);
    renameSync(join(node.data, 'raftsman/new/member'), join(node.data, 'member'));
  },
  'while the pods start': (node, kept) => {
    laterSteps['before the manifests were returned']!(node, kept);
    laterSteps['before the manifests were parked']!(node, kept);
  },
};

test.each(Object.keys(laterSteps))(
  'after a kill %s, the same command finishes that restore without its source',
  async (step) => {
    await using node = await startNode();
    const { file, keys } = await withBadChange(node);
    node.kubelet.isAlive = false;
    await killAt(node, [file, '--again'], () => isParked(node));
    const { startedAt, revision } = JSON.parse(
      readFileSync(join(node.data, 'raftsman/new/member/raftsman-restore.json'), 'utf8'),
    );
    await node.killEtcd();
    laterSteps[step]!(node, join(node.data, 'raftsman', `before-${startedAt.replaceAll(/[-:]/g, '')}`));
    node.kubelet.isAlive = true;
    rmSync(file);
    expect(await node.restore(file, '--again', '--yes')).toMatchObject({
      status: 0,
      out: expect.stringContaining('To undo'),
    });
    expect([await node.keys(), await node.revision(), listKept(node).length]).toEqual([keys, revision, 1]);
  },
);

test('a kill while new data are written leaves the restore before it ended', async () => {
  await using node = await startNode();
  await node.restore(await node.save(), '--yes');
  const { record } = (await findEarlierRun(node.data))!;
  const look = async () => Promise.reject(new Error(`has ended: ${(await findEarlierRun(node.data))?.hasEnded}`));
  await expect(stageData(node.data, record, 'one', look)).rejects.toThrow('has ended: true');
});

test('another store is another request', () => {
  const requestOf = (...flags: string[]) =>
    (parseArchiveCommand(['restore-kubeadm', '--cluster=a/b', ...flags]) as KubeadmCommand).request;
  const flags = [['--store=one'], ['--store=two'], ['--store=one', '--store-name=x'], ['--store=one', '--mount=/x']];
  expect(new Set(flags.map((some) => requestOf(...some))).size).toBe(flags.length);
});

test('another moment does not take over an unfinished restore without a word', async () => {
  await using node = await startNode();
  const [first, second] = [await withBadChange(node), await withBadChange(node)];
  node.kubelet.isAlive = false;
  await killAt(node, [first.file], () => isParked(node));
  node.kubelet.isAlive = true;
  expect(await node.restore(second.file, '--yes')).toMatchObject({
    status: 1,
    err: expect.stringContaining(`To finish it:\n  raftsman archive restore-kubeadm ${first.file} --kubernetes-dir`),
  });
  expect(await node.restore(second.file, '--yes', '--again')).toMatchObject({ status: 0 });
  expect(await node.keys()).toEqual(second.keys);
});

test('if the kubelet stops nothing, the manifests return and the data stay', async () => {
  await using node = await startNode();
  const { file } = await withBadChange(node);
  const keys = await node.keys();
  node.kubelet.isAlive = false;
  const command = parseArchiveCommand([
    'restore-kubeadm',
    file,
    '--kubernetes-dir',
    node.folder,
    '--yes',
  ]) as KubeadmCommand;
  const io = { stdout: () => {}, stderr: () => {}, env: {} };
  await expect(restoreKubeadm(command, io, new AbortController().signal, 0)).rejects.toThrow(
    'the kubelet has not stopped etcd',
  );
  expect([await node.keys(), readdirSync(join(node.folder, 'manifests')), listKept(node)]).toEqual([
    keys,
    ['etcd.yaml'],
    [],
  ]);
});

test("if the kubelet stops nothing after --others-moved-away, it says how to move the others' data back", async () => {
  await using node = await startNode();
  await node.addMember();
  const words = ['restore-kubeadm', await node.save(), '--kubernetes-dir', node.folder, '--others-moved-away', '--yes'];
  node.kubelet.isAlive = false;
  const io = { stdout: () => {}, stderr: () => {}, env: {} };
  await expect(
    restoreKubeadm(parseArchiveCommand(words) as KubeadmCommand, io, new AbortController().signal, 0),
  ).rejects.toMatchObject({ code: 'KUBEADM_NOT_STOPPED', details: describeMoveBack(node.data) });
});

/** A static pod whose process ignores the kubelet. */
function startHanging(node: Node, name: string, mark: string) {
  const flag = `--${mark}=${node.folder}`;
  node.write(`manifests/${name}.yaml`, stringify({ spec: { containers: [{ name, command: [name, flag] }] } }));
  const child = spawn('bash', ['-c', 'read', flag], { argv0: name, stdio: ['pipe', 'ignore', 'ignore'] });
  return Object.assign(child, { [Symbol.dispose]: () => void child.kill('SIGKILL') });
}

test('once etcd and the controller manager have ended by themselves, it kills kube-apiserver and the scheduler', async () => {
  await using node = await startNode();
  const file = await node.save();
  using apiServer = startHanging(node, 'kube-apiserver', 'etcd-servers');
  using scheduler = startHanging(node, 'kube-scheduler', 'kubeconfig');
  using manager = startHanging(node, 'kube-controller-manager', 'kubeconfig');
  const command = parseArchiveCommand([
    'restore-kubeadm',
    file,
    '--kubernetes-dir',
    node.folder,
    '--allow-unreadable',
    '--yes',
  ]);
  const stop = new AbortController();
  let said = '';
  const stdout = (text: string) => {
    said += text;
    // This node has no kube-apiserver that could start.
    if (text.includes('starting the control plane')) stop.abort();
  };
  const io = { stdout, stderr: () => {}, env: {} };
  const ended = restoreKubeadm(command as KubeadmCommand, io, stop.signal, 40_000).catch((error: unknown) => error);
  await until('the long wait', () => said.includes('waiting for the kubelet to stop'), {
    withinMs: 40_000,
    seen: () => said,
  });
  expect([apiServer, scheduler, manager].map(({ signalCode }) => signalCode)).toEqual([null, null, null]);
  manager.kill();
  expect(await ended).toMatchObject({ code: 'KUBEADM_NOT_STARTED' });
  await until('their end', () => apiServer.signalCode === 'SIGKILL' && scheduler.signalCode === 'SIGKILL');
});

test('if the control plane does not start, it still says what is left to do', async () => {
  await using node = await startNode();
  const words = ['restore-kubeadm', await node.save(), '--kubernetes-dir', node.folder, '--yes'];
  node.kubelet.isAlive = false;
  await node.killEtcd();
  const io = { stdout: () => {}, stderr: () => {}, env: {} };
  await expect(
    restoreKubeadm(parseArchiveCommand(words) as KubeadmCommand, io, new AbortController().signal, 0),
  ).rejects.toMatchObject({ code: 'KUBEADM_NOT_STARTED', details: expect.arrayContaining(['Left to do:']) });
});

(canMount() ? test : test.skip)("a disk without room for etcd's log is refused before anything stops", async () => {
  await using node = await startNode();
  const { file, keys } = await withBadChange(node);
  node.kubelet.isAlive = false;
  await node.killEtcd();
  mountDisk(node.data, '120m');
  using _mounted = { [Symbol.dispose]: () => void execFileSync('umount', ['--lazy', node.data]) };
  const resize = (size: string) => execFileSync('mount', ['-o', `remount,size=${size}`, node.data]);
  const expectRefused = async () => {
    const refusal = expect.stringMatching(/etcd needs 128 MB.*KUBEADM_NO_ROOM/);
    expect(await node.restore(file, '--yes')).toMatchObject({ status: 1, err: refusal });
  };
  expect((await node.restore(file)).out).toMatch(/! room +.*etcd needs 128 MB/);
  await expectRefused();
  expect([isParked(node), await findEarlierRun(node.data)]).toEqual([false, undefined]);

  resize('200m');
  expect((await node.restore(file)).out).not.toContain('! room');
  // The disk fills while a killed restore is unfinished.
  const running = startHanging(node, 'kube-controller-manager', 'kubeconfig');
  await killAt(node, [file], () => isParked(node)).finally(() => running.kill());
  resize('120m');
  await expectRefused();

  resize('200m');
  node.kubelet.isAlive = true;
  expect(await node.restore(file, '--yes')).toMatchObject({ status: 0 });
  expect(await node.keys()).toEqual(keys);
});

test('a survivor without a majority saves its data, and continues alone with them', async () => {
  await using node = await startNode();
  const keys = await node.keys();
  await node.client.call(methods.memberAdd, { isLearner: false, peerURLs: [`http://127.0.0.1:${await freePort()}`] });
  await until('no leader', async () => (await node.client.call(methods.status, {})).leader === '0');
  expect(await node.restore(await node.save(), '--yes', '--others-moved-away')).toMatchObject({ status: 0 });
  expect(await node.keys()).toEqual(keys);
  await node.put('configmaps/shop/new', 'new');
});

test('a full database takes writes again, without its history', async () => {
  await using node = await startNode();
  for (let round = 0; round < 40; round++) await node.put('configmaps/shop/large', Buffer.alloc(200_000, round));
  const memberID = (await node.client.call(methods.status, {})).header!.memberId;
  await node.client.call(methods.alarm, {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    alarm: AlarmType.NOSPACE,
    memberID,
  });
  const keys = await node.keys();
  expect(await node.restore(await node.save(), '--yes')).toMatchObject({ status: 0 });
  expect(await node.keys()).toEqual(keys);
  await node.put('configmaps/shop/new', 'new');
  expect((await node.client.call(methods.status, {})).dbSize).toBeLessThan(1_000_000);
});

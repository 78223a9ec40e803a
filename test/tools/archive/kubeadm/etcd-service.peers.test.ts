/** The manual's recipe for an etcd that runs as a service, on three real members. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { run } from '../../../../hack/kubernetes/command.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { readData, writeData } from '../../../e2e/data.ts';
import { commandsOf, pageOf, recipe } from '../../../e2e/pages.ts';
import { calmElections, electionFlags } from '../../../setup/elections.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePorts } from '../../../setup/ports.ts';
import { until } from '../../../setup/until.ts';
import { archive } from '../run.ts';

const [exporting] = commandsOf(pageOf('docs/recover/control-plane.md'), 'An etcd that runs as a service');
const restoring = recipe('restore-etcd-service');

test('the recipe assumes no data folder, since packages differ', () => {
  expect(restoring).not.toContain('/var/lib');
});

test('every member gets the data, also one that has lost its folder, and they are one cluster', async () => {
  const [cwd, ports, etcd, etcdutl] = [newFolder(), await freePorts(6), await tool('etcd'), await tool('etcdutl')];
  const members = [0, 1, 2].map((at) => ({
    ...{ name: `etcd${at}`, data: join(cwd, `data${at}`) },
    ...{ url: `http://127.0.0.1:${ports[at]}`, peer: `http://127.0.0.1:${ports[at + 3]}` },
  }));
  const all = members.map(({ name, peer }) => `${name}=${peer}`).join();
  const PATH = [resolve(import.meta.dirname, '../../../../bin'), dirname(etcdutl), process.env['PATH']].join(':');
  const type = (block: string) => run('bash', ['-euc', block], { cwd, env: { ...process.env, PATH } });
  let children: ChildProcess[] = [];
  const start = () => {
    children = members.map(({ name, data, url, peer }) => {
      const own = [`--name=${name}`, `--data-dir=${data}`, `--initial-cluster=${all}`, '--initial-cluster-state=new'];
      const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
      const peers = [`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`];
      return spawn(etcd, [...own, ...urls, ...peers, ...electionFlags(calmElections)], { stdio: 'ignore' });
    });
  };
  const stop = () => Promise.all(children.splice(0).map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  const readAll = () => Promise.all(members.map((one) => until(`the data of ${one.name}`, () => readData(one))));

  // Without the placeholder, the recipe would write to this machine's own folder.
  expect(restoring).toContain('DATA_DIR');
  try {
    start();
    await readAll();
    await writeData(members[0]!, '/registry/configmaps', 100);
    const [before] = await readAll();
    expect(await archive('save', '--endpoints', members[0]!.url, join(cwd, 'backup.snap'))).toMatchObject({
      status: 0,
    });
    const mistake = await writeData(members[0]!, '/registry/mistake', 10);
    await stop();
    rmSync(members[2]!.data, { recursive: true });
    mkdirSync(join(members[2]!.data, 'lost+found'), { recursive: true });

    await type(exporting!.replace('--store secrets.yaml --cluster etcd-backup/theirs', 'backup.snap'));
    for (const { name, data, peer } of members) {
      const places = { DATA_DIR: data, NAME: name, 'https://ADDRESS:2380': peer, MEMBERS: all };
      await type(Object.entries(places).reduce((text, [place, own]) => text.replaceAll(place, own), restoring!));
    }
    start();
    expect((await readAll()).map(({ items }) => items)).toEqual(members.map(() => before!.items));
    const later = await writeData(members[1]!, '/registry/later', 10);
    expect(later.revision).toBeGreaterThan(mistake.revision);
    const [first, ...others] = (await readAll()).map(({ items }) => items);
    expect([first!.length, others]).toEqual([before!.items.length + later.expected.size, [first, first]]);
    expect(readdirSync(members[0]!.data).sort()).toEqual([expect.stringMatching(/^before-\d+$/), 'member']);
  } finally {
    await stop();
  }
});

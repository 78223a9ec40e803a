/** Asks a real etcd what a configuration file means, where its YAML is not that of the standard. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/index.ts';
import { readConfigFile } from '../../../src/member/flags/config-file.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';

/** The settings that etcd logs when it starts. */
async function askEtcd(path: string): Promise<Record<string, unknown>> {
  const etcd = spawn(await tool('etcd'), ['--config-file', path], { stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(etcd, 'exit');
  try {
    for await (const line of createInterface(etcd.stderr))
      if (line.includes('"snapshot-count"')) return JSON.parse(line);
    throw new Error('etcd has refused the file');
  } finally {
    etcd.kill('SIGKILL');
    await ended;
  }
}

test.each([
  'name: first\nname: last\nsnapshot-count: 0123\nforce-new-cluster: n',
  'name: own\n<<: {name: merged}\nsnapshot-count: 1_000\nforce-new-cluster: Off',
  '<<: {name: merged}\nname: own\nsnapshot-count: 1e3\nforce-new-cluster: NO',
  '<<: [{name: first}, {name: second, snapshot-count: 0x10}]\nforce-new-cluster: false',
  'x: &x 2027-01-09\rName: *x\rsnapshot-count: 089\rforce-new-cluster: no',
])('%j means the same to etcd', async (text) => {
  const folder = newFolder();
  const [client, peer] = await freePorts(2);
  const path = join(folder, 'etcd.yml');
  const urls = { 'listen-client-urls': client, 'advertise-client-urls': client, 'listen-peer-urls': peer };
  const lines = Object.entries(urls).map(([name, port]) => `${name}: http://127.0.0.1:${port}`);
  writeFileSync(path, [text, `data-dir: ${join(folder, 'data')}`, ...lines].join('\n'));
  const [theirs, { values }] = [await askEtcd(path), readConfigFile(path)];
  for (const name of ['name', 'snapshot-count', 'force-new-cluster'])
    expect(values.get(name)).toBe(String(theirs[name]));
});

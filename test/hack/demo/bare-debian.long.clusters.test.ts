/**
 * The README's first command on machines that have only what the README lists.
 * @needs root debian git debootstrap
 */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { which } from '../../../hack/kubernetes/command.ts';
import { root } from '../../../hack/kubernetes/own-programs.ts';
import { newFolder } from '../../setup/folder.ts';
import { installPackages, makeBareDebian, runInDebian } from './bare-debian.ts';

const listed = /`apt-get install ([^`]+)`/.exec(readFileSync(join(root, 'README.md'), 'utf8'))![1]!;

describe.each([
  [13, 'trixie'],
  [12, 'bookworm'],
])('Debian %i', (version, suite) => {
  const folder = newFolder();
  const make = `make CLUSTER=${suite}-${process.pid}`;

  beforeAll(async () => {
    await makeBareDebian(folder, suite);
    expect(Number.parseInt(readFileSync(join(folder, 'etc/debian_version'), 'utf8'), 10)).toBe(version);
    await installPackages(folder, listed);
  });

  test('an ordinary user gets the short demo', async () => {
    const said = await runInDebian(folder, 'newcomer', `${make} demo down`);
    expect(said).toMatch(/No Kubernetes starts here: .*needs root.*restored 1,800 keys/s);
  });

  test('so does root without a conda or Go', async () => {
    await installPackages(folder, 'iproute2');
    expect(await runInDebian(folder, 'root', `${make} demo`)).toMatch(/micromamba.*restored 1,800 keys/s);
  });

  test('root with micromamba gets the whole demo, and all keys come back', async () => {
    copyFileSync(which('micromamba')!, join(folder, 'usr/local/bin/micromamba'));
    const said = await runInDebian(folder, 'root', `trap '${make} down' EXIT; ${make} demo DEMO=whole`);
    expect(said).toMatch(/its operator runs.*undelete brought back its 30 objects.*All 1,800 keys are back/s);
  });
});

/**
 * Upgrades from the last release to this work tree, by the command of the manual, while clients write to clusters of
 * both engines.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { version } from '../../src/base/version.ts';
import { released } from '../setup/last-release.ts';
import { patienceMs, until } from '../setup/until.ts';
import { install, operatorReady } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { localValues, operatorImage, release, withoutRaftsman } from './operator.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { bringReleased, type Released } from './released.ts';
import { image } from './setup.ts';
import { Upgraded } from './upgraded.ts';

let kubectl: Kubectl;
let old: Released;

beforeAll(async () => {
  [old] = await Promise.all([bringReleased(), withoutRaftsman()]);
  await install({ ...release(), ...old, values: localValues }, patienceMs);
  kubectl = await newNamespace('e2e-upgrade');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
});

afterAll(() => kubectl && removeNamespace(kubectl));

test(`an upgrade from ${released.version} loses no acknowledged write of either engine while all members are replaced, and the old snapshots are restored with the same data`, async () => {
  const reader = await Reader.of(kubeconfig(), { TAG: image.split(':')[1]!, '~/.local/bin': 'bin' });
  const pluginVersion = () => reader.type('bin/kubectl-raftsman --version');
  const images = { from: old.image, to: image };
  const clusters = await Promise.all(['Embedded', 'Etcd'].map((engine) => Upgraded.of(kubectl, engine, images)));
  const each = <T>(step: (cluster: Upgraded) => Promise<T>) => Promise.all(clusters.map(step));
  try {
    await each((one) => one.begin());
    expect(await operatorImage()).toBe(old.image);
    expect((await each((one) => one.images())).flat()).toEqual(Array(6).fill(expect.arrayContaining([old.image])));
    const isUpToDate = new RegExp(`^${kubectl.namespace} .* UpToDate +${old.image}$`, 'm');
    await until('the upgrade may begin', async () => isUpToDate.test(await reader.type(recipe('list-updates'))));
    await reader.type(recipe('copy-plugin'));
    expect(await pluginVersion()).toContain(released.version);

    await reader.type(withoutBuild(recipe('upgrade-with-docker')));
    await operatorReady(kubectl, patienceMs);
    expect(await operatorImage()).toBe(image);
    await each((one) => one.becomeNew());
    await reader.type(recipe('update-plugin'));
    expect(await pluginVersion()).toContain(version);

    await each((one) => one.compare());
    await each((one) => one.restore());
  } finally {
    reader.leave();
    await each((one) => one.end());
  }
}, 1_800_000);

/**
 * The plugin of an archive of `make standalone`, behind the real kubectl, on a Debian without Node.js and libatomic.
 * @needs root conda debian tar
 */
import { copyFileSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { ownArchitecture } from '../../../hack/kubernetes/parts.ts';
import { buildStandalone } from '../../../hack/release/standalone.ts';
import { version } from '../../../src/base/version.ts';
import { recipe } from '../../e2e/pages.ts';
import { TestCluster } from '../../member/members.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { Place, small } from '../../operator/web-ui/world.ts';
import { newFolder } from '../../setup/folder.ts';
import { forwardingTo } from '../../tools/plugin/launch.ts';
import { serving } from '../../tools/plugin/typing.ts';
import { type BareMachine, newBareMachine } from './bare-machine.ts';

const unpacked = `/root/.local/share/raftsman-${version}-linux-${ownArchitecture}`;
let server: Plane;
let here: Place;
let members: TestCluster;
let machine: BareMachine;

beforeAll(async () => {
  const archives = await buildStandalone([`linux-${ownArchitecture}`], newFolder());
  [server, members, machine] = await Promise.all([plane('archive'), TestCluster.create(1), newBareMachine(archives)]);
  await members.start();
  here = await Place.in(server, 'plugin-archive');
  await here.put(kinds.cluster, 'orders', small, serving('orders'));
  copyFileSync(await tool('kubectl'), join(machine.disk, 'usr/local/bin/kubectl'));
  copyFileSync(server.kubeconfig, join(machine.disk, 'kubeconfig'));
  const install = recipe('unpack-plugin');
  await machine.type(`mkdir -p ~/.kube && mv /kubeconfig ~/.kube/config
    kubectl config set-context --current --namespace ${here.namespace}
    ${install.replaceAll('amd64', ownArchitecture)}`);
  expect(globSync('{,usr/,usr/local/}{bin/node,lib/*/libatomic*}', { cwd: machine.disk })).toEqual([]);
});

afterAll(async () => {
  await members?.end();
  await server?.stop();
});

const linked = 'PATH=~/.local/bin:$PATH';

test.each([
  ['in its own folder', `PATH=${unpacked}:$PATH`],
  ['linked as in the manual', linked],
  [
    'behind two relative links, in a folder with a space',
    `mkdir '/opt/my tools' && ln -s '../../root/.local/bin/kubectl-raftsman' '/opt/my tools/plugin'
     mkdir '/opt/my tools/bin' && ln -s ../plugin '/opt/my tools/bin/kubectl-raftsman'
     ln -s 'my tools/bin' /opt/bin && PATH=/opt/bin:$PATH`,
  ],
])('kubectl raftsman check runs without Node.js, %s', async (_, prepare) => {
  const said = await machine.type(`${prepare}\nkubectl raftsman check orders 2>&1 || echo "status $?"`);
  expect(said).toMatch(/^If you lose\n.*a volume of 64Mi cannot hold the quota.*\nstatus 1\n$/s);
});

test.each([
  ['in its own folder', `PATH=${unpacked}:$PATH`],
  ['linked as in the manual', linked],
])('kubectl completes the names of clusters, %s', async (_, prepare) => {
  expect(await machine.type(`${prepare}\nkubectl __complete raftsman check ord`)).toMatch(/^orders\b/);
});

test('its help is that of the plugin, also through a link with another name', async () => {
  const said = await machine.type(`ln -s ${unpacked}/kubectl-raftsman /opt/plugin && /opt/plugin help`);
  expect(said).toContain('usage: kubectl raftsman');
});

test.each([
  ['kubectl-raftsman', ''],
  ['kubectl-raftsman', '/opt/lib:/opt/more'],
  ['raftsman', ''],
])("the commands of %s connect get the user's library path '%s', and our etcdctl still starts", async (name, path) => {
  const forwarding = forwardingTo(members.members[0]!.clientUrl);
  await machine.type(`mkdir -p ${forwarding}`);
  copyFileSync(join(forwarding, 'kubectl'), join(machine.disk, forwarding, 'kubectl'));
  const own = `PATH=${forwarding}:$PATH ${path && `LD_LIBRARY_PATH=${path}`}`;
  const script = 'printenv LD_LIBRARY_PATH || echo unset; etcdctl put greeting hello';
  expect(await machine.type(`${own} ${unpacked}/${name} connect orders -- sh -c '${script}'`)).toBe(
    `${path || 'unset'}\nOK\n`,
  );
});

test('a copy of the plugin outside its folder says to make a link instead', async () => {
  const copied = `cp ${unpacked}/kubectl-raftsman /opt && /opt/kubectl-raftsman version`;
  await expect(machine.type(copied)).rejects.toThrow('make a link to this file instead of a copy');
});

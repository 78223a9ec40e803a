/**
 * `kubectl raftsman ui` where the API server's proxy does not reach the operator, with a real port-forward and the
 * chart's Roles.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { Reader, recipe } from './pages.ts';

const NAME = 'e2e-page-forward';
const HOME = '--namespace=raftsman-system';

let kubectl: Kubectl;
let reader: Reader;
let plugin: ChildProcess | undefined;

beforeAll(async () => {
  kubectl = await newNamespace(NAME);
  reader = await Reader.of(kubeconfig(), { '~/.local/bin': 'bin' });
  await reader.type(recipe('copy-plugin'));
});

afterAll(async () => {
  plugin?.kill();
  await reader?.type(`kubectl delete ${HOME} --ignore-not-found role,rolebinding cut-page-narrow cut-page-forward`);
  await reader?.type(`kubectl delete ${HOME} --ignore-not-found service,endpoints cut-page`);
  reader?.leave();
  await removeNamespace(kubectl);
});

test('the page comes through a port-forward, with only the rights of the chart’s Roles', async () => {
  // Later tests need the real Service. A copy of type ExternalName selects the same pods, but its Endpoints stay empty.
  const copy = (what: string, more = '') =>
    reader.type(
      `kubectl get ${HOME} ${what} -o yaml | sed -e 's/raftsman-page/cut-page/' -e '/ uid:/d' ${more} | kubectl create -f -`,
    );
  await copy(
    'service raftsman-page',
    "-e 's/type: ClusterIP/type: ExternalName\\n  externalName: localhost/' -e '/clusterIP\\|ipFamil\\|- IPv\\|- [0-9]\\|TrafficPolicy/d'",
  );
  const endpoints = { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'cut-page' } };
  await reader.type(`echo '${JSON.stringify(endpoints)}' | kubectl create ${HOME} -f -`);
  await copy('role raftsman-page-narrow raftsman-page-forward');
  for (const role of ['cut-page-narrow', 'cut-page-forward'])
    await reader.type(`kubectl create rolebinding ${role} ${HOME} --role=${role} --user=ann`);
  await reader.type(`kubectl create serviceaccount viewer -n ${kubectl.namespace}`);
  await reader.type(`kubectl create rolebinding ann -n ${kubectl.namespace} --clusterrole=edit --user=ann`);
  await reader.type(
    `until kubectl auth can-i create serviceaccounts --subresource=token -n ${kubectl.namespace} --as=ann; do :; done`,
  );

  const env = { ...reader.env, PATH: `${join(reader.folder, 'bin')}:${reader.env['PATH']}` };
  const flags = ['--as=ann', '--account=viewer', '--operator=raftsman-system/cut', '-n', kubectl.namespace];
  const child = spawn('kubectl', ['raftsman', 'ui', ...flags], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  plugin = child;
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (said += chunk));
  const check = () => {
    if (child.exitCode !== null) throw new Error(`kubectl raftsman ui ended with ${child.exitCode}: ${said}`);
  };
  const url = await until('the address', () => /^http\S+(?=\n)/m.exec(said)?.[0], { check, seen: () => said });
  expect(said).toContain('through a port-forward');
  expect(await (await fetch(url)).text()).toContain('page.js');
  expect(await (await fetch(`${url}api/clusters`)).json()).toMatchObject({
    reader: `system:serviceaccount:${kubectl.namespace}:viewer`,
  });
});

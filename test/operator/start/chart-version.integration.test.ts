/** A chart's version may contain more than a label or an image tag allows. Flux appends +DIGEST to it, for example. */
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { type ApiServer, apiServer } from '../../kube/api-server.ts';
import { newFolder } from '../../setup/folder.ts';

const chart = resolve(import.meta.dirname, '../../../charts/raftsman');

let server: ApiServer;
let helm: string;
let kubectl: string;
let namespace: string;
beforeAll(async () => {
  helm = await tool('helm');
  kubectl = await tool('kubectl');
  server = await apiServer('chart-version');
  namespace = await server.namespace('chart-version');
});
afterAll(async () => {
  await server?.stop();
});

const asConfigMap = (metadata: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata });

/** In the label helm.sh/chart, the character after this is the last one that fits. */
const long = `0.5.0-${'a'.repeat(47)}`;

test.each([
  { version: '0.5.0+5f1c09a2d3e4', app: '0.5.0', label: 'raftsman-0.5.0_5f1c09a2d3e4', tag: '0.5.0' },
  { version: '0.5.0', app: '0.5.0', label: 'raftsman-0.5.0', tag: '0.5.0' },
  {
    version: `${long}+5f1c09a2d3e4`,
    app: `${long}+5f1c09a2d3e4`,
    label: `raftsman-${long}`,
    tag: `${long}_5f1c09a2d3e4`,
  },
])('Kubernetes accepts the chart with version $version and appVersion $app', async ({ version, app, label, tag }) => {
  const folder = newFolder();
  const where = ['--kubeconfig', server.kubeconfig, '--namespace', namespace];
  await run(helm, ['package', chart, '--version', version, '--app-version', app, '--destination', folder]);
  const rendered = await run(helm, ['template', 'versioned', join(folder, `raftsman-${version}.tgz`), ...where]);
  // The shared API server has the CRDs already, so only their labels are tried, on a ConfigMap.
  const items = parseAllDocuments(rendered)
    .flatMap((one) => one.toJS() ?? [])
    .map((one) => (one.kind === 'CustomResourceDefinition' ? asConfigMap(one.metadata) : one));
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  await run(kubectl, ['create', '--dry-run=server', '--filename=-', ...where], { input });
  expect(
    items.find(({ kind, metadata }) => kind === 'Deployment' && metadata.name === 'versioned-raftsman'),
  ).toMatchObject({
    metadata: { labels: { 'helm.sh/chart': label, 'app.kubernetes.io/version': tag.slice(0, 63) } },
    spec: { template: { spec: { containers: [{ image: `raftsman:${tag}` }] } } },
  });
});

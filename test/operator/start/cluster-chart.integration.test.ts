/** What the chart of a cluster renders, with the oldest and the usual Helm. A real API server accepts each result. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { oldestHelm } from '../../../hack/kubernetes/parts.ts';
import { silent } from '../../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../../hack/kubernetes/ready.ts';
import { version } from '../../../src/base/version.ts';
import { example, root } from '../../e2e/namespace.ts';
import { manifestOn } from '../../e2e/pages.ts';
import { type ApiServer, apiServer } from '../../kube/api-server.ts';
import { newFolder } from '../../setup/folder.ts';

const chart = join(root, 'charts/raftsman-cluster');
const production = `--values=${chart}/values-production.yaml`;
let server: ApiServer;
let namespace: string;

beforeAll(async () => {
  server = await apiServer('cluster-chart');
  namespace = await server.namespace('cluster-chart');
});
afterAll(() => server?.stop());

/** The spec of each object, by its kind and name. */
const readSpecs = (text: string) =>
  Object.fromEntries(
    parseAllDocuments(text)
      .flatMap((document) => document.toJS() ?? [])
      .map(({ kind, metadata, spec }) => [`${kind} ${metadata.name}`, spec]),
  );

const namedAfterShop = (manifest: string) =>
  readSpecs(manifest.replace(/(?<=[nN]ame: )(backups|archives)\b/g, 'shop-$1').replaceAll(': demo', ': shop'));

describe.each([
  ['the usual Helm', () => tool('helm')],
  [
    `Helm ${oldestHelm}`,
    async () => `${await unpackPackages([`kubernetes-helm=${oldestHelm}`], silent, ['helm'])}/helm`,
  ],
])('with %s', (_, findHelm) => {
  async function render(of: string, ...flags: string[]) {
    const words = ['template', 'shop', of, `--namespace=${namespace}`, '--kube-version=1.30.0', ...flags];
    const input = await run(await findHelm(), words);
    const apply = ['apply', '--server-side', '--dry-run=server', '--filename=-', `--kubeconfig=${server.kubeconfig}`];
    await run(await tool('kubectl'), apply, { input });
    return readSpecs(input);
  }

  test("no values give the README's manifest", async () => {
    expect(await render(chart)).toEqual(namedAfterShop(manifestOn('README.md')));
  });

  test('the values for production give production.yaml, and so no claim and no Secret', async () => {
    expect(await render(chart, production)).toEqual(namedAfterShop(example('production.yaml')));
    expect(await run(await findHelm(), ['lint', '--strict', chart, production])).toContain('0 chart(s) failed');
  });

  test('null removes a field or an object, and a reference of the user stays', async () => {
    const set = 'snapshotPolicy.changes=null,compactionPolicy=null,clients.api=null,cluster.autoRestore.storeName=old';
    const specs = await render(
      chart,
      production,
      `--set=name=orders,cluster.paused=false,cluster.podTemplate.resources=null,${set}`,
    );
    expect(Object.keys(specs)).toEqual([
      'RaftCluster orders',
      'RaftSnapshotPolicy orders',
      'RaftSnapshotStore orders-backups',
    ]);
    expect(specs['RaftCluster orders']).toMatchObject({ paused: false, autoRestore: { storeName: 'old' } });
    expect(specs['RaftCluster orders'].podTemplate).not.toHaveProperty('resources');
    expect(specs['RaftSnapshotPolicy orders']).not.toHaveProperty('changes');
  });

  test.each([
    ['stor.s3.bucket=backups', /[aA]dditional propert.*stor/],
    ['cluster.replica=3', /spec.replica: field not declared/],
  ])('%s is refused', (value, message) => expect(render(chart, `--set=${value}`)).rejects.toThrow(message));

  test('another chart may depend on it several times, and turn one off', async () => {
    const parent = newFolder();
    const dependencies = ['locks', 'config', 'spare'].map((alias) => ({
      name: 'raftsman-cluster',
      version,
      alias,
      condition: `${alias}.enabled`,
    }));
    const config = { enabled: true, cluster: { replicas: 5, autoRestore: {} } };
    const files = {
      'Chart.yaml': { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies },
      'values.yaml': { global: { team: 'shop' }, config, spare: { enabled: false } },
    };
    for (const [file, content] of Object.entries(files)) writeFileSync(join(parent, file), JSON.stringify(content));
    mkdirSync(join(parent, 'charts'));
    symlinkSync(chart, join(parent, 'charts/raftsman-cluster'));
    const specs = await render(parent);
    expect(Object.keys(specs)).toHaveLength(8);
    expect(specs).toMatchObject({
      'RaftCluster shop-config': { replicas: 5, autoRestore: { storeName: 'shop-config-backups' } },
      'RaftSnapshotPolicy shop-locks': { clusterName: 'shop-locks', storeName: 'shop-locks-backups', changes: {} },
      'RaftSnapshotStore shop-locks-backups': { volume: { claimName: 'shop-locks-archives' } },
    });
  });
});

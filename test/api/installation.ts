/** The tests of an installation on one version of Kubernetes. Each version has its own prices for rules of CRDs. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { run } from '../../hack/kubernetes/command.ts';
import { type Cluster, startControlPlane } from '../../hack/kubernetes/control-plane.ts';
import { type KubernetesMinor, readyKubernetes } from '../../hack/kubernetes/parts.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../hack/kubernetes/ready.ts';
import type { Manifest } from '../../src/api/kinds.ts';
import { newFolder } from '../setup/folder.ts';
import { released } from '../setup/last-release.ts';
import { patienceMs, until } from '../setup/until.ts';
import { examples } from './manifests.ts';
import { findWrongAnswers } from './wrong-answers.ts';

const root = resolve(import.meta.dirname, '../..');

/** The commits of all releases. */
const releases = [
  'd2f7ab2',
  '4b578f9',
  'ed1f4694',
  'a3100798',
  '7e9f996d',
  '664ed636',
  '7906b834',
  '1bf85c52',
  '48980d62',
  '4cd19480',
  '6fe5b63e',
  released.commit,
];

const parseManifests = (text: string): Manifest[] => parseAllDocuments(text).flatMap((one) => one.toJS() ?? []);

/** Leaves out the objects of cert-manager, since the API server lacks their CRDs. */
const readExamples = (clone: string): Manifest[] =>
  globSync('examples/*.yaml', { cwd: clone })
    .flatMap((file) => parseManifests(readFileSync(join(clone, file), 'utf8')))
    .filter(({ apiVersion }) => !apiVersion.startsWith('cert-manager.io/'));

/** Without `helmVersion`, the usual ready-built Helm installs the chart. */
export function testInstallation(minor: KubernetesMinor, helmVersion?: string): void {
  let cluster: Cluster;
  let helmPath: string;

  const kubectl = async (args: readonly string[], input = '') =>
    run(await cluster.programs.path('kubectl'), [`--kubeconfig=${cluster.kubeconfig}`, ...args], { input });
  const helm = (...args: string[]) =>
    run(helmPath, [`--kubeconfig=${cluster.kubeconfig}`, '--namespace=raftsman-system', ...args]);
  const chart = ['raftsman', join(root, 'charts/raftsman')];

  /** A dry run, because several manifests have the same name. */
  async function expectAccepted(items: readonly Manifest[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const said = await kubectl(['create', '--validate=strict', '--dry-run=server', '--filename=-'], list);
    expect(said.match(/ created /g)).toHaveLength(items.length);
  }

  beforeAll(async () => {
    cluster = await startControlPlane(`install-${minor.replace('.', '-')}-${process.pid}`, toStderr(), minor);
    helmPath = helmVersion
      ? join(await unpackPackages([`kubernetes-helm=${helmVersion}`], toStderr(), ['helm']), 'helm')
      : await cluster.programs.path('helm');
    // This comes first, because the API server does not check the cost of rules that it has stored already.
    await kubectl(['create', '--dry-run=server', `--filename=${join(root, 'crds')}`]);
    await helm('install', ...chart, '--create-namespace');
    await kubectl(['wait', '--for=condition=Established', 'crd', '--all', `--timeout=${patienceMs}ms`]);
    await until('the account that pods need', () => kubectl(['get', 'serviceaccount', 'default']));
  }, 20 * 60_000);

  afterAll(() => cluster?.stop());

  test(`the API server is ${readyKubernetes[minor]}`, async () => {
    const { gitVersion } = JSON.parse(await kubectl(['get', '--raw=/version']));
    expect(gitVersion).toContain(`v${readyKubernetes[minor]}`);
  });

  test('the API server drops nothing of the CRDs, which a GitOps tool would report as a difference', async () => {
    const sent = parseManifests(await helm('get', 'manifest', 'raftsman'))
      .filter(({ kind }) => kind === 'CustomResourceDefinition')
      .map(({ spec }) => ({ spec }));
    const stored = await kubectl(['get', 'crd', '--output=json']);
    expect(JSON.parse(stored).items).toMatchObject(sent);
    expect(stored.includes('selectableFields')).toBe(minor !== '1.30');
  });

  test('every example is accepted', () => expectAccepted(readExamples(root)));

  test('every field is accepted', () => expectAccepted(examples.map(({ manifest }) => manifest)));

  test.each(releases)('every example of the release at %s is accepted', async (commit) => {
    const folder = newFolder();
    await run('git', ['archive', `--output=${folder}/examples.tar`, commit, 'examples'], { cwd: root });
    await run('tar', ['-xf', 'examples.tar'], { cwd: folder });
    await expectAccepted(readExamples(folder));
  });

  test('bad quantities and other mistakes are refused with the name of the field', async () => {
    expect(findWrongAnswers(await cluster.programs.path('kubectl'), cluster.kubeconfig)).toEqual([]);
  });

  test('Helm upgrades the release with the flag that the manual names', async () => {
    expect(await helm('upgrade', ...chart, '--reset-then-reuse-values')).toContain('REVISION: 2');
  });
}

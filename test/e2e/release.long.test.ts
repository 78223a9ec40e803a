/**
 * Releases to a registry on the node, deletes the clones, and then uses only the release, by the manual's commands.
 * @needs go root debian history conda
 */

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { debianArchive } from '../../hack/kubernetes/debian-image.ts';
import { findCluster } from '../../hack/kubernetes/index.ts';
import { architectures, ownArchitecture } from '../../hack/kubernetes/parts.ts';
import { cachedInside, clusterFolder } from '../../hack/kubernetes/places.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { readRecord } from '../../hack/kubernetes/record.ts';
import { startPart } from '../../hack/kubernetes/sandbox.ts';
import { platforms } from '../../hack/release/platforms.ts';
import { fetchTools, type Tools } from '../../hack/release/tools.ts';
import { kinds } from '../../src/api/kinds.ts';
import { version } from '../../src/base/version.ts';
import { cloneRepository, commitWorkTree, isolateTools, makeRelease, newKeys } from '../hack/release/clone.ts';
import { type Gate, openGate } from '../hack/release/gate.ts';
import { newFolder } from '../setup/folder.ts';
import { released } from '../setup/last-release.ts';
import { patienceMs, until } from '../setup/until.ts';
import { differences, readData, writeData } from './data.ts';
import { install, operatorReady, systemNamespace } from './install.ts';
import { anywhere, example, kubeconfig, localName, newNamespace, ready, removeNamespace } from './namespace.ts';
import { localValues, nothingWasRefused, operatorImage, release, withoutRaftsman } from './operator.ts';
import { Reader, recipe, withoutBuild } from './pages.ts';
import { followReadme } from './readme.ts';
import { bringReleased } from './released.ts';
import { expectSmallImage } from './small-image.ts';
import { onCluster } from './target.ts';
import { followTutorial } from './tutorial.ts';
import { Upgraded } from './upgraded.ts';

const files = newFolder();
let tools: Tools;
let gate: Gate;
let registry: string;

const textOf = (name: string, folder = files) => readFileSync(join(folder, name), 'utf8');
const releasedImage = () => textOf('images.txt').split('\n')[0]!;

/** A user who has the files of the release, and no clone. */
async function newReader(): Promise<Reader> {
  const places = { REGISTRY: registry, 'oci://': '--plain-http oci://', 'cosign ': `${tools.folder}/cosign ` };
  const reader = await Reader.of(kubeconfig(), places);
  await reader.type(`rm charts examples && cp '${files}'/* . && tar -xf examples.tar.gz`);
  return reader;
}

beforeAll(async () => {
  isolateTools();
  tools = await fetchTools(toStderr());
  const name = localName();
  const { addresses } = (await findCluster(name))!;
  // Through the gate, the registry has the same name for the host as for the node. It ends with the node.
  gate = await openGate((port) => `${addresses.node}:${port}`);
  const serve = [cachedInside(join(tools.folder, 'crane')), 'registry', 'serve', `--address=:${gate.port}`];
  startPart(readRecord(name)!.sandbox, clusterFolder(name), 'crane', serve);
  registry = `localhost:${gate.port}/team`;
  await until('the registry', async () => (await fetch(`http://127.0.0.1:${gate.port}/v2/`)).ok);
  for (const one of architectures) await tools.crane('push', await debianArchive(one), `${registry}/node:${one}`);
  const manifests = architectures.map((one) => `--manifest=${registry}/node:${one}`);
  await tools.crane('index', 'append', ...manifests, `--tag=${registry}/node:slim`);
});

afterAll(() => gate?.close());

test('a registry that goes away midway gets no tag, and another clone then releases the same digests and files', async () => {
  const repository = await commitWorkTree();
  const [first, second] = [await cloneRepository(repository), await cloneRepository(repository)];
  const { key } = await newKeys(tools);
  const variables = { REGISTRY: registry, KEY: key, DEBIAN: `${registry}/node:slim` };
  let chart: string | undefined;
  gate.decide = ({ url }) => {
    chart ??= /charts\/raftsman\/manifests\/(sha256:\w+)/.exec(url!)?.[1];
    return chart === undefined ? 'pass' : 'cut';
  };
  await expect(makeRelease(first, variables)).rejects.toThrow(`gone away. This run has tagged nothing as ${version}`);
  gate.decide = () => 'pass';
  const digestOf = (name: string) => tools.crane('digest', `${registry}/${name}:${version}`);
  for (const name of ['raftsman', 'charts/raftsman', 'charts/raftsman-cluster'])
    await expect(digestOf(name)).rejects.toThrow('_UNKNOWN');

  const env = { COSIGN_KEY: readFileSync(key, 'utf8'), TZ: 'Asia/Tokyo', XDG_CACHE_HOME: newFolder() };
  const DEBIAN = textOf('dist/release/base-image.txt', first).trim();
  expect(DEBIAN).toBe(`${variables.DEBIAN}@${await tools.crane('digest', variables.DEBIAN)}`);
  // The tag moves, and the recorded digest still gives the same release.
  await tools.crane('copy', `${registry}/node:${ownArchitecture}`, variables.DEBIAN);
  await makeRelease(second, { ...variables, DEBIAN, KEY: 'env://COSIGN_KEY' }, env);
  cpSync(join(second, 'dist/release'), files, { recursive: true });
  const checksums = textOf('dist/release/checksums.txt', first);
  for (const folder of [repository, first, second]) rmSync(folder, { recursive: true });
  expect(textOf('checksums.txt')).toBe(checksums);
  expect(releasedImage()).toBe(`${registry}/raftsman:${version}@${await digestOf('raftsman')}`);
  expect(await digestOf('charts/raftsman')).toBe(chart);
});

test('the signatures hold, but not for another key or a changed file', async () => {
  const reader = await newReader();
  const verify = () => reader.type(recipe('verify-release'));
  expect(await verify()).toContain('install.yaml: OK');
  await reader.type('echo >> install.yaml');
  await expect(verify()).rejects.toThrow('did NOT match');
  cpSync((await newKeys(tools)).publicKey, join(reader.folder, 'cosign.pub'));
  await expect(verify()).rejects.toThrow('no matching signatures');
});

test('another chart gets the chart of a cluster from the registry, and the release has a schema for each kind', async () => {
  const reader = await newReader();
  const dependencies = [{ name: 'raftsman-cluster', version, repository: `oci://${registry}/charts` }];
  writeFileSync(
    join(reader.folder, 'Chart.yaml'),
    stringify({ apiVersion: 'v2', name: 'shop', version, dependencies }),
  );
  const rendered = await reader.type(
    'mkdir shop && mv Chart.yaml shop && helm dependency update --plain-http shop && helm template shop shop',
  );
  expect(rendered).toContain('kind: RaftCluster');
  await reader.type(`cmp raftsman-cluster-${version}.tgz shop/charts/raftsman-cluster-${version}.tgz`);
  expect(textOf('checksums.txt').match(/_v1alpha1\.json$/gm)).toHaveLength(kinds.length);
});

test.each([...architectures])(
  'syft finds each bundled package in the image for %s, and the SBOM has them',
  async (one) => {
    const reader = await newReader();
    const licences = await reader.type(`tar -xOf kubectl-raftsman-${version}.tar.gz THIRD-PARTY-LICENSES.txt`);
    const bundled = licences.match(/^\S+ \d+\.\d+\.\S+(?= \(.*\)$)/gm)!;
    expect(bundled.length).toBeGreaterThan(80);
    const scanned = await tools.syft(
      `registry:${releasedImage()}`,
      `--platform=linux/${one}`,
      '--output=cyclonedx-json',
    );
    for (const sbom of [scanned, textOf(`sbom-${one}.cdx.json`)]) {
      const found = JSON.parse(sbom).components.map(
        (each: { name: string; version: string }) => `${each.name} ${each.version}`,
      );
      expect(found).toEqual(expect.arrayContaining([...bundled, `node ${process.versions.node}`]));
      expect(sbom).toMatch(new RegExp(`pkg:deb/\\w+/libc6@[^"]*arch=${one}`));
    }
  },
);

test('the source maps are those of the chunks in the npm package', async () => {
  const reader = await newReader();
  try {
    const chunksIn = async (file: string) => (await reader.type(`tar -tf ${file}`)).match(/[^/\n]+\.mjs/g)?.sort();
    const mapped = await chunksIn('source-maps.tar.gz');
    expect(mapped).toContain('main.mjs');
    expect(await chunksIn(`raftsman-${version}.tgz`)).toEqual(mapped);
  } finally {
    reader.leave();
  }
});

test('the release has an archive with Node.js for each platform, Krew gets these, and that of this machine runs', async () => {
  const nameOf = (platform: string) => `raftsman-${version}-${platform}`;
  const offered: { uri: string; sha256: string }[] = parse(textOf('raftsman.yaml')).spec.platforms;
  const names = [...platforms.map(nameOf), `kubectl-raftsman-${version}`].map((name) => `${name}.tar.gz`);
  expect(offered.map(({ uri }) => basename(uri))).toEqual(names);
  for (const { uri, sha256 } of offered) expect(textOf('checksums.txt')).toContain(`${sha256}  ${basename(uri)}\n`);
  const reader = await newReader();
  try {
    const own = nameOf(`linux-${ownArchitecture}`);
    expect(await reader.type(`tar -xf ${own}.tar.gz && ${own}/raftsman version`)).toBe(`${version}\n`);
  } finally {
    reader.leave();
  }
});

test('the released image has no shell, and runs what the manual runs in it', () => expectSmallImage(releasedImage()));

test('install.yaml gives an operator that backs up and restores, and deleting it keeps the clusters', async () => {
  await withoutRaftsman();
  const [reader, kubectl] = await Promise.all([newReader(), newNamespace('e2e-release-plain')]);
  try {
    await reader.follow('docs/start/install.md', 'Without Helm');
    await operatorReady(kubectl, patienceMs);
    expect(await operatorImage()).toBe(releasedImage());
    expect(await kubectl.in(systemNamespace).list('jobs')).toEqual([]);
    await followReadme(reader, kubectl);
    await nothingWasRefused();
  } finally {
    await reader.type('kubectl delete -f install.yaml');
  }
  expect(await kubectl.list('raftclusters')).toHaveLength(2);
  await withoutRaftsman();
  await removeNamespace(kubectl);
});

test('the tutorial works with the chart from the registry', async () => {
  await withoutRaftsman();
  await followTutorial(await newReader());
  expect(await operatorImage()).toBe(releasedImage());
});

test(`an upgrade from ${released.version} loses no acknowledged write, and the archived changes have them all`, async () => {
  const [old, reader] = await Promise.all([bringReleased(), newReader(), withoutRaftsman()]);
  await install({ ...release(), ...old, values: localValues }, patienceMs);
  const kubectl = await newNamespace('e2e-release-upgrade');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
  const images = { from: old.image, to: releasedImage() };
  const clusters = await Promise.all(['Embedded', 'Etcd'].map((engine) => Upgraded.of(kubectl, engine, images)));
  const each = (step: (cluster: Upgraded) => Promise<void>) => Promise.all(clusters.map(step));
  try {
    await each((one) => one.begin());
    await each((one) => one.archiveChanges());
    await reader.type(withoutBuild(recipe('upgrade-from-release')));
    await operatorReady(anywhere(), patienceMs);
    expect(await operatorImage()).toBe(images.to);
    await each((one) => one.becomeNew());
    await each((one) => one.compare());
    await each((one) => one.restoreChanges());
  } finally {
    await each((one) => one.end());
    await removeNamespace(kubectl);
  }
}, 1_800_000);

test('after an uninstall the cluster serves its data, and "Remove everything" leaves nothing', async () => {
  const [reader, kubectl] = await Promise.all([newReader(), newNamespace('e2e-release-end')]);
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
  await kubectl.apply(example('cluster.yaml'));
  await ready(kubectl, 'demo');
  const { expected } = await onCluster(kubectl, 'demo', (target) => writeData(target, '/shop', 100));
  await kubectl.apply(example('snapshot.yaml'));
  await kubectl.untilCondition('raftsnapshot', 'demo-first', { type: 'Complete', status: 'True' }, patienceMs);
  await nothingWasRefused();

  await reader.type(recipe('uninstall'));
  expect(await operatorImage()).toBe('');
  expect(differences(expected, (await onCluster(kubectl, 'demo', readData)).items)).toEqual([]);

  await reader.type(recipe('remove-all-finalizers'));
  await reader.type(recipe('remove-everything'));
  expect(await kubectl.run(['get', 'crd,namespaces', '--output=name'])).not.toContain('raftsman');
  const left = await kubectl.run(['get', 'statefulsets,pods,services,pvc,secrets', '--output=name']);
  expect(left).toBe('secret/archive-credentials\n');
  await removeNamespace(kubectl);
});

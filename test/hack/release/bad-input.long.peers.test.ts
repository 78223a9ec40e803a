/**
 * What stops a release, with the real crane and cosign. test/e2e/release.long.test.ts builds a whole one.
 * @needs conda git tar linux
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { writeImage } from '../../../hack/kubernetes/images.ts';
import { silent } from '../../../hack/kubernetes/progress.ts';
import { publish } from '../../../hack/release/publish.ts';
import { CHART, CLUSTER_CHART, IMAGE, type Part } from '../../../hack/release/release.ts';
import { chooseRepositories } from '../../../hack/release/repositories.ts';
import { type Staging, startStaging } from '../../../hack/release/staging.ts';
import { fetchTools, type Tools } from '../../../hack/release/tools.ts';
import { version } from '../../../src/base/version.ts';
import { newFolder } from '../../setup/folder.ts';
import { cloneRepository, commitWorkTree, isolateTools, makeRelease, newKeys } from './clone.ts';
import { type Gate, openGate } from './gate.ts';

let tools: Tools;
let server: Staging;
let gate: Gate;
let keys: { key: string; publicKey: string };
let clone: string;
let digests: Record<Part, string>;
let team = 0;

const registry = () => `127.0.0.1:${gate.port}/team-${team}`;
const release = (variables = {}, env = {}) =>
  makeRelease(clone, { REGISTRY: registry(), KEY: keys.key, DEBIAN: `${server.address}/none`, ...variables }, env);
const push = (chart = '') =>
  publish(
    { tools, repositories: chooseRepositories(registry(), chart), staging: server.address, key: keys.key },
    digests,
  );

async function pushTiny(repository: string): Promise<string> {
  const [archive, name] = [join(newFolder(), 'image.tar'), `${server.address}/${repository}:${version}`];
  await writeImage(archive, name, [{ path: '/name', text: repository }], {});
  await tools.crane('push', archive, name);
  return tools.crane('digest', name);
}

const readTags = () =>
  Promise.all(
    [IMAGE, CLUSTER_CHART, CHART].map(async (name) => {
      const url = `http://${server.address}/v2/team-${team}/${name}/manifests/${version}`;
      return (await fetch(url, { method: 'HEAD' })).headers.get('docker-content-digest');
    }),
  );

async function expectReleased(): Promise<void> {
  expect(await readTags()).toEqual([digests.image, digests.clusterChart, digests.chart]);
  for (const name of [IMAGE, CLUSTER_CHART, CHART])
    await tools.cosign(
      'verify',
      `--key=${keys.publicKey}`,
      '--insecure-ignore-tlog',
      `${registry()}/${name}:${version}`,
    );
}

beforeAll(async () => {
  isolateTools();
  tools = await fetchTools(silent);
  server = await startStaging(tools);
  gate = await openGate(() => server.address);
  keys = await newKeys(tools);
  clone = await cloneRepository(await commitWorkTree());
  digests = { image: await pushTiny(IMAGE), clusterChart: await pushTiny(CLUSTER_CHART), chart: await pushTiny(CHART) };
});

beforeEach(() => {
  team++;
  gate.decide = () => 'pass';
});

afterAll(() => {
  gate?.close();
  server?.stop();
});

test.each([
  [{ REGISTRY: '' }, {}, 'REGISTRY=: name a host'],
  [{ REGISTRY: 'https://127.0.0.1' }, {}, 'name a host'],
  [{ CHART_REPOSITORY: 'Chart' }, {}, 'CHART_REPOSITORY=Chart: name a repository'],
  [{ KEY: '' }, {}, 'KEY is missing: make a key with'],
  [{ KEY: 'none.key' }, {}, 'cosign cannot open KEY'],
  [{ KEY: 'env://COSIGN_KEY' }, { COSIGN_KEY: '' }, 'cosign cannot open KEY'],
  [{}, { COSIGN_PASSWORD: 'another' }, 'put its password into COSIGN_PASSWORD'],
  [{ URL: 'downloads' }, {}, 'say where the files will be'],
  [{ AUDIT: 'no' }, {}, 'the only value is skip'],
  [{}, { npm_config_offline: 'true' }, 'the scan for vulnerabilities could not run'],
  [{ AUDIT: 'skip' }, { npm_config_offline: 'true' }, /NOT SCANNED.*name a copy of it with DEBIAN=/s],
  [{}, {}, 'name a copy of it with DEBIAN='],
])('with %j and %j, nothing is tagged: %s', async (variables, env, message) => {
  await expect(release(variables, env)).rejects.toThrow(message);
  expect(await readTags()).toEqual([null, null, null]);
});

test('an image with another Node.js is refused', async () => {
  const [archive, name] = [join(newFolder(), 'image.tar'), `${server.address}/node:older`];
  const files = ['/etc/x', '/var/lib/dpkg/status', '/usr/local/bin/node'].map((path) => ({
    path,
    text: 'node.js/v26.10.0',
  }));
  await writeImage(archive, name, files, {}, 'amd64');
  await tools.crane('push', archive, name);
  await expect(release({ DEBIAN: name })).rejects.toThrow(/older@sha256:\w+ has Node.js 26.10.0, but the tests ran on/);
  expect(await readTags()).toEqual([null, null, null]);
});

test('a work tree with changes is refused, and they are named', async () => {
  const file = join(clone, 'src/new.ts');
  writeFileSync(file, '');
  await expect(release().finally(() => rmSync(file))).rejects.toThrow('commit or remove them\n?? src/new.ts');
});

test('a version that the registry has is refused, and stays', async () => {
  await push();
  await expect(release()).rejects.toThrow(`${CHART}:${version} exists already`);
  await expectReleased();
});

test('a registry that allows two parts in a name, as Docker Hub does, takes the chart with CHART_REPOSITORY', async () => {
  gate.decide = ({ url }) => (/^\/v2\/([^/]+\/){3,}(manifests|blobs)\//.test(url!.split('?')[0]!) ? 401 : 'pass');
  await expect(push()).rejects.toThrow(`${CHART} refuses`);
  const folder = newFolder();
  await tools.helm('package', join(clone, CHART), `--destination=${folder}`);
  await tools.helm('push', '--plain-http', join(folder, `raftsman-${version}.tgz`), `oci://${server.address}/charts`);
  digests.chart = await tools.crane('digest', `${server.address}/${CHART}:${version}`);
  const chart = `${registry()}/raftsman-chart`;
  await push(chart);
  expect(await tools.helm('template', '--plain-http', `oci://${chart}`, `--version=${version}`)).toContain(
    'kind: Deployment',
  );
  await expect(release({ CHART_REPOSITORY: chart })).rejects.toThrow(`${chart}:${version} exists already`);
});

test('make release-key writes a key that cosign opens, and never replaces it', async () => {
  const words = ['--old-file=node_modules/.raftsman-installed', 'release-key'];
  const makeKey = (env = {}) => run('make', words, { cwd: clone, env: { ...process.env, ...env } });
  await expect(makeKey({ COSIGN_PASSWORD: undefined })).rejects.toThrow('COSIGN_PASSWORD is not set');
  await makeKey();
  const publicKey = readFileSync(join(clone, 'cosign.pub'), 'utf8').trim();
  await expect(makeKey()).rejects.toThrow('cosign.key exists already');
  expect(await tools.cosign('public-key', `--key=${clone}/cosign.key`)).toBe(publicKey);
});

test('another image under the version’s tag is not replaced', async () => {
  const other = await pushTiny(`team-${team}/${IMAGE}`);
  await expect(push()).rejects.toThrow(`${IMAGE}:${version} exists already`);
  expect(await readTags()).toEqual([other, null, null]);
});

test('a registry with a password is refused before the build, and works with Docker’s login', async () => {
  gate.decide = ({ headers }) => (headers.authorization === `Basic ${btoa('user:secret')}` ? 'pass' : 401);
  await expect(release()).rejects.toThrow('log in with docker login');
  const auths = { [`127.0.0.1:${gate.port}`]: { auth: btoa('user:secret') } };
  writeFileSync(join(process.env['DOCKER_CONFIG']!, 'config.json'), JSON.stringify({ auths }));
  await push();
  await expectReleased();
});

test.each([
  ['the image', 1, 0],
  ['its signature', 2, 0],
  ['the chart of a cluster', 3, 0],
  ['its signature', 4, 0],
  ['the chart', 5, 0],
  ['its signature', 6, 0],
  ['the first tag', 7, 0],
  ['the second tag', 8, 1],
  ['the last tag', 9, 2],
])('if the registry refuses %s (manifest %i), the chart has no tag, and the next run finishes', async (_, at, tags) => {
  let manifests = 0;
  gate.decide = ({ method, url }) =>
    method === 'PUT' && url!.includes('/manifests/') && ++manifests >= at ? 403 : 'pass';
  await expect(push()).rejects.toThrow('run the same command again');
  expect(await readTags()).toEqual([tags > 0 ? digests.image : null, tags > 1 ? digests.clusterChart : null, null]);
  gate.decide = () => 'pass';
  await push();
  await expectReleased();
});

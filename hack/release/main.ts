/** `make release`: releases the commit of the current folder to a registry, and writes its files to dist/release. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { version } from '../../src/base/version.ts';
import { auditBundle } from '../audit/audit.ts';
import { writeKindSchemas } from '../generate/kind-schemas.ts';
import { packForKrew } from '../generate/krew.ts';
import { packFiles } from '../generate/pack-files.ts';
import { lastLines, run } from '../kubernetes/command.ts';
import { bundle } from '../kubernetes/own-programs.ts';
import type { Architecture } from '../kubernetes/parts.ts';
import { toStderr } from '../kubernetes/progress.ts';
import { stageCharts } from './chart.ts';
import { debianFolder, stageImage } from './image.ts';
import { platforms } from './platforms.ts';
import { publish, refuseReleased, signFiles } from './publish.ts';
import { type Commit, explain, type Release } from './release.ts';
import { chooseRepositories } from './repositories.ts';
import { startStaging } from './staging.ts';
import { packStandalone } from './standalone.ts';
import { fetchTools } from './tools.ts';

const OUTPUT = 'dist/release';

function readOptions() {
  const text = { type: 'string', default: '' } as const;
  const { values } = parseArgs({
    options: { registry: text, chart: text, key: text, debian: text, url: text, audit: text },
  });
  const repositories = chooseRepositories(values.registry, values.chart);
  if (values.key === '') throw new Error('KEY is missing: make a key with make release-key, and add KEY=cosign.key');
  if (!/^(https?:\/\/\S+)?$/.test(values.url))
    throw new Error(`URL=${values.url}: say where the files will be, such as https://example.com/downloads`);
  if (!['', 'skip'].includes(values.audit)) throw new Error(`AUDIT=${values.audit}: the only value is skip`);
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;
  const source = server && repository ? `${server}/${repository}` : '';
  return {
    ...values,
    repositories,
    source,
    url: values.url || (source ? `${source}/releases/download/v${version}` : '.'),
  };
}

async function readCleanCommit(): Promise<Commit> {
  const changes = await run('git', ['status', '--porcelain', '--untracked-files=normal']).catch(
    explain('a release is made from a commit: run this in a clone'),
  );
  if (changes !== '')
    throw new Error(`the work tree has changes: commit or remove them\n${lastLines(changes.trimEnd(), 10)}`);
  const [id, time] = (await run('git', ['log', '-1', '--no-show-signature', '--format=%H %cI'])).trim().split(' ');
  return { id: id!, time: new Date(time!) };
}

async function packDownloads({ files, commit }: Release, app: string, url: string): Promise<void> {
  await packForKrew(app, url, files);
  await run('npm', ['pack', '--ignore-scripts=false', `--pack-destination=${files}`]);
  await run('git', ['archive', `--output=${files}/examples.tar.gz`, commit.id, 'examples']);
}

async function packWithNode({ work, files }: Release, app: string): Promise<void> {
  const debian = (architecture: Architecture) => debianFolder(work, architecture);
  for (const one of platforms) await packStandalone(one, { app, debian, work }, files);
}

async function bundleWithMaps({ work, files }: Release, app: string): Promise<void> {
  const maps = join(work, 'maps');
  await bundle(app, maps);
  const names = readdirSync(maps).sort();
  writeFileSync(
    join(files, 'source-maps.tar.gz'),
    await packFiles(names.map((name) => [name, join(maps, name), 0o644])),
  );
}

async function main(): Promise<void> {
  const { registry, repositories, key, debian, source, url, audit } = readOptions();
  const commit = await readCleanCommit();
  const progress = toStderr();
  const tools = await fetchTools(progress);
  const publicKey = await tools
    .cosign('public-key', `--key=${key}`)
    .catch(explain('cosign cannot open KEY: name a private key, and put its password into COSIGN_PASSWORD'));
  await refuseReleased({ tools, repositories });

  const staging = await startStaging(tools);
  const work = mkdtempSync(join(tmpdir(), 'raftsman-release-'));
  process.on('exit', () => {
    staging.stop();
    rmSync(work, { recursive: true, force: true, maxRetries: 3 });
  });
  const [app, files] = [join(work, 'app'), join(work, 'files')];
  const release = { tools, commit, repositories, key, staging: staging.address, work, files };
  mkdirSync(files);
  writeFileSync(join(files, 'cosign.pub'), `${publicKey}\n`);
  await bundleWithMaps(release, app);
  if (audit === 'skip') console.error('make release: NOT SCANNED for vulnerabilities, because of AUDIT=skip');
  else
    await progress
      .step('scan for vulnerabilities', () => auditBundle(app))
      .catch(explain('a release needs a clean scan. To release without one, add AUDIT=skip'));
  const image = await progress.step('image and SBOMs', () => stageImage(release, { app, debian, source }));
  const charts = await progress.step('charts and manifests', () => stageCharts(release, image, source));
  // First, because Krew's manifest has their checksums.
  await progress.step('archives with Node.js', () => packWithNode(release, app));
  await progress.step('plugin, npm package and examples', () => packDownloads(release, app, url));
  writeKindSchemas(files);
  await signFiles(release);
  if ((await readCleanCommit()).id !== commit.id) throw new Error('the commit has changed meanwhile: run this again');
  // Before the tags: once they exist, no later run makes these files.
  cpSync(files, OUTPUT, { recursive: true });
  await progress.step(`push to ${registry}`, () => publish(release, { image, ...charts }));
  console.log(`image  ${repositories.image}:${version}@${image}`);
  for (const part of ['chart', 'clusterChart'] as const)
    console.log(`chart  oci://${repositories[part]}:${version}@${charts[part]}`);
  console.log(`files  ${OUTPUT}`);
}

function fail(message: string): never {
  console.error(`make release: ${message}`);
  process.exit(1);
}

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => fail('stopped: run the same command again'));
await main().catch((error: Error) => fail(error.message));
process.exit(0);

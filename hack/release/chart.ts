/** Makes the charts of a release, and what is derived from them: the manifests for kubectl, and the list of images. */
import { readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseDocument, stringify } from 'yaml';
import { version } from '../../src/base/version.ts';
import { defaultVersion } from '../../src/engines/etcd/releases.ts';
import { run } from '../kubernetes/command.ts';
import { CHART, CLUSTER_CHART, type Release } from './release.ts';

const NAMESPACE = 'raftsman-system';

async function writeManifests({ tools, files }: Release, chart: string): Promise<void> {
  // With hooks, kubectl would run the Job that uninstalls.
  const render = async (...flags: string[]) =>
    `${await tools.helm('template', 'raftsman', chart, `--namespace=${NAMESPACE}`, '--no-hooks', ...flags)}\n`;
  const namespace = stringify({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  // The CRDs have their own file, so that `kubectl delete -f install.yaml` deletes no cluster.
  writeFileSync(join(files, 'install.yaml'), namespace + (await render('--set=crds.install=false')));
  writeFileSync(join(files, 'crds.yaml'), await render('--show-only=templates/crds.yaml'));
}

/** Packs a chart into this file of the release, and puts it into the staging registry. Resolves to its digest. */
async function stageChart({ tools, work, staging, commit }: Release, chart: string, file: string): Promise<string> {
  await tools.helm('package', join(work, chart), `--destination=${work}`);
  renameSync(join(work, `${basename(chart)}-${version}.tgz`), file);
  utimesSync(file, commit.time, commit.time);
  await tools.helm('push', '--plain-http', file, `oci://${staging}/charts`);
  return tools.crane('digest', `${staging}/${chart}:${version}`);
}

/** The operator's chart names the image with this digest. Resolves to the digests of the charts. */
export async function stageCharts(release: Release, digest: string, source: string) {
  const { work, files, repositories, commit } = release;
  // Helm records the times of files. git gives them that of the commit.
  await run('git', ['archive', `--output=${work}/chart.tar`, commit.id, CHART, CLUSTER_CHART]);
  await run('tar', ['-xf', 'chart.tar'], { cwd: work });
  const valuesFile = join(work, CHART, 'values.yaml');
  const values = parseDocument(readFileSync(valuesFile, 'utf8'));
  const repository = repositories.image;
  for (const [name, value] of Object.entries({ repository, tag: version, digest }))
    values.setIn(['image', name], value);
  const runbook = ['monitoring', 'rules', 'runbookUrl'];
  if (source) values.setIn(runbook, `${source}/blob/${commit.id}/${values.getIn(runbook)}`);
  writeFileSync(valuesFile, values.toString({ lineWidth: 0 }));
  utimesSync(valuesFile, commit.time, commit.time);

  // The npm package has the name that Helm gives to the chart.
  const chart = join(files, `raftsman-chart-${version}.tgz`);
  const digests = {
    chart: await stageChart(release, CHART, chart),
    clusterChart: await stageChart(release, CLUSTER_CHART, join(files, `raftsman-cluster-${version}.tgz`)),
  };

  await writeManifests(release, chart);
  const etcd = `${values.getIn(['etcd', 'repository'])}:v${defaultVersion}`;
  writeFileSync(join(files, 'images.txt'), `${repository}:${version}@${digest}\n${etcd}\n`);
  return digests;
}

/** What a catalogue such as Artifact Hub shows of the chart: its README, and the annotations in Chart.yaml. */
import { parseAllDocuments, parseDocument, stringify } from 'yaml';
import { type AnyKind, kinds } from '../../src/api/kinds.ts';
import { formatPage } from './markdown.ts';

type Read = (file: string) => string;

const examples: Readonly<Record<string, string>> = {
  RaftCluster: 'cluster',
  RaftSnapshotStore: 'store-volume',
  RaftSnapshot: 'snapshot',
  RaftSnapshotPolicy: 'policy-nightly',
  RaftRestore: 'restore',
  RaftRecovery: 'recovery',
  RaftCompaction: 'compaction',
  RaftCompactionPolicy: 'compaction-policy',
  RaftClient: 'application',
};

function readExample(kind: AnyKind['kind'], read: Read): unknown {
  const file = `examples/${examples[kind]}.yaml`;
  const found = parseAllDocuments(read(file)).find((one) => one.get('kind') === kind);
  if (found === undefined) throw new Error(`${file} has no ${kind}`);
  return found.toJS();
}

/** Replaces the two generated annotations, and keeps the rest of Chart.yaml. */
export function annotateChart(read: Read): string {
  const chart = parseDocument(read('charts/raftsman/Chart.yaml'));
  const format = { lineWidth: 0, flowCollectionPadding: false };
  const annotate = (name: string, value: unknown) =>
    chart.setIn(['annotations', `artifacthub.io/${name}`], stringify(value, format));
  annotate(
    'crds',
    kinds.map(({ kind, version, plural, group, description }) => ({
      kind,
      version,
      name: `${plural}.${group}`,
      displayName: kind,
      description,
    })),
  );
  annotate(
    'crdsExamples',
    kinds.map(({ kind }) => readExample(kind, read)),
  );
  return chart.toString(format);
}

/** It has no links, since people read it outside of the repository. */
export function formatChartReadme(valuesTable: string, read: Read): string {
  const fence = (language: string, text: string) => `\`\`\`${language}\n${text.trim()}\n\`\`\``;
  return formatPage('hack/generate/chart-listing.ts and values.yaml', [
    '# Raftsman',
    `Raftsman runs etcd-compatible clusters on Kubernetes, backs them up, and checks every restore. It also backs up the etcd, Vault, OpenBao,
Nomad or Consul that you already run. This chart installs the operator and its CRDs.`,
    '## Install',
    '`REGISTRY` is the registry that has this release.',
    fence('sh', 'helm install raftsman oci://REGISTRY/charts/raftsman --namespace raftsman-system --create-namespace'),
    'Then apply a cluster. `kubectl explain raftcluster.spec` describes its fields.',
    fence('yaml', stringify(readExample('RaftCluster', read))),
    '`helm upgrade` also updates the CRDs. `helm uninstall` removes only the operator: clusters, disks and archives stay.',
    '## Values',
    valuesTable,
  ]);
}

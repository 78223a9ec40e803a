/**
 * The objects of the chart and the operator, against the rules in docs/run/pods.md#autopilot-eks-aks-and-openshift.
 *
 * @needs conda
 */

import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import type { PodTemplate } from '../../../src/api/pod.ts';
import { ownedBy } from '../../../src/kube/objects.ts';
import { quantity } from '../../../src/kube/quantity.ts';
import { clusterObjects } from '../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { jobManifest } from '../../../src/operator/resources/jobs/job-manifest.ts';
import type { Labels } from '../../../src/operator/resources/labels.ts';
import type { PodSettings } from '../../../src/operator/resources/pods/restricted.ts';
import { example, productionOnOneNode, root } from '../../e2e/namespace.ts';
import { requests } from '../resources/jobs/requests.ts';
import { clusterOf, namespace, settings, storeOf } from '../resources/objects.ts';

interface Container extends Pick<PodTemplate, 'resources'> {
  readonly image: string;
  readonly livenessProbe?: object;
  readonly readinessProbe?: object;
}
interface Made {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly selector?: Labels;
    readonly ports?: readonly object[];
    readonly replicas?: number;
    readonly backoffLimit?: number;
    readonly activeDeadlineSeconds?: number;
    readonly template: {
      readonly metadata: { readonly labels: Labels; readonly annotations?: Labels };
      readonly spec: PodTemplate & { readonly containers: Container[]; readonly initContainers?: Container[] };
    };
  };
}

const parseAll = (text: string) => parseAllDocuments(text).flatMap((one) => one.toJS() ?? []);
const production = parseAll(example('production.yaml'))[0].spec;

async function ofChart(values: string): Promise<Made[]> {
  const words = ['template', 'raftsman', `${root}/charts/raftsman`, `--set=crds.install=false,${values}`];
  return parseAll(await run(await tool('helm'), words));
}

function ofOperator(name: string, spec: object, more: Partial<PodSettings> = {}): Made[] {
  const cluster = clusterOf(name, spec);
  const common = { owner: ownedBy(cluster), settings: { ...settings, ...more } };
  const store = storeOf('s').spec;
  const objects = clusterObjects({
    ...common,
    cluster,
    token: 't',
    formed: false,
    size: 3,
    bootstrap: { store, key: 'a.snap' },
  });
  const job = { ...common, namespace, cluster: name, labels: {}, store, worksFor: cluster.spec };
  const jobs = Object.values(requests).map((request) =>
    jobManifest({ ...job, name: `${name}-${request.verb}`, component: 'snapshot', request }),
  );
  return [...Object.values(objects), ...jobs] as unknown as Made[];
}

const SERVERS = ['Deployment', 'StatefulSet'];
const WORKLOADS = [...SERVERS, 'Job'];
const only = (kinds: readonly string[], objects: readonly Made[]) => objects.filter(({ kind }) => kinds.includes(kind));
const podOf = ({ spec }: Made) => spec.template.spec;
const containersOf = (one: Made) => [...podOf(one).containers, ...(podOf(one).initContainers ?? [])];
const annotationOf = ({ spec }: Made, name: string) => spec.template.metadata.annotations?.[name];
const selects = (service: Made, { spec }: Made) =>
  Object.entries(service.spec.selector!).every(([key, value]) => spec.template.metadata.labels[key] === value);
const isUnique = ({ metadata, spec }: Made, among: readonly Made[]) =>
  only(['Service'], among).every(
    (other) => other.metadata.name === metadata.name || !isDeepStrictEqual(other.spec.selector, spec.selector),
  );

let all: Made[];
beforeAll(async () => {
  all = [
    ...(await ofChart('replicas=2')),
    ...ofOperator('plain', {}),
    ...ofOperator('etcd', { engine: { type: 'Etcd' } }),
    ...ofOperator('production', production),
  ];
});

test.each<[rule: string, kinds: string[], holds: (one: Made) => unknown]>([
  ['AKS: Services have unique selectors', ['Service'], (one) => isUnique(one, all)],
  [
    'each Service still selects one workload',
    ['Service'],
    (one) => only(WORKLOADS, all).filter((other) => selects(one, other)).length === 1,
  ],
  ['AKS: replicas are spread', SERVERS, (one) => podOf(one).topologySpreadConstraints?.length],
  [
    'AKS: servers have probes',
    SERVERS,
    (one) => podOf(one).containers.every((each) => each.livenessProbe && each.readinessProbe),
  ],
  [
    'AKS: containers have requests',
    WORKLOADS,
    (one) => containersOf(one).every(({ resources }) => resources?.requests?.['cpu'] && resources.requests['memory']),
  ],
  [
    'AKS: images have a tag other than latest',
    WORKLOADS,
    (one) => containersOf(one).every(({ image }) => /:(?!latest$)[^/]+$/.test(image)),
  ],
  [
    'AKS: its labels and its taint are not used',
    WORKLOADS,
    (one) => !/kubernetes\.azure\.com|CriticalAddonsOnly/.test(JSON.stringify(one)),
  ],
  [
    'all: pods use nothing of the host',
    WORKLOADS,
    (one) => !/"(host(Path|Port|Network|PID|IPC)|privileged)"/.test(JSON.stringify(one)),
  ],
  [
    'Autopilot: a mandatory anti-affinity needs 500m',
    WORKLOADS,
    (one) =>
      !podOf(one).affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ||
      quantity(podOf(one).containers[0]!.resources?.requests?.['cpu'])! >= 0.5,
  ],
  [
    'Cluster Autoscaler: exactly the Jobs that run once keep their node',
    WORKLOADS,
    (one) =>
      (annotationOf(one, 'cluster-autoscaler.kubernetes.io/safe-to-evict') === 'false') ===
      (one.spec.backoffLimit === 0),
  ],
  [
    'Karpenter: exactly the Jobs that end keep their node',
    WORKLOADS,
    (one) =>
      (annotationOf(one, 'karpenter.sh/do-not-disrupt') === 'true') === (one.spec.activeDeadlineSeconds !== undefined),
  ],
  ['Jobs need no three nodes', ['Job'], (one) => podOf(one).topologySpreadConstraints === undefined],
])('%s', (_, kinds, holds) => {
  const objects = only(kinds, all);
  expect(objects).not.toEqual([]);
  expect(objects.filter((one) => !holds(one)).map(({ metadata }) => metadata.name)).toEqual([]);
});

test('AKS: the Services of the first release can be updated in any order, and keep their ports and pods', () => {
  const there: Made[] = parseAll(
    readFileSync(`${root}/test/operator/resources/testdata/released-cluster.yaml`, 'utf8'),
  );
  for (const service of only(['Service'], ofOperator('demo', {}))) {
    const at = there.findIndex(({ metadata }) => metadata.name === service.metadata.name);
    expect(isUnique(service, there)).toBe(true);
    expect(service.spec.ports).toEqual(expect.arrayContaining([...there[at]!.spec.ports!]));
    expect(selects(service, only(['StatefulSet'], there)[0]!)).toBe(true);
  }
});

test("EKS Auto Mode: a cluster's members and Jobs share its SELinux level", () => {
  const securityContext = { seLinuxOptions: { level: 's0:c1,c2,c3' } };
  for (const one of only(WORKLOADS, ofOperator('c', { podTemplate: { securityContext } })))
    expect(podOf(one)).toMatchObject({ securityContext });
});

test('OpenShift: with assigned IDs, no pod names an ID or a level', async () => {
  const objects = [...(await ofChart('userIds=assigned')), ...ofOperator('c', production, { userIds: 'Assigned' })];
  expect(JSON.stringify(only(WORKLOADS, objects))).not.toMatch(/"(runAsUser|runAsGroup|fsGroup|seLinuxOptions)"/);
});

test('for one node, production.yaml loses its spread and nothing else', () => {
  const expected = parseAll(example('production.yaml'));
  expected[0].spec.podTemplate.topologySpreadConstraints = undefined;
  expect(parseAll(productionOnOneNode())).toEqual(expected);
});

/**
 * A real Prometheus reads a real operator with the scrape jobs of the manual, without the Prometheus operator.
 *
 * @needs root conda debian
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { POLICY } from '../../../src/operator/resources/labels.ts';
import { type Prometheus, runScrapeJobs } from '../../e2e/company/prometheus.ts';
import { pageOf } from '../../e2e/pages.ts';
import { until } from '../../setup/until.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

const rules = parse(pageOf('charts/raftsman/files/monitoring/alerts.yaml'));
const [ofService, { kubernetes_sd_configs: discovery, ...ofPods }] = ['service', 'pods'].map(
  (name) => parse(pageOf(`examples/prometheus/${name}.yml`)).scrape_configs[0],
);

/** The labels that discovery gives the chart's pod. Debian's Prometheus cannot ask Kubernetes itself. */
const discovered = {
  __meta_kubernetes_namespace: discovery[0].namespaces.names[0],
  __meta_kubernetes_pod_label_app_kubernetes_io_name: 'raftsman',
  __meta_kubernetes_pod_label_app_kubernetes_io_component: 'operator',
  __meta_kubernetes_pod_container_port_name: 'http',
};

let server: Plane;
beforeAll(async () => {
  server = await plane('plain-prometheus');
});
afterAll(async () => {
  await server?.stop();
});

async function createHealthyCluster(ground: Ground): Promise<void> {
  const backup = { clusterName: 'c', storeName: 'archives' };
  await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1 });
  await volumeStore(ground);
  await createSettledPolicy(ground, 'p', { ...backup, schedule: '0 0 1 1 *' });
  await ground.create(kinds.snapshot, 'n', backup, { labels: { [POLICY]: 'p' } });
  await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
}

async function ask<T>({ url }: Prometheus, path: string): Promise<T> {
  return ((await (await fetch(`${url}/api/v1/${path}`)).json()) as { data: T }).data;
}

/** Waits until Prometheus has evaluated every rule again, since a rule that has not run raises no alert either. */
async function untilAlertsAre(prometheus: Prometheus, labels: readonly object[]): Promise<void> {
  type Groups = { groups: { rules: { health: string; lastEvaluation: string; alerts: { labels: object }[] }[] }[] };
  const since = Date.now();
  await until('the expected alerts', async () => {
    const all = (await ask<Groups>(prometheus, 'rules')).groups.flatMap((group) => group.rules);
    expect(all.flatMap(({ alerts }) => alerts.map((alert) => alert.labels))).toEqual(labels);
    return all.length > 0 && all.every((rule) => rule.health === 'ok' && Date.parse(rule.lastEvaluation) > since);
  });
}

test.concurrent.each([
  ['the job for the Service', 'service', ofService, ofService.static_configs[0].labels],
  ['the job for pods', 'pods', ofPods, discovered],
  ['a job that adds no labels', 'bare', ofService, {}],
])('with %s, no alert is pending or firing until the operator stops', async (_, name, job, labels) => {
  const { promise: url, resolve: listening } = Promise.withResolvers<string>();
  await server.on(
    name,
    async (ground) => {
      await createHealthyCluster(ground);
      const targets = [new URL(await url).host];
      const prometheus = await runScrapeJobs([{ ...job, static_configs: [{ targets, labels }] }], rules);
      try {
        // The dashboard selects clusters by these labels.
        const query = `raftsman_cluster_ready{namespace="${ground.namespace}",raftcluster="c"}==1`;
        const path = `query?${new URLSearchParams({ query })}`;
        await until(async () => (await ask<{ result: unknown[] }>(prometheus, path)).result.length === 1);
        await untilAlertsAre(prometheus, []);

        await ground.stopOperator();
        await untilAlertsAre(prometheus, [
          { alertname: 'RaftsmanOperatorDown', namespace: 'raftsman-system', severity: 'critical' },
        ]);
      } finally {
        await prometheus.stop();
      }
    },
    { operator: { httpAddress: '127.0.0.1:0', listening } },
  );
});

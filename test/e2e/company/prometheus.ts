/**
 * Runs a real Prometheus on the host. It reads the targets of a ServiceMonitor and evaluates a PrometheusRule, as
 * Prometheus' operator would set it up.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { debianEnvironment, unpackDebian } from '../../../hack/kubernetes/debian.ts';
import { silent } from '../../../hack/kubernetes/progress.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePort } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import type { Kubectl } from '../kubectl.ts';

interface Monitor {
  readonly namespaceSelector: { readonly matchNames: readonly string[] };
  readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly endpoints: readonly { readonly port: string; readonly honorLabels: boolean }[];
}

interface EndpointSlice {
  readonly metadata: { readonly namespace: string };
  readonly endpoints: readonly { readonly addresses: readonly string[] }[];
  readonly ports: readonly { readonly name: string; readonly port: number }[];
}

interface Rules {
  readonly groups: readonly { readonly name: string; readonly rules: readonly Readonly<Record<string, unknown>>[] }[];
}

interface Alert {
  readonly state: 'pending' | 'firing';
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface Prometheus {
  readonly url: string;
  alerts(): Promise<Alert[]>;
  stop(): Promise<void>;
}

const everySecond = { scrape_interval: '1s', evaluation_interval: '1s' };

/** Finds the targets, since Debian's Prometheus cannot ask Kubernetes itself. */
async function targetsOf(kubectl: Kubectl, { selector, namespaceSelector, endpoints: [endpoint] }: Monitor) {
  const labels = Object.entries(selector.matchLabels).map((pair) => pair.join('='));
  const found = namespaceSelector.matchNames.map((name) => kubectl.in(name).list('endpointslices', '-l', `${labels}`));
  const slices = (await Promise.all(found)).flat() as unknown as EndpointSlice[];
  return slices.flatMap(({ metadata, endpoints, ports }) => {
    const port = ports.find(({ name }) => name === endpoint!.port)?.port;
    const targets = endpoints.map(({ addresses }) => `${addresses[0]}:${port}`);
    return port === undefined ? [] : [{ targets, labels: { namespace: metadata.namespace } }];
  });
}

/** Rules without their waiting times. test/operator/start/metrics checks those. */
const atOnce = ({ groups }: Rules) => ({
  groups: groups.map((group) => ({
    ...group,
    rules: group.rules.map(({ for: _, keep_firing_for, ...rule }) => rule),
  })),
});

export async function startPrometheus(kubectl: Kubectl, monitor: Monitor, rules: Rules): Promise<Prometheus> {
  return runPrometheus(await targetsOf(kubectl, monitor), monitor.endpoints[0]!.honorLabels, rules);
}

export async function runPrometheus(
  targets: readonly object[],
  honorsLabels: boolean,
  rules: Rules = { groups: [] },
): Promise<Prometheus> {
  return runScrapeJobs([{ job_name: 'raftsman', honor_labels: honorsLabels, static_configs: targets }], rules);
}

/** Resolves when the jobs have read metrics from a leading operator. */
export async function runScrapeJobs(jobs: readonly object[], rules: Rules): Promise<Prometheus> {
  const root = await unpackDebian('prometheus', silent);
  const folder = newFolder();
  const configuration = { global: everySecond, rule_files: ['rules.yaml'], scrape_configs: jobs };
  writeFileSync(join(folder, 'prometheus.yaml'), stringify(configuration));
  writeFileSync(join(folder, 'rules.yaml'), stringify(atOnce(rules)));
  const address = `127.0.0.1:${await freePort()}`;
  const child: ChildProcess = spawn(
    join(root, 'usr/bin/prometheus'),
    ['--config.file=prometheus.yaml', '--storage.tsdb.path=data', `--web.listen-address=${address}`],
    { cwd: folder, env: { ...process.env, ...debianEnvironment(root) }, stdio: ['ignore', 'ignore', 'pipe'] },
  );
  let said = '';
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-4000);
  });
  const ask = async (path: string) => fetch(`http://${address}${path}`, { signal: AbortSignal.timeout(5000) });
  const check = () => {
    if (child.exitCode !== null) throw new Error(`Prometheus ended with ${child.exitCode}: ${said}`);
  };
  /** Whether Prometheus serves, and has read metrics from the leading operator. */
  const ready = async () => {
    const answer = await ask('/api/v1/query?query=raftsman_leader==1').catch(() => undefined);
    return answer?.ok === true && ((await answer.json()) as { data: { result: unknown[] } }).data.result.length === 1;
  };
  const stop = async () => {
    if (child.exitCode === null && child.kill('SIGTERM')) await once(child, 'close');
    rmSync(folder, { recursive: true, force: true });
  };
  const waiting = { timeoutMs: 60_000, check, detail: () => said };
  await until('Prometheus to read metrics of the operator', ready, waiting).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    url: `http://${address}`,
    async alerts() {
      check();
      return ((await (await ask('/api/v1/alerts')).json()) as { data: { alerts: Alert[] } }).data.alerts;
    },
    stop,
  };
}

/** The alerts that the chart's rules raise on the operator's metrics, as Prometheus writes them. */
import { readFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { filledCaches } from '../../start/metrics/caches.ts';
import type { Promtool } from '../../start/metrics/promtool.ts';
import type { Sight } from './sight.ts';

const text = readFileSync(new URL('../../../../charts/raftsman/files/monitoring/alerts.yaml', import.meta.url), 'utf8');
const rules: { alert: string; for: string }[] = parse(text).groups.flatMap(({ rules }: { rules: [] }) => rules);

/** Longer than any rule waits. */
const MINUTES = 130;

export async function readMetrics({ objects, now }: Sight) {
  const caches = filledCaches();
  caches.clock.setWall(now);
  caches.put(...objects.filter(({ kind }) => kind.startsWith('Raft') && kind !== 'RaftRecovery'));
  const served = [...(await caches.scrape()), ['raftsman_leader{namespace="raftsman-system"}', 1] as const];
  return served.map(([series, value]) => ({ series, value }));
}

/**
 * If the metrics stayed as they are. promtool prints the alerts only as the difference to those that a test expects, so
 * this expects none.
 */
export function listAlerts(promtool: Promtool, metrics: Awaited<ReturnType<typeof readMetrics>>): string[] {
  const input_series = metrics.map(({ series, value }) => ({ series, values: `${value}+0x${MINUTES}` }));
  const alert_rule_test = rules.map(({ alert }) => ({ alertname: alert, eval_time: `${MINUTES}m`, exp_alerts: [] }));
  const tests = [{ interval: '1m', input_series, alert_rule_test }];
  const files = { 'alerts.yaml': text, 'tests.yaml': stringify({ rule_files: ['alerts.yaml'], tests }) };
  const { ok, said } = promtool(files, ['test', 'rules', 'tests.yaml']);
  const quoted = '("(?:[^"\\\\]|\\\\.)*")';
  const shape = new RegExp(`alertname="(\\w+)".*\\s+Annotations:\\{description=${quoted}.*summary=${quoted}`, 'g');
  const alerts = [...said.matchAll(shape)].map(([, name, description, summary]) => {
    const wait = rules.find(({ alert }) => alert === name)!.for;
    return `${name}, if this lasts for ${wait}: ${JSON.parse(summary!)}. ${JSON.parse(description!)}`;
  });
  if (!ok && alerts.length === 0) throw new Error(said);
  return alerts;
}

/**
 * `usage`: what fills a cluster's database, from a snapshot that a member sends, or from a store. It prints no values.
 */
import type { AnyCluster } from '../../../api/cluster.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { formatSize } from '../../../operator/resources/words/units.ts';
import { measureUsage, type Usage } from '../../archive/usage/measure-usage.ts';
import { measureBytes } from '../../archive/usage/shares.ts';
import { formatUsage, toUsageData } from '../../archive/usage/usage-layouts.ts';
import type { PluginCommand } from '../flags/plugin-flags.ts';
import type { Session } from '../session.ts';
import { openWholeHistory } from './whole-history.ts';

/** About what a database stores beside the name and value of each version. */
const RECORD_BYTES = 100;
/** A smaller gain is not worth any advice. */
const MIN_GAIN_BYTES = 2 ** 20;

export async function showUsage(session: Session, { words: [name = ''], flags }: PluginCommand): Promise<void> {
  const { screen, signal } = session;
  const { history, close, cluster, store, changes } = await openWholeHistory(session, name, 'usage', {});
  const usage = await measureUsage(history, { prefix: flags.prefix, signal }).finally(close);
  if (flags.output) return screen.data(toUsageData(usage), flags.output);
  screen.print(formatUsage(usage, screen.columns, changes !== undefined));
  if (cluster && store === undefined && !flags.prefix) adviseFreeing(session, cluster, usage);
}

function adviseFreeing(session: Session, { metadata, status }: AnyCluster, usage: Usage): void {
  const { total, freeableBytes, hasKubernetes } = usage;
  const { screen } = session;
  const ref = session.ref(metadata.name);
  const { sizeBytes = 0 } = status ?? {};
  const stored = measureBytes(total) + RECORD_BYTES * (total.keys + total.writes);
  // kube-apiserver compacts by itself.
  if (!hasKubernetes && freeableBytes > Math.max(total.liveBytes, MIN_GAIN_BYTES))
    screen.tell('Old revisions take most of it. To delete them:', pluginCommand('compact', ref, '--keep 0'));
  else if (sizeBytes > 2 * stored + MIN_GAIN_BYTES)
    screen.tell(
      `The largest member has ${formatSize(sizeBytes)}, much of it unused. To defragment, and keep all old revisions:`,
      pluginCommand('compact', ref),
    );
}

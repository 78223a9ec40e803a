/**
 * The page that shows clusters and backups. While no reader has it open, the operator only keeps a sample of each
 * cluster a minute. The code behind the lists is loaded with the first request for one.
 */

import type { FastifyPluginAsync } from 'fastify';
import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { findLargestLag, largest, type MemberStatus } from '../../engines/engine.ts';
import type { KubeConnection } from '../../kube/contract.ts';
import { othersTurn } from '../../kube/event-loop.ts';
import { type Key, keyOf } from '../../kube/objects.ts';
import { allClusters, anyCluster, type Views } from '../resources/dependencies.ts';
import type { KeyCounts } from '../resources/key-drops/key-counts.ts';
import type { Archived } from '../resources/stores/archived-changes.ts';
import type { Manager } from '../runtime/runtime-types.ts';
import type { Sample } from '../screens/web-ui-answers.ts';
import { RecentSamples, SAMPLE_MS } from './recent-samples.ts';
import { pageRoutes } from './routes.ts';

export interface PageSettings {
  /** To the API server, which is asked who a reader is. */
  readonly connection: KubeConnection;
  readonly prometheus?: string | undefined;
  /** The folder with the browser's files; for tests. */
  readonly files?: URL;
}

export interface PageOptions extends PageSettings {
  readonly manager: Pick<Manager, 'leading'>;
  readonly views: Views;
  /** The last answers of a cluster's members that still count, by name. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
  archived(cluster: Key): readonly Archived[];
  readonly keys: Pick<KeyCounts, 'of'>;
  readonly clock: Clock;
  readonly log: Log;
}

export interface WebPage {
  readonly routes: FastifyPluginAsync;
  /**
   * Runs on standby too: the Service leads readers to either pod, and the next active one then knows the last hours.
   */
  keepSamples(signal: AbortSignal): Promise<void>;
}

export function openPage(options: PageOptions): WebPage {
  const { views, members, clock } = options;
  const recent = new RecentSamples();
  const sampleOf = (key: Key): Sample => {
    const { sizeBytes, leader } = anyCluster(views, key)?.status ?? {};
    const answers = members(key);
    return {
      time: clock.now(),
      sizeBytes: largest(answers, 'sizeBytes') ?? sizeBytes,
      keys: options.keys.of(key)?.counts.at(-1)?.keys,
      lag: findLargestLag(answers),
      leader,
    };
  };
  for (const { cache } of [views.clusters, views.external])
    cache.subscribe((before, after) => before && !after && recent.forget(keyOf(before)));
  const samples = (key: Key) => [...recent.of(key, clock.now()), sampleOf(key)];
  return {
    routes: pageRoutes({ ...options, samples }),
    async keepSamples(signal) {
      for (await pause(clock, SAMPLE_MS, signal); !signal.aborted; await pause(clock, SAMPLE_MS, signal))
        for (const key of allClusters(views).map(keyOf)) {
          await othersTurn();
          if (anyCluster(views, key)) recent.add(key, sampleOf(key));
        }
    },
  };
}

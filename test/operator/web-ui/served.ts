/**
 * The page as the operator serves it, over real caches, but without controllers: objects stay as a test has written
 * them.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { systemClock } from '../../../src/base/clock.ts';
import { createLog } from '../../../src/base/log.ts';
import { createClient } from '../../../src/kube/client.ts';
import type { KubeConnection } from '../../../src/kube/contract.ts';
import { createViews } from '../../../src/operator/resources/dependencies.ts';
import { serveHttp } from '../../../src/operator/runtime/http.ts';
import { createManager } from '../../../src/operator/runtime/manager.ts';
import { openPage } from '../../../src/operator/web-ui/web-ui.ts';
import { manualClock } from '../../base/manual-clock.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';

export type Served = Awaited<ReturnType<typeof servePage>>;

/** Its caches are empty until `fill`. */
export async function servePage(connection: KubeConnection, namespaces: readonly string[], host = '127.0.0.1') {
  const folder = newFolder();
  for (const name of ['index.html', 'page.js', 'style.css', 'other.js']) writeFileSync(join(folder, name), name);
  const client = createClient(connection);
  const log = createLog({ write: () => {} });
  const manager = createManager({ client, log });
  const views = createViews(manager, systemClock, namespaces.join(','));
  const clock = manualClock(Date.now());
  const files = pathToFileURL(`${folder}/`);
  const page = openPage({
    connection,
    files,
    manager,
    views,
    members: () => new Map(),
    archived: () => [],
    keys: { of: () => undefined },
    clock,
    log,
  });
  const http = await serveHttp({
    address: `${host}:0`,
    metrics: manager.metrics,
    waitingFor: () => [],
    routes: page.routes,
  });
  const stop = new AbortController();
  let ended: Promise<void> | undefined;
  return {
    url: http.url,
    clock,
    async fill(): Promise<void> {
      ended = manager.start(stop.signal);
      await until('the caches to be filled', () => manager.leading);
    },
    async stop(): Promise<void> {
      stop.abort();
      await Promise.all([ended, http.close()]);
      client.close();
    },
  };
}

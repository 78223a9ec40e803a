/**
 * Measures what people wait for when they look: the first view of the page, and the plugin's `status`. And what the
 * page costs the operator.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { startChromium } from '../../test/operator/web-ui/browser.ts';
import type { Account, OperatorProcess } from './operator-process.ts';
import { output } from './owned.ts';
import { memoryOf } from './spent.ts';
import { median } from './table.ts';
import { timed } from './timed.ts';

const openMs = 20_000;
const runs = 5;

export interface Looks {
  /** From the address to the list of clusters. The operator has not loaded the page's code before. */
  readonly firstViewSeconds: number;
  /** The most that the operator takes more while the page is open. */
  readonly moreMb: number;
  readonly statusSeconds: number;
}

export async function looks(
  operator: OperatorProcess,
  { folder, server }: Account,
  namespace: string,
  cluster: string,
): Promise<Looks> {
  const browser = await startChromium();
  const before = memoryOf(operator.pid, 'VmRSS');
  let [firstViewSeconds, most] = [0, before];
  try {
    // Playwright looks for the rows by `eval`, which the page forbids.
    const page = await browser.newPage({ bypassCSP: true, extraHTTPHeaders: { authorization: 'Bearer any' } });
    // Chromium is busy with its own start.
    await delay(3_000);
    firstViewSeconds = await timed(async () => {
      await page.goto(operator.url);
      await page.waitForFunction('document.querySelector("tbody tr")');
    });
    for (const end = performance.now() + openMs; performance.now() < end; await delay(500))
      most = Math.max(most, memoryOf(operator.pid, 'VmRSS'));
  } finally {
    await browser.close();
  }
  const kubeconfig = join(folder, 'kubeconfig');
  const config = {
    clusters: [{ name: 'c', cluster: { server: server.origin, 'certificate-authority': join(folder, 'ca.crt') } }],
    users: [{ name: 'u', user: { token: 'any' } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u', namespace } }],
    'current-context': 'c',
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
  const plugin = [
    join(process.env['RAFTSMAN_TEST_BUNDLE']!, 'kubectl-raftsman'),
    'status',
    cluster,
    `--kubeconfig=${kubeconfig}`,
  ];
  const seconds: number[] = [];
  for (let run = 0; run < runs; run++) seconds.push(await timed(() => output(process.execPath, plugin, 60_000)));
  return { firstViewSeconds, moreMb: (most - before) / 2 ** 20, statusSeconds: median(seconds) };
}

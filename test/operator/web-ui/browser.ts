/** A real Chromium for tests of the page, which notes all that a page must not do. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join } from 'node:path';
import type { AxeResults } from 'axe-core';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';

const require = createRequire(import.meta.url);

export function findChromium(): string {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const found = folders.map((folder) => join(folder, 'chromium')).find((file) => existsSync(file));
  if (found === undefined) throw new Error('the tests of the page need chromium on the PATH: apt-get install chromium');
  return found;
}

export async function startChromium(): Promise<Browser> {
  const executablePath = findChromium();
  const { chromium } = require('playwright-core') as typeof import('playwright-core');
  // It resolves no name, so that it asks no other machine for anything.
  const args = [
    '--disable-gpu',
    '--disable-quic',
    '--no-proxy-server',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  ];
  return chromium.launch({ executablePath, args });
}

export interface Tab {
  readonly page: Page;
  /** Errors in the console, dialogs, and requests that do not read from the page's own address. */
  readonly faults: string[];
  /** Goes to a tab of a cluster's page, and waits until it is drawn. */
  turnTo(title: string): Promise<void>;
  /** The texts of a table's cells, row by row. */
  rows(table: string): Promise<string[][]>;
  /** The words that begin on one line and end on another. */
  brokenWords(): Promise<string[]>;
  /** The rules of accessibility that the page breaks now. */
  inaccessible(): Promise<string[]>;
}

/** Opens `url` in a profile of its own. */
export async function openTab(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Tab> {
  const context = await browser.newContext({ viewport: { width: 1200, height: 800 }, ...options });
  context.setDefaultTimeout(180_000);
  const page = await context.newPage();
  const faults: string[] = [];
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('dialog', (dialog) => faults.push(`a dialog: ${dialog.message()}`));
  page.on('request', (request) => {
    const isOwn = request.url().startsWith(url.replace(/#.*/, '')) && request.method() === 'GET';
    if (!isOwn) faults.push(`${request.method()} ${request.url()}`);
  });
  await page.goto(url);
  return {
    page,
    faults,
    async turnTo(title) {
      await page.locator('.tabs a', { hasText: title }).click();
      await page.locator('.tabs [aria-current]', { hasText: title }).waitFor();
    },
    rows: (table) =>
      page.evaluate(
        `[...document.querySelectorAll('table[aria-label="${table}"] tbody tr')].map((row) => [...row.cells].map((cell) => cell.innerText.replace(/\\s+/g, ' ').trim()))`,
      ),
    brokenWords: () =>
      page.evaluate(`[...document.querySelectorAll('main *')].flatMap((one) => [...one.childNodes])
        .filter((node) => node instanceof Text)
        .flatMap((node) => [...node.data.matchAll(/\\w+/g)].filter(({ 0: word, index }) => {
          const range = new Range();
          range.setStart(node, index);
          range.setEnd(node, index + word.length);
          return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
        }).map(String))`),
    async inaccessible() {
      await page.evaluate(`${readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')}; undefined`);
      const { violations } = await page.evaluate<AxeResults>('axe.run()');
      return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`);
    },
  };
}

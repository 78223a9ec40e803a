/** The pages name files and folders of this repository. A path that has moved sends a stranger nowhere. */
import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';

const root = resolve(import.meta.dirname, '../..');
const folders = ['src', 'test', 'hack', 'docs', 'charts', 'crds', 'examples', 'bin'];
const list = (patterns: readonly string[]) => globSync(patterns, { cwd: root, exclude: ['**/node_modules'] });

const entries = list(['*', ...folders.map((folder) => `${folder}/**`)]).map((path) => `/${path}`);
/** A page may leave out the beginning of a path, where its text says which folder it is about. */
const exists = (path: string) => entries.some((entry) => entry.endsWith(`/${path.replace(/\/$/, '')}`));

const beginnings = new Set([...folders, ...list(['src/*']).map((path) => path.slice('src/'.length))]);
/** These are in a member's data folder. */
const foreign = /^member\/(snap\/|shut-note$)/;

function isOurs(word: string): boolean {
  const hasPlaceholder = /\/[A-Z]+(\/|$)/.test(word);
  if (!/^\w[\w./-]*$/.test(word) || hasPlaceholder || foreign.test(word)) return false;
  return word.endsWith('.ts') || (word.includes('/') && beginnings.has(word.split('/', 1)[0]!));
}

/** The words in backticks, outside of blocks of code. commands.test.ts checks those blocks, and the links. */
function listPaths(page: string): string[] {
  const prose = page.replace(/^ *```.*?^ *```/gms, '');
  return [...prose.matchAll(/`([^`]+)`/g)].flatMap(([, code]) => code!.split(/[\s=']+/)).filter(isOurs);
}

test('each path that a page names exists', () => {
  // The changelog also names what is gone.
  const pages = list(['*.md', ...folders.map((folder) => `${folder}/**/*.md`)]).filter(
    (page) => page !== 'CHANGELOG.md',
  );
  const named = pages.flatMap((page) =>
    listPaths(readFileSync(join(root, page), 'utf8')).map((path) => ({ page, path })),
  );
  expect(named.length).toBeGreaterThan(300);
  expect(named.filter(({ path }) => !exists(path)).map(({ page, path }) => `${page}: ${path}`)).toEqual([]);
});

test.each([
  ['`src/main.ts`, `operator/restores` and `restore-plan.ts`', []],
  ['`proof-outcome.ts`', ['proof-outcome.ts']],
  ['`ain.ts`, with which the name of a file only ends', ['ain.ts']],
  ['`docs/back-up/stores`', ['docs/back-up/stores']],
  ['`make test ARGS=test/nowhere`', ['test/nowhere']],
  ['`namespace/shop`, `/var/lib/etcd` and `src/engines/NAME/`', []],
])('in %s, these are missing: %j', (page, missing) => {
  expect(listPaths(page).filter((path) => !exists(path))).toEqual(missing);
});

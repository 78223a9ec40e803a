/**
 * Writes the generated pages of the manual: the API reference, the chart's values, the findings, and the index of
 * reasons and error codes. Also the chart's README, and its annotations for Artifact Hub.
 *
 *   node hack/generate/manual.ts [--check]
 *
 * `--check` writes nothing, and exits with 1 when a page is out of date. A value, reason or code without an explanation
 * is an error either way.
 */

import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { customResourceDefinition } from '../../src/api/crd.ts';
import { kinds } from '../../src/api/kinds.ts';
import { type Crd, formatApiPage } from './api-page.ts';
import { annotateChart, formatChartReadme } from './chart-listing.ts';
import { formatCodesPage } from './codes-page.ts';
import { families } from './error-codes.ts';
import { formatFindingsPage } from './findings-page.ts';
import { others } from './other-words.ts';
import { reasons } from './reasons.ts';
import { formatValuesPage, formatValuesTable } from './values-page.ts';

const root = resolve(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(join(root, file), 'utf8');

function readSources(): Map<string, string> {
  const files = globSync('src/**/*.ts', { cwd: root, exclude: ['src/etcd/gen/**'] });
  return new Map(files.sort().map((file) => [file, read(file)]));
}

const readValuesTable = () =>
  formatValuesTable(read('charts/raftsman/values.yaml'), JSON.parse(read('charts/raftsman/values.schema.json')));

const pages: Readonly<Record<string, () => string>> = {
  'docs/reference/api.md': () => formatApiPage(kinds.map((kind) => customResourceDefinition(kind) as unknown as Crd)),
  'docs/reference/chart-values.md': () => formatValuesPage(readValuesTable()),
  'charts/raftsman/README.md': () => formatChartReadme(readValuesTable(), read),
  'charts/raftsman/Chart.yaml': () => annotateChart(read),
  'docs/run/findings.md': formatFindingsPage,
  'docs/troubleshoot/codes.md': () => formatCodesPage(readSources(), { reasons, families, others }),
};

const { values } = parseArgs({ options: { check: { type: 'boolean', default: false } } });
for (const [file, format] of Object.entries(pages)) {
  try {
    const page = format();
    if (existsSync(join(root, file)) && read(file) === page) continue;
    if (values.check) throw new Error('the page is out of date: run `make generate` and commit the result');
    writeFileSync(join(root, file), page);
    console.log(`wrote: ${file}`);
  } catch (error) {
    for (const line of (error as Error).message.split('\n')) console.error(`${file}: ${line}`);
    process.exitCode = 1;
  }
}

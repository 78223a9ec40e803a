/**
 * Writes `crds/*.yaml` and the chart's copy of them, and the kustomize component beside the chart, from the schemas of
 * src/api.
 *
 *   node hack/generate/crds.ts [--check] [--output crds] [--chart charts/raftsman]
 *
 * The chart's files go to `files/crds/`, since they are rendered as templates: so they are upgraded with the chart.
 * Helm's `resource-policy: keep` keeps them, and all users' data, when the chart is uninstalled. `--check` writes
 * nothing and exits with 1 when a file is missing, differs, or is left over; `--chart ''` leaves the chart out.
 */
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { kinds } from '../../src/api/kinds.ts';
import { crdFiles } from './crd-files.ts';
import { componentFiles } from './kustomize.ts';

const root = resolve(import.meta.dirname, '../..');

/** Every generated file: folder to (file name to content). */
export function generatedFiles(output: string, chart: string): ReadonlyMap<string, ReadonlyMap<string, string>> {
  // If Argo CD or Flux pruned a CRD, Kubernetes would delete all objects of that kind, and their data with them.
  const stays = {
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
    'kustomize.toolkit.fluxcd.io/prune': 'disabled',
  };
  const folders = new Map([[output, crdFiles(kinds, stays)]]);
  if (chart !== '')
    folders.set(join(chart, 'files', 'crds'), crdFiles(kinds, { ...stays, 'helm.sh/resource-policy': 'keep' }));
  return folders;
}

async function present(folder: string): Promise<readonly string[]> {
  try {
    return (await readdir(folder)).filter((file) => file.endsWith('.yaml'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** The paths of files that differ from the schemas. With `write`, they are corrected. */
export async function generate(
  folders: ReadonlyMap<string, ReadonlyMap<string, string>>,
  { write }: { readonly write: boolean },
): Promise<readonly string[]> {
  const stale: string[] = [];
  for (const [folder, files] of folders) {
    const there = await present(folder);
    if (write) await mkdir(folder, { recursive: true });
    for (const file of there.filter((name) => !files.has(name))) {
      stale.push(join(folder, file));
      if (write) await rm(join(folder, file));
    }
    for (const [file, content] of files) {
      const path = join(folder, file);
      if (there.includes(file) && (await readFile(path, 'utf8')) === content) continue;
      stale.push(path);
      if (write) await writeFile(path, content);
    }
  }
  return stale.sort();
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      check: { type: 'boolean', default: false },
      output: { type: 'string', default: join(root, 'crds') },
      chart: { type: 'string', default: join(root, 'charts', 'raftsman') },
    },
  });
  const folders = new Map(generatedFiles(values.output, values.chart));
  if (values.chart !== '') folders.set(join(values.chart, '..', 'kustomize'), componentFiles());
  const stale = await generate(folders, { write: !values.check });
  for (const path of stale) console.log(`${values.check ? 'out of date' : 'wrote'}: ${relative(process.cwd(), path)}`);
  if (values.check && stale.length > 0) {
    console.error('The CRDs differ from the schemas in src/api: run `make generate` and commit the result.');
    process.exitCode = 1;
  }
}

/**
 * Runs programs of this repository in a cluster. Its processes do not see /tmp, and perhaps not this checkout either.
 */
import { constants, copyFileSync, existsSync, mkdirSync, realpathSync, renameSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { run } from './command.ts';
import { withLock } from './lock.ts';
import { cachedInside, cacheRoot, inside } from './places.ts';

export const root = resolve(import.meta.dirname, '../..');

/** The bundle of Raftsman that the image has. */
export const bundle = (folder: string, mapsFolder?: string): Promise<string> =>
  run(process.execPath, ['esbuild.config.js', folder, ...(mapsFolder ? [mapsFolder] : [])], { cwd: root });

/** The project's Node, as seen from the cluster's processes. */
async function nodeInside(): Promise<string> {
  const copy = join(cacheRoot(), 'node', process.version);
  await withLock('node', async () => {
    if (existsSync(copy)) return;
    mkdirSync(join(copy, '..'), { recursive: true });
    copyFileSync(realpathSync(process.execPath), `${copy}.new`, constants.COPYFILE_FICLONE);
    renameSync(`${copy}.new`, copy);
  });
  return cachedInside(copy);
}

/** The command that starts Raftsman in the cluster with this folder. */
export async function raftsmanInside(folder: string): Promise<readonly string[]> {
  const node = await nodeInside();
  await bundle(join(folder, 'raftsman'));
  return [node, `${inside.state}/raftsman/main.mjs`];
}

/** The command that starts a program of this folder in the cluster. */
export async function programInside(folder: string, file: string): Promise<readonly string[]> {
  const node = await nodeInside();
  const name = file.replace('.ts', '.mjs');
  await build({
    entryPoints: [join(import.meta.dirname, file)],
    outfile: join(folder, 'config', name),
    bundle: true,
    platform: 'node',
    format: 'esm',
    // Packages in CommonJS, such as gRPC's, require Node's own modules.
    banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
    define: { RAFTSMAN_VERSION: '"local"' },
    logLevel: 'warning',
  });
  return [node, `${inside.state}/config/${name}`];
}

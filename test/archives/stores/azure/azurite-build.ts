/**
 * The emulator of Azure Blob Storage as one file in the cache. Its packages weigh a quarter of a gigabyte, most of it
 * for databases and telemetry that tests have no use for, so they are neither the project's own nor kept.
 */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { run } from '../../../../hack/kubernetes/command.ts';
import { withLock } from '../../../../hack/kubernetes/lock.ts';
import { cacheRoot } from '../../../../hack/kubernetes/places.ts';
import { type Progress, toStderr } from '../../../../hack/kubernetes/progress.ts';

const sources = join(import.meta.dirname, 'azurite');
const files = ['package.json', 'package-lock.json'];
/** Loaded only for a database that is not asked for, or on another system. */
const never = ['pg', 'pg-hstore', 'pg-native', 'sqlite3', 'oracledb', 'ibm_db', 'snowflake-sdk'];

/** The path of the program, which is built first if it is not cached. */
export async function azuriteProgram(progress: Progress = toStderr()): Promise<string> {
  const hash = createHash('sha256').update(readFileSync(import.meta.filename));
  for (const file of files) hash.update(readFileSync(join(sources, file)));
  const program = join(cacheRoot(), 'parts', `azurite-${hash.digest('hex').slice(0, 12)}.cjs`);
  if (existsSync(program)) return program;
  return withLock('azurite', async () => {
    if (!existsSync(program)) await progress.step('build azurite from npm packages', () => bundle(program));
    return program;
  });
}

async function bundle(program: string): Promise<void> {
  const aside = join(cacheRoot(), 'parts', `.building-azurite-${process.pid}`);
  rmSync(aside, { recursive: true, force: true });
  mkdirSync(aside, { recursive: true });
  try {
    for (const file of files) copyFileSync(join(sources, file), join(aside, file));
    await run('npm', ['ci', '--silent', '--ignore-scripts', '--no-fund', '--no-audit'], {
      cwd: aside,
      failure: 'DOWNLOAD_FAILED',
    });
    // It reports to its makers unless told not to: here it could not if it wanted.
    const telemetry = join(aside, 'no-telemetry.cjs');
    writeFileSync(telemetry, 'module.exports = {};\n');
    const outfile = join(aside, 'azurite.cjs');
    await build({
      entryPoints: [join(aside, 'node_modules/azurite/dist/src/blob/main.js')],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      minifyWhitespace: true,
      external: never,
      alias: { applicationinsights: telemetry },
      logLevel: 'error',
    });
    renameSync(outfile, program);
  } finally {
    rmSync(aside, { recursive: true, force: true });
  }
}

if (import.meta.main) await azuriteProgram();

/** Bundles a target into one file, in which each branch of the parser is counted. */
import { readFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { join, relative } from 'node:path';
import { build } from 'esbuild';
import { createInstrumenter } from 'istanbul-lib-instrument';
import { counts } from './counts.ts';
import { parsers } from './parsers.ts';

const root = join(import.meta.dirname, '../../..');

export async function bundleTarget(name: string, outfile: string): Promise<void> {
  const instrumenter = createInstrumenter({ esModules: true, coverageVariable: counts });
  await build({
    stdin: {
      contents: `export { target } from './targets/${name}.ts'; export { fuzz } from './fuzz.ts';`,
      resolveDir: import.meta.dirname,
    },
    outfile,
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    target: 'node26',
    format: 'esm',
    define: { RAFTSMAN_VERSION: '"0.0.0"' },
    banner: {
      js: "import { createRequire as raftsmanRequire } from 'node:module'; const require = raftsmanRequire(import.meta.url);",
    },
    plugins: [
      {
        name: 'count-branches',
        setup: ({ onLoad }) =>
          onLoad({ filter: /\/src\/.*\.ts$/ }, async ({ path }) => {
            const file = relative(root, path);
            if (!parsers[name]!.some((place) => file.startsWith(place))) return undefined;
            const source = stripTypeScriptTypes(await readFile(path, 'utf8'));
            return { contents: instrumenter.instrumentSync(source, file), loader: 'js' };
          }),
      },
    ],
    logLevel: 'warning',
  });
}

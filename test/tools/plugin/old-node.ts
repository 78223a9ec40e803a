import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newFolder } from '../../setup/folder.ts';

/** Variables with which the tests' Node.js has two traits of version 20: few listeners for a signal, and no zstd. */
export function asNode20(): NodeJS.ProcessEnv {
  const file = join(newFolder(), 'node-20.cjs');
  writeFileSync(
    file,
    `globalThis.AbortController = class extends AbortController {
      constructor() { super(); require('node:events').setMaxListeners(10, this.signal); }
    };
    const zlib = require('node:zlib');
    for (const name of Object.keys(zlib)) if (/zstd/i.test(name)) delete zlib[name];`,
  );
  return { NODE_OPTIONS: `--require ${file}` };
}

/** Where the plugin begins if it is installed as one file, without the program's other commands. */
import { basename } from 'node:path';
import { runPlugin } from './plugin.ts';

// Node.js has zstd since 22.15. `changes` never uses it, but loads the code for archives, which expects the function to exist.
const zlib: { zstdDecompress?: unknown } = process.getBuiltinModule('node:zlib');
zlib.zstdDecompress ??= () => {
  throw new Error('zstd needs Node.js 22.15 or newer');
};

const [, self = '', ...argv] = process.argv;
// kubectl asks a link of this name for completions.
const completes = basename(self) === 'kubectl_complete-raftsman';
void runPlugin(completes ? ['complete', ...argv] : argv).then((status) => {
  process.exitCode = status;
});

/** Where the plugin begins if it is installed as one file, without the program's other commands. */
import { basename } from 'node:path';
import { runPlugin } from './plugin.ts';

const [, self = '', ...argv] = process.argv;
// kubectl asks a link of this name for completions.
const completes = basename(self) === 'kubectl_complete-raftsman';
void runPlugin(completes ? ['complete', ...argv] : argv).then((status) => {
  process.exitCode = status;
});

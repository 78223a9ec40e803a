/** npm runs this before it packs or installs a checkout. It builds dist/, with whatever Node.js runs npm. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, realpathSync, unlinkSync } from 'node:fs';
import { join, sep } from 'node:path';

const { env } = process;
const { name, devDependencies = {} } = JSON.parse(readFileSync('package.json', 'utf8'));

/**
 * For `npm install --global` of a git URL, npm 11 starts a second npm to install the packages of its temporary clone. That one inherits
 * --global. So it installs no package, and replaces the folder that the first npm is filling with a link to the clone, which is deleted later.
 * Returns that link.
 */
function findLinkToClone() {
  const { npm_config_cache: cache = '', npm_config_global_prefix: prefix = '' } = env;
  const [link, clone] = [join(prefix, 'lib/node_modules', name), realpathSync('.')];
  const isTemporary = existsSync(cache) && clone.startsWith(realpathSync(cache) + sep);
  return isTemporary && existsSync(link) && realpathSync(link) === clone ? link : undefined;
}

function installPackages() {
  // The flags undo those of the npm that runs this script. esbuild's own program is an optional package.
  const here = ['--global=false', '--location=project', '--prefix=.', '--dry-run=false'];
  const what = ['--include=dev', '--include=optional', '--ignore-scripts'];
  // Standard output belongs to `npm pack`, which prints the file's name there.
  execFileSync(process.execPath, [env.npm_execpath, 'ci', ...here, ...what], { stdio: ['ignore', 2, 2] });
}

const link = findLinkToClone();
// The second npm still needs its link. The first one runs this script again.
if (link && env._PACOTE_NO_PREPARE_) process.exit(0);
if (link) {
  unlinkSync(link);
  mkdirSync(link);
}
if (Object.keys(devDependencies).some((one) => !existsSync(join('node_modules', one)))) installPackages();
await import('./esbuild.config.js');
// The Node.js that npm had unpacked was in the folder that the link replaced.
const node = 'node_modules/.bin/node';
if (link && existsSync(node) && !env.npm_config_omit?.includes('optional')) copyFileSync(node, 'dist/node');

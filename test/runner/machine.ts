/** How to find out whether this machine has what a test file needs. */

import { run, which } from '../../hack/kubernetes/command.ts';
import { glibcComplaint, unpackDebian } from '../../hack/kubernetes/debian.ts';
import { buildParts, installedGoComplaint } from '../../hack/kubernetes/go-build.ts';
import { isBuilt } from '../../hack/kubernetes/go-settings.ts';
import { oldestGlibc } from '../../hack/kubernetes/parts.ts';
import { unpackReady } from '../../hack/kubernetes/ready.ts';
import { probeMachine } from '../../hack/kubernetes/sandbox.ts';
import { isInHistory } from '../member/released-program.ts';

import type { Machine } from './needs.ts';

const has = (...names: string[]): boolean => names.every((name) => which(name) !== undefined);
const command = (name: string) => ({ words: name, isThere: () => has(name) });

async function hasVersion(name: string, major: number, minor = 0): Promise<boolean> {
  const said = await run(name, ['--version']).catch(() => '');
  const [found = 0, foundMinor = 0] = /\d+(\.\d+)?/.exec(said)?.[0].split('.').map(Number) ?? [];
  return found > major || (found === major && foundMinor >= minor);
}

const quickParts = ['etcd', 'etcdctl', 'etcdutl', 'versitygw'] as const;

export const thisMachine: Machine = {
  go: {
    words: 'Go 1.27',
    isThere: async () => quickParts.every(isBuilt) || (await installedGoComplaint()) === undefined,
    prepare: (progress) => buildParts(quickParts, progress).then(() => true),
  },
  root: {
    words: 'root on Linux, with iproute2 and the right to make namespaces',
    isThere: async () => (await probeMachine()) === undefined,
  },
  conda: {
    words: 'micromamba, mamba or conda with access to conda-forge',
    isThere: () => ['micromamba', 'mamba', 'conda'].some((name) => has(name)),
    prepare: async (progress) => (await unpackReady(progress)) !== undefined,
  },
  debian: {
    words: `Linux with glibc ${oldestGlibc}, tar and access to a mirror of Debian`,
    isThere: () => has('tar') && glibcComplaint() === undefined,
    prepare: (progress) => unpackDebian('prometheus', progress).then(() => true),
  },
  debootstrap: {
    words: 'wget, gpgv and micromamba, for a bare Debian',
    isThere: () => has('wget', 'gpgv', 'micromamba'),
  },
  git: command('git'),
  openssl: command('openssl'),
  tar: { words: 'tar and gzip', isThere: () => has('tar', 'gzip') },
  history: { words: 'git, tar and a clone with its whole history', isThere: () => has('git', 'tar') && isInHistory },
  linux: { words: 'Linux', isThere: () => process.platform === 'linux' },
  chromium: command('chromium'),
  clients: {
    words: 'Python 3.15, Java 25 and Maven 3.10',
    isThere: async () =>
      (await Promise.all([hasVersion('python3', 3, 15), hasVersion('javac', 25), hasVersion('mvn', 3, 10)])).every(
        Boolean,
      ),
  },
};

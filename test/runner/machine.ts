/** How to find out whether this machine has what a test file needs. */
import { run, which } from '../../hack/kubernetes/command.ts';
import { unpackDebian } from '../../hack/kubernetes/debian.ts';
import { buildParts, installedGoComplaint } from '../../hack/kubernetes/go-build.ts';
import { isBuilt } from '../../hack/kubernetes/go-settings.ts';
import { unpackReady } from '../../hack/kubernetes/ready.ts';
import { machineComplaint } from '../../hack/kubernetes/sandbox.ts';
import { isInHistory } from '../member/first-release.ts';

import type { Machine } from './needs.ts';

const has = (...names: string[]): boolean => names.every((name) => which(name) !== undefined);
const command = (name: string) => ({ words: name, isThere: () => has(name) });
const quickParts = ['etcd', 'etcdctl', 'etcdutl', 'versitygw'] as const;

/** Programs go into the cache under a lock, which `flock` takes. */
export const thisMachine: Machine = {
  go: {
    words: 'Go 1.26',
    isThere: async () => has('flock') && (quickParts.every(isBuilt) || (await installedGoComplaint()) === undefined),
    prepare: (progress) => buildParts(quickParts, progress).then(() => true),
  },
  root: {
    words: 'root on Linux, with iproute2 and the right to make namespaces',
    // Root in a container usually lacks that right.
    isThere: async () =>
      machineComplaint(process.getuid?.(), process.platform, has) === undefined &&
      run('unshare', ['--mount', '--net', '--pid', '--fork', '--mount-proc', 'true']).then(
        () => true,
        () => false,
      ),
  },
  conda: {
    words: 'micromamba, mamba or conda with access to conda-forge',
    isThere: () => has('flock') && ['micromamba', 'mamba', 'conda'].some((name) => has(name)),
    prepare: async (progress) => (await unpackReady(progress)) !== undefined,
  },
  'apt-get': {
    words: 'apt-get',
    isThere: () => has('flock', 'apt-get', 'dpkg', 'dpkg-deb'),
    prepare: (progress) => unpackDebian('prometheus', progress).then(() => true),
  },
  git: command('git'),
  flock: command('flock'),
  openssl: command('openssl'),
  tar: { words: 'tar and gzip', isThere: () => has('tar', 'gzip') },
  history: { words: 'git, tar and a clone with its whole history', isThere: () => has('git', 'tar') && isInHistory },
  linux: { words: 'Linux', isThere: () => process.platform === 'linux' },
  chromium: command('chromium'),
  clients: { words: 'Python, Java and Maven', isThere: () => has('python3', 'java', 'mvn') },
};

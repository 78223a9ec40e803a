/**
 * Copies what Raftsman runs on out of the unpacked Debian image of Node.js: no shell, no package manager and no npm. It
 * runs none of these files, so another architecture needs no emulation. The Dockerfile has only this file of hack/.
 */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

const libraries = (...names: string[]) => names.map((name) => `usr/lib/*-linux-gnu/lib${name}.so.*`);

/** The files that are kept, by their Debian package. */
export const keptFiles: Readonly<Record<string, readonly string[]>> = {
  'base-files': ['usr/lib/os-release', 'etc/debian_version', 'usr/share/common-licenses'],
  // Nomad, which a restore test runs in this image, loads libresolv.
  libc6: ['usr/{lib,lib64,lib/*-linux-gnu}/ld-linux-*', ...libraries('c', 'dl', 'm', 'pthread', 'resolv', 'rt')],
  libatomic1: libraries('atomic'),
  'libgcc-s1': libraries('gcc_s'),
  'libstdc++6': libraries('stdc++'),
  // It has the licence of the three above.
  'gcc-12-base': [],
  // The manual gets the plugin with cat. `kubectl cp` needs tar and test.
  coreutils: ['cat', 'du', 'ls', 'sleep', 'test'].map((name) => `usr/bin/${name}`),
  tar: ['usr/bin/tar'],
  libacl1: libraries('acl'),
  libselinux1: libraries('selinux'),
  'libpcre2-8-0': libraries('pcre2-8'),
};

/** `cpSync` fails on an absolute link whose target is in the image and not on this machine. */
function copyWithLinks(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  const kind = lstatSync(from);
  if (kind.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
  else if (kind.isFile()) copyFileSync(from, to);
  else for (const name of readdirSync(from)) copyWithLinks(join(from, name), join(to, name));
}

export function writeSmallRoot(debian: string, root: string): void {
  const copy = (path: string) => copyWithLinks(join(debian, path), join(root, path));
  for (const pattern of ['usr/local/bin/node', ...Object.values(keptFiles).flat()]) {
    const paths = globSync(pattern, { cwd: debian });
    if (paths.length === 0)
      throw new Error(`the image in DEBIAN has no /${pattern}: name a copy of the one that the Dockerfile names`);
    paths.forEach(copy);
  }
  const packages = Object.keys(keptFiles);
  globSync(['usr/local/LICENSE', ...packages.map((name) => `usr/share/doc/${name}`)], { cwd: debian }).forEach(copy);
  for (const name of ['bin', 'lib', 'lib64'])
    if (existsSync(join(root, 'usr', name))) symlinkSync(`usr/${name}`, join(root, name));
  symlinkSync('../usr/lib/os-release', join(root, 'etc/os-release'));
  for (const folder of ['tmp', 'var/lib/dpkg']) mkdirSync(join(root, folder), { recursive: true });
  chmodSync(join(root, 'tmp'), 0o1777);

  // Scanners find the packages and their versions in dpkg's list.
  const entries = readFileSync(join(debian, 'var/lib/dpkg/status'), 'utf8')
    .split('\n\n')
    .filter((entry) => packages.some((name) => entry.startsWith(`Package: ${name}\n`)));
  const texts = {
    'var/lib/dpkg/status': `${entries.join('\n\n')}\n`,
    'etc/passwd': 'root:x:0:0::/:/sbin/nologin\nraftsman:x:65532:65532::/:/sbin/nologin\n',
    'etc/group': 'root:x:0:\nraftsman:x:65532:\n',
    'etc/nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\n',
  };
  for (const [path, text] of Object.entries(texts)) writeFileSync(join(root, path), text);
}

if (import.meta.main) writeSmallRoot(process.argv[2]!, process.argv[3]!);

/**
 * The settings for compiling a part, the place of the result, and what a machine needs for it. go-build.ts does the
 * work.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Failure } from './failure.ts';
import { type GoPart, type GoPartName, goParts, partOf, type ToolName, versions } from './parts.ts';
import { cacheRoot } from './places.ts';

/** The folder with the go.mod of a part. */
export const sourcesOf = ({ module = 'build' }: GoPart): string => join(import.meta.dirname, module);

/** The free space in bytes that the compiler's own caches (modules and objects) need. */
export const DISK_TO_COMPILE = 7 * 2 ** 30;
const GO_NEEDED = [1, 27] as const;

/**
 * Packages that only Kubernetes, Helm and the S3 server use. Without inlining, they compile 10 % faster, and their
 * speed is not measured. etcd and its packages keep all optimisations, since Raftsman is compared with it.
 */
const NOT_MEASURED = [
  'k8s.io/...',
  'sigs.k8s.io/structured-merge-diff/...',
  'sigs.k8s.io/kustomize/...',
  'helm.sh/...',
  'github.com/google/cel-go/...',
  'github.com/google/cadvisor/...',
  'github.com/aws/aws-sdk-go-v2/...',
  'github.com/Azure/...',
] as const;
const FLAGS = [
  '-trimpath',
  '-gcflags=all=-dwarf=false',
  ...NOT_MEASURED.map((pattern) => `-gcflags=${pattern}=-dwarf=false -l`),
] as const;
const LDFLAGS = [
  '-s -w',
  `-X k8s.io/component-base/version.gitVersion=v${versions.kubernetes}`,
  '-X k8s.io/component-base/version.gitMajor=1',
  `-X k8s.io/component-base/version.gitMinor=${versions.kubernetes.split('.')[1]}`,
  '-X k8s.io/component-base/version.gitTreeState=clean',
  `-X helm.sh/helm/v4/internal/version.version=v${versions.helm}`,
].join(' ');

const files = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();

const keys = new Map<GoPartName, string>();

/**
 * A hash of everything that a part's binary depends on: go.mod, go.sum, the flags, and its main package if that is in
 * this repository.
 */
function sourceKey(part: GoPartName): string {
  const known = keys.get(part);
  if (known !== undefined) return known;
  const own: string = goParts[part].package;
  const sources = sourcesOf(goParts[part]);
  const from = ['go.mod', 'go.sum'].map((name) => join(sources, name));
  if (own.startsWith('./')) from.push(...files(join(sources, own)));
  const hash = createHash('sha256').update(`${process.arch}\n${FLAGS.join(' ')}\n${LDFLAGS}\n${own}\n`);
  for (const file of from) hash.update(`${file.slice(sources.length)}\n`).update(readFileSync(file));
  const key = hash.digest('hex').slice(0, 12);
  keys.set(part, key);
  return key;
}

/** The part's name with its version. Some names already end with it. */
export const versioned = (part: GoPartName): string => {
  const ending = `-${goParts[part].version}`;
  return part.endsWith(ending) ? part : part + ending;
};

/** The folder of a built part: `<cache>/parts/<part>-<version>-<key>`. */
export const partFolder = (part: GoPartName): string =>
  join(cacheRoot(), 'parts', `${versioned(part)}-${sourceKey(part)}`);

export const isBuilt = (part: GoPartName): boolean => existsSync(partFolder(part));

/** The environment for all Go commands: builds are reproducible, and Go never downloads another toolchain. */
const goEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  CGO_ENABLED: '0',
  GOFLAGS: '-buildvcs=false -mod=readonly',
  GOTOOLCHAIN: 'local',
  GOWORK: 'off',
  // Garbage collection takes a tenth of a compilation. A machine that can build Kubernetes has enough memory to run it
  // less often.
  GOGC: process.env['GOGC'] ?? '400',
});

/** How parts are compiled: the folder with go.mod, the environment and flags of `go build`. For variants of a part. */
export const compileSettings = (part: GoPart = goParts.etcd) => ({
  sources: sourcesOf(part),
  environment: goEnvironment(),
  flags: [...FLAGS, `-ldflags=${LDFLAGS}`],
});

/** Parses the output of `go version`. Undefined for other texts. */
function parseGoVersion(text: string): readonly [number, number] | undefined {
  const match = /\bgo(\d+)\.(\d+)/.exec(text);
  return match ? [Number(match[1]), Number(match[2])] : undefined;
}

/** Why the installed Go cannot be used, or undefined. */
export function goComplaint(versionText: string | undefined): Failure | undefined {
  const needed = GO_NEEDED.join('.');
  if (versionText === undefined) {
    return new Failure(
      'NO_GO',
      `Go ${needed} or newer is needed to build etcd and the other programs of the tests, and no \`go\` is on PATH: install it`,
    );
  }
  const version = parseGoVersion(versionText);
  if (!version || version[0] < GO_NEEDED[0] || (version[0] === GO_NEEDED[0] && version[1] < GO_NEEDED[1])) {
    return new Failure(
      'GO_TOO_OLD',
      `Go ${needed} or newer is needed to build etcd and the other programs of the tests; here is: ${versionText.trim()}`,
    );
  }
  return undefined;
}

/** The error if there is too little free space, or undefined. `free` and `needed` are in bytes. */
export function diskComplaint(folder: string, free: number, needed: number): Failure | undefined {
  const gigabytes = (bytes: number) => (bytes / 2 ** 30).toFixed(1);
  return free >= needed
    ? undefined
    : new Failure(
        'NO_DISK',
        `${folder} has ${gigabytes(free)} GiB free, and ${gigabytes(needed)} GiB are needed: make room, or point XDG_CACHE_HOME (programs) or RAFTSMAN_KUBERNETES_STATE (clusters) elsewhere`,
      );
}

export function checkDisk(folder: string, needed: number): void {
  mkdirSync(folder, { recursive: true });
  const { bavail, bsize } = statfsSync(folder);
  const complaint = diskComplaint(folder, bavail * bsize, needed);
  if (complaint) throw complaint;
}

/** The path of a tool's binary in the cache, whether it has been built or not. */
export function toolPath(name: ToolName): string {
  const part = partOf(name);
  if (part === undefined) throw new Failure('BAD_ARGUMENT', `there is no tool called ${name}`);
  return join(partFolder(part), name);
}

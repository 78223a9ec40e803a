import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import type { Addresses } from './addresses.ts';
import { run, startTimeOf, tail, which } from './command.ts';
import { Failure } from './failure.ts';
import { inside } from './places.ts';

/**
 * Each cluster runs in mount, network, IPC, UTS and process namespaces of its own. Their first process only keeps them
 * alive. When it ends, the kernel ends all processes of the cluster, and removes its mounts, its network and the link
 * to the host. So a dead cluster leaves only its folder and empty cgroups.
 */
export interface Sandbox {
  /** The ID of the first process on the host. */
  readonly pid: number;
  /** Identifies that process for good: see `startTimeOf`. */
  readonly startTime: string;
}

export interface Part {
  readonly name: string;
  readonly log: string;
  /** Throws an error with the end of its log if the part has ended. */
  check(): void;
}

export const isAlive = (sandbox: Sandbox): boolean => startTimeOf(sandbox.pid) === sandbox.startTime;

/**
 * Settings under /proc/sys that the kubelet insists on, with the expected values. It gets files of its own in place of
 * the machine's settings.
 */
const KERNEL_SETTINGS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

const mountRun = (cache: string, state: string, root: string): string => `
mount -t tmpfs -o mode=755 tmpfs '${root}/run'
mkdir -p '${root}${inside.cache}' '${root}${inside.state}' '${root}/run/raftsman/sysctl'
mount --bind '${cache}' '${root}${inside.cache}'
mount --bind '${state}' '${root}${inside.state}'`;

/** Keeps the host's files, and covers the folders that Kubernetes' programs write to. */
const coverHost = (cache: string, state: string, attached?: string): string => `${mountRun(cache, state, '')}
${attached === undefined ? '' : `mkdir -p '${attached}' ${inside.attached}; mount --bind '${attached}' ${inside.attached}`}
mount -t tmpfs -o mode=755 tmpfs /var/lib
mkdir -p /var/lib/kubelet /var/lib/containerd /var/lib/cni
mount --bind ${inside.state}/kubelet /var/lib/kubelet
mount --bind ${inside.state}/containerd /var/lib/containerd
mount --bind ${inside.state}/log /var/log
mount --bind ${inside.state}/tmp /tmp`;

/** Leaves the host's files for those in `root`, and takes the name in its /etc/hostname. */
const enterRoot = (cache: string, state: string, root: string): string => `
mount --bind '${root}' '${root}'${mountRun(cache, state, root)}
cd '${root}'
mount --rbind /dev dev
mount --rbind /sys sys
mount -t proc proc proc
pivot_root . mnt
export PATH=${systemPath}
umount --lazy /mnt
cat /etc/hostname > /proc/sys/kernel/hostname`;

/** The PATH of a sandbox with its own root. */
export const systemPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * The script of the first process. It ignores SIGCHLD, so that the kernel removes orphans that have ended. At its end,
 * it becomes a sleep, or a reader of stdin, with whose end the cluster ends.
 */
const initScript = (mounts: string, ownerHolds: boolean): string => `
set -e${mounts}
mount --make-rshared /
${Object.entries(KERNEL_SETTINGS)
  .map(([setting, value]) => {
    const file = `/run/raftsman/sysctl/${setting.replaceAll('/', '.')}`;
    return `if [ -e /proc/sys/${setting} ]; then echo ${value} > ${file}; mount --bind ${file} /proc/sys/${setting}; fi`;
  })
  .join('\n')}
echo 1 > /proc/sys/net/ipv4/ip_forward
ip link set lo up
trap '' CHLD
cd /
: > ${inside.state}/sandbox.ready
exec ${ownerHolds ? 'cat >/dev/null' : 'sleep 2147483647'}
`;

const NEEDED = ['unshare', 'nsenter', 'ip', 'mount', 'sh', 'sleep'] as const;

/** What this machine lacks for any cluster, or undefined. */
export function machineComplaint(
  uid: number | undefined,
  platform: string,
  has: (command: string) => boolean,
): Failure | undefined {
  if (platform !== 'linux') return new Failure('NOT_LINUX', `a local Kubernetes needs Linux, and this is ${platform}`);
  if (uid !== 0) {
    return new Failure('NOT_ROOT', 'a local Kubernetes needs root, for its namespaces, mounts and cgroups');
  }
  const missing = NEEDED.filter((command) => !has(command));
  return missing.length === 0
    ? undefined
    : new Failure(
        'MISSING_COMMAND',
        `missing on PATH: ${missing.join(', ')}: install the packages util-linux, mount and iproute2`,
      );
}

export function checkMachine(): void {
  const complaint = machineComplaint(process.getuid?.(), process.platform, (command) => which(command) !== undefined);
  if (complaint) throw complaint;
}

/** Like `machineComplaint`, but it also tries to make namespaces. Root in a container usually lacks that right. */
export async function probeMachine(): Promise<Failure | undefined> {
  try {
    checkMachine();
  } catch (complaint) {
    return complaint as Failure;
  }
  return run('unshare', ['--mount', '--net', '--pid', '--fork', '--mount-proc', 'true']).then(
    () => undefined,
    () => new Failure('NO_NAMESPACES', 'a local Kubernetes needs the right to make namespaces, which root lacks here'),
  );
}

export interface SandboxFolders {
  /** A folder that replaces all files of the host. */
  readonly root?: string;
  /** The folder that becomes `inside.attached`, for a node beside the first. */
  readonly attached?: string;
}

/** `ownerHolds`: the cluster ends with this process, however that ends. */
export async function startSandbox(
  cache: string,
  state: string,
  ownerHolds: boolean,
  { root, attached }: SandboxFolders = {},
): Promise<Sandbox> {
  for (const folder of ['kubelet', 'containerd', 'log', 'tmp', 'etcd', 'pki', 'config']) {
    mkdirSync(join(state, folder), { recursive: true, mode: folder === 'tmp' ? 0o777 : 0o755 });
  }
  const log = join(state, 'log', 'sandbox.log');
  const fd = openSync(log, 'a');
  const flags = [
    '--mount',
    '--propagation',
    'private',
    '--net',
    '--ipc',
    '--uts',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount-proc',
  ];
  const mounts = root === undefined ? coverHost(cache, state, attached) : enterRoot(cache, state, root);
  const child = spawn('unshare', [...flags, 'sh', '-c', initScript(mounts, ownerHolds)], {
    cwd: '/',
    detached: true,
    stdio: [ownerHolds ? 'pipe' : 'ignore', fd, fd],
  });
  closeSync(fd);
  child.on('error', () => {});
  await until('the namespaces of the cluster', () => existsSync(join(state, 'sandbox.ready')), {
    withinMs: 20_000,
    everyMs: 5,
    check: () => {
      if (child.exitCode !== null || child.signalCode !== null) {
        throw new Failure('NO_NAMESPACES', `the cluster's namespaces could not be made: ${tail(log)}`);
      }
    },
  });
  child.unref();
  (child.stdin as unknown as { unref?: () => void } | null)?.unref?.();
  const first = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim();
  const pid = Number(first);
  const startTime = startTimeOf(pid);
  if (startTime === undefined) throw new Failure('NO_NAMESPACES', `the cluster's first process ended: ${tail(log)}`);
  return { pid, startTime };
}

/** The arguments of `nsenter` before a command. */
export const entering = (sandbox: Sandbox): string[] => [
  `--target=${sandbox.pid}`,
  '--mount',
  '--net',
  '--ipc',
  '--uts',
  '--pid',
  '--',
];

/** Runs a command in the cluster's namespaces, and waits for its end. */
export const runInside = (sandbox: Sandbox, argv: readonly string[], options: Parameters<typeof run>[2] = {}) =>
  run('nsenter', [...entering(sandbox), ...argv], { cwd: '/', ...options });

/** Starts a part that keeps running. Its output goes to its log file. */
export function startPart(
  sandbox: Sandbox,
  state: string,
  name: string,
  argv: readonly string[],
  env: Record<string, string> = {},
): Part {
  const log = join(state, 'log', `${name}.log`);
  const fd = openSync(log, 'a');
  const child: ChildProcess = spawn('nsenter', [...entering(sandbox), ...argv], {
    cwd: '/',
    detached: true,
    stdio: ['ignore', fd, fd],
    env: { PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin', ...env },
  });
  closeSync(fd);
  child.on('error', () => {});
  child.unref();
  return {
    name,
    log,
    check() {
      if (child.exitCode !== null || child.signalCode !== null) {
        const how = child.exitCode ?? child.signalCode;
        throw new Failure('PART_DIED', `${name} ended with ${how}; the end of its log:\n${tail(log)}`);
      }
    },
  };
}

/** Ends all processes in the sandbox, and waits until the kernel has removed them. */
export async function stopSandbox(sandbox: Sandbox, addresses: Addresses | undefined): Promise<void> {
  if (isAlive(sandbox)) process.kill(sandbox.pid, 'SIGKILL');
  await until(`the end of the cluster's processes (first is ${sandbox.pid})`, () => !isAlive(sandbox), {
    withinMs: 30_000,
    everyMs: 10,
  });
  // The kernel removes the link with the network namespace, but takes a while. The next cluster may need the name now.
  if (addresses) await run('ip', ['link', 'delete', addresses.link]).catch(() => {});
}

/** Throws if one of these has ended. */
export function checkAll(parts: readonly Part[]): void {
  for (const part of parts) part.check();
}

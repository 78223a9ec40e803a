import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../test/setup/until.ts';

const ROOT = '/sys/fs/cgroup';

export const isVersion2 = (): boolean => existsSync(join(ROOT, 'cgroup.controllers'));

/** The cgroup with all pods of a cluster, in each hierarchy. */
export const cgroupOf = (name: string): string => `raftsman-${name}`;

/**
 * Version 1 has one hierarchy for each controller, and several names may link to one. Version 2 has a single hierarchy.
 */
function hierarchies(): string[] {
  if (isVersion2()) return [ROOT];
  return existsSync(ROOT)
    ? readdirSync(ROOT, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map((entry) => join(ROOT, entry.name))
    : [];
}

/**
 * Ten times the processor share of a process. Otherwise, all pods of a cluster together would get as much as one
 * compiler, and the operator would lose its Lease.
 */
const SHARE = { 'cpu.shares': '10240', 'cpu.weight': '1000' } as const;

/** Creates the cluster's cgroup in every hierarchy. The kubelet requires that its root exists. */
export function makeCgroups(name: string): void {
  for (const hierarchy of hierarchies()) {
    const folder = join(hierarchy, cgroupOf(name));
    mkdirSync(folder, { recursive: true });
    if (isVersion2()) passControllersOn(hierarchy, folder);
    for (const [file, share] of Object.entries(SHARE)) {
      if (existsSync(join(folder, file))) writeFileSync(join(folder, file), share);
    }
    // No process can enter a new cpuset before it has processors and memory nodes.
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      const own = join(folder, file);
      const parent = join(hierarchy, file);
      if (!isVersion2() && existsSync(own) && existsSync(parent) && readFileSync(own, 'utf8').trim() === '') {
        writeFileSync(own, readFileSync(parent, 'utf8'));
      }
    }
  }
}

function passControllersOn(parent: string, folder: string): void {
  const available = readFileSync(join(parent, 'cgroup.controllers'), 'utf8').trim().split(/\s+/).filter(Boolean);
  for (const each of [parent, folder]) {
    for (const controller of available) {
      try {
        writeFileSync(join(each, 'cgroup.subtree_control'), `+${controller}`);
      } catch {
        // Some controllers cannot be passed on everywhere. The kubelet reports a missing one.
      }
    }
  }
}

/** Removes the cluster's cgroups. Their processes have ended, but the kernel may still be removing the last one. */
export async function removeCgroups(name: string): Promise<void> {
  const left = () => hierarchies().filter((hierarchy) => !removeTree(join(hierarchy, cgroupOf(name))));
  await until(`the cgroups of ${name} to be empty`, () => left().length === 0, { withinMs: 15_000, everyMs: 20 });
}

function removeTree(folder: string): boolean {
  if (!existsSync(folder)) return true;
  try {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (entry.isDirectory()) removeTree(join(folder, entry.name));
    }
    rmdirSync(folder);
    return true;
  } catch {
    return !existsSync(folder);
  }
}

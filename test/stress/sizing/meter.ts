/** Samples what the processes of members, Jobs and the operator use on a local Kubernetes. */

import { readdirSync, readFileSync, statfsSync, statSync } from 'node:fs';
import { memoryOf, processorMicroseconds } from '../../../hack/bench/spent.ts';
import { cgroupOf } from '../../../hack/kubernetes/cgroups.ts';
import { dataFolder } from '../../../src/engines/member-containers.ts';

const SAMPLE_EVERY_MS = 500;

export interface Usage {
  /** The member's pod, the verb of a Job, or both for an init container. */
  readonly name: string;
  readonly cpuSeconds: number;
  readonly writtenBytes: number;
  /** The peak without mapped files, which Linux drops when a limit demands it. */
  readonly memoryBytes: number;
  /** The peak of a member's volume, or of a Job's temporary files. */
  readonly diskBytes: number;
}

export class Meter {
  readonly #cgroup: string;
  readonly #before: ReadonlyMap<string, Usage>;
  readonly #usage = new Map<string, Usage>();
  readonly #timer = setInterval(() => this.#record(), SAMPLE_EVERY_MS);

  constructor(kubernetes: string) {
    this.#cgroup = `/${cgroupOf(kubernetes)}/`;
    this.#before = new Map(this.#sample());
  }

  /** Returns what each process has used since this meter was created. */
  stop(): Usage[] {
    clearInterval(this.#timer);
    this.#record();
    return [...this.#usage.values()];
  }

  #record(): void {
    for (const [pid, now] of this.#sample()) {
      const [before, peak] = [this.#before.get(pid), this.#usage.get(pid)];
      this.#usage.set(pid, {
        name: now.name,
        cpuSeconds: now.cpuSeconds - (before?.cpuSeconds ?? 0),
        writtenBytes: now.writtenBytes - (before?.writtenBytes ?? 0),
        memoryBytes: Math.max(now.memoryBytes, peak?.memoryBytes ?? 0),
        diskBytes: Math.max(now.diskBytes, peak?.diskBytes ?? 0),
      });
    }
  }

  *#sample(): Generator<[pid: string, Usage]> {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      try {
        const usage = readProc(pid, 'cgroup').includes(this.#cgroup) && readUsage(pid);
        if (usage) yield [pid, usage];
      } catch {
        // The process has ended meanwhile.
      }
    }
  }
}

const readProc = (pid: string, file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');

function readUsage(pid: string): Usage | undefined {
  const command = /^\S*etcd |main\.mjs (?:node|(operator|job \S+))/.exec(
    readProc(pid, 'cmdline').replaceAll('\0', ' '),
  );
  if (command === null) return undefined;
  const root = `/proc/${pid}/root`;
  const volume = readProc(pid, 'mounts').includes(` ${dataFolder} `) ? statfsSync(root + dataFolder) : undefined;
  const pod = volume && readFileSync(`${root}/etc/hostname`, 'utf8').trim();
  return {
    name: [pod, command[1]].filter(Boolean).join(' '),
    cpuSeconds: processorMicroseconds(Number(pid)) / 1e6,
    writtenBytes: Number(/^write_bytes: (\d+)/m.exec(readProc(pid, 'io'))![1]),
    memoryBytes: memoryOf(Number(pid), 'RssAnon'),
    diskBytes: volume ? (volume.blocks - volume.bfree) * volume.bsize : sumNamelessFiles(pid),
  };
}

function sumNamelessFiles(pid: string): number {
  return readdirSync(`/proc/${pid}/fd`)
    .map((fd) => statSync(`/proc/${pid}/fd/${fd}`, { throwIfNoEntry: false }))
    .reduce((sum, file) => sum + (file?.nlink === 0 ? file.blocks * 512 : 0), 0);
}

/** Runs the processes of backups and restores with the limits of their pods, and counts what they cost. */

import { existsSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import type { JobRequest } from '../../src/archives/contract/job-requests.ts';
import { openEngine } from '../../src/engines/register.ts';
import { readRestoredFingerprint } from '../../src/engines/restored-fingerprint.ts';
import { type Allowance, type Confine, cloudVolume } from './confine.ts';
import { peerTool } from './peer.ts';
import { type Pods, placeIn, restore, startMember, withFolder } from './pod-processes.ts';
import { processorMicroseconds, transferredBytes } from './spent.ts';
import { timed, watched } from './timed.ts';

export const WITHIN_MS = 1_200_000;
const unlimited = { memoryBytes: totalmem(), readsPerSecond: 1e7, readBytesPerSecond: 1e11 };
/** A Job's default limit. */
const jobMemory = { memoryBytes: 512 << 20 };
const allowances = {
  free: { job: unlimited, member: unlimited },
  jobMemory: { job: { ...unlimited, ...jobMemory }, member: unlimited },
  /** A member has what the manual gives an embedded one. */
  cloud: { job: { ...cloudVolume, ...jobMemory }, member: { ...cloudVolume, memoryBytes: 640 << 20 } },
} satisfies Record<string, Record<'job' | 'member', Allowance>>;

/** `reads` reach the disk. The bytes are those of system calls, from the cache too, and without mapped files. */
export type Cost = Readonly<Record<'processor' | 'seconds' | 'reads' | 'readBytes' | 'writtenBytes', number>>;

/** One way to run the processes, with the costs of each work in each round. */
export class Setting {
  readonly costs = new Map<string, Cost[]>();
  readonly limits: keyof typeof allowances;
  readonly #confine: Confine;
  /** Processor time of this process that the operator would take, in microseconds. */
  #operatorTime = 0;

  constructor(confine: Confine, limits: Setting['limits']) {
    this.#confine = confine;
    this.limits = limits;
  }

  #groupOf(pod: 'job' | 'member') {
    return this.#confine(`${pod}-${this.limits}`, allowances[this.limits][pod]);
  }

  readonly wrap: NonNullable<Pods['wrap']> = (pod, command) => this.#groupOf(pod).wrap(command);

  run(...command: string[]): Promise<unknown> {
    const [program, ...words] = this.wrap('job', command);
    return watched(program!, words, { isQuiet: true });
  }

  async asOperator<T>(work: () => Promise<T>): Promise<T> {
    const before = processorMicroseconds(process.pid);
    const result = await work();
    this.#operatorTime += processorMicroseconds(process.pid) - before;
    return result;
  }

  /** Counts all processes that end meanwhile, and what the member with this `pid` takes from now on. */
  async measure(name: string, work: () => Promise<unknown>, pid?: number): Promise<void> {
    const ofMember = () => (pid && existsSync(`/proc/${pid}`) ? processorMicroseconds(pid) : 0);
    const look = () => ({
      time: processorMicroseconds(process.pid, 'children') + ofMember() + this.#operatorTime,
      reads: this.#groupOf('job').countReads() + this.#groupOf('member').countReads(),
      ...transferredBytes(),
    });
    const before = look();
    const seconds = await timed(work);
    const { time, reads, read, written } = look();
    this.costs.set(name, [
      ...(this.costs.get(name) ?? []),
      {
        processor: (time - before.time) / 1e6,
        seconds,
        reads: reads - before.reads,
        readBytes: read - before.read,
        writtenBytes: written - before.written,
      },
    ]);
  }
}

export const restoreByHand = (setting: Setting, pods: Pods, saved: string): Promise<void> =>
  withFolder(async (folder) => {
    const place = await placeIn(folder);
    const flags = [
      `--data-dir=${place.dataDir}`,
      '--name=m',
      `--initial-cluster=m=${place.peer}`,
      `--initial-advertise-peer-urls=${place.peer}`,
    ];
    await setting.run('zstd', '--decompress', `${saved}.zst`, '-o', join(folder, 'db'));
    await setting.run(await peerTool('etcdutl'), 'snapshot', 'restore', join(folder, 'db'), ...flags);
    await using member = await startMember(pods, place);
    await member.write();
    await member.waitFor('its hash', (client) => client.hashKv(0, { deadlineMs: WITHIN_MS }).then(() => true));
  });

/** Ends with the operator's comparison. */
export const restoreAndCompare = (setting: Setting, pods: Pods, firstJob: JobRequest<'moment' | 'verify'>) =>
  restore(pods, firstJob, async (url, archive) => {
    const { engine } = pods;
    const [asker, archived] = [openEngine(engine), { ...archive, revision: archive.revision! }];
    const { hash } = await setting
      .asOperator(() => readRestoredFingerprint(engine, asker, { url }, archived, { timeoutMs: WITHIN_MS }))
      .finally(() => asker.close());
    if (hash !== archive.hash) throw new Error(`the restored member of ${engine} has other data`);
  });

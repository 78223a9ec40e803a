/** What `raftsman job follow` does, and the changes that it has put into the bucket. */
import type { ClusterReport, FollowReport } from '../../../../src/archives/contract/follow-report.ts';
import type { Ground } from '../ground.ts';
import { type Life, SECOND } from '../time.ts';
import type { Bucket } from './job-programs.ts';
import type { Members } from './members.ts';

const EVERY_MS = 10 * SECOND;

/** The changes of one cluster ID. */
export interface Folder {
  archived: number;
  /** The revision from which on none is missing. */
  runsFrom: number;
  safeUntil: number;
  readonly gaps: ClusterReport['gaps'];
}

interface Pod {
  readonly life: Life;
  readonly began: number;
  state: ClusterReport['state'];
  clusterId?: string;
}

export class Followers {
  readonly folders = new Map<string, Folder>();
  /** The operator reaches no pod. */
  isCut = false;
  readonly #pods = new Map<string, Pod>();
  readonly #ground: Ground;
  readonly #members: Members;
  readonly #bucket: Bucket;

  constructor(ground: Ground, members: Members, bucket: Bucket) {
    this.#ground = ground;
    this.#members = members;
    this.#bucket = bucket;
  }

  /** Runs a pod until its life ends, and returns its address. */
  start(life: Life): string {
    const pod: Pod = { life, began: life.now(), state: 'Starting' };
    const ip = `10.8.0.${this.#pods.size + 1}`;
    this.#pods.set(ip, pod);
    const work = (): void => {
      this.#store(pod);
      life.after(EVERY_MS, work);
    };
    life.after(this.#ground.between(500, 4000), work);
    return ip;
  }

  /** The pods that run, and those of them that stored changes at their last try. */
  count(): { readonly running: number; readonly storing: number } {
    const running = [...this.#pods.values()].filter(({ life }) => !life.hasEnded);
    return { running: running.length, storing: running.filter(({ state }) => state === 'Following').length };
  }

  report(ip: string, name: string): FollowReport {
    const pod = this.#pods.get(ip);
    if (!pod || pod.life.hasEnded || this.isCut) throw new Error(`${ip} does not answer`);
    const { clusterId, began } = pod;
    const folder = this.folders.get(clusterId ?? '');
    const lacksBase = folder !== undefined && this.#findBase(clusterId, folder.runsFrom) === undefined;
    const report: ClusterReport = {
      name,
      state: pod.state === 'Following' && lacksBase ? 'NeedsSnapshot' : pod.state,
      clusterId,
      folder: clusterId,
      archivedRevision: folder?.archived,
      safeUntil: folder && new Date(folder.safeUntil).toISOString(),
      atRiskSeconds: (this.#ground.time.now() - (folder?.safeUntil ?? began)) / SECOND,
      anyMomentSince: this.#findBase(clusterId, 0)?.result.createdAt,
      gapCount: folder?.gaps.length ?? 0,
      gaps: folder?.gaps ?? [],
      needsSnapshotAfter: lacksBase ? folder.runsFrom : undefined,
      waitingBytes: pod.state === 'StoreAway' ? 1 : 0,
    };
    return { clusters: [report], now: this.#ground.time.now() };
  }

  #findBase(clusterId: string | undefined, minRevision: number) {
    return [...this.#bucket.archives.values()].find(
      ({ result }) => result.clusterId === clusterId && result.revision! >= minRevision,
    );
  }

  #store(pod: Pod): void {
    const { time } = this.#ground;
    const data = this.#members.leaders().find(({ machine }) => machine.state === 'Up')?.data;
    pod.state = this.#bucket.isAway ? 'StoreAway' : data ? 'Following' : 'ClusterAway';
    if (!data || this.#bucket.isAway) return;
    const { revision, compacted } = data.state;
    const folder = this.folders.get(data.clusterId) ?? {
      archived: revision,
      runsFrom: revision,
      safeUntil: 0,
      gaps: [],
    };
    if (compacted > folder.archived) {
      folder.gaps.push({
        afterRevision: folder.archived,
        nextRevision: revision,
        from: time.stamp(),
        until: time.stamp(),
      });
      folder.runsFrom = revision;
    }
    this.folders.set(data.clusterId, Object.assign(folder, { archived: revision, safeUntil: time.now() }));
    pod.clusterId = data.clusterId;
  }
}

import { Volume } from './volume.ts';

/** A node with one local volume. Each new claim gets a new machine. */
export class Machine {
  readonly name: string;
  readonly volume: Volume;
  /** `Cut`: its processes run on, but reach only the other machines that are cut off. */
  state: 'Up' | 'Off' | 'Cut' = 'Up';
  /** It stays off for good. */
  isGone = false;
  /** Its member reaches no other member. The operator and the kubelet are not affected. */
  isWithoutPeers = false;
  /** The next process on it is killed before it makes this many more changes to files. */
  killsAfter: number | undefined;
  /** How much longer a pod takes to start, as when an image is pulled. */
  slowMs = 0;
  /** How late its kubelet begins to stop a pod. The node stays `Ready`. */
  lateMs = 0;

  constructor(name: string, capacityBytes: number) {
    this.name = name;
    this.volume = new Volume(capacityBytes);
  }

  /** Whether a member here and a member there can exchange entries. */
  reaches(other: Machine): boolean {
    return this === other || (this.state === other.state && !this.isWithoutPeers && !other.isWithoutPeers);
  }
}

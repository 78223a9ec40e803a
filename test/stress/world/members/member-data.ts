import type { EngineType } from '../../../../src/api/engine.ts';
import type { Member } from '../../../../src/engines/engine.ts';
import { idOf } from '../ground.ts';
import type { Modelled } from '../kubernetes/volume.ts';
import { bytesInUse, type Change, emptyState, fullMembersOf, type State } from './state.ts';

/** The last entry of a log, and through `previous` all before it. */
export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly change?: Change;
  readonly previous?: Entry;
}

/** Who begins a cluster, as the flags of its members say. */
export interface Beginning {
  readonly name: string;
  readonly token: string;
  /** `NAME=URL,NAME=URL` */
  readonly initialCluster: string;
  /** Where the log begins. */
  readonly index?: number | undefined;
}

/** The room that an engine allocates for its log. */
const logBytes: Readonly<Record<EngineType, number>> = { Etcd: 128_000_000, Embedded: 3 << 20 };

/** All files of one member's data, as one value on its volume. */
export class MemberData implements Modelled {
  readonly engine: EngineType;
  readonly clusterId: string;
  readonly memberId: string;
  state: State;
  /** Index 0: a learner that has got nothing yet. */
  last: Entry;
  /** etcd's file shrinks only by a defragmentation. */
  fileBytes: number;
  /** The bytes in use that it reports. A full etcd may not count what a compaction frees, so the model never does. */
  countedBytes: number;
  /** The lineage under which a member last started with these data. Only checks read it. */
  lineage: number | undefined;

  constructor(engine: EngineType, clusterId: string, memberId: string, state: State, index: number) {
    this.engine = engine;
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.state = state;
    this.last = { index, term: 1 };
    this.fileBytes = bytesInUse(state);
    this.countedBytes = this.fileBytes;
  }

  /** The data of a member of a new cluster of etcd. Its IDs follow from the token and the addresses. */
  static begin(
    engine: EngineType,
    { name, token, initialCluster, index = 1 }: Beginning,
    state = emptyState,
  ): MemberData {
    const members = initialCluster.split(',').map((each): Member => {
      const [name = '', url = ''] = each.split('=');
      return { id: idOf(url + token), name, peerUrls: [url], clientUrls: [], isLearner: false };
    });
    const self = members.find((member) => member.name === name);
    if (!self) throw new Error(`${name} is none of the members ${initialCluster}`);
    return new MemberData(engine, idOf(members.map(({ id }) => id).join()), self.id, { ...state, members }, index);
  }

  /** The data of a member that joins the cluster of `peer`. It knows only the members so far. */
  static join(peer: MemberData, memberId: string): MemberData {
    return new MemberData(peer.engine, peer.clusterId, memberId, { ...emptyState, members: peer.state.members }, 0);
  }

  get sizeBytes(): number {
    return logBytes[this.engine] + this.fileBytes;
  }

  /** Undefined once it was removed. */
  get self(): Member | undefined {
    return this.state.members.find(({ id }) => id === this.memberId);
  }

  /** Adds an entry to its own log, and applies it. */
  append(change: Change, term = this.last.term): void {
    this.#apply({ index: this.last.index + 1, term, change, previous: this.last });
  }

  /** Gets what it lacks. Each member applies entries to its own state, so a difference between two members stays. */
  follow(leader: MemberData): void {
    const lacking: Entry[] = [];
    let entry: Entry | undefined = leader.last;
    for (; entry && entry.index > this.last.index; entry = entry.previous) lacking.unshift(entry);
    if (entry) for (const each of lacking) this.#apply(each);
    else this.#keep(leader.state, leader.last);
  }

  #apply(entry: Entry): void {
    this.#keep(entry.change!(this.state), entry);
  }

  #keep(state: State, last: Entry): void {
    this.state = state;
    this.last = last;
    this.fileBytes = Math.max(this.engine === 'Etcd' ? this.fileBytes : 0, bytesInUse(state));
    const cannotCount = this.engine === 'Etcd' && fullMembersOf(state).length > 0;
    this.countedBytes = Math.max(cannotCount ? this.countedBytes : 0, bytesInUse(state));
  }
}

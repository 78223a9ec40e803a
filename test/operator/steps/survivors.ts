/**
 * The members of a cluster that has lost its majority, and the part of the cluster's own controller that a recovery
 * needs.
 */
import type { RaftCluster } from '../../../src/api/cluster.ts';
import type { RaftRecovery } from '../../../src/api/recovery.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { formatLastWords } from '../../../src/base/lineage.ts';
import type { Engine, MemberStatus } from '../../../src/engines/engine.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { LINEAGE } from '../../../src/operator/resources/labels.ts';
import type { ManualClock } from '../../base/manual-clock.ts';
import { condition, formedStatus, listOf, memberPod, namespace, viewsOf } from '../resources/objects.ts';
import type { ApiServer } from './api-server.ts';

const ACTS_MS = 2_000;
const REVISION = 900;

export class Survivors {
  readonly #server: ApiServer;
  readonly #clock: ManualClock;
  /** The ordinals of the members that answer. A higher one has a longer log. */
  #running: readonly number[] = [];
  #lineage = 1;
  #revision = REVISION;
  #isShut = false;

  constructor(server: ApiServer, clock: ManualClock) {
    this.#server = server;
    this.#clock = clock;
    server.subscribe((_, after) => {
      if (after?.kind === 'RaftRecovery') clock.after(ACTS_MS, () => this.#control());
    });
  }

  readonly polled = {
    members: () => new Map(this.#running.map((ordinal) => [`c-${ordinal}`, this.#statusOf(ordinal)])),
    unreachable: () => new Set<string>(),
  };

  readonly engine: Partial<Engine> = {
    status: async () => this.#statusOf(this.#running[0]!),
    fingerprint: async (_, revision = 0) => ({ revision, keys: 5, hash: 'aa' }),
    volume: async () => undefined,
    open: async () => {
      this.#isShut = false;
    },
    proveWrite: async () => {
      if (this.#isShut) throw new Error('clients are kept out');
    },
  };

  get #cluster(): Live<RaftCluster> {
    return this.#server.one<RaftCluster>('RaftCluster', 'c')!;
  }

  /** Only so many members keep their machines. */
  loseAllBut(count: number): void {
    const { replicas } = this.#cluster.spec;
    const ordinals = Array.from({ length: replicas }, (_, ordinal) => ordinal);
    this.#running = ordinals.slice(0, count);
    for (const ordinal of ordinals.slice(count)) this.#server.delete('Pod', { namespace, name: `c-${ordinal}` });
    const ago = (seconds: number) => timestamp(new Date(this.#clock.now() - seconds * 1000));
    const members = ordinals.map((ordinal) =>
      ordinal < count
        ? { name: `c-${ordinal}`, answers: true, index: 10 + ordinal, hasAllUntil: ago(4) }
        : { name: `c-${ordinal}`, answers: false, lastSeen: ago(4) },
    );
    this.#server.tell(this.#cluster, {
      ...formedStatus,
      size: replicas,
      readyReplicas: 0,
      revision: REVISION,
      conditions: [condition('Available', 'False', 'QuorumLost'), condition('Ready', 'False', 'QuorumLost')],
      quorumLoss: { since: ago(0), message: 'a majority is lost', members },
    });
  }

  /** The other members have joined. */
  grow(): void {
    const { replicas } = this.#cluster.spec;
    this.#server.tell(this.#cluster, { ...formedStatus, size: replicas, readyReplicas: replicas });
  }

  #statusOf(ordinal: number): MemberStatus {
    const isAlone = this.#lineage > 1;
    return {
      ...viewsOf('c').get(`c-${ordinal}`)!.status!,
      leaderId: isAlone ? `${ordinal}a` : undefined,
      members: listOf('c', isAlone ? [ordinal] : this.#cluster.spec.replicas),
      revision: this.#revision,
      alarms: this.#isShut ? [{ type: 'Shut', memberId: '73687574' }] : [],
    };
  }

  #control(): void {
    const { lineage } = this.#server.one<RaftRecovery>('RaftRecovery', 'y')?.status?.replacement ?? {};
    if (lineage === undefined || lineage.number <= this.#lineage) return;
    this.#lineage = lineage.number;
    this.#revision = lineage.revision ?? this.#revision;
    this.#isShut = true;
    this.#server.tell(this.#cluster, { ...this.#cluster.status, lineage: lineage.number });
    for (const ordinal of this.#running) this.#server.delete('Pod', { namespace, name: `c-${ordinal}` });
    this.#running = this.#running.filter((ordinal) => lineage.members?.includes(`c-${ordinal}`));
    for (const ordinal of this.#running) this.#startPod(ordinal, lineage.origin?.logEnd === true);
  }

  #startPod(ordinal: number, onlySaysLogEnd: boolean): void {
    const { metadata, status, ...pod } = memberPod('c', ordinal);
    const { name, labels } = metadata;
    const annotations = { [LINEAGE]: `${this.#lineage}` };
    const message = formatLastWords({ logEnd: { lineage: 1, term: 2, index: 10 + ordinal } });
    const ended = { containerStatuses: [{ name: 'member', state: { terminated: { exitCode: 1, message } } }] };
    const created = this.#server.create({ ...pod, metadata: { name, namespace, labels, annotations } });
    this.#server.tell(created, onlySaysLogEnd ? ended : status!);
  }
}

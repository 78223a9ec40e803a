/**
 * The members of a cluster whose data are replaced, and the part of the cluster's own controller that gives them other
 * data.
 */

import type { RaftCluster } from '../../../src/api/cluster.ts';
import type { RaftRestore, Replacement } from '../../../src/api/restore.ts';
import type { Engine } from '../../../src/engines/engine.ts';
import type { KubeObject, Live } from '../../../src/kube/objects.ts';
import { LINEAGE, objectLabels } from '../../../src/operator/resources/labels.ts';
import { keptAside, pastRestores } from '../../../src/operator/resources/replacement/kept-aside.ts';
import { holderEnded, replacementOf } from '../../../src/operator/resources/replacement/lock.ts';
import type { ManualClock } from '../../base/manual-clock.ts';
import type { JobOutcome } from '../../tools/jobs/job-arguments.ts';
import { condition, diskOf, formedStatus, memberPod, viewsOf } from '../resources/objects.ts';
import type { ApiServer } from './api-server.ts';

const ACTS_MS = 500;
const STARTS_MS = 2_000;
const FIRST = 'all';
/** The revision that is restored, and the hash of its data. */
const [OLD, OLD_HASH] = [700, 5];
const ARCHIVED = { data: 'archived', revision: undefined };

export class Members {
  /** The data that clients met, in order. */
  readonly served: string[] = [FIRST];
  /** The data of each lineage. Old ones stay. */
  readonly #folders = new Map([[1, { data: FIRST, revision: 1_000_000 }]]);
  readonly #server: ApiServer;
  readonly #clock: ManualClock;
  #lineage = 1;
  #isShut = false;

  constructor(server: ApiServer, clock: ManualClock) {
    this.#server = server;
    this.#clock = clock;
    server.subscribe((_, after) => {
      if (after?.kind === 'RaftCluster' || after?.kind === 'RaftRestore') clock.after(ACTS_MS, () => this.#control());
    });
  }

  /** What a Job finds that looks for an old revision in their history. */
  get moment(): JobOutcome {
    if (this.#lineage > 1)
      return { error: { code: 'ARCHIVE_MOMENT_MISSING', message: 'it was compacted', permanent: true } };
    return {
      key: '',
      revision: OLD,
      keys: 5,
      hash: 'aa',
      recordsHash: OLD_HASH,
      oldestRevision: 1,
      newestRevision: 1_000_000,
    } as JobOutcome;
  }

  get #present() {
    return this.#folders.get(this.#lineage)!;
  }

  readonly engine: Partial<Engine> = {
    status: async () => ({
      ...viewsOf('c').get('c-0')!.status!,
      revision: this.#present.revision,
      alarms: this.#isShut ? [{ type: 'Shut', memberId: '73687574' }] : [],
    }),
    recordsHash: async (_, revision) => ({
      hash: revision <= OLD || this.#present.data !== FIRST ? OLD_HASH : 6,
      compactRevision: 1,
    }),
    volume: async () => undefined,
    shut: async () => {
      this.#isShut = true;
    },
    open: async () => {
      this.#isShut = false;
    },
    proveWrite: async () => {
      if (this.#isShut) throw new Error('clients are kept out');
      if (this.served.at(-1) !== this.#present.data) this.served.push(this.#present.data);
    },
  };

  form(cluster: Live<RaftCluster>): void {
    for (let ordinal = 0; ordinal < cluster.spec.replicas; ordinal++) {
      const { metadata, ...disk } = diskOf(cluster.metadata.name, ordinal, 't');
      const { name, namespace } = metadata;
      this.#server.create({
        ...disk,
        metadata: { name, namespace, labels: objectLabels(cluster.metadata.name, 'member') },
      });
      this.#startPod(cluster, ordinal);
    }
    this.#server.tell(cluster, {
      ...formedStatus,
      conditions: [condition('Available', 'True', 'QuorumServes'), condition('Ready', 'True', 'MembersReady')],
    });
  }

  #startPod(cluster: KubeObject, ordinal: number): void {
    const { metadata, status, ...pod } = memberPod(cluster.metadata.name, ordinal);
    const { name, namespace, labels } = metadata;
    const annotations = { [LINEAGE]: `${this.#lineage}` };
    this.#server.tell(this.#server.create({ ...pod, metadata: { name, namespace, labels, annotations } }), status!);
  }

  #control(): void {
    const cluster = this.#server.one<RaftCluster>('RaftCluster', 'c');
    if (cluster?.status?.operation === undefined) return;
    const views = {
      restores: { get: (key: string) => this.#server.one<RaftRestore>('RaftRestore', key.split('/').at(-1)!) },
    } as never;
    if (cluster.status.operation.holder?.startsWith('RaftRecovery/')) return;
    const { operation: _, ...free } = cluster.status;
    if (holderEnded(cluster, views)) return void this.#server.tell(cluster, { ...free, ...this.#remember(cluster) });
    const { lineage } = replacementOf(cluster, views) ?? {};
    if (lineage === undefined || lineage.number <= this.#lineage) return;
    this.#take(lineage);
    this.#server.tell(cluster, { ...cluster.status, ...this.#remember(cluster) });
    const pods = [0, 1, 2].map((ordinal) => ({ namespace: 'default', name: `c-${ordinal}` }));
    for (const pod of pods) this.#server.delete('Pod', pod);
    this.#clock.after(STARTS_MS, () => pods.forEach((__, ordinal) => void this.#startPod(cluster, ordinal)));
  }

  #remember(cluster: Live<RaftCluster>) {
    const lineage = this.#lineage === 1 ? undefined : this.#lineage;
    const input = {
      cluster,
      lineage,
      configured: {},
      restores: this.#server.all('RaftRestore') as Live<RaftRestore>[],
      recoveries: [],
    };
    return { lineage, keptAside: keptAside(input, new Date(this.#clock.now())), pastRestores: pastRestores(input) };
  }

  #take({ number, revision = 0, origin }: NonNullable<Replacement['lineage']>): void {
    const { data, revision: last } = origin!.archive ? ARCHIVED : this.#folders.get(origin!.aside!)!;
    const isWhole = origin!.until === last;
    this.#folders.set(number, { data: isWhole ? data : `${data} until ${origin!.until}`, revision });
    this.#lineage = number;
    this.#isShut = true;
  }
}

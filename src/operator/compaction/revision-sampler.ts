/**
 * Notes which revision each cluster has at what time, from the answers that its members have given to the polls. A
 * ConfigMap keeps the samples for the next process. It is written only after the revision has changed: if the next
 * process finds the same revision, it knows that nothing has changed in between.
 */
import type { AnyCluster } from '../../api/cluster.ts';
import { pause } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import type { MemberStatus } from '../../engines/engine.ts';
import { namespaceEnds } from '../../kube/errors.ts';
import { configMaps } from '../../kube/kinds.ts';
import { type Key, keyOf, type Live } from '../../kube/objects.ts';
import { allClusters, type Dependencies } from '../resources/dependencies.ts';
import { clusterMarks, isLasting } from '../resources/labels.ts';
import { decodeRecord, encodeRecord, isRecordOf, recordRefOf } from '../resources/space/revision-record.ts';
import { adopt, isOrphan } from '../runtime/adoption.ts';
import { RevisionMemory } from './revision-history.ts';

export interface SampleSource {
  /** Whether this operator acts in the namespace. */
  acts(namespace: string): boolean;
  /** The last answers of a cluster's members. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
}

/** The time between two readings of all clusters' answers. With many clusters, members are asked less often too. */
export const secondsToSample = (clusters: number): number => Math.max(1, Math.ceil(clusters / CLUSTERS_A_SECOND));

const CLUSTERS_A_SECOND = 100;
/** Times are rounded up to seconds, so samples are taken shortly before a second ends. */
const BEFORE_SECOND_MS = 100;
/** A cluster's ConfigMap is written at most this often. */
const SAVE_EVERY_MS = 60_000;
/** The time between any two writes, so that many busy clusters do not load the API server. */
const BETWEEN_SAVES_MS = 1_000;
/** How long an operator that stops goes on writing. */
const LAST_SAVES_MS = 3_000;

type SamplerDependencies = Pick<Dependencies, 'client' | 'clock' | 'views'>;

/** A memory that begins with the samples in the clusters' ConfigMaps. */
export const openRevisionMemory = ({ views }: Pick<Dependencies, 'views'>): RevisionMemory =>
  new RevisionMemory((cluster) => decodeRecord(cluster, views.configMaps.get(keyOf(recordRefOf(cluster)))));

interface Saving {
  cluster: Live<AnyCluster>;
  isChanged: boolean;
  /** On the monotonic clock. */
  notBefore: number;
}

export class RevisionSampler {
  readonly #deps: SamplerDependencies;
  readonly #revisions: RevisionMemory;
  readonly #source: SampleSource;
  readonly #log: Log;
  /** By UID. */
  readonly #savings = new Map<string, Saving>();

  constructor(deps: SamplerDependencies, revisions: RevisionMemory, source: SampleSource, log: Log) {
    this.#deps = deps;
    this.#revisions = revisions;
    this.#source = source;
    this.#log = log;
  }

  /** Samples until the signal aborts, and then saves what is new. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    let saving: Promise<void> | undefined;
    while (!signal.aborted) {
      this.#sample();
      // A slow API server must not delay the next sample.
      saving ??= this.#saveDue(signal).finally(() => {
        saving = undefined;
      });
      const seconds = secondsToSample(this.#savings.size);
      await pause(clock, seconds * 1000 - ((clock.now() + BEFORE_SECOND_MS) % 1000), signal);
    }
    await saving;
    const late = new AbortController();
    const cancel = clock.after(LAST_SAVES_MS, () => late.abort());
    for (const unsaved of this.#unsaved()) if (!late.signal.aborted) await this.#save(unsaved, late.signal);
    cancel();
  }

  #sample(): void {
    const { clock, views } = this.#deps;
    const now = new Date(clock.now());
    const clusters = allClusters(views).filter(({ metadata }) => this.#source.acts(metadata.namespace ?? ''));
    const uids = new Set(clusters.map(({ metadata }) => metadata.uid));
    this.#revisions.keepOnly(uids);
    for (const uid of this.#savings.keys()) if (!uids.has(uid)) this.#savings.delete(uid);
    for (const cluster of clusters) {
      const { uid } = cluster.metadata;
      const saving = this.#savings.get(uid) ?? this.#begin(cluster);
      this.#savings.set(uid, saving);
      saving.cluster = cluster;
      const clusterId = cluster.status?.clusterId;
      if (clusterId === undefined) continue;
      // A member without a leader may be cut off from others that take writes.
      const revisions = [...this.#source.members(keyOf(cluster)).values()].flatMap((status) =>
        status.clusterId === clusterId && status.leaderId !== undefined ? [status.revision] : [],
      );
      // Vault, Nomad and Consul have no revisions.
      const revision = Math.max(0, ...revisions);
      if (revision === 0) continue;
      // The first revision is that of a cluster that never had a key.
      if (this.#revisions.note(cluster, clusterId, revision, now) && revision > 1) saving.isChanged = true;
    }
  }

  /** A ConfigMap that has lost its owner is saved at once, which takes it back. */
  #begin(cluster: Live<AnyCluster>): Saving {
    const { clock, views } = this.#deps;
    const live = views.configMaps.get(keyOf(recordRefOf(cluster)));
    const isOwnerless = live !== undefined && isOrphan(live, clusterMarks(cluster.metadata.name));
    return { cluster, isChanged: isOwnerless, notBefore: clock.monotonic() + (isOwnerless ? 0 : SAVE_EVERY_MS) };
  }

  #unsaved(): Saving[] {
    const mayWrite = (cluster: Live<AnyCluster>) =>
      isLasting(cluster) && !cluster.spec.paused && cluster.metadata.deletionTimestamp === undefined;
    return [...this.#savings.values()].filter(({ cluster, isChanged }) => isChanged && mayWrite(cluster));
  }

  /** The cluster that has waited longest goes first. */
  async #saveDue(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    const due = this.#unsaved().filter(({ notBefore }) => notBefore <= clock.monotonic());
    for (const saving of due.sort((a, b) => a.notBefore - b.notBefore)) {
      if (signal.aborted) return;
      await this.#save(saving, signal);
      await pause(clock, BETWEEN_SAVES_MS, signal);
    }
  }

  async #save(saving: Saving, signal: AbortSignal): Promise<void> {
    const { client, clock, views } = this.#deps;
    const { cluster } = saving;
    const record = this.#revisions.recordOf(cluster);
    if (record === undefined || !this.#savings.has(cluster.metadata.uid)) return;
    Object.assign(saving, { isChanged: false, notBefore: clock.monotonic() + SAVE_EVERY_MS });
    const ref = recordRefOf(cluster);
    const map = encodeRecord(cluster, record);
    const live = views.configMaps.get(keyOf(ref));
    try {
      if (live && isOrphan(live, clusterMarks(cluster.metadata.name)))
        await adopt(client, configMaps, views.configMaps, cluster, live);
      // The API server refuses to create it if a user has a ConfigMap of this name. A patch would overwrite that one.
      const writing =
        live && isRecordOf(cluster, live)
          ? client.patch(configMaps, ref, { data: map.data }, { signal })
          : client.create(configMaps, map, { signal });
      views.configMaps.wrote(await writing);
    } catch (error) {
      saving.isChanged = true;
      if (signal.aborted || namespaceEnds(error)) return;
      this.#log.warn('cannot save the times of revisions: they are lost if the operator restarts', {
        configMap: keyOf(ref),
        error,
      });
    }
  }
}

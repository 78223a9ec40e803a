/**
 * Whether a cluster whose objects have come back is the same one: managed, backed up, with its CA, and without a past
 * that runs again.
 */
import { raftClient, raftCluster, raftSnapshot } from '../../../../src/api/kinds.ts';
import { jobs, secrets } from '../../../../src/kube/kinds.ts';
import { controllerOf, type Live } from '../../../../src/kube/objects.ts';
import { BROUGHT_BACK, MANAGED_BY } from '../../../../src/operator/resources/labels.ts';
import { holderName } from '../../../../src/operator/resources/replacement/lock.ts';
import { rootSecretName, secretNames } from '../../../../src/operator/resources/tls/certificates.ts';
import { listNamespace, type Whole } from '../come-back.ts';
import { type AnyRecord, completeOf, hasEnded, recordKinds, stateOf } from '../records.ts';
import type { Failure } from '../story.ts';
import { MINUTE } from '../time.ts';
import { CLUSTER, STORE, type World } from '../world.ts';

export const isBroughtBack = ({ metadata }: Live): boolean => metadata.labels?.[BROUGHT_BACK] !== undefined;

/** It outlives its cluster on purpose, or its work is done. */
function needsNoOwner({ api }: World, { kind, metadata, spec, status, data }: Whole & { data?: object }): boolean {
  // Its RaftClient was deleted before it had taken the Secret back. The check of RaftClients sees to it that its user
  // is gone.
  if (kind === 'Secret' && 'endpoints' in (data ?? {})) return !api.find(raftClient, metadata.name);
  if (kind === 'Job') return status?.['conditions'] !== undefined && spec?.['ttlSecondsAfterFinished'] !== undefined;
  if (kind === 'Pod') return ['Succeeded', 'Failed'].includes(`${status?.['phase']}`);
  if (kind === 'Secret') return [secretNames.seed(CLUSTER), rootSecretName(CLUSTER)].includes(metadata.name);
  return ['PersistentVolumeClaim', 'RaftSnapshot', 'RaftCompaction'].includes(kind);
}

export class ComeBacks {
  #hasHappened = false;
  /** The records that had ended when they were saved, as the lock would name them. */
  readonly #ended = new Set<string>();
  readonly #world: World;

  constructor(world: World) {
    const { api, story } = world;
    this.#world = world;
    const listOld = () =>
      recordKinds
        .flatMap((kind) => api.all(kind))
        .filter((one) => isBroughtBack(one) && this.#ended.has(holderName(one)));
    api.on(raftCluster, ({ object: { status } }) => {
      const holder = this.#hasHappened && listOld().find((one) => holderName(one) === status?.operation?.holder);
      if (holder) story.fail('ran-again', holder.kind, holder.metadata.name);
    });
    api.on(jobs, ({ type, object }) => {
      if (type !== 'ADDED' || !/-(save|put)\b/.test(object.metadata.name)) return;
      const owner = listOld().find(({ metadata }) => metadata.uid === controllerOf(object)?.uid);
      if (owner) story.fail('ran-again', `a Job of a ${owner.kind}`, object.metadata.name);
    });
    // Once it has a seed, the CA also outlives a cluster that is deleted.
    let first: string | undefined;
    api.on(secrets, ({ object: { metadata, data } }) => {
      const present = data?.['client-ca.crt'];
      if (metadata.name === secretNames.seed(CLUSTER)) first ??= present;
      if (metadata.name === secretNames.authority(CLUSTER) && present !== (first ?? present)) story.fail('other-ca');
    });
  }

  /** These objects are about to be lost, and to come back. */
  note(saved: readonly Live[]): void {
    this.#hasHappened = true;
    this.#world.story.reached.add('RaftCluster CameBack');
    for (const record of (saved as readonly AnyRecord[]).filter(hasEnded)) this.#ended.add(holderName(record));
  }

  /** One of the operator's objects that it has neither taken back nor deleted. */
  findOrphan(): Failure | undefined {
    if (!this.#hasHappened) return undefined;
    const isOrphan = ({ metadata }: Live) =>
      metadata.labels?.[MANAGED_BY] === 'raftsman' && !metadata.ownerReferences?.length;
    const object = listNamespace(this.#world)
      .map((one) => one.object)
      .find((one) => isOrphan(one) && !needsNoOwner(this.#world, one));
    return object && { kind: 'unmanaged', cause: `a ${object.kind} has no owner`, details: object.metadata.name };
  }

  /** Call it at rest. */
  async checkBackup(): Promise<void> {
    if (!this.#hasHappened) return;
    const { api, time, story, bucket, members } = this.#world;
    const before = bucket.everSaved.length;
    api.create(raftSnapshot, { metadata: { name: 'last' }, spec: { clusterName: CLUSTER, storeName: STORE } });
    await time.run(5 * MINUTE, () => hasEnded(api.find(raftSnapshot, 'last')));
    const last = api.find(raftSnapshot, 'last');
    const { clusterId } = members.leaders()[0]?.data ?? {};
    const isSaved = bucket.everSaved.slice(before).some(({ result }) => result.clusterId === clusterId);
    if (stateOf(last) !== 'Succeeded' || !isSaved)
      story.fail('unmanaged', `a new snapshot is ${stateOf(last)}`, completeOf(last)?.message);
  }
}

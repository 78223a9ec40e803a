/**
 * The StatefulSet controller (`OnDelete`, `Parallel`), the scheduler, and a storage driver with local volumes that can
 * grow.
 */
import {
  persistentVolumeClaims as claims,
  type PersistentVolumeClaim,
  type StatefulSet,
  statefulSets,
  storageClasses,
} from '../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../src/kube/objects.ts';
import { quantity } from '../../../../src/kube/quantity.ts';
import { type Ground, idOf } from '../ground.ts';
import type { ApiServer } from './api-server.ts';
import { Machine } from './machine.ts';
import { JOB_NAME, type PodTemplate, type WholePod, wholePods } from './pod-spec.ts';

interface SetSpec {
  readonly replicas: number;
  readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly template: PodTemplate;
  readonly volumeClaimTemplates: readonly [PersistentVolumeClaim];
  readonly persistentVolumeClaimRetentionPolicy?: { readonly whenScaled?: string; readonly whenDeleted?: string };
}

const PROTECTION = 'kubernetes.io/pvc-protection';
export const claimOf = (pod: string): string => `data-${pod}`;
const ordinalOf = ({ metadata }: Live): number => Number(metadata.name.split('-').at(-1));

export class StatefulSets {
  /** All machines that ever had a claim, by their names. */
  readonly machines = new Map<string, Machine>();
  /** A ResourceQuota for members' pods. */
  maxPods = Number.POSITIVE_INFINITY;
  /** False: the pods of Jobs stay pending. */
  startsJobs = true;
  /** False: the storage driver leaves volumes at their size. */
  growsVolumes = true;
  onMachine: ((machine: Machine) => void) | undefined;
  /** Called after each round, when pods may have been created, scheduled or deleted. */
  onRound: (() => void) | undefined;
  readonly #ground: Ground;
  readonly #api: ApiServer;
  readonly #revisions = new WeakMap<PodTemplate, string>();
  #isDue = false;

  constructor(ground: Ground, api: ApiServer) {
    this.#ground = ground;
    this.#api = api;
    for (const name of ['local', 'fast'])
      api.create(storageClasses, { metadata: { name }, allowVolumeExpansion: true });
    api.on(statefulSets, ({ type, object }) => {
      if (type === 'DELETED') this.#deleteClaims(object);
      this.wake();
    });
    api.on(claims, () => this.wake());
    api.on(wholePods, ({ object, before }) => object.status === before?.status && this.wake());
    api.on(wholePods, ({ type }) => type === 'DELETED' && this.wake());
  }

  /** The machine with the volume of this pod's claim. */
  machineOf(pod: string): Machine | undefined {
    return this.machines.get(this.#api.find(claims, claimOf(pod))?.spec.volumeName ?? '');
  }

  /** The members' pods. */
  pods(): Live<WholePod>[] {
    return this.#api.all(wholePods).filter((pod) => pod.metadata.labels?.[JOB_NAME] === undefined);
  }

  wake(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ground.time.after(this.#ground.between(50, 250), () => {
      this.#isDue = false;
      for (const set of this.#api.all(statefulSets)) this.#control(set);
      for (const claim of this.#api.all(claims)) this.#tend(claim);
      for (const pod of this.pods()) if (pod.spec.nodeName === undefined) this.#schedule(pod);
      this.onRound?.();
    });
  }

  #control(set: Live<StatefulSet>): void {
    const api = this.#api;
    const spec = set.spec as unknown as SetSpec;
    const revision = this.#revisions.get(spec.template) ?? idOf(JSON.stringify(spec.template));
    this.#revisions.set(spec.template, revision);
    for (const pod of this.pods()) {
      const { name, ownerReferences, deletionTimestamp } = pod.metadata;
      if (deletionTimestamp !== undefined) continue;
      if (!ownerReferences) api.patch(wholePods, name, { metadata: { ownerReferences: [ownedBy(set)] } });
      if (ordinalOf(pod) < spec.replicas) continue;
      api.delete(wholePods, name);
      if (spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete') api.delete(claims, claimOf(name));
    }
    for (let ordinal = 0; ordinal < spec.replicas; ordinal++) {
      const name = `${set.metadata.name}-${ordinal}`;
      const claim = api.find(claims, claimOf(name)) ?? this.#createClaim(spec, name);
      if (api.find(wholePods, name) || claim.metadata.deletionTimestamp || this.pods().length >= this.maxPods) continue;
      const labels = { ...spec.template.metadata.labels, 'controller-revision-hash': revision };
      const metadata = { ...spec.template.metadata, name, labels, ownerReferences: [ownedBy(set)] };
      api.create(wholePods, { metadata, spec: spec.template.spec });
    }
    const status = { observedGeneration: set.metadata.generation, updateRevision: revision };
    api.setStatus(statefulSets, set, { ...status, replicas: this.pods().length });
  }

  #createClaim({ volumeClaimTemplates: [{ metadata, spec }], selector }: SetSpec, pod: string) {
    const machine = new Machine(`node-${this.machines.size}`, 0);
    this.machines.set(machine.name, machine);
    this.onMachine?.(machine);
    const labels = { ...metadata.labels, ...selector.matchLabels };
    return this.#api.create(claims, {
      metadata: { ...metadata, name: claimOf(pod), labels, finalizers: [PROTECTION] },
      spec: { storageClassName: 'local', ...spec, volumeName: machine.name },
    });
  }

  #deleteClaims(set: Live<StatefulSet>): void {
    const { persistentVolumeClaimRetentionPolicy: policy } = set.spec as unknown as SetSpec;
    const isOrphaning = this.pods().some(({ metadata }) => !metadata.ownerReferences);
    if (policy?.whenDeleted !== 'Delete' || isOrphaning) return;
    for (const { metadata } of this.#api.all(claims)) this.#api.delete(claims, metadata.name);
  }

  #tend(claim: Live<PersistentVolumeClaim>): void {
    const { name, deletionTimestamp, finalizers = [] } = claim.metadata;
    const requests = (!this.growsVolumes && claim.status?.capacity) || claim.spec.resources?.requests;
    this.machines.get(claim.spec.volumeName!)!.volume.capacityBytes = quantity(requests?.['storage'])!;
    this.#api.setStatus(claims, claim, { phase: 'Bound', capacity: requests });
    const isUsed = this.pods().some(({ metadata, spec }) => claimOf(metadata.name) === name && spec.nodeName);
    if (deletionTimestamp !== undefined && !isUsed)
      this.#api.patch(claims, name, { metadata: { finalizers: finalizers.filter((one) => one !== PROTECTION) } });
  }

  #schedule(pod: Live<WholePod>): void {
    const { name } = pod.metadata;
    const machine = this.machineOf(name);
    if (machine?.state === 'Up' && !this.#api.get(claims, claimOf(name)).metadata.deletionTimestamp) {
      this.#api.patch(wholePods, name, { spec: { nodeName: machine.name } });
      return;
    }
    const message = 'no node is available for the volume';
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
    this.#api.setStatus(wholePods, pod, { phase: 'Pending', conditions });
  }
}

/** All objects of the cluster's namespace are lost, and a tool creates them again as Velero does. The volumes stay. */
import { kinds as ours, raftRestore } from '../../../src/api/kinds.ts';
import {
  configMaps,
  jobs,
  networkPolicies,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  services,
  statefulSets,
} from '../../../src/kube/kinds.ts';
import type { Live, ResourceType } from '../../../src/kube/objects.ts';
import { BROUGHT_BACK } from '../../../src/operator/resources/labels.ts';
import type { Chance } from '../soak/random.ts';
import type { Deed } from './deeds.ts';
import { namespace } from './kubernetes/api-server.ts';
import { type Fields, isEqual } from './kubernetes/patches.ts';
import { hasEnded } from './records.ts';
import { SECOND } from './time.ts';
import type { World } from './world.ts';

export type Whole = Live & { readonly spec?: Fields; readonly status?: Fields };

export interface Saved {
  readonly type: ResourceType;
  readonly object: Whole;
}

/** If these came later, Kubernetes and the operator would have created new ones. */
const firstKinds = [persistentVolumeClaims, secrets, configMaps] as ResourceType[];
/** In Velero's order: pods and Services, and the rest by their names. */
const laterKinds = [
  pods,
  services,
  ...([jobs, networkPolicies, podDisruptionBudgets, statefulSets, ...ours] as ResourceType[]).sort((a, b) =>
    a.plural.localeCompare(b.plural),
  ),
] as ResourceType[];

export const listNamespace = ({ api }: World): Saved[] =>
  [...firstKinds, ...laterKinds].flatMap((type) =>
    api
      .all(type)
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map((object) => ({ type, object })),
  );

/** Velero leaves out what is being deleted, Jobs that have completed, and pods that have ended. */
function isSaved({ object: { kind, metadata, status } }: Saved): boolean {
  if (metadata.deletionTimestamp !== undefined) return false;
  if (kind === 'Job') return status?.['completionTime'] === undefined;
  return kind !== 'Pod' || !['Succeeded', 'Failed'].includes(`${status?.['phase']}`);
}

/** Velero leaves alone what exists already, such as a StatefulSet that the operator has created meanwhile. */
function createAgain({ api }: World, { type, object }: Saved): void {
  const { name, labels, annotations, finalizers } = object.metadata;
  if (api.find(type, name)) return;
  const metadata = { name, labels: { ...labels, [BROUGHT_BACK]: 'night' }, annotations, finalizers };
  const unscheduled = type.kind === 'Pod' && { spec: { ...object.spec, nodeName: undefined } };
  api.create(type, { ...object, metadata, ...unscheduled });
}

/**
 * An older backup is drawn only while it has the present spec and volumes. Restores, recoveries and snapshots may have
 * happened since.
 */
const describeWishes = (saved: readonly Saved[]): unknown[] =>
  saved.flatMap(({ object: { kind, spec, metadata } }) =>
    ['RaftCluster', 'PersistentVolumeClaim'].includes(kind) ? [[spec, metadata.deletionTimestamp ?? '']] : [],
  );

const shuffled = <T>(chance: Chance, all: readonly T[]): T[] =>
  all
    .map((one) => ({ one, place: chance.next() }))
    .sort((a, b) => a.place - b.place)
    .map(({ one }) => one);

export const comeBack: Deed = (scene, chance) => {
  const { world } = scene;
  const { api, time, story } = world;
  if (!world.cluster()?.status?.formed || scene.isRecreating) return;
  // Members that were about to read an archive would wait for a person:
  // docs/recover/rebuild.md#a-namespace-from-velero.
  if (api.all(raftRestore).some((one) => !hasEnded(one) && one.status?.replacement?.lineage?.origin?.archive)) return;
  const [isInOrder, isOperatorAway] = [chance.next() < 0.5, chance.next() < 0.3];
  const present = listNamespace(world);
  const isOld = chance.next() < 0.5 && isEqual(describeWishes(scene.firstBackup), describeWishes(present));
  const how = [
    `in ${isInOrder ? "Velero's" : 'any'} order`,
    isOperatorAway && 'before the operator',
    isOld && 'from the first backup',
  ];
  story.say(`>   ${how.filter(Boolean).join(', ')}`);
  const [first, later] = [firstKinds, laterKinds].map((types) => {
    const saved = (isOld ? scene.firstBackup : present).filter((one) => types.includes(one.type) && isSaved(one));
    return isInOrder ? saved : shuffled(chance, saved);
  });
  scene.comeBacks.note(later!.map(({ object }) => object));
  scene.isAway = true;
  const lose = (): void => {
    for (const { object } of listNamespace(world).toReversed()) api.lose(object);
  };
  // Kubernetes is lost too, so the operator does not see these deletions.
  world.restartOperator(lose);
  if (isOperatorAway) world.killOperator();
  const apartMs = chance.pick([20, 300, 3 * SECOND]);
  let ms = chance.pick([10 * SECOND, 40 * SECOND]);
  // Requests that were under way may have created more.
  time.after(SECOND, lose);
  for (const saved of [...first!, ...later!]) {
    ms += 1 + chance.below(apartMs);
    time.after(ms, () => createAgain(world, saved));
  }
  time.after(ms + 1, () => {
    story.say('> all objects are back');
    scene.isAway = false;
    if (isOperatorAway) world.startOperator();
  });
};

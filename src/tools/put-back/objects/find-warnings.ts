/** What a person should know of an object that comes back. */
import type { WarningReason } from '../../../api/put-back-reasons.ts';
import { namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import type { Warning } from '../put-back-way.ts';
import { findAfterwards, type Scene } from './leave-out.ts';
import { isSameObject, type ObjectFacts, toNamed } from './object-facts.ts';

export function findWarnings(scene: Scene): Warning[] {
  const { past, present, comesBack } = scene;
  const namespaces = new Set([...comesBack].flatMap((object) => past.findNamespace(object) ?? []));
  const madeAgain = [...namespaces].filter(
    (object) => !isSameObject(object, present.objects.get(object.key) ?? object),
  );
  return [
    ...madeAgain.map((object): Warning => ({ ...toNamed(object), reason: 'NamespaceMadeAgain' })),
    ...[...comesBack].flatMap((object) => listReasons(object, scene).map((reason) => ({ ...toNamed(object), reason }))),
  ];
}

function listReasons(object: ObjectFacts, scene: Scene): WarningReason[] {
  const live = scene.present.objects.get(object.key);
  const isGone = live === undefined;
  const convertsTo = findAfterwards(scene.past.findDefinition(object), scene)?.definition?.convertsTo;
  const holds: Partial<Record<WarningReason, boolean | undefined>> = {
    NamespaceTerminating: object.resource === namespaceResource && live?.isTerminating,
    OwnersUnknown: object.content === 'encrypted',
    NodePortUnreserved: object.hasNodePort && isGone,
    LoadBalancerDeleted: object.hasLoadBalancer,
    JobRunsAgain: object.isUnfinished,
    BackendNeeded:
      Boolean(object.backends?.length) ||
      object.resource.endsWith('webhookconfigurations') ||
      (convertsTo !== undefined && convertsTo !== object.version),
  };
  const ofVolume = object.volumeName === undefined ? [] : checkVolume(object, scene);
  return [...ofVolume, ...(Object.keys(holds) as WarningReason[]).filter((reason) => holds[reason])];
}

function checkVolume(claim: ObjectFacts, scene: Scene): WarningReason[] {
  const old = scene.past.findVolume(claim);
  const found = findAfterwards(old, scene);
  if (found === undefined) {
    // Kubernetes keeps a deleted volume for as long as it is bound.
    const live = old && scene.present.objects.get(old.key)?.volume;
    return [live?.isBound && live.claimUid === claim.uid ? 'VolumeTerminating' : 'ClaimLost'];
  }
  if (found.volume === undefined) return [];
  const { claimUid = claim.uid, isRetained, isBound } = found.volume;
  if (claimUid !== claim.uid) return ['ClaimLost'];
  return isRetained || isBound ? [] : ['VolumeReleased'];
}

/**
 * Decides which selected objects come back, and why the others do not.
 *
 * The API server's encryption keys are known only by their names. With aesgcm and secretbox, a value under a removed
 * key `a:1` therefore looks like one under a present key `a`.
 */
import { kmsAdvice, type LeftOutReason } from '../../../api/put-back-reasons.ts';
import { isUnderKey } from '../../../archives/kubernetes/decryption.ts';
import { crdKeyOf, crdResource, namespaceResource } from '../../../archives/kubernetes/object-keys.ts';
import { OPENSHIFT_PREFIX, openShiftTokens } from '../../../archives/kubernetes/openshift-resources.ts';
import { PutBackError } from '../put-back-way.ts';
import {
  claimResource,
  isSameObject,
  jobResource,
  type ObjectFacts,
  ownWorkResources,
  plain,
  secretResource,
  serviceResource,
  volumeResource,
} from './object-facts.ts';
import type { PastObjects } from './past-objects.ts';

/** What the live values of one kind prove that the API server can read. */
export interface LiveForms {
  readonly encryptions: ReadonlySet<string>;
  readonly versions: ReadonlySet<string>;
  /** How many values were read. */
  readonly count: number;
}

export interface Present {
  /** By key: the selected objects that exist, and their owners, Namespaces, CRDs and volumes. */
  readonly objects: ReadonlyMap<string, ObjectFacts>;
  /** The keys of the Services that have a cluster IP or a node port. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** By resource. A kind without live values has no entry. */
  readonly forms: ReadonlyMap<string, LiveForms>;
  /** If no API server has started since the moment, none has turned encryption on. */
  readonly hasRestarted: boolean;
}

export interface LeaveOutVerdict {
  /** In the order of `selected`. */
  readonly comesBack: ReadonlySet<ObjectFacts>;
  readonly leftOut: ReadonlyMap<ObjectFacts, LeftOutReason>;
}

const describingPresent = new Set([
  'csinodes',
  'csistoragecapacities',
  'events',
  'ipaddresses',
  'leasecandidates',
  'leases',
  'masterleases',
  'minions',
  'peerserverleases',
  'podcertificaterequests',
  'ranges',
  'resourceslices',
  'volumeattachments',
  `${OPENSHIFT_PREFIX}rangeallocations`,
  ...openShiftTokens,
]);
const generated = new Set(['pods', 'services/endpoints', 'endpointslices']);
const needingLook = new Set([serviceResource, volumeResource, crdResource, jobResource, ...ownWorkResources]);

/** The reasons that hold whatever the present is. */
export function findLastingReason(object: ObjectFacts): LeftOutReason | undefined {
  const { resource, content, owners } = object;
  if (describingPresent.has(resource)) return 'DescribesPresent';
  if (object.hasLease) return 'Leased';
  if (content === 'damaged') return 'Damaged';
  if (object.isTerminating) return 'WasTerminating';
  if (object.isOfRaftsman && object.isUnfinished) return 'WouldActAgain';
  if (content === 'encrypted' && generated.has(resource)) return 'Generated';
  if (content === 'encrypted' && needingLook.has(resource)) return 'Unreadable';
  if (resource === 'pods') return owners.length === 0 ? 'PodWithoutOwner' : 'Generated';
  // A new pod does not start with the ephemeral claim of the old one.
  const isEphemeral = resource === claimResource && owners.some(({ kind }) => kind === 'Pod');
  return object.isGenerated || isEphemeral ? 'Generated' : undefined;
}

/** `isPlanned`: an acknowledged plan has these objects, so those that are there count as back. */
export function judgeObjects(
  past: PastObjects,
  selected: readonly ObjectFacts[],
  present: Present,
  isPlanned = false,
): LeaveOutVerdict {
  const doomed = findDoomed(past, selected, present);
  const leftOut = new Map<ObjectFacts, LeftOutReason>();
  for (const object of selected) {
    const live = present.objects.get(object.key);
    const reason = findLastingReason(object);
    const isSame = live !== undefined && isSameObject(object, live);
    if (isSame && !isPlanned && !doomed.has(object)) leftOut.set(object, 'Exists');
    else if (reason !== undefined) leftOut.set(object, reason);
    // Only the write can tell whether a controller made this Secret during the run.
    else if (live && !isSame && !(isPlanned && object.resource === secretResource)) leftOut.set(object, 'MadeAgain');
  }
  const comesBack = new Set(selected.filter((object) => !leftOut.has(object)));
  const scene = { past, present, comesBack };
  // An object that is left out takes those with it that need it.
  for (let size = -1; size !== comesBack.size;) {
    size = comesBack.size;
    for (const object of comesBack) {
      const live = present.objects.get(object.key);
      if (isPlanned && live && isSameObject(object, live) && !doomed.has(object)) continue;
      const reason = findObstacle(object, scene);
      if (reason === undefined) continue;
      leftOut.set(object, reason);
      comesBack.delete(object);
    }
  }
  for (const object of comesBack) expectKnowable(object, present);
  return { comesBack, leftOut };
}

/**
 * Objects that are gone, or that Kubernetes is about to delete. Those that still exist may be gone when the plan is
 * written.
 */
function findDoomed(past: PastObjects, selected: readonly ObjectFacts[], { objects }: Present): Set<ObjectFacts> {
  const isGoing = ({ key }: ObjectFacts) => objects.get(key)?.isTerminating ?? true;
  const doomed = new Set(selected.filter(isGoing));
  const isLost = (parent: ObjectFacts | undefined) => parent !== undefined && (doomed.has(parent) || isGoing(parent));
  // An orphan has lost its reference, and stays.
  const losesOwners = (live: ObjectFacts) => live.owners.length > 0 && isEach(past.findOwners(live), isLost);
  for (let size = -1; size !== doomed.size;) {
    size = doomed.size;
    for (const object of selected) {
      if (doomed.has(object)) continue;
      const live = objects.get(object.key)!;
      if (isLost(past.findNamespace(object)) || isLost(past.findDefinition(object)) || losesOwners(live))
        doomed.add(object);
    }
  }
  return doomed;
}

const isEach = <T>(some: readonly T[], holds: (item: T) => boolean) => some.length > 0 && some.every(holds);

export interface Scene {
  readonly past: PastObjects;
  readonly present: Present;
  readonly comesBack: ReadonlySet<ObjectFacts>;
}

/** What will be under an object's key after the run. */
export function findAfterwards(
  object: ObjectFacts | undefined,
  { present, comesBack }: Scene,
): ObjectFacts | undefined {
  if (object === undefined) return undefined;
  const live = present.objects.get(object.key);
  if (live !== undefined && !live.isTerminating) return live;
  return comesBack.has(object) ? object : undefined;
}

function findObstacle(object: ObjectFacts, scene: Scene): LeftOutReason | undefined {
  const { past, present } = scene;
  if (object.namespace !== undefined && !findAfterwards(past.findNamespace(object), scene)) return 'NamespaceMissing';
  const remains = (owner: ObjectFacts) => {
    const afterwards = findAfterwards(owner, scene);
    return afterwards !== undefined && isSameObject(owner, afterwards);
  };
  const needsOwner = object.owners.length > 0 && object.resource !== claimResource;
  const unlistable = findUnlistable(object, scene);
  if (unlistable !== undefined) return unlistable;
  if (needsOwner && !past.findOwners(object).some(remains)) return 'OwnerMissing';
  const holders = (object.addresses ?? []).flatMap((address) => present.addresses.get(address) ?? []);
  if (holders.some((key) => key !== object.key)) return 'AddressTaken';
  // While it is bound, its provisioner has not touched the data.
  if (object.volume?.isRetained === false && !present.objects.get(object.key)?.volume?.isBound) return 'VolumeDeleted';
  return undefined;
}

/** One value that the API server cannot read makes every list of its kind fail. */
function findUnlistable(object: ObjectFacts, scene: Scene): LeftOutReason | undefined {
  const forms = scene.present.forms.get(object.resource);
  if (forms !== undefined && !isInUse(object.encryption, forms.encryptions) && !isUnclear(object, forms))
    return 'EncryptionKeyUnused';
  // Kubernetes goes on reading each beta version that it has ever stored.
  if (crdKeyOf(object) === undefined)
    return isAlpha(object) && !forms?.versions.has(object.version!) ? 'VersionDropped' : undefined;
  const old = scene.past.findDefinition(object);
  const definition = findAfterwards(old, scene)?.definition;
  if (definition?.kind !== object.kind || definition.isNamespaced !== (object.namespace !== undefined))
    return 'DefinitionMissing';
  const versions = object.version === undefined ? (old?.definition?.versions ?? []) : [object.version];
  if (!isEach(versions, (version) => definition.versions.includes(version))) return 'VersionDropped';
  // Without its CRD, a user cannot create the object that `expectKnowable` would ask for.
  const isUnproven = forms === undefined && object.encryption !== plain;
  return isUnproven && definition === old?.definition ? 'EncryptionKeyUnused' : undefined;
}

export const isInUse = (encryption: string, live: LiveForms['encryptions']): boolean =>
  [...live].some((key) => isUnderKey(encryption, key));

/** Random bytes can make the name of a key seem longer. A second live value tells. */
const isUnclear = ({ encryption }: ObjectFacts, { encryptions, count }: LiveForms): boolean =>
  count === 1 && [...encryptions].some((live) => live !== encryption && isUnderKey(live, encryption));

export const isAlpha = ({ version }: ObjectFacts): boolean => version?.includes('alpha') === true;

/**
 * To leave these objects out would do harm too: workloads would start with new passwords or empty disks. So the user
 * has to act first.
 */
function expectKnowable(object: ObjectFacts, { forms, hasRestarted }: Present): void {
  const { resource, kind, encryption } = object;
  if (object.content === 'encrypted' && [claimResource, namespaceResource].includes(resource))
    throw objectsEncrypted(resource);
  const isUncertain = encryption !== plain || (resource === secretResource && hasRestarted);
  const live = forms.get(resource);
  if (!isUncertain || (live && !isUnclear(object, live))) return;
  const cause = live ? `the only ${kind} in the cluster may have another key` : `no ${kind} is left in the cluster`;
  const example = resource === secretResource ? ' (kubectl create secret generic probe --namespace default)' : '';
  const form = encryption === plain ? 'that are not encrypted' : `that are encrypted with ${encryption}`;
  throw new PutBackError(
    'PUT_BACK_ENCRYPTION_UNPROVEN',
    `${cause}, so nothing shows that the API server still reads those ${form}. If it does not, one of them makes every list of the kind fail. Create any ${kind}${example}, and undelete again`,
  );
}

export const objectsEncrypted = (resource: string): PutBackError =>
  new PutBackError(
    'PUT_BACK_OBJECTS_ENCRYPTED',
    `this Kubernetes encrypts its ${resource}, and objects cannot be put back safely without reading these. Create the objects from the output of raftsman archive get --clean --encryption-config FILE. ${kmsAdvice}`,
  );

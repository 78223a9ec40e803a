/** The labels and annotations of the objects that Raftsman creates. It finds the objects by them. */

import { version } from '../../base/version.ts';
import type { KubeObject } from '../../kube/objects.ts';
import type { NetworkPolicyPeer } from '../../kube/shapes.ts';

export const MANAGED_BY = 'app.kubernetes.io/managed-by';
export const COMPONENT = 'app.kubernetes.io/component';
export const CLUSTER = 'raftsman.dev/cluster';
export const SNAPSHOT = 'raftsman.dev/snapshot';
export const RESTORE = 'raftsman.dev/restore';
export const POLICY = 'raftsman.dev/policy';
/** On copies of a policy's snapshots: that policy. */
export const COPIED_BY = 'raftsman.dev/copied-by';
/** The value of these two labels once the policy names another cluster. No object can have that name. */
export const formerPolicyLabel = (policy: string): string => `former_${policy}`;
/** The policy's name. Undefined for any other value. */
export const readFormerPolicy = (label: string): string | undefined => /^former_(.+)/.exec(label)?.[1];
/** On these copies: when the original snapshot was complete. */
export const TAKEN_AT = 'raftsman.dev/taken-at';
/** On the policies that a policy with a `clusterSelector` makes, and on their snapshots: the name of that policy. */
export const FLEET = 'raftsman.dev/fleet';
/**
 * The name of the object that a user has declared. A policy that selects clusters writes the specs of its parts, and
 * sends their heartbeat.
 */
export const declaredNameOf = ({ metadata }: KubeObject): string => metadata.labels?.[FLEET] ?? metadata.name;
/** Set by users on a RaftCluster: policies with a `clusterSelector` leave it out, unless the value is `false`. */
export const SKIP_SNAPSHOTS = 'raftsman.dev/skip-snapshots';
/** On all objects that are created to verify the archive of a snapshot: the name of that snapshot. */
export const VERIFIED_SNAPSHOT = 'raftsman.dev/proof';
/** On the RaftRestore of a restore test whose member gets no claim. */
export const NO_CLAIM = 'raftsman.dev/no-claim';
/** On the RaftCluster of that restore: how much of its node's disk the member requests instead. */
export const NODE_DISK = 'raftsman.dev/node-disk';
/** False for what exists only while an archive is proven. */
export const isLasting = ({ metadata }: KubeObject): boolean => metadata.labels?.[VERIFIED_SNAPSHOT] === undefined;
/** On Jobs: the RaftSnapshotStore that they work with. */
export const STORE = 'raftsman.dev/store';
/** On the objects of an archive server, and its pods: their name. */
export const ARCHIVE_SERVER = 'raftsman.dev/archive-server';
/** On the pods of a Job: the node that they must run on, because another pod had their claim there. */
export const CLAIM_NODE = 'raftsman.dev/claim-node';

/** On the Jobs that archive changes, their pods and their NetworkPolicy: the RaftSnapshotStore. */
export const CHANGES = 'raftsman.dev/changes';
const FOLLOWS = 'changes.raftsman.dev/';
/** On these pods, for each of their clusters. The cluster's NetworkPolicy lets them in by it. */
export const followerLabels = (cluster: string): Labels => ({ [FOLLOWS + cluster]: 'true' });
/** The clusters whose changes a pod with these labels archives. */
export const listFollowed = (labels: Labels = {}): string[] =>
  Object.keys(labels).flatMap((label) => (label.startsWith(FOLLOWS) ? label.slice(FOLLOWS.length) : []));
/**
 * On snapshots and their copies: archived changes may have no other snapshot to build on, so it is kept as long as they
 * are.
 */
export const BASE = 'raftsman.dev/base';
/** On snapshots and their copies: it was taken only to make restores shorter, so retention counts it apart. */
export const INTERIM = 'raftsman.dev/interim';
/** Its value if the snapshot has saved revisions that a compaction near the quota then deleted. */
export const BEFORE_COMPACTION = 'before-compaction';
/**
 * On a snapshot that was taken because the newest archive no longer restored: how many were taken for that reason in a
 * row.
 */
export const REPLACEMENT = 'raftsman.dev/replacement';

/** On snapshots of a policy: the scheduled time (RFC 3339), however late the snapshot was created. */
export const SCHEDULED_AT = 'raftsman.dev/scheduled-at';
/** Set by users on a RaftSnapshot: whenever the value changes, the archive is proven. The first word says how. */
export const VERIFY = 'raftsman.dev/verify';
/** Set by users or by retention on a RaftSnapshot: the operator deletes its archive, and then the object. */
export const EXPIRED = 'raftsman.dev/expired';
/** Set by users on a RaftSnapshot: unless the value is `false`, its archive stays when the object is deleted. */
export const KEEP_ARCHIVE = 'raftsman.dev/keep-archive';
/** Set by users on a RaftSnapshotStore: whenever the value changes, the operator checks the store and its archives. */
export const CHECK = 'raftsman.dev/check';
/** Set by users on a RaftSnapshotStore: with each new value, its archives get their RaftSnapshots again. */
export const FIND_ARCHIVES = 'raftsman.dev/find-archives';
/** Set by users on a RaftSnapshotPolicy: a time. All drops in the number of keys up to then are accepted. */
export const ACCEPT_KEY_DROP = 'raftsman.dev/accept-key-drop';
/** Set by users on a RaftSnapshotStore: a time. It is accepted that no encryption key opens the archives up to then. */
export const ACCEPT_LOST_KEY = 'raftsman.dev/accept-lost-key';
/**
 * The keys that an object has from `spec.inheritedMetadata`, separated by commas. Only these are changed or removed
 * with that field.
 */
export const INHERITED = {
  labels: 'raftsman.dev/inherited-labels',
  annotations: 'raftsman.dev/inherited-annotations',
} as const;
/** Velero puts this label on everything that it restores. */
export const BROUGHT_BACK = 'velero.io/restore-name';
export const isFromVelero = (object: Pick<KubeObject, 'metadata'> | undefined): boolean =>
  object?.metadata.labels?.[BROUGHT_BACK] !== undefined;
/**
 * Keeps an object out of Velero's backups. It is for work that cannot continue after a restore: the operator deletes
 * such an object when it comes back, and Velero would then wait for hours to fill its volumes.
 */
export const NOT_BACKED_UP: Labels = { 'velero.io/exclude-from-backup': 'true' };
/** For the objects of a cluster: those of a restore test stay out of Velero's backups. */
export const backupLabels = (cluster: KubeObject): Labels => (isLasting(cluster) ? {} : NOT_BACKED_UP);
/** On a cluster that a RaftRestore created: the UID of that restore. No restore has created a cluster without it. */
export const RESTORE_UID = 'raftsman.dev/restore-uid';
/** On disks and the configuration: the initial-cluster token under which the data on them was first written. */
export const TOKEN = 'raftsman.dev/cluster-token';
/** On disks: all members have once served together, so an empty disk beside this one belongs to a lost member. */
export const FORMED = 'raftsman.dev/formed';
/**
 * On disks: `<cluster id>/<member id>` of the member whose data it holds. A member that was removed leaves it behind.
 */
export const MEMBER = 'raftsman.dev/member';
/**
 * On disks: the versions that members last ran on them. A cluster that is created again has no status that could tell.
 */
export const DATA_VERSION = 'raftsman.dev/data-version';
/** On disks: the engine and TLS mode with which a member has last served on it. */
export const SERVED_WITH = 'raftsman.dev/served-with';
/** On disks: the last RaftRestores that gave the cluster its data (restores-note.ts). */
export const RESTORES = 'raftsman.dev/restores';
/** Set by users on root's Secret, to "true": root gets the password in it, once for each password. */
export const SET_PASSWORD = 'raftsman.dev/set-password';
/**
 * Set by users on a RaftRestore or RaftRecovery that has replaced the data of a cluster: the members need not keep what
 * was there before.
 */
export const CONFIRMED = 'raftsman.dev/confirmed';
/** On member pods and disks: the lineage of their data (lineage.ts). Absent: the first. */
export const LINEAGE = 'raftsman.dev/lineage';
export const lineageOn = ({ annotations }: Pick<KubeObject['metadata'], 'annotations'>): number =>
  Number(annotations?.[LINEAGE] ?? 1);
/** On member pods and Jobs: a hash of what they run. A pod whose hash differs from the StatefulSet's is out of date. */
export const TEMPLATE = 'raftsman.dev/runs';
/** On Jobs: the resources to try if Kubernetes refuses the present ones, as a list in JSON. */
export const NEXT_RESOURCES = 'raftsman.dev/next-resources';
/** On the cluster's ConfigMap: the members' template from before an update, as JSON. */
export const LAST_TEMPLATE = 'raftsman.dev/last-template';
/** On member pods and the cluster's ConfigMap: a hash of what the spec asks of members. */
export const MEMBER_SETTINGS = 'raftsman.dev/asked';
/** Set by users on a RaftCluster, and copied to member pods: whenever the value changes, all members restart. */
export const RESTART = 'raftsman.dev/restart';
/** Set by users on a RaftCluster: the name of the member that is to lead, whenever all members serve. */
export const LEADER = 'raftsman.dev/leader';
/** Set by users on a RaftCluster: accepts the loss of data that its stores have, and that it has not started with. */
export const ACCEPT_LOSS = 'raftsman.dev/accept-loss';
/** With this value, a new cluster starts empty, whatever its stores have. */
export const ANY_LOSS = 'all';

/** This value starts only this RaftCluster empty. One that is left in Git does nothing at the next rebuild. */
export const nameEmptyStart = ({ metadata }: KubeObject): string => `all-earlier-data-${metadata.uid?.slice(0, 8)}`;

export const startsEmpty = (cluster: KubeObject): boolean =>
  acceptsAnyLoss(cluster) || cluster.metadata.annotations?.[ACCEPT_LOSS] === nameEmptyStart(cluster);

export const acceptsAnyLoss = ({ metadata }: KubeObject): boolean => metadata.annotations?.[ACCEPT_LOSS] === ANY_LOSS;
/**
 * Set by users on a RaftCluster, with a member's name after it: a time. The member gets a new disk if its own is older.
 */
export const REPLACE = 'raftsman.dev/replace-';
/** Set by users on a RaftCluster, to "true" or to the time of one order: members get new disks without an extra one. */
export const NO_EXTRA_MEMBER = 'raftsman.dev/no-extra-member';
/** On disks: a change of `spec.storage` has outdated it. */
export const OUTDATED = 'raftsman.dev/outdated';
/** On disks: the cluster and the size for which the operator has last enlarged it. */
export const GROWN = 'raftsman.dev/grown';
/** On the disk of the extra member: it is deleted once that member has left. */
export const EXTRA = 'raftsman.dev/extra';
/** What `kubectl rollout restart` writes into the template of a StatefulSet. */
export const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';
/** On member pods: a hash of the CAs that they trust, if members read those only when they start. */
export const TRUST = 'raftsman.dev/trust';
/**
 * On the Secret of a cluster's CAs: `caGeneration` of the newest, and when the last step of a replacement was taken.
 */
export const CA_GENERATION = 'raftsman.dev/ca-generation';
export const CA_SINCE = 'raftsman.dev/ca-since';
/** On the operator's copy of these CAs: the namespace and name of their cluster. */
export const CA_OF = 'raftsman.dev/ca-of';
/** On member pods: a hash of what they restore from. It counts only until the cluster has formed. */
export const RESTORE_TEMPLATE = 'raftsman.dev/restore-template';

/**
 * On objects without an owner (disks, root's password, Secrets of cert-manager). Otherwise, Argo CD would take them for
 * leftovers of an application, and delete them.
 */
export const KEPT: Labels = { 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' };

export const MANAGED_SELECTOR = `${MANAGED_BY}=raftsman`;

export type Component = 'member' | 'snapshot' | 'restore' | 'proof' | 'changes';
export type Labels = Readonly<Record<string, string>>;

/** Selects the members of a cluster. */
export function memberSelector(cluster: string): Labels {
  return {
    'app.kubernetes.io/name': 'raftsman',
    'app.kubernetes.io/instance': cluster,
    [COMPONENT]: 'member',
  };
}

/**
 * The labels by which a StatefulSet selects its pods, and which it puts on their disks. They do not include the label
 * by which Argo CD recognizes the objects of an application.
 */
export function ownSelector(cluster: string): Labels {
  return { [CLUSTER]: cluster, [COMPONENT]: 'member' };
}

/** Selects the pods of the operator in a NetworkPolicy. */
export function operatorPeer(namespace: string): NetworkPolicyPeer {
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'raftsman', [COMPONENT]: 'operator' } },
  };
}

/** The labels by which the operator recognizes an object of this cluster that has lost its owner. */
export const clusterMarks = (cluster: string): Labels => ({ [MANAGED_BY]: 'raftsman', [CLUSTER]: cluster });

/** The labels of objects without an owner. */
export function ownerlessLabels(cluster: string): Labels {
  const { 'app.kubernetes.io/instance': _, ...labels } = podLabels(cluster, 'member');
  return labels;
}

export function isMember(pod: KubeObject): boolean {
  return pod.metadata.labels?.[COMPONENT] === 'member';
}

/** The labels of pods and disks. The version is not among them: a new operator must not restart members for a label. */
export function podLabels(cluster: string, component: Component): Labels {
  return {
    ...memberSelector(cluster),
    [COMPONENT]: component,
    'app.kubernetes.io/part-of': 'raftsman',
    [MANAGED_BY]: 'raftsman',
    [CLUSTER]: cluster,
  };
}

export function objectLabels(cluster: string, component: Component): Labels {
  return {
    ...podLabels(cluster, component),
    'app.kubernetes.io/version': version.replace(/[^A-Za-z0-9._-]/g, '_'),
  };
}

/** On member pods: the image that their template names. Admission may rewrite the container's own, as for a mirror. */
export const IMAGE = 'raftsman.dev/image';
/** On a cluster that a RaftRestore made: the revision that its archive holds. */
export const RESTORE_REVISION = 'raftsman.dev/restore-revision';
/** On a snapshot that was taken before a change of version: the version that members run after it. */
export const BEFORE_VERSION = 'raftsman.dev/before-version';
/** On a RaftSnapshot that was created for an existing archive: the UID of the RaftSnapshotStore that had it. */
export const FOUND_BY = 'raftsman.dev/found-by-store';
/**
 * On a RaftSnapshot that takes the place of the lost object that wrote its archive: the UID of its RaftSnapshotStore.
 */
export const INHERITED_IN = 'raftsman.dev/inherited-in-store';

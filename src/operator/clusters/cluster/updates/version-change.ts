/** Decides whether members may change to the version that spec asks for, and which snapshot comes before that. Pure. */
import type { RaftCluster } from '../../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../../api/conditions.ts';
import { apiVersion } from '../../../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../../../api/policy.ts';
import { maxRunName, type RaftSnapshot } from '../../../../api/snapshot.ts';
import type { EngineProfile } from '../../../../engines/profile.ts';
import { orderedVersion } from '../../../../engines/versions.ts';
import type { Live, Manifest } from '../../../../kube/objects.ts';
import { BEFORE_VERSION, CLUSTER, MANAGED_BY } from '../../../resources/labels.ts';
import { hashOf } from '../../../runtime/manifests.ts';
import type { Waiting } from '../cluster-step.ts';

/** What is known of one member's version. */
export interface MemberVersion {
  readonly name: string;
  /** The version that it reports; absent while it does not answer. */
  readonly version?: string;
  /** The version in whose format it keeps its data, if it reports that. */
  readonly storageVersion?: string;
  readonly image?: string;
  /** When its pod was made. */
  readonly since?: string;
  /** It does not run what spec says. */
  readonly outdated: boolean;
}

export interface VersionInput {
  readonly cluster: Live<RaftCluster>;
  readonly profile: VersionRules;
  /** The image that members should run. */
  readonly image: string;
  readonly members: readonly MemberVersion[];
  readonly formed: boolean;
  /** Enough members serve for a snapshot to be taken. */
  readonly quorum: boolean;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
}

export type VersionRules = Pick<EngineProfile, 'defaultVersion' | 'isVersion' | 'problems' | 'versionChange'>;

export type VersionPlan =
  /** The version is no obstacle. `note`: what a person should know about it. */
  | { readonly kind: 'free'; readonly note?: string }
  /** The members must not run what spec asks for. */
  | { readonly kind: 'refused'; readonly waiting: Waiting }
  /**
   * Members have to keep their data in the format of an older minor version, or no longer have to. Comes before any of them is replaced.
   */
  | { readonly kind: 'downgrade'; readonly action: 'enable' | 'cancel'; readonly to: string; readonly message: string }
  /** A snapshot comes first: it is created now, or is underway. */
  | { readonly kind: 'snapshot'; readonly message: string; readonly make?: Manifest }
  /** The snapshot that should come first has failed. */
  | { readonly kind: 'failed'; readonly waiting: Waiting };

export function planVersion(input: VersionInput): VersionPlan {
  const { cluster, profile, members, image, formed } = input;
  const { engine } = cluster.spec;
  const [problem] = profile.problems(engine);
  if (problem !== undefined) return refused('EngineInvalid', problem);
  const old = members.filter(({ outdated }) => outdated);
  if (old.length === 0) return formed ? withoutDowngrade(members) : { kind: 'free' };
  // An image may have another version than its name says. A member that runs it knows.
  const reached = members.find((member) => member.image === image && member.version !== undefined)?.version;
  const target = reached ?? orderedVersion(engine, profile);
  const running = runningVersions(input);
  const changes = target === undefined ? [] : running.map((from) => profile.versionChange(from, target, running));
  const refusal = changes.find((change) => change.kind === 'refused');
  if (refusal) return refused('VersionRefused', `${refusal.reason}: the members stay as they are`);
  const back = changes.find((change) => change.kind === 'downgrade');
  if (back && formed) return downgrade(input, running.join(', '), target!, back.to);
  // Once a member runs the new version, it is too late for a snapshot before it.
  if (!formed || reached !== undefined || changes.some(({ kind }) => kind === 'same')) return { kind: 'free' };
  // If members do not report their version, their image shows whether it changes.
  const unknown = target === undefined || changes.length === 0 || changes.some(({ kind }) => kind === 'unknown');
  if (unknown && old.every((member) => member.image === image)) return { kind: 'free' };
  return snapshotFirst(input, running.join(', '), target ?? image);
}

const minorOf = (version: string): string => version.split('.').slice(0, 2).join('.');

/** An older member cannot read the data of a newer one, so the members rewrite their data first. */
function downgrade(input: VersionInput, from: string, target: string, to: string): VersionPlan {
  const first = snapshotFirst(input, from, target);
  if (first.kind !== 'free') return first;
  const waits = input.members.filter(({ storageVersion }) => minorOf(storageVersion ?? '') !== to);
  if (waits.length === 0) return first;
  const names = waits.map(({ name }) => name).join(', ');
  const message = `members rewrite their data for ${to} before any of them changes to ${target}: waiting for ${names}`;
  return { kind: 'downgrade', action: 'enable', to, message };
}

/** Spec went back before any member was replaced, so members no longer have to keep the older format. */
function withoutDowngrade(members: readonly MemberVersion[]): VersionPlan {
  const [first] = members;
  const { version, storageVersion } = first ?? {};
  const isOlder = version !== undefined && storageVersion !== undefined && minorOf(storageVersion) !== minorOf(version);
  if (!isOlder || members.some((member) => member.version !== version)) return { kind: 'free' };
  const message = `members keep their data in the format of ${minorOf(storageVersion)}, and no longer have to`;
  return { kind: 'downgrade', action: 'cancel', to: minorOf(storageVersion), message };
}

/** The versions that members report. While none answers, those that they reported last. */
function runningVersions({ cluster, members }: VersionInput): string[] {
  const reported = members.flatMap(({ version }) => version ?? []);
  const versions =
    reported.length > 0 ? reported : (cluster.status?.version ?? '').split(', ').filter((one) => one !== '');
  return [...new Set(versions)].sort();
}

function refused(reason: string, message: string): VersionPlan {
  return { kind: 'refused', waiting: { reason, message } };
}

/**
 * One snapshot for each change of version that is tried. The name follows from the change, so that each reconcile finds the same one. Once
 * spec changes the name does, too, so that a failure is tried again. The snapshot has no owner, like those of policies: a user who deletes
 * the cluster does not mean to delete its backups.
 */
function snapshotFirst(input: VersionInput, from: string, to: string): VersionPlan {
  const { cluster, policies, quorum } = input;
  const { name, there } = latestTry(input);
  if (there !== undefined) {
    const complete = findCondition(there.status?.conditions, 'Complete');
    if (complete?.status === 'True') return { kind: 'free' };
    if (there.status?.completionTime !== undefined)
      return {
        kind: 'failed',
        waiting: {
          reason: 'SnapshotFailed',
          message: `the update from ${from} to ${to} waits: RaftSnapshot "${name}", which has to come first, has failed: ${complete?.message ?? 'no reason given'}. Fix the cause and delete that RaftSnapshot, or change spec: the operator then takes another one`,
        },
      };
    const detail = complete === undefined ? '' : `: ${complete.message}`;
    return { kind: 'snapshot', message: `RaftSnapshot "${name}" is taken before the update to ${to}${detail}` };
  }
  const none = (why: string): VersionPlan => ({
    kind: 'free',
    note: `no snapshot was taken before the update to ${to}: ${why}`,
  });
  if (!quorum) return none('too few members serve');
  const storeName = storeOf(policies);
  if (storeName === undefined) return none('no RaftSnapshotPolicy of this cluster names a store for it');
  return {
    kind: 'snapshot',
    message: `RaftSnapshot "${name}" is taken before the update to ${to}`,
    make: {
      apiVersion,
      kind: 'RaftSnapshot',
      metadata: {
        name,
        namespace: cluster.metadata.namespace ?? 'default',
        labels: { [MANAGED_BY]: 'raftsman', [CLUSTER]: cluster.metadata.name },
        annotations: { [BEFORE_VERSION]: to },
      },
      spec: { clusterName: cluster.metadata.name, storeName, deletionPolicy: 'Retain' },
    },
  };
}

/**
 * The first name that is not used up, and its snapshot. If members had that version before and have gone back since, the snapshot from then
 * lacks their present data. A name is also used up if the store still has the archive of a deleted RaftSnapshot: no other is taken under
 * that name.
 */
function latestTry({ cluster, image, members, snapshots }: VersionInput) {
  const isBygone = (done: string) => members.every(({ since }) => since !== undefined && since > done);
  for (let turn = 0; ; turn++) {
    const name = snapshotName(cluster, image, turn);
    const there = snapshots.find(({ metadata }) => metadata.name === name);
    const done = there?.status?.completionTime;
    const isUsedUp = findCondition(there?.status?.conditions, 'Complete')?.reason === 'Rejected';
    if (done === undefined || !(isUsedUp || isBygone(done))) return { name, there };
  }
}

/** Its length is limited by the API. The hash distinguishes clusters whose names begin alike. */
export function snapshotName({ metadata, spec }: Live<RaftCluster>, image: string, turn = 0): string {
  const { uid, generation = 0 } = metadata;
  const all = [uid, generation, spec.engine.version, image, ...(turn === 0 ? [] : [turn])];
  const tail = `-before-${hashOf(all).slice(0, 10)}`;
  return `${metadata.name.slice(0, maxRunName - tail.length)}${tail}`;
}

/** The store of a policy that can take snapshots at present, or else of any policy. */
function storeOf(policies: readonly Live<RaftSnapshotPolicy>[]): string | undefined {
  const own = policies
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  return (own.find(({ status }) => isTrue(status?.conditions, 'Ready')) ?? own[0])?.spec.storeName;
}

/** Decides whether members may change to the version that spec asks for, and which snapshot comes before that. */

import type { EngineProfile } from '../../../../engines/profile.ts';
import { orderedVersion } from '../../../../engines/versions.ts';
import {
  planSnapshotFirst,
  type SnapshotFirst,
  type SnapshotInput,
} from '../../../resources/backups/snapshot-first.ts';
import type { Progress, ProgressReason } from '../../../resources/conditions/progress-reasons.ts';
import { BEFORE_VERSION } from '../../../resources/labels.ts';
import type { Noted } from './data-version.ts';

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

export interface VersionInput extends SnapshotInput {
  readonly profile: VersionRules;
  /** The image that members should run. */
  readonly image: string;
  readonly members: readonly MemberVersion[];
  readonly formed: boolean;
  /** What the disks say. It counts only while neither members nor the status tell a version. */
  readonly noted?: Noted | undefined;
}

export type VersionRules = Pick<EngineProfile, 'defaultVersion' | 'isVersion' | 'problems' | 'versionChange'>;

export type VersionPlan =
  | SnapshotFirst
  /** The members must not run what spec asks for. */
  | { readonly kind: 'refused'; readonly waiting: Progress }
  /**
   * Members have to keep their data in the format of an older minor version, or no longer have to. Comes before any of
   * them is replaced.
   */
  | { readonly kind: 'downgrade'; readonly action: 'enable' | 'cancel'; readonly to: string; readonly message: string };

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
  const reported = runningVersions(input);
  // A note may be out of date, so it never holds up members whose image stays.
  const noted = reported.length === 0 && old.some((member) => member.image !== image) ? input.noted : undefined;
  const running = noted?.versions ?? reported;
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
    reported.length > 0 ? reported : (cluster.status?.version ?? '').split(', ').filter((version) => version !== '');
  return [...new Set(versions)].sort();
}

function refused(reason: ProgressReason, message: string): VersionPlan {
  return { kind: 'refused', waiting: { reason, message } };
}

function snapshotFirst(input: VersionInput, from: string, to: string): VersionPlan {
  return planSnapshotFirst(input, {
    id: input.image,
    title: `the update to ${to}`,
    longTitle: `the update from ${from} to ${to}`,
    annotations: { [BEFORE_VERSION]: to },
    // If members had that version before and have gone back since, the snapshot from then lacks their present data.
    isBygone: (done) => input.members.every(({ since }) => since !== undefined && since > done),
  });
}

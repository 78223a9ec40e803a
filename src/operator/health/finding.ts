/** One fact about a cluster that a person may need to know. Each kind has an entry in a file of `findings`. */

/** Where `status` and the web UI show it. `headline`: only beside the state. `notice`: under its own title. */
export type Place = 'trouble' | 'headline' | 'notice' | 'goingOn' | 'run' | 'members' | 'clients' | 'backups' | 'none';

/** What each reader does with a finding. */
export interface Weight {
  readonly health: 'Down' | 'NeedsYou' | 'Changing' | 'Hibernated' | 'none';
  readonly stopsHeartbeat: boolean;
  readonly place: Place;
  /** The line of `check` that reports it. */
  readonly check:
    | 'health'
    | 'keys'
    | 'history'
    | 'clients'
    | 'member'
    | 'data'
    | 'heartbeat'
    | 'archives'
    | 'agreement'
    | 'none';
  /** Runs and backups wait for a cluster that is down, and would only repeat its trouble. */
  readonly followsOutage: boolean;
  /** The column WHY has its title even while the cluster is healthy. */
  readonly isInWhy?: boolean;
}

/** What a message explains. Findings with one cause are told once (findings/tell-once.ts). */
export type Cause =
  /** Members do not serve, or the operator cannot ask them. */
  | 'members'
  | 'majority'
  /** Why this member does not serve. */
  | `member/${string}`
  /** The alarm NoSpace stays only because a member does not serve. */
  | 'alarmAwaitsMember'
  /** The spec cannot be met. */
  | 'spec'
  /** What the condition `BackedUp` says. */
  | 'backups'
  /** What the condition `Progressing` says. */
  | 'progress'
  | 'heartbeat'
  /** Any trouble, and any that is about no other object. */
  | 'trouble'
  | 'ownTrouble'
  /** A reason that several conditions of the cluster share. */
  | `reason/${string}`
  /** Why a store is not ready. */
  | `store/${string}`
  /** The message of a policy's problem, and that of its last run which has failed. */
  | `problem/${string}`
  | `failure/${string}`
  /** A trouble is about this object, as Kind/name. */
  | `object/${string}`
  /** A policy has a trouble that stops more than its changes. */
  | `policy/${string}`
  /** What is wrong with the archive of a snapshot. */
  | `archive/${string}`
  /** The very same words. */
  | `${'title' | 'command' | 'message'}/${string}`;

/** A command after these words. Those of a notice follow its `command`, and those of a trouble take its place. */
export interface Step {
  readonly words?: string;
  readonly command: string;
}

export interface Finding {
  readonly id: string;
  readonly weight: Weight;
  /** A few words, as for the column WHY. */
  readonly title: string;
  readonly message: string;
  /** What to type next. It is made of names alone, never of a message, which may contain anything. */
  readonly command?: string | undefined;
  /** The other commands of `steps`, if the user has to choose one. */
  readonly choices?: readonly string[];
  readonly steps?: readonly Step[];
  /** Its command can do harm, so no screen shows it without the message. */
  readonly needsWords?: boolean;
  /** The other object that it is about, as Kind/name. */
  readonly about?: string | undefined;
  /** The stores whose message it includes. */
  readonly stores?: readonly string[];
  readonly tells?: readonly Cause[];
  /** It adds nothing once another finding has told one of these. */
  readonly follows?: readonly Cause[];
  /** Its message, once another finding has told this cause. */
  readonly brief?: { readonly cause: Cause; readonly message: string } | undefined;
  /** Another finding tells its cause. The screens leave it out, but it still holds. */
  readonly isRepeat?: boolean;
}

/** A finding that makes HEALTH `NeedsYou` or `Down` always has a next step. */
export type Trouble = Finding & { readonly command: string };

export const isOutage = ({ weight }: Finding): boolean => weight.health === 'Down';

export const isTrouble = (finding: Finding): boolean => isOutage(finding) || finding.weight.health === 'NeedsYou';

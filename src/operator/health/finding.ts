/** One fact about a cluster that a person may need to know. `weights.ts` says what each reader does with it. */
import type { FindingId } from './weights.ts';

/** What a message explains. Findings with one cause are told once (findings/tell-once.ts). */
export type Cause =
  /** Members do not serve, or the operator cannot ask them. */
  | 'members'
  | 'majority'
  /** Why this member does not serve. */
  | `member/${string}`
  /** The alarm NoSpace stays only because a member does not serve. */
  | 'heldAlarm'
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
  readonly id: FindingId;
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

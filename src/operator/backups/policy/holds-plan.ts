/** Records on snapshots and copies that they are held after a drop in the number of keys, and reports that drop. */

import { type Condition, findCondition, setCondition } from '../../../api/conditions.ts';
import type { KeyDrop } from '../../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import {
  describeBadAcceptance,
  describeKeyDrops,
  describeReturn,
  formatAcceptance,
} from '../../health/key-drop-words.ts';
import {
  buildHoldPatch,
  endOfHold,
  HOLD_OVERRIDDEN,
  isBeforeDrop,
  KEYS_DROPPED,
  listReportedDrops,
  readHold,
} from '../../resources/key-drops/holds.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { findComparedTime, listKeyDrops, listWithCopies } from './key-drops.ts';
import type { PolicyAction, PolicyObserved, Step } from './policy-types.ts';
import { findReturn } from './returned-keys.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

/** The names of the held snapshots and copies, also of those whose hold is only about to be recorded. */
export function listHeld(observed: Observed, now: Date): ReadonlySet<string> {
  const drops = listKeyDrops(observed, now);
  const held = listWithCopies(observed).filter((snapshot) => drops.some((drop) => isBeforeDrop(snapshot, drop)));
  return new Set(held.map(({ metadata }) => metadata.name));
}

/**
 * `expired`: names of the snapshots that are deleted now. `copying`: the step before, whose conditions this one
 * continues.
 */
export function planHolds(observed: Observed, expired: ReadonlySet<string>, copying: Step, now: Date): Step {
  const drops = listKeyDrops(observed, now);
  const all = listWithCopies(observed).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const dropOf = (snapshot: RaftSnapshot) => drops.find((drop) => isBeforeDrop(snapshot, drop));
  const isExpired = ({ metadata: { name } }: RaftSnapshot) =>
    expired.has(name) ||
    copying.actions?.some((action) => action.kind === 'delete' && action.why === 'expired' && action.name === name);
  const keyDrops = drops.length === 0 ? undefined : [...drops];
  const { returned, missingKeys } = findReturn(observed, drops, now);
  const ofDrops = { keyDrops, returnedKeyDrops: returned.length === 0 ? undefined : [...returned], missingKeys };
  const policy = { ...observed.policy, status: { ...observed.policy.status, ...copying.status, ...ofDrops } };
  const { conditions, message } = reportDrops(policy, all, now);
  const known = listReportedDrops(observed.policy).map(({ time }) => time);
  const isNews = listReportedDrops(policy).some(({ time }) => !known.includes(time));
  return {
    first: all.flatMap((snapshot) => planPatch(snapshot, dropOf(snapshot))),
    actions: [
      ...(message && isNews ? [warn(KEYS_DROPPED, message)] : []),
      ...announceChange(observed.policy, policy, conditions),
      ...all.filter((snapshot) => dropOf(snapshot) && isExpired(snapshot)).map(warnOfLimit),
    ],
    status: { conditions, ...ofDrops, keysComparedTime: findComparedTime(observed, now) },
    again: drops.map(endOfHold).find((end) => end > now),
  };
}

function planPatch(snapshot: Live<RaftSnapshot>, drop: KeyDrop | undefined): PolicyAction[] {
  const { name, uid, unknownFields } = snapshot.metadata;
  const recorded = readHold(snapshot);
  const isMarked = snapshot.spec.held === true;
  // Older CRDs have dropped spec.held. Kubernetes forgets that only if the field is set again before it is removed.
  const wanted = drop ?? (unknownFields !== undefined && !isMarked ? recorded : undefined);
  if (same(wanted, recorded) && isMarked === (wanted !== undefined)) return [];
  return [{ kind: 'patch', name, uid, patch: buildHoldPatch(wanted) }];
}

function reportDrops(
  policy: Live<RaftSnapshotPolicy>,
  snapshots: readonly RaftSnapshot[],
  now: Date,
): { readonly conditions: readonly Condition[] | undefined; readonly message?: string } {
  const before = policy.status?.conditions;
  const words = describeKeyDrops(policy, snapshots);
  if (words === undefined) return { conditions: before?.filter(({ type }) => type !== KEYS_DROPPED) };
  const ways = words.steps.map((step) => `${step.words} ${step.command}`);
  // Before the acceptance, since an event loses the end of a long message.
  if (words.withoutList !== undefined) ways.splice(-1, 0, words.withoutList);
  const message = `${words.message}. ${ways.join(' . ')}`;
  const reason = words.isOverridden ? HOLD_OVERRIDDEN : 'SnapshotHeld';
  const condition = { type: KEYS_DROPPED, status: 'True', reason, message } as const;
  return {
    conditions: setCondition(before, { ...condition, observedGeneration: policy.metadata.generation }, now),
    message,
  };
}

/** The events for a change of the condition other than a new drop. `conditions`: those that `after` is about to get. */
function announceChange(
  before: RaftSnapshotPolicy,
  after: RaftSnapshotPolicy,
  conditions: readonly Condition[] | undefined,
): PolicyAction[] {
  const [was, is] = [before.status?.conditions, conditions].map((all) => findCondition(all, KEYS_DROPPED)?.message);
  if (was === is) return [];
  const open = listReportedDrops(after).at(-1);
  const mistake = describeBadAcceptance(after);
  if (open)
    return mistake
      ? [warn('InvalidAnnotation', `${mistake}. To accept the drop: ${formatAcceptance(after, open)}`)]
      : [];
  const returned = after.status?.keyDrops?.findLast(({ byRestore }) => !byRestore);
  return returned ? [{ kind: 'event', event: note('KeysBack', 'Schedule', describeReturn(after, returned)) }] : [];
}

const warn = (reason: string, text: string): PolicyAction => ({
  kind: 'event',
  event: warning(reason, 'Schedule', text),
});

const warnOfLimit = ({ metadata }: RaftSnapshot): PolicyAction =>
  warn(
    HOLD_OVERRIDDEN,
    `maxAgeDays or maxTotalSize deletes RaftSnapshot "${metadata.name}", although most keys were gone in the next snapshot`,
  );

/** Whether the members that have started with new data all have the same, right ones. */

import type { RaftRestore } from '../../../api/restore.ts';
import { compareBeginnings, isSameBeginning, leaseLimitOf, pickRules, raisedAbove } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import { SHORT_LEASES } from '../../resources/replacement/restore-rules.ts';
import { compareData, type DataHashes } from '../replacement/compare-data.ts';
import type { ReplacedMember } from '../replacement/replaced-members.ts';
import { beginningAt } from '../replacement/replaced-members.ts';
import type { RestorePlan } from '../restore-types.ts';
import { describeSilence, hasReportedData, listHopeless } from './absent-members.ts';
import type { Pending, Underway } from './replacement-steps.ts';
import {
  ABSENT_MS,
  advance,
  expectHashAt,
  hasTakenWrites,
  listBeginners,
  namesOf,
  recordStep,
} from './replacement-steps.ts';

export function compareMembers(underway: Underway): RestorePlan | Pending {
  const { replacement, ageMs } = underway;
  const compared = listBeginners(underway).filter(hasReportedData);
  const size = replacement.lineage?.members?.length ?? 1;
  const possible = size - listHopeless(underway).length;
  const silence = describeSilence(underway);
  const waiting = {
    message: `the data of the members are compared${silence ?? ''}`,
    failure: `the members did not tell what data they have${silence ?? ''}`,
  };
  // An operator that has just begun knows no hash yet.
  if (compared.length < Math.max(ageMs < ABSENT_MS ? possible : 0, quorumOf(size)))
    return { ...waiting, isHopeless: silence !== undefined && possible < quorumOf(size) };
  const unsure = compareKeys(underway, compared) ?? compareBeginners(underway, compared);
  if (unsure) return unsure;
  const { endedKeys } = compared.find((member) => member.endedKeys !== undefined) ?? {};
  if (endedKeys === undefined && leaseLimitOf(replacement.lineage) !== undefined && ageMs < ABSENT_MS) return waiting;
  const next = { step: 'Opening', compared: compared.length } as const;
  return advance(underway, next, 'the data of the members are equal. Clients are let in', { endedKeys });
}

/** An undo and a way back have no archive, so members are then compared with each other. */
export function findExpectedData({ status }: RaftRestore): DataHashes {
  const { lineage, failure, expectedHash } = status?.replacement ?? {};
  const isRestored = lineage !== undefined && failure === undefined;
  return { hash: expectedHash, content: isRestored ? status?.archive?.hash : undefined };
}

function compareKeys({ restore }: Underway, compared: readonly ReplacedMember[]): Pending | undefined {
  const expected = findExpectedData(restore);
  const comparison = compareData(compared, expected);
  if (comparison.kind === 'equal') return undefined;
  if (comparison.kind === 'unread') {
    const doubtful = comparison.doubtful.join(', ');
    const why = doubtful ? `${doubtful} may differ` : 'the archive has no quicker digest';
    return {
      message: `the data of the members are read, because ${why}`,
      failure: `the data of ${doubtful ? `${why}, and` : 'the members'} could not be read`,
    };
  }
  const right = expected.content === undefined ? `those of ${compared[0]?.name}` : 'what was verified';
  const message = `the data of ${comparison.differing.join(', ')} differ from ${right}`;
  return { message, failure: message, isHopeless: true };
}

/**
 * Members may begin with different users or leases, which no hash shows. They would later refuse writes, or lack keys,
 * without a word. So they begin one more lineage, in which they cannot differ.
 */
function compareBeginners(underway: Underway, compared: readonly ReplacedMember[]): RestorePlan | Pending | undefined {
  const { volumes, replacement, state, ageMs } = underway;
  const { number, revision = 0, members = [], sparesLeases } = replacement.lineage!;
  if (members.length === 1) return undefined;
  if (compared.some(({ name }) => volumes?.silent.includes(name)) && ageMs < ABSENT_MS)
    return {
      message: 'the users and leases of the members are compared',
      failure: 'the members did not tell which users and leases they have',
    };
  // A member that reports nothing has spared none, as those of 0.11.0 do. The pod of an absent one may be an old one.
  const spared = members.map((name) =>
    namesOf(compared).includes(name) ? volumes?.reports.get(name)?.spared : undefined,
  );
  const leasesDiffer = sparesLeases && new Set(spared).size > 1;
  const best = findBestUsers(underway, compared);
  if (!best && !leasesDiffer) return undefined;
  const next = best ?? namesOf(compared);
  const others = members.filter((name) => !next.includes(name)).join(', ');
  const doubt = best ? `${others} may lack changes of users or roles` : 'the members may have kept different leases';
  // One more lineage would begin before these writes.
  if (hasTakenWrites(underway)) return { message: doubt, failure: doubt, isHopeless: true };
  const { before } = replacement;
  const lineage = {
    number: number + 1,
    ...beginningAt(raisedAbove(revision, revision), [replacement.lineage], underway.now),
    members: next,
    origin: { aside: number, until: revision },
    // At that revision the keys of the leases still exist, so they end once more.
    ...pickRules({ ...replacement.lineage, sparesLeases: sparesLeases && !leasesDiffer }),
  };
  const ending = leasesDiffer ? `, and ends all leases ${SHORT_LEASES}` : '';
  return recordStep(
    underway,
    {
      ...(state.data === 'old'
        ? { step: 'Returning', failure: state.failure }
        : { step: 'Replacing', ...expectHashAt(underway, lineage.revision) }),
      state: state.kind,
      lineage,
      before,
    },
    `${doubt}: the cluster goes on with ${next.join(', ')}${ending}${others && ', and the others join'}`,
  );
}

/**
 * Members change users and roles although clients are kept out, and they end one after another. Returns those that are
 * known to have all changes. Undefined if all may go on.
 */
function findBestUsers({ volumes, replacement }: Underway, compared: readonly ReplacedMember[]): string[] | undefined {
  const { number, members = [], origin } = replacement.lineage!;
  const begunWith = ({ name }: ReplacedMember) => volumes?.reports.get(name)?.begunWith;
  const reporting = compared.filter((member) => begunWith(member)?.lineage === number);
  const most = reporting
    .map((member) => begunWith(member)!)
    .sort(compareBeginnings)
    .at(-1);
  const best = namesOf(reporting.filter((member) => isSameBeginning(begunWith(member)!, most!)));
  // Without a report, there is nothing to choose by.
  if (best.length === members.length || reporting.length === 0) return undefined;
  // Members of a cluster that never had users cannot differ in them, and all else is the archive's.
  return origin?.archive && most!.authRevision <= 1 ? undefined : best;
}

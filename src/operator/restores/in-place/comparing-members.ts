/** Whether the members that have started with new data all have the same, right ones. */

import { compareBeginnings, isSameBeginning, leaseLimitOf, pickRules, raisedAbove } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { ReplacedMember } from '../replacement/replaced-members.ts';
import { beginningAt } from '../replacement/replaced-members.ts';
import type { RestorePlan } from '../restore-types.ts';
import { describeSilence, hasReportedData, listHopeless } from './absent-members.ts';
import type { Pending, Underway } from './replacement-steps.ts';
import { ABSENT_MS, hasTakenWrites, listBeginners, namesOf, recordStep } from './replacement-steps.ts';

export function compareMembers(underway: Underway): RestorePlan | Pending {
  const { replacement, ageMs } = underway;
  const compared = listBeginners(underway).filter(hasReportedData);
  const size = replacement.lineage?.members?.length ?? 1;
  const possible = size - listHopeless(underway).length;
  const silence = describeSilence(underway);
  const waiting = {
    message: 'the data of the members are compared',
    failure: `the members did not tell what data they have${silence ?? ''}`,
  };
  // An operator that has just begun knows no hash yet.
  if (compared.length < Math.max(ageMs < ABSENT_MS ? possible : 0, quorumOf(size)))
    return { ...waiting, isHopeless: silence !== undefined && possible < quorumOf(size) };
  const unsure = compareKeys(underway, compared) ?? compareUsers(underway, compared);
  if (unsure) return unsure;
  const { endedKeys } = compared.find((member) => member.endedKeys !== undefined) ?? {};
  if (endedKeys === undefined && leaseLimitOf(replacement.lineage) !== undefined && ageMs < ABSENT_MS) return waiting;
  const next = { ...replacement, step: 'Opening', compared: compared.length } as const;
  return recordStep(underway, next, 'the data of the members are equal. Clients are let in', { endedKeys });
}

function compareKeys(underway: Underway, compared: readonly ReplacedMember[]): Pending | undefined {
  const { restore, replacement, state } = underway;
  const { expectedHash } = replacement;
  const first = expectedHash ?? compared[0]?.data?.hash;
  const doubtful = compared.filter(({ data }) => data?.hash !== first);
  if (doubtful.length === 0) return undefined;
  // An etcd that has started again may have another hash for the same data. So these are read whole before they count
  // as different.
  if (compared.some(({ data }) => data?.content === undefined)) {
    const names = namesOf(doubtful).join(', ');
    return {
      message: `the data of the members are read, because ${names} may differ`,
      failure: `the data of ${names} may differ, and could not be read`,
    };
  }
  const { hash: verified } = restore.status?.archive ?? {};
  const { content = '' } = compared[0]?.data ?? {};
  const right = state.data === 'restored' && verified?.length === content.length ? verified : content;
  const differing = compared.filter(({ data }) => data?.content !== right);
  if (differing.length === 0) return undefined;
  const message = `the data of ${namesOf(differing).join(', ')} differ from ${expectedHash === undefined ? `those of ${compared[0]?.name}` : 'what was verified'}`;
  return { message, failure: message, isHopeless: true };
}

/**
 * Members change users and roles although clients are kept out, and they end one after another. So they may begin with
 * different ones, which no hash shows. A member that lacks a change would refuse later writes without a word. So only
 * those members go on that are known to have all changes, as one more lineage. The others join them.
 */
function compareUsers(underway: Underway, compared: readonly ReplacedMember[]): RestorePlan | Pending | undefined {
  const { volumes, replacement, state, ageMs } = underway;
  const { number, revision = 0, members = [], origin } = replacement.lineage!;
  if (members.length === 1) return undefined;
  const begunWith = ({ name }: ReplacedMember) => volumes?.reports.get(name)?.begunWith;
  const reporting = compared.filter((member) => begunWith(member)?.lineage === number);
  if (compared.some(({ name }) => volumes?.silent.includes(name)) && ageMs < ABSENT_MS)
    return {
      message: 'the users of the members are compared',
      failure: 'the members did not tell which users they have',
    };
  const most = reporting
    .map((member) => begunWith(member)!)
    .sort(compareBeginnings)
    .at(-1);
  const best = namesOf(reporting.filter((member) => isSameBeginning(begunWith(member)!, most!)));
  // Without a report, there is nothing to choose by.
  if (best.length === members.length || reporting.length === 0) return undefined;
  // Members of a cluster that never had users cannot differ in them, and all else is the archive's.
  if (origin?.archive && most!.authRevision <= 1) return undefined;
  const others = members.filter((name) => !best.includes(name)).join(', ');
  const lacking = `${others} may lack changes of users or roles`;
  // One more lineage would begin before these writes.
  if (hasTakenWrites(underway)) return { message: lacking, failure: lacking, isHopeless: true };
  const { before } = replacement;
  const lineage = {
    number: number + 1,
    ...beginningAt(raisedAbove(revision, revision), [replacement.lineage], underway.now),
    members: best,
    origin: { aside: number, until: revision },
    // At that revision the keys of the leases still exist, so they end once more.
    ...pickRules(replacement.lineage!),
  };
  return recordStep(
    underway,
    {
      ...(state.data === 'old' ? { step: 'Returning', failure: state.failure } : { step: 'Replacing' }),
      lineage,
      before,
    },
    `${lacking}: the cluster goes on with ${best.join(', ')}, and the others join`,
  );
}

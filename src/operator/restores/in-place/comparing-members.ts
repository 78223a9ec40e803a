/** Whether the members that have started with new data all have the same, right ones. Pure. */

import { compareBeginnings, isSameBeginning, raisedAbove } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import type { ReplacedMember } from '../replacement/replaced-members.ts';
import { beginningAt } from '../replacement/replaced-members.ts';
import type { RestorePlan } from '../restore-types.ts';
import type { Pending, Underway } from './replacement-steps.ts';
import { ABSENT_MS, hasTakenWrites, listBeginners, namesOf, recordStep } from './replacement-steps.ts';
export function compareMembers(underway: Underway): RestorePlan | Pending {
  const { replacement, ageMs } = underway;
  const members = listBeginners(underway);
  const compared = members.filter(({ data }) => data?.hash !== undefined);
  const size = replacement.lineage?.members?.length ?? 1;
  const expected = ageMs < ABSENT_MS ? size - members.filter(({ hasCrashed }) => hasCrashed).length : 0;
  const failure = 'the members did not tell what data they have';
  // An operator that has just begun knows no hash yet.
  if (compared.length < Math.max(expected, quorumOf(size)))
    return { message: 'the data of the members are compared', failure };
  const unsure = compareKeys(underway, compared) ?? compareUsers(underway, compared);
  if (unsure) return unsure;
  const next = { ...replacement, step: 'Opening', compared: compared.length } as const;
  return recordStep(underway, next, 'the data of the members are equal. Clients are let in');
}

function compareKeys(underway: Underway, compared: readonly ReplacedMember[]): Pending | undefined {
  const { restore, replacement, state } = underway;
  const { expectedHash } = replacement;
  const first = expectedHash ?? compared[0]?.data?.hash;
  const doubtful = compared.filter(({ data }) => data?.hash !== first);
  if (doubtful.length === 0) return undefined;
  // An etcd that has started again may have another hash for the same data. So these are read whole before they count as different.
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
 * Members change users and roles although clients are kept out, and they end one after another. So they may begin with different ones,
 * which no hash shows. A member that lacks a change would refuse later writes without a word. So only those members go on that are known to have
 * all changes, as one more lineage. The others join them.
 */
function compareUsers(underway: Underway, compared: readonly ReplacedMember[]): RestorePlan | Pending | undefined {
  const { volumes, replacement, state, ageMs } = underway;
  const { number, revision = 0, members = [], origin, endsLeases } = replacement.lineage!;
  if (origin?.aside === undefined || members.length === 1) return undefined;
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
    // At that revision the keys of the leases still exist.
    ...(endsLeases && { endsLeases }),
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

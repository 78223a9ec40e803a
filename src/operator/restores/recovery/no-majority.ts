/**
 * Why the members that are left may be no majority, although they seem to be one. None of this is proof, so a user has
 * to decide.
 */

import { quorumOf } from '../../../engines/engine.ts';
import { runsUnready } from '../../resources/pods/pods.ts';
import type { RecoveryObserved } from './recovery-types.ts';
import type { Left } from './what-is-left.ts';

/** The operator lets no more members learn at once. */
const MAX_LEARNERS = 2;

/** In words. Undefined: they are a majority, and only have to start. */
export function explainNoMajority(observed: RecoveryObserved, left: Left): string | undefined {
  const { survivors, others, unheard } = left;
  if (survivors.length - unheard.length < quorumOf(survivors.length + others.length))
    return `${unheard.join(' and ')} may have no data, since no member has answered from ${unheard.length === 1 ? 'its claim' : 'their claims'} yet`;
  // Only a voter tells who votes, and an etcd that has started without a majority does not answer.
  if ([...observed.answers.values()].some(({ isLearner }) => !isLearner)) return undefined;
  if (mayLackVotes(left)) return 'one may be a learner, which has no vote';
  if (mayWaitForOthers(observed, left))
    return 'it may wait for members that no longer exist, if Kubernetes was rolled back to before the cluster grew';
  return undefined;
}

function mayLackVotes({ survivors, others }: Left): boolean {
  const voters = Math.max(1, survivors.length - MAX_LEARNERS);
  return voters < quorumOf(voters + others.length);
}

/** A member that really is the only one needs no other to get ready. */
const mayWaitForOthers = ({ pods }: RecoveryObserved, { survivors, others }: Left): boolean =>
  survivors.length + others.length === 1 &&
  runsUnready(pods.find(({ metadata }) => metadata.name === survivors[0]?.member));

/** Do the clocks that date revisions and changes agree with the API server's? */
import { CHANGES_ARCHIVED } from '../../../api/changes.ts';
import { findCondition } from '../../../api/conditions.ts';
import { describeLead } from '../../../base/clock-difference.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

/** There is no tick: nothing here has seen the clocks of the other nodes. */
export function checkClocks({ cluster, around }: CheckFacts): CheckFinding | undefined {
  const wrong = around.policies
    .map(({ status }) => findCondition(status?.conditions, CHANGES_ARCHIVED))
    .find((condition) => condition?.reason === 'ClockDiffers');
  if (wrong) return { result: 'Problem', message: wrong.message };
  const seconds = cluster.status?.operatorClockAheadSeconds;
  if (seconds === undefined) return undefined;
  return {
    result: 'Note',
    message: `the operator's clock is ${describeLead(seconds)} the API server's, whose time counts`,
    advice: 'synchronize the clocks of the nodes',
  };
}

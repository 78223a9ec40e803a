/** When did the members last have the same data? */

import type { RaftCluster } from '../../../api/cluster.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import { pluginCommand } from '../../../operator/health/cluster-state.ts';
import { dataDiffer, diverged } from '../../../operator/health/findings/agreement.ts';
import { fromNow } from '../../../operator/health/time-words.ts';
import { isCompared } from '../../../operator/resources/members/odd-members.ts';
import type { CheckFacts, CheckFinding } from './finding.ts';

const MAX_AGE_MS = 2 * DAY_MS;

export function checkAgreement({ details, now }: CheckFacts, cluster: RaftCluster): CheckFinding | undefined {
  if (cluster.spec.engine.type !== 'Embedded') return undefined;
  const divergence = diverged.find(cluster);
  // Without a majority, the cure is that of the outage.
  const command = details.state === 'Down' ? details.command : divergence?.command;
  if (divergence) return { result: 'Problem', message: `${divergence.title}. ${divergence.message}`, command };
  if (!isCompared(cluster))
    return {
      result: 'Note',
      message: 'members are not compared',
      advice: 'remove spec.engine.embedded.compareMembers',
    };
  const trouble = dataDiffer.find(cluster);
  if (trouble) return { result: 'Problem', message: trouble.message, command: trouble.command };
  const { agreedTime, verdict, obstacle } = cluster.status?.comparison ?? {};
  const why = obstacle === undefined ? '' : `. The last attempt had no result: ${obstacle}`;
  const step = { advice: 'the operator compares them after a snapshot:', command: pluginCommand('snapshot', details) };
  if (agreedTime === undefined || verdict?.result !== 'Agreed')
    return {
      result: 'Unknown',
      message: `members were not compared ${verdict ? 'since their data differed' : 'yet'}${why}`,
      ...step,
    };
  const message = `members last agreed ${fromNow(agreedTime, now)}`;
  return now - Date.parse(agreedTime) > MAX_AGE_MS
    ? { result: 'Note', message: message + why, ...step }
    : { result: 'Good', message };
}

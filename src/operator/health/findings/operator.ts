/** Findings of a cluster that no operator manages, or of which it knows more than the reader. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { formatUtc } from '../time-words.ts';
import { defineTrouble, NEEDS_YOU } from './entry.ts';

const FIND_OPERATORS = 'kubectl get pods -A -l raftsman.dev/operator';

export const operatorAway = defineTrouble({
  id: 'OperatorAway',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: '[No operator has worked for it](status.md#an-old-status) for two minutes. Only the plugin finds this.',
  describe: (namespace: string | undefined, since: string) => ({
    title: 'No operator works for it',
    message: `No operator has worked for namespace ${namespace} since ${formatUtc(since)}. The status may be as old, and no backup is scheduled. Check the operator's pod:`,
    command: FIND_OPERATORS,
  }),
});

export const noOperator = defineTrouble({
  id: 'NoOperator',
  weight: { ...NEEDS_YOU, followsOutage: false },
  manual: 'It has had no status for a minute.',
  find({ metadata, status }: AnyCluster, patience: Patience) {
    if (status?.conditions !== undefined || !patience.hasRunOut(limitsMs.firstStatus, metadata.creationTimestamp))
      return undefined;
    return {
      title: 'No operator manages it',
      message: 'it has no status. Check that an operator runs, and that it watches this namespace',
      command: FIND_OPERATORS,
      tells: ['spec', 'reason/New'],
    };
  },
});

export const recorded = defineTrouble({
  id: 'Recorded',
  weight: NEEDS_YOU,
  manual: 'The operator has found a trouble in an object that you may not list.',
  describe: (title: string, about: string, command: string) => ({
    title,
    message: `the status of ${about} says more`,
    command,
    about,
    follows: ['members'],
  }),
});

/** The status of a RaftClient. */
import type { RaftClient, RaftClientStatus } from '../../../api/client.ts';
import { type Explanation, setCondition, setUnfinished, upTo } from '../../../api/conditions.ts';

export interface ClientReport extends Explanation, Pick<RaftClientStatus, 'user' | 'certificateExpires'> {
  /** `Stalled`: a person has to change something. */
  readonly state: 'Ready' | 'Reconciling' | 'Stalled';
}

export function reportClient(
  { metadata: { generation }, status }: RaftClient,
  report: ClientReport,
  now: Date,
): RaftClientStatus {
  const { state, user, certificateExpires } = report;
  const cause = { reason: report.reason, message: upTo(4096, report.message) };
  const ready = {
    type: 'Ready',
    status: state === 'Ready' ? 'True' : 'False',
    ...cause,
    observedGeneration: generation,
  } as const;
  const unfinished = state === 'Ready' ? undefined : { type: state, ...cause };
  const conditions = [...setUnfinished(setCondition(status?.conditions, ready, now), unfinished, generation, now)];
  return {
    observedGeneration: generation,
    conditions,
    ...(user && { user }),
    ...(certificateExpires && { certificateExpires }),
    // The controller of restores writes it.
    ...(status?.lastPutBack && { lastPutBack: status.lastPutBack }),
  };
}

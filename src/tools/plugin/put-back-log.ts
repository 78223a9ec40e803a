/** Reads the names of keys and objects from the log of a put-back's Job. The status has only counts, since more people may read it. */
import type { RaftRestore } from '../../api/restore.ts';
import { ApiError, TransportError } from '../../kube/errors.ts';
import { pods } from '../../kube/kinds.ts';
import { type NameList, parseLoggedNames } from '../put-back/name-list.ts';
import { linesOf } from './log-sources.ts';
import type { Session } from './session.ts';

/** Undefined if the user may not read the log, or its pod is gone. */
export async function readNames(session: Session, { status }: RaftRestore): Promise<NameList | undefined> {
  const job = status?.putBack?.job;
  if (job === undefined) return undefined;
  const own = await session.visible(pods, { labelSelector: `job-name=${job}` });
  // An attempt that failed may have made another plan. A pod's phase follows its container's end later than the restore's status does.
  const pod = own.find((one) => one.status?.containerStatuses?.[0]?.state?.terminated?.exitCode === 0);
  const container = pod?.spec.containers?.[0]?.name;
  if (pod === undefined || container === undefined) return undefined;
  const lines: string[] = [];
  try {
    for await (const { text } of linesOf(session, { id: job, source: job, pod, container, isPrevious: false }, {}))
      lines.push(text);
  } catch (error) {
    if (session.signal.aborted || !(error instanceof ApiError || error instanceof TransportError)) throw error;
    return undefined;
  }
  const names = parseLoggedNames(lines);
  return Object.keys(names).length === 0 ? undefined : names;
}

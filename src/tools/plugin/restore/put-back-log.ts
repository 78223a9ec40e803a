/**
 * Reads the names of keys and objects from the log of a put-back's Job. The status has only counts, since more people
 * may read it.
 */
import type { RaftRestore } from '../../../api/restore.ts';
import { ApiError, TransportError } from '../../../kube/errors.ts';
import { pods } from '../../../kube/kinds.ts';
import { findOwn } from '../../../operator/resources/pods/pods.ts';
import { type NameList, parseLoggedHint, parseLoggedNames } from '../../put-back/name-list.ts';
import { linesOf } from '../inspect/log-sources.ts';
import type { Session } from '../session.ts';

/** Undefined if the user may not read the log, or its pod is gone. */
export async function readNames(session: Session, { status }: RaftRestore): Promise<NameList | undefined> {
  const names = parseLoggedNames(await readLog(session, status?.putBack?.job, true));
  return Object.keys(names).length === 0 ? undefined : names;
}

/** The advice of a failed Job that has names which the user did not type. */
export async function readHint(session: Session, job: string | undefined): Promise<string | undefined> {
  return parseLoggedHint(await readLog(session, job, false));
}

async function readLog(session: Session, job: string | undefined, hasSucceeded: boolean): Promise<string[]> {
  if (job === undefined) return [];
  const own = await session.visible(pods, { labelSelector: `job-name=${job}` });
  // An attempt that failed may have made another plan. A pod's phase follows its container's end later than the
  // restore's status does.
  const pod = own.find(({ status }) => {
    const end = findOwn(status?.containerStatuses)?.state?.terminated;
    return end !== undefined && (end.exitCode === 0) === hasSucceeded;
  });
  const container = findOwn(pod?.spec.containers)?.name;
  if (pod === undefined || container === undefined) return [];
  const lines: string[] = [];
  try {
    for await (const { text } of linesOf(session, { id: job, source: job, pod, container, isPrevious: false }, {}))
      lines.push(text);
  } catch (error) {
    if (session.signal.aborted || !(error instanceof ApiError || error instanceof TransportError)) throw error;
    return [];
  }
  return lines;
}

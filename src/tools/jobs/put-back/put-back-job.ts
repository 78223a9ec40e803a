/** Plans a put-back, and writes it if its hash is the acknowledged one. */
import type { PutBackResult } from '../../../archives/contract/job-result.ts';
import type { OpenedHistory } from '../../../archives/state/open-history.ts';
import { readEndpoints } from '../../../engines/endpoints.ts';
import { openEngine } from '../../../engines/register.ts';
import type { Undo } from '../../put-back/keys/keys-way.ts';
import { listChecked, listPlanned, listWritten, logNames } from '../../put-back/name-list.ts';
import { openWay } from '../../put-back/open-way.ts';
import { planPutBack, writePutBack } from '../../put-back/put-back.ts';
import type { PutBackWay } from '../../put-back/put-back-way.ts';
import { expectSelection } from '../../put-back/selection.ts';
import type { JobOf } from '../job.ts';
import { toPutBackResult } from './put-back-result.ts';
import { openSafetySnapshot, openSource, type SourceRequest } from './put-back-source.ts';

export async function runPutBack(job: JobOf<'put-back'>): Promise<PutBackResult> {
  const { request, signal, tracker } = job;
  const selection = expectSelection(request.selection);
  let safety: OpenedHistory | undefined;
  const openSafety = async (key: string) => {
    safety ??= await openSafetySnapshot(job, key);
    return safety.history;
  };
  const { safetyKey } = request.undo ?? {};
  const undo: Undo | undefined = request.undo && {
    base: request.undo.base,
    openSafety: safetyKey === undefined ? undefined : () => openSafety(safetyKey),
  };
  const way = await openWay(selection, signal, undo);
  const engine = openEngine(request.engine ?? 'Embedded');
  tracker.at('Planning', 0);
  try {
    return await planAndWrite(way, { job, selection, live: engine.keys(await readEndpoints(request), { signal }) });
  } finally {
    engine.close();
    await safety?.close();
  }
}

async function planAndWrite(way: PutBackWay, request: SourceRequest): Promise<PutBackResult> {
  const { job, live } = request;
  const { env, signal, tracker, log } = job;
  const { readUntil, acknowledge } = job.request;
  const checkAfter = env['RAFTSMAN_CHECK_AFTER_MS'];
  const source = await openSource(request);
  try {
    const planned = await planPutBack(way, { ...source, readUntil }, live, acknowledge?.base);
    const { preview } = planned.plan;
    if (planned.hash !== acknowledge?.plan) {
      logNames(log, listPlanned(preview));
      return toPutBackResult(source, planned);
    }
    tracker.at('Writing', 0, preview.comesBack.length);
    const done = await writePutBack(way, planned, live, {
      signal,
      checkAfterMs: checkAfter === undefined ? undefined : Number(checkAfter),
      onProgress: (count, total) => tracker.at('Writing', count, total),
      onWritten(written) {
        tracker.at('Checking', preview.comesBack.length, preview.comesBack.length);
        logNames(log, listWritten(preview, written));
      },
    });
    logNames(log, listChecked(done.checked));
    return toPutBackResult(source, planned, done);
  } finally {
    await source.close();
  }
}

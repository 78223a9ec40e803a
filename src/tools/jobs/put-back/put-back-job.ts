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
import { parseSelection } from '../../put-back/selection.ts';
import type { Job } from '../job.ts';
import { toPutBackResult } from './put-back-result.ts';
import { openSafetySnapshot, openSource, type SourceRequest } from './put-back-source.ts';

export async function runPutBack(job: Job): Promise<PutBackResult> {
  const { given, signal, tracker } = job;
  const selection = parseSelection(given.selection ?? '');
  let safety: OpenedHistory | undefined;
  const openSafety = async (key: string) => {
    safety ??= await openSafetySnapshot(job, key);
    return safety.history;
  };
  const { before } = given;
  const undo: Undo | undefined =
    given.undo === undefined
      ? undefined
      : { base: Number(given.undo), openSafety: before === undefined ? undefined : () => openSafety(before) };
  const way = await openWay(selection, signal, undo);
  const engine = openEngine(given.engine ?? 'Embedded');
  tracker.at('Planning', 0);
  try {
    return await planAndWrite(way, { job, selection, live: engine.keys(await readEndpoints(given), { signal }) });
  } finally {
    engine.close();
    await safety?.close();
  }
}

async function planAndWrite(way: PutBackWay, request: SourceRequest): Promise<PutBackResult> {
  const { job, live } = request;
  const { given, env, signal, tracker, log } = job;
  const source = await openSource(request);
  try {
    const planned = await planPutBack(way, { ...source, readUntil: toNumber(given.until) }, live, toNumber(given.base));
    const { preview } = planned.plan;
    if (planned.hash !== given.acknowledge) {
      logNames(log, listPlanned(preview));
      return toPutBackResult(source, planned);
    }
    tracker.at('Writing', 0, preview.comesBack.length);
    const done = await writePutBack(way, planned, live, {
      signal,
      checkAfterMs: toNumber(env['RAFTSMAN_CHECK_AFTER_MS']),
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

const toNumber = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

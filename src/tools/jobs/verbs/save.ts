/** `raftsman job save`: stores a snapshot of a member, or of the servers of a product, as an archive. */

import { isProduct } from '../../../api/external.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import type { Expectation } from '../../../archives/format/check.ts';
import type { ArchiveProgress, Packing } from '../../../archives/format/types.ts';
import type { KubernetesTraits } from '../../../archives/kubernetes/kubernetes-traits.ts';
import { keysOfKubernetes } from '../../../archives/kubernetes/object-keys.ts';
import { expectStored } from '../../../archives/stores/expect-stored.ts';
import type { Store } from '../../../archives/stores/store.ts';
import type { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../../base/log.ts';
import { decodeTimes, type RevisionTimes } from '../../../base/revision-times.ts';
import { countKeys } from '../../../engines/count-keys.ts';
import { readEndpoints } from '../../../engines/endpoints.ts';
import type { Endpoint, Engine } from '../../../engines/engine.ts';
import { whoIsRefused } from '../../../engines/missing-rights.ts';
import { readKubernetes } from '../../../engines/read-kubernetes.ts';
import { openEngine } from '../../../engines/register.ts';
import { archiveOfAny } from '../../../engines/snapshot-archive.ts';
import { toArchiveResult } from '../archive-result.ts';
import { refuseOthers } from '../archives-by-name.ts';
import type { Env } from '../command-io.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';
import { noteFacts, toRecordFacts, withNoted } from '../note-facts.ts';
import { packingFrom } from '../store-from-env.ts';
import { writeOnce } from '../write-once.ts';

export const run: RunVerb<'save'> = (job) => {
  const { request, env, log } = job;
  const expected = { engine: request.engine ?? 'Embedded' };
  return withStore(job, (work) => save({ ...work, expected, log }, request, env));
};

async function save(
  work: ArchiveWork & { readonly expected: Expectation & { readonly engine: string }; readonly log: Log },
  request: RequestOf<'save'>,
  env: Env,
): Promise<ArchiveResult> {
  const { store, key, signal, log, expected } = work;
  // Comes first: without its encryption key, no archive is taken.
  const packing = await packingFrom(env);
  const prefix = request.refuseOthers;
  if (prefix !== undefined) await refuseOthers(store, { prefix, own: key, signal, log });
  const { engine: type } = expected;
  const write = async (put?: Store['put']): Promise<ArchiveResult> => {
    if (isProduct(type)) {
      const { saveOfServers } = await import('../product-save.ts');
      return saveOfServers({ ...work, expected: { engine: type } }, request, packing, put);
    }
    const endpoints = await readEndpoints(request);
    const engine = openEngine(type);
    const taking = { engine, endpoints, cluster: request.cluster ?? '', times: decodeTimes(request.times) };
    return saveOfMembers({ ...work, ...taking, packing, put })
      .catch((error: unknown) => {
        // In Raftsman's own clusters, the operator takes care of the rights.
        const isOurs = (request.tlsDirs ?? request.rootPasswordFile) !== undefined;
        throw isOurs ? error : whoIsRefused(error, 'take snapshots', endpoints[0]);
      })
      .finally(() => engine.close());
  };
  const written = await (request.once ? writeOnce(work, write) : write());
  // An earlier pod has written it.
  const result = written.createdAt === undefined ? await withNoted(work, written) : written;
  const { record, descent } = request;
  await noteFacts(work, result, log, { ...toRecordFacts(record, result), ...(descent && { descent }) });
  // That it holds no Kubernetes only saves readers of the store a download.
  return { ...result, kubernetesId: result.kubernetesId || undefined };
}

async function saveOfMembers(
  work: ArchiveWork & {
    readonly packing?: Packing;
    readonly engine: Engine;
    readonly endpoints: readonly Endpoint[];
    readonly cluster: string;
    /** When earlier revisions were reached. */
    readonly times?: RevisionTimes;
    readonly log: Log;
    /** Used instead of the store's own `put`. */
    readonly put?: Store['put'] | undefined;
  },
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, lockUntil, log, put: putInto = store.put.bind(store) } = work;
  // Comes before the request to a member: if the store does not exist, that costs the member nothing.
  await store.check({ signal, first: true, within: key.slice(0, key.indexOf('/') + 1) });
  // Bytes count once for each pass: to spool them, if the engine does that, to hash them, and to save them.
  let spooled = 0;
  const options = {
    ...work.packing,
    cluster: work.cluster,
    times: work.times,
    signal,
    onSpooled: (bytes: number, total: number) => {
      spooled = total;
      tracker.at('Saving', bytes, 3 * total);
    },
    onHashing: (share: number, total: number) =>
      tracker.at('Hashing', spooled + Math.floor(share * total), spooled + 2 * total),
    onProgress: ({ stateBytes, stateTotal = 0 }: ArchiveProgress) =>
      tracker.at('Saving', spooled + stateTotal + stateBytes, spooled + 2 * stateTotal),
    onNext: (error: EngineError) => {
      spooled = 0;
      log.warn('a member gave no snapshot: the next one is asked', { error });
    },
  };
  return archiveOfAny(work.engine, work.endpoints, options, async (archive, endpoint) => {
    tracker.at('Saving', spooled + archive.stateBytes, spooled + 2 * archive.stateBytes);
    // Comes before the upload, during which the etcd may be replaced.
    const traits = await readKubernetes(endpoint, signal);
    const put = await putInto(key, archive.chunks, { signal, sizeHint: archive.stateBytes, lockUntil });
    const summary = archive.summary();
    tracker.at('Checking', archive.stateBytes, archive.stateBytes);
    await expectStored(work, put, summary.sizeBytes);
    const isKubernetes = await hasKubernetes(endpoint, signal);
    const kubernetesId = traits && chooseIdNote(traits, isKubernetes, archive.stateBytes);
    return {
      ...toArchiveResult(key, summary),
      ...(isKubernetes && { isKubernetes }),
      ...(kubernetesId !== undefined && { kubernetesId }),
      lockedUntil: lockUntil?.toISOString(),
    };
  });
}

/** A Kubernetes that has just lost its data may lack `kube-system`, but it is never this large. */
const LARGE_BYTES = 16 * 1024 ** 2;

/** Undefined where only the archive can tell whether a Kubernetes began empty. */
function chooseIdNote(
  { id, hasDeployments }: KubernetesTraits,
  isKubernetes: boolean,
  stateBytes: number,
): string | undefined {
  if (id !== undefined) return hasDeployments ? id : undefined;
  return !isKubernetes && stateBytes > LARGE_BYTES ? '' : undefined;
}

/** The answer only chooses the hints of the screens, so a snapshot succeeds without it. */
async function hasKubernetes(endpoint: Endpoint, signal: AbortSignal): Promise<boolean> {
  const wanted = keysOfKubernetes.map((key) => ({ key }));
  const counts = await countKeys(endpoint, wanted, { signal, timeoutMs: 2_000 }).catch(() => []);
  return counts.some((count) => count > 0);
}

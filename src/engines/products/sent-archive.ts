/**
 * The archive that the leader of a product sends. It counts only if it is whole, and as new as the cluster has said.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type PassingOptions, passArchive } from '../../archives/format/passing.ts';
import { ArchiveError, type ArchiveSummary, type ArchiveWriting } from '../../archives/format/types.ts';
import { EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { failOnStall } from '../stalled-stream.ts';
import { unavailable } from './connections.ts';
import type { FromLeader, Servers } from './servers.ts';

export interface SentArchive extends ArchiveWriting {
  /** What the servers have said about themselves. */
  readonly version: string | undefined;
  readonly clusterId: string | undefined;
}

export interface SentOptions extends Pick<PassingOptions, 'key' | 'signal' | 'onProgress'> {
  /** Called for each try. */
  readonly reading?: () => Pick<PassingOptions, 'onEntry'>;
  /** Gets the error of a try before the next one. */
  readonly onNext?: (error: EngineError) => void;
}

/** Before the second and the third try: together enough for an election. */
const pausesMs = [1_000, 9_000];

/** Passes the archive to `keep`, which must undo its work when `chunks` fail: then another one is asked for. */
export async function archiveOfServers<T>(
  servers: Servers,
  { reading, onNext, ...options }: SentOptions,
  keep: (archive: SentArchive) => Promise<T>,
): Promise<T> {
  const { signal } = options;
  /** Once a server has begun to send, the cluster was well a moment ago. */
  let hasBegun = false;
  for (let attempt = 0; ; attempt++) {
    let sent: FromLeader | undefined;
    try {
      sent = await servers.snapshot(signal);
      hasBegun = true;
      const version = sent.state.version ?? (await versionOf(servers, sent, signal));
      const archive = passArchive(bytesOf(sent), { ...options, ...reading?.(), check: checkOf(servers, sent) });
      return await keep({ ...archive, version, clusterId: sent.state.clusterId });
    } catch (thrown) {
      const error = thrown instanceof ArchiveError && sent ? notWhole(sent, thrown.message) : thrown;
      const mayPass = error instanceof EngineError && !(error instanceof NotAllowedError);
      const pauseMs = mayPass && (hasBegun || error.reason === 'interrupted') ? pausesMs[attempt] : undefined;
      if (pauseMs === undefined || signal?.aborted) throw error;
      onNext?.(error as EngineError);
      await sleep(pauseMs, undefined, { signal });
    } finally {
      sent?.answer.destroy();
    }
  }
}

/** Nomad and Consul tell it only to a token that may read autopilot's view. An archive is as good without it. */
async function versionOf(servers: Servers, { url }: FromLeader, signal: AbortSignal | undefined) {
  const autopilot = await servers.autopilot(url.origin, signal).catch(() => undefined);
  return autopilot?.servers.find(({ isLeader }) => isLeader)?.version;
}

async function* bytesOf({ url, answer }: FromLeader): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* failOnStall(answer, url.origin);
  } catch (error) {
    throw error instanceof EngineError ? error : unavailable(url, error);
  }
}

function checkOf({ product }: Servers, sent: FromLeader): (summary: ArchiveSummary) => void {
  const { digest, 'x-consul-index': consulIndex, 'x-nomad-index': index = consulIndex } = sent.answer.headers;
  const before = sent.state.index ?? 0;
  return ({ meta, checksum, contents, hasSealedSums }) => {
    if (contents !== undefined && contents.product !== product) throw notWhole(sent, `it is of ${contents.product}`);
    // If its seal fails at the end, Vault closes the archive as if nothing had happened.
    if (product === 'Vault' && !hasSealedSums)
      throw notWhole(sent, 'it lacks SHA256SUMS.sealed, so the seal of Vault has failed');
    if (typeof digest === 'string' && digest.startsWith('sha-256=') && digest !== checksum)
      throw notWhole(sent, `its checksum is ${checksum}, and the server has said ${digest}`);
    if (typeof index === 'string' && index !== String(meta.index))
      throw notWhole(sent, `it ends at index ${meta.index}, and the server has said ${index}`);
    if (meta.index < before) throw notWhole(sent, `it ends at index ${meta.index}, and the cluster was at ${before}`);
  };
}

function notWhole({ url, answer, state }: FromLeader, why: string): EngineError {
  // Vault uses its seal only at the end of an archive. If that fails, it ends its answer as if the archive were whole.
  const advice =
    state.autoUnseal !== undefined && answer.complete
      ? `The server cuts an archive short if its auto-unseal (${state.autoUnseal}) fails: a token may have expired or been revoked, or the KMS may refuse it. Check the server's log, and fix that before a server restarts`
      : 'If this happens again, look for a time limit of a proxy or of the server';
  return new EngineError(
    'ENGINE_SNAPSHOT_CORRUPT',
    `${url.origin} has sent an archive that is not whole: ${why}. ${advice}`,
  );
}

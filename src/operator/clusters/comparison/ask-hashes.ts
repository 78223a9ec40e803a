/**
 * Asks members for their hash at a snapshot's revision. One after another, so that a majority always has its disks for
 * clients.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { allowTimeFor } from '../../../base/time-for-data.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Endpoint, Engine } from '../../../engines/engine.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { type ComparedSnapshot, countVotes, type HashOutcome, type MemberHash } from './comparison-plan.ts';

type HashingEngine = Pick<Engine, 'status' | 'fingerprint'>;

/** `members`: by name, and without an endpoint if they do not serve. */
export async function askHashes(
  engine: HashingEngine,
  members: ReadonlyMap<string, Endpoint | undefined>,
  snapshot: ComparedSnapshot,
  signal: AbortSignal,
): Promise<HashOutcome> {
  for (const [name, endpoint] of members) if (endpoint === undefined) return { obstacle: `${name} did not serve` };
  const hashes = new Map<string, MemberHash>();
  const ask = async (name: string) =>
    hashes.set(name, await askMember(engine, name, members.get(name)!, snapshot, signal));
  try {
    for (const name of members.keys()) await ask(name);
    // Only a difference that repeats counts.
    for (const { name } of countVotes(snapshot, [...hashes.values()]).odd) await ask(name);
    return { hashes: [...hashes.values()] };
  } catch (error) {
    return { obstacle: messageOf(error) };
  }
}

async function askMember(
  engine: HashingEngine,
  name: string,
  endpoint: Endpoint,
  { clusterId, index, revision }: ComparedSnapshot,
  signal: AbortSignal,
): Promise<MemberHash> {
  const explain = (cause: unknown): never => {
    const isCompacted = cause instanceof EngineError && cause.code === 'ENGINE_REVISION_UNAVAILABLE';
    throw new Error(
      isCompacted ? `revision ${revision} was compacted already` : `${name} gave no hash: ${messageOf(cause)}`,
      { cause },
    );
  };
  const status = await engine.status(endpoint, { signal }).catch(explain);
  if (status.clusterId !== clusterId) throw new Error(`${name} has got other data since the snapshot`);
  const member = { name, id: status.memberId };
  if (status.revision < revision) {
    if (status.appliedIndex < index) throw new Error(`${name} had not reached revision ${revision}`);
    return member;
  }
  const timeoutMs = 10 * MINUTE_MS + allowTimeFor(status.sizeBytes);
  const { hash } = await engine.fingerprint(endpoint, revision, { signal, timeoutMs }).catch(explain);
  return { ...member, hash };
}

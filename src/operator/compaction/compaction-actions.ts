/** Carries out the plan of a compaction. */

import { isExternal } from '../../api/cluster.ts';
import type { RaftCompactionStatus } from '../../api/compaction.ts';
import { upTo } from '../../api/conditions.ts';
import { raftCompaction } from '../../api/kinds.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { Clock } from '../../base/clock.ts';
import { EngineError } from '../../base/engine-error.ts';
import { whoIsRefused } from '../../engines/missing-rights.ts';
import type { EventInput } from '../../kube/contract.ts';
import { keyOf } from '../../kube/objects.ts';
import type { Maintained } from '../clusters/managed/members/ask-members.ts';
import { writeRecord } from '../resources/conditions/outcome.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { writeLock } from '../resources/replacement/lock.ts';
import { formatSize } from '../resources/words/units.ts';
import { carryOut } from '../runtime/carry-out.ts';
import { note } from '../runtime/event-words.ts';
import type { ReconcileContext } from '../runtime/runtime-types.ts';
import type { RunMemory } from './compaction-memory.ts';
import type { CompactionSeen } from './compaction-observe.ts';
import { type CompactionAction, DEFRAGMENT_TIMEOUT_MS } from './compaction-plan.ts';
import { withMembers } from './compaction-status.ts';
import type { CompactionStep } from './compaction-work.ts';

/** What each step asks members to do, for messages about missing rights. */
const work: Readonly<Record<CompactionStep['kind'], string>> = {
  compact: 'compact',
  defragment: 'defragment',
  moveLeader: 'move the leader',
  disarm: 'end alarms',
};

/** Members remove a large history in small pieces between other work, which takes minutes rather than seconds. */
const COMPACT_TIMEOUT_MS = 600_000;
const CHANGE_TIMEOUT_MS = 10_000;

export async function act(
  deps: Dependencies,
  memory: RunMemory,
  { compaction, cluster, live }: CompactionSeen,
  actions: readonly CompactionAction[],
  { log, signal }: Pick<ReconcileContext, 'log' | 'signal'>,
): Promise<void> {
  const { client, views, clock } = deps;
  /** The compaction with the status that was written last. */
  let current = compaction;

  const write = async (status: RaftCompactionStatus): Promise<void> => {
    current = await writeRecord(client, raftCompaction, views.compactions, current, status);
  };

  const take = async (step: CompactionStep): Promise<void> => {
    const about = { compaction: keyOf(compaction), ...step };
    try {
      log.info('compaction step', about);
      // No step is planned without members that answer.
      const { facts, event } = await performStep(step, live as Maintained, current.status ?? {}, clock, signal);
      memory.succeeded();
      await write({ ...current.status, ...facts });
      if (event) deps.events.record(current, event);
    } catch (thrown) {
      const error =
        cluster && isExternal(cluster) ? whoIsRefused(thrown, work[step.kind], deps.external.access(cluster)) : thrown;
      if (!(error instanceof EngineError)) throw error;
      log.warn('compaction step failed', { ...about, error });
      memory.failed(step, error, clock.monotonic());
    }
  };

  await carryOut(actions, async (action) => {
    switch (action.kind) {
      case 'lock':
        return writeLock(deps, cluster, action);
      case 'status':
        return write(action.status);
      case 'event':
        deps.events.record(current, action.event);
        return;
      case 'step':
        return take(action.step);
    }
  });
}

interface Outcome {
  readonly facts: Partial<RaftCompactionStatus>;
  readonly event?: EventInput;
}

/** Performs one step on the members. Rejects with an EngineError. A step can be repeated. */
export async function performStep(
  step: CompactionStep,
  { engine, leader, endpoints, present }: Maintained,
  status: RaftCompactionStatus,
  clock: Clock,
  signal: AbortSignal,
): Promise<Outcome> {
  switch (step.kind) {
    case 'compact': {
      const { revision, history } = step;
      const done = (facts: Partial<RaftCompactionStatus>, text: string): Outcome => ({
        facts: { ...facts, compactedAt: timestamp(new Date(clock.now())), history: upTo(1024, text) },
        event: note('Compacted', 'Compact', text),
      });
      if (revision === undefined) return done({}, history);
      try {
        await engine.compact(endpoints, revision, { physical: true, timeoutMs: COMPACT_TIMEOUT_MS, signal });
      } catch (error) {
        if (!(error instanceof EngineError) || error.code !== 'ENGINE_REVISION_UNAVAILABLE') throw error;
        return done({}, `the cluster is already compacted to revision ${revision} or later`);
      }
      return done({ compactedRevision: revision }, `the revisions before ${revision} are gone: ${history}`);
    }
    case 'moveLeader':
      // A step that moves the leader is only planned while the leader answers.
      await engine.moveLeader(leader!.endpoint, step.toId, { timeoutMs: CHANGE_TIMEOUT_MS, signal });
      return {
        facts: {},
        event: note('LeaderMoved', 'MoveLeader', `${step.to} leads while ${step.from} is defragmented`),
      };
    case 'defragment': {
      const member = present.find(({ name }) => name === step.member)!;
      const began = clock.monotonic();
      await engine.defragment(member.endpoint, { timeoutMs: DEFRAGMENT_TIMEOUT_MS, signal });
      const durationMilliseconds = Math.round(clock.monotonic() - began);
      const after = await engine.status(member.endpoint, { timeoutMs: CHANGE_TIMEOUT_MS, signal });
      const before = status.members?.find(({ name }) => name === step.member);
      const won = Math.max(0, member.status.sizeBytes - after.sizeBytes);
      return {
        facts: {
          members: withMembers(status.members, [
            {
              name: step.member,
              sizeBytesBefore: before?.sizeBytesBefore ?? member.status.sizeBytes,
              inUseBytesBefore: before?.inUseBytesBefore ?? member.status.sizeInUseBytes,
              result: 'Defragmented',
              sizeBytesAfter: after.sizeBytes,
              inUseBytesAfter: after.sizeInUseBytes,
              durationMilliseconds,
              message: step.why,
            },
          ]),
        },
        event: note(
          'MemberDefragmented',
          'Defragment',
          `${step.member}: ${formatSize(won)} freed in ${durationMilliseconds} ms`,
        ),
      };
    }
    case 'disarm':
      for (const alarm of step.alarms) await engine.disarm(endpoints, alarm, { timeoutMs: CHANGE_TIMEOUT_MS, signal });
      return {
        facts: { disarmed: true },
        event: note('AlarmEnded', 'Disarm', 'the alarm NoSpace was disarmed: members take writes again'),
      };
  }
}

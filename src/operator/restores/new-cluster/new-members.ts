/**
 * What a restore asks the members of its new cluster, and what it has them do: disarm alarms that came with the data.
 * The calls run beside the reconciles. Calls that fail are tried again, less and less often.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { backoffMs } from '../../../base/backoff.ts';
import type { Fingerprint } from '../../../base/fingerprint.ts';
import type { Alarm, Endpoint, Engine, MemberStatus } from '../../../engines/engine.ts';
import { readRestoredFingerprint } from '../../../engines/restored-fingerprint.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { isLasting } from '../../resources/labels.ts';
import { memberNames } from '../../resources/names.ts';
import { podReady } from '../../resources/pods/pods.ts';
import { type PollAnswer, Polls, type Question } from '../../runtime/polls.ts';
import {
  CALL_TIMEOUT_MS,
  reachMembers,
  readCallFailure,
  readEndedKeys,
  WHOLE_READ_MS,
} from '../replacement/replaced-members.ts';
import { compare, isServing } from './new-cluster-plan.ts';
import type { MemberAnswers, MemberFingerprint } from './new-cluster-types.ts';

const LOOK_MS = 2_000;
const RETRY_MS = { first: 1_000, max: 30_000 } as const;

const NOTHING: MemberAnswers = { inherited: [], fingerprints: new Map() };

/** The part of a member's status that tells which member raised an alarm. */
type AlarmReport = Pick<MemberStatus, 'memberId' | 'members' | 'alarms'>;

export interface RestoredMembers {
  /** Continues to ask, given what is known now, and returns the answers so far. */
  poll(key: Key, restore: Live<RaftRestore>, target: Live<RaftCluster>, pods: readonly Live<Pod>[]): MemberAnswers;
  /** Stops asking. */
  forget(key: Key): MemberAnswers;
  close(): void;
}

export function restoredMembers(deps: Dependencies, wake: (key: Key) => void): RestoredMembers {
  const createPolls = <T>(everyMs: number | undefined, timeoutMs: number) =>
    new Polls<T>({
      clock: deps.clock,
      everyMs: ({ failures }) => (failures > 0 ? retryMs(failures) : everyMs),
      timeoutMs,
      concurrency: 8,
      wake,
    });
  const statusPolls = createPolls<AlarmReport>(LOOK_MS, CALL_TIMEOUT_MS);
  // A disarmed alarm, an accepted write and the data at one revision never change: one answer is enough.
  const lifted = createPolls<true>(undefined, CALL_TIMEOUT_MS);
  const fingerprintPolls = createPolls<Fingerprint>(undefined, WHOLE_READ_MS);
  const writes = createPolls<number>(undefined, CALL_TIMEOUT_MS);
  const all = [statusPolls, lifted, fingerprintPolls, writes];
  /** By restore and member. */
  const hashedShares = new Map<Key, Map<string, number>>();

  /** Disarms alarms that no member of this cluster can have raised. */
  function lift(key: Key, engine: Engine, endpoints: readonly Endpoint[], formed: boolean): MemberAnswers['inherited'] {
    const statuses = [...statusPolls.answers(key).values()].flatMap(({ value }) => value ?? []);
    const alarms = inheritedAlarms(statuses, formed);
    const idOf = ({ type, memberId }: Alarm) => `${type} ${memberId}`;
    lifted.ask(
      key,
      alarms.map((alarm) => ({
        id: idOf(alarm),
        of: idOf(alarm),
        ask: async (signal) => {
          await engine.disarm(endpoints, alarm, { signal, timeoutMs: CALL_TIMEOUT_MS });
          return true;
        },
      })),
    );
    const answers = lifted.answers(key);
    return alarms.map((alarm) => ({ ...alarm, ...readCallFailure(answers.get(idOf(alarm))) }));
  }

  function forget(key: Key): MemberAnswers {
    for (const each of all) each.ask(key, []);
    hashedShares.delete(key);
    return NOTHING;
  }

  return {
    poll(key, restore, target, pods) {
      const { archive, restored } = restore.status ?? {};
      if (archive?.revision === undefined) return forget(key);
      const engine = deps.engine(target.spec.engine.type);
      const { revision } = archive;
      // A restore test has time for the stronger hash.
      const archived = { ...archive, revision, ...(!isLasting(restore) && { recordsHash: undefined }) };
      const shares = hashedShares.get(key) ?? new Map<string, number>();
      hashedShares.set(key, shares);
      const reached = reachMembers(deps, target, pods);
      const endpoints = reached.map(({ endpoint }) => endpoint);
      statusPolls.ask(
        key,
        reached.map(({ id, of, endpoint }) => ({
          id,
          of,
          // Only the fields that matter here: the others change every time, and would wake the controller for nothing.
          ask: async (signal) => {
            const { memberId, members, alarms } = await engine.status(endpoint, { signal, timeoutMs: CALL_TIMEOUT_MS });
            return { memberId, members, alarms };
          },
        })),
      );
      const inherited = lift(key, engine, endpoints, target.status?.formed === true);
      const ready = isServing(target);
      fingerprintPolls.ask(
        key,
        ready && restored === undefined
          ? reached
              .filter(({ pod }) => podReady(pod))
              .map(({ id, of, endpoint }) => ({
                id,
                of: `${of} ${revision}`,
                ask: (signal) =>
                  readRestoredFingerprint(target.spec.engine.type, engine, endpoint, archived, {
                    signal,
                    timeoutMs: WHOLE_READ_MS,
                    onHashed: (share) => shares.set(id, share),
                  }),
              }))
          : [],
      );
      const fingerprints = new Map(
        [...fingerprintPolls.answers(key)].map(([name, answer]) => [name, toMemberFingerprint(answer)]),
      );
      const names = memberNames(target.metadata.name, target.spec.replicas);
      const compared = restored !== undefined || compare(archive, names, fingerprints).kind === 'equal';
      const question: Question<number> = {
        id: 'write',
        // Once alarms are disarmed, the answer may change.
        of: `${endpoints.map(({ url }) => url).join()} ${inherited.length}`,
        ask: async (signal) => {
          await engine.proveWrite(endpoints, { signal, timeoutMs: CALL_TIMEOUT_MS });
          // A member that has joined the others has ended no lease. The count is no reason to hold up the restore.
          const counts = reached.map(({ endpoint, pod }) =>
            readEndedKeys(engine, endpoint, pod, signal).catch(() => 0),
          );
          return Math.max(0, ...(await Promise.all(counts)));
        },
      };
      writes.ask(key, ready && compared ? [question] : []);
      const write = writes.answers(key).get('write');
      return {
        inherited,
        fingerprints,
        hashedShare: names.reduce(
          (sum, name) => sum + (fingerprints.get(name)?.fingerprint ? 1 : (shares.get(name) ?? 0)) / names.length,
          0,
        ),
        ...(write && {
          write: { taken: write.value !== undefined, endedKeys: write.value, ...readCallFailure(write) },
        }),
      };
    },
    forget,
    close() {
      for (const each of all) each.close();
    },
  };
}

/**
 * Alarms of members that this cluster has never had. They say nothing about it, but keep it from writing, or from
 * serving at all. `formed`: whether all members have once served together.
 */
export function inheritedAlarms(statuses: readonly AlarmReport[], formed: boolean): Alarm[] {
  const lists = statuses.map(({ members }) => members);
  // A member that does not report its list of members may be the one that raised the alarm.
  if (lists.length === 0 || lists.some((list) => list.length === 0)) return [];
  const own = new Set([...lists.flat().map(({ id }) => id), ...statuses.map(({ memberId }) => memberId)]);
  const alarms = new Map(
    statuses.flatMap(({ alarms: standing }) => standing.map((alarm) => [`${alarm.type} ${alarm.memberId}`, alarm])),
  );
  // etcd 3.5 does not say whose data differ. In a cluster that has not formed yet, the alarm comes from the archive.
  return [...alarms.values()].filter(({ memberId }) => (memberId === '0' ? !formed : !own.has(memberId)));
}

function retryMs(failures: number): number {
  return backoffMs(RETRY_MS.first, RETRY_MS.max, failures - 1);
}

function toMemberFingerprint(answer: PollAnswer<Fingerprint>): MemberFingerprint {
  return answer.value ? { fingerprint: answer.value } : readCallFailure(answer);
}

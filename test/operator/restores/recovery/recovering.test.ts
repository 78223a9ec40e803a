/**
 * Recoveries from their plans alone: a small world carries them out as the operator, the members, their disks and a
 * user would, with whatever may go wrong at each moment.
 */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { QuorumLoss, RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { RaftRecovery } from '../../../../src/api/recovery.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { formatLastWords, revisionStep, survivorRevision } from '../../../../src/base/lineage.ts';
import { type MemberStatus, quorumOf } from '../../../../src/engines/engine.ts';
import type { Pod } from '../../../../src/kube/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { LINEAGE } from '../../../../src/operator/resources/labels.ts';
import { holderName, replacementOf, type WantedData } from '../../../../src/operator/resources/replacement/lock.ts';
import { questionsOf } from '../../../../src/operator/restores/recovery/recovering.ts';
import { planRecovery } from '../../../../src/operator/restores/recovery/recovery-plan.ts';
import type { RecoveryObserved } from '../../../../src/operator/restores/recovery/recovery-types.ts';
import { Chance } from '../../../stress/soak/random.ts';
import { clusterOf, condition, formedStatus, listOf, memberPod, now, recoveryOf } from '../../resources/objects.ts';

/** One entry was written each second. */
interface Entry {
  readonly term: number;
  /** The second in which it was written. Absent: it was never acknowledged. */
  readonly at?: number;
}

interface Data {
  readonly lineage: number;
  readonly log: readonly Entry[];
  /** The revision after its last entry. */
  readonly revision: number;
}

interface Member {
  readonly name: string;
  /** Absent: its disk is lost. */
  data?: Data;
  /** All data that were ever on the disk. */
  readonly kept: Data[];
  isDamaged: boolean;
  /** It runs, or would if its cluster let it. */
  isUp: boolean;
  /** The lineage that its pod is made for. */
  pod: number;
  /** What it said when it last ended. */
  words?: string | undefined;
  /** It serves with these data. */
  serves?: Data | undefined;
}

interface Trouble {
  readonly size: 3 | 5;
  readonly engine: 'Embedded' | 'Etcd';
  /** How many entries each member lacks at the end, and how many it has instead that were never acknowledged. */
  readonly logs: readonly { readonly lacks: number; readonly stale: number }[];
  /** Which members go: a rotation of the first ones. */
  readonly first: number;
  /** How many are lost beyond half. */
  readonly more: number;
  /** Lost members that come back with their data, and when. */
  readonly back?: readonly { readonly member: number; readonly at: number }[];
  /** Survivors whose logs turn out to be damaged. */
  readonly damaged?: readonly number[];
  /** A survivor that is away from and until these seconds. */
  readonly away?: { readonly member: number; readonly from: number; readonly forSeconds: number };
  /** After so many seconds the user accepts what the status says. */
  readonly slow?: number;
  /** The operator ends after so many actions, thirty times. */
  readonly endsAfter?: number;
  /** So many writes out of ten are refused. */
  readonly conflicts?: number;
}

const LAST = 60;
/** A new leader was elected then. */
const ELECTED = 40;
const written: readonly Entry[] = Array.from({ length: LAST }, (_, at) => ({ term: at < ELECTED ? 1 : 2, at }));
const at = (second: number) => new Date(now.getTime() + second * 1000);

class World {
  readonly trouble: Trouble;
  readonly members: Member[];
  recovery: Live<RaftRecovery> = recoveryOf();
  status: RaftClusterStatus;
  seconds = LAST;
  /** The losses that the user has accepted, in seconds. */
  readonly accepted: number[] = [];
  /** The data with which each lineage began to serve. */
  readonly served = new Map<number, Set<string>>();
  readonly #lost: Set<string>;
  /** Made once: filling in the defaults takes longer than a whole tick. */
  readonly #cluster: Live<RaftCluster>;
  readonly #chance = new Chance(11);
  #actions = 0;
  #isNew = false;
  #begun = LAST;
  #shownAt = 0;

  constructor(trouble: Trouble) {
    this.trouble = trouble;
    const { size, engine, logs, first, more, damaged = [] } = trouble;
    this.#cluster = clusterOf('c', { replicas: size, engine: { type: engine } });
    const lost = Math.min(size, quorumOf(size) + more);
    this.#lost = new Set(Array.from({ length: lost }, (_, one) => `c-${(first + one) % size}`));
    this.members = Array.from({ length: size }, (_, ordinal) => {
      const name = `c-${ordinal}`;
      const { lacks, stale } = this.#lost.has(name) ? { lacks: 0, stale: 0 } : logs[ordinal]!;
      // The first leader may have entries that the second one did not take over. It then has all of its own.
      const has = written.slice(0, stale > 0 ? ELECTED : LAST - lacks);
      const data = {
        lineage: 1,
        log: [...has, ...Array.from({ length: stale }, (): Entry => ({ term: 1 }))],
        revision: has.length,
      };
      const isGone = this.#lost.has(name);
      return {
        name,
        data,
        kept: [data],
        isDamaged: !isGone && damaged.includes(ordinal),
        isUp: !isGone,
        pod: 1,
        serves: isGone ? undefined : data,
      };
    });
    this.status = { ...formedStatus, revision: LAST, size, readyReplicas: 0, conditions: [] };
  }

  get cluster(): Live<RaftCluster> {
    const { loss } = this;
    return { ...this.#cluster, status: { ...this.status, ...(loss && { quorumLoss: loss }) } };
  }

  isSurvivor = (name: string) => !this.#lost.has(name);

  /** What the cluster's controller has noted when the majority was lost. */
  get loss(): QuorumLoss | undefined {
    if (this.members.filter(({ serves }) => serves?.lineage === 1).length >= quorumOf(this.trouble.size))
      return undefined;
    return {
      since: timestamp(at(LAST)),
      message: 'a majority does not answer',
      members: this.members.map(({ name, serves }) => {
        const has = this.members.find((one) => one.name === name)!.kept[0]!;
        const all = has.log.filter((entry) => entry.at !== undefined).length;
        return {
          name,
          answers: serves !== undefined,
          ...(this.isSurvivor(name) && { index: all, hasAllUntil: timestamp(at(all)) }),
        };
      }),
    };
  }

  #podOf(member: Member): Live<Pod> {
    const pod = memberPod('c', Number(member.name.slice(2)), { ready: false });
    const { metadata, status } = pod;
    const annotations = { ...metadata.annotations, [LINEAGE]: String(member.pod) };
    const ended = { exitCode: 1, message: member.words ?? 'killed' };
    const lastState = member.words === undefined ? {} : { lastState: { terminated: ended } };
    // The pods of a dead machine stay as they were.
    const state = !member.isUp
      ? { state: { running: {} }, ready: true }
      : member.serves
        ? { state: { running: {} }, ready: false, ...lastState }
        : { state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated: ended } };
    return {
      ...pod,
      metadata: { ...metadata, annotations },
      status: { ...status, containerStatuses: [{ name: 'member', ...state }] },
    } as Live<Pod>;
  }

  #answers(): Map<string, MemberStatus> {
    const up = this.members.filter(({ serves, isUp }) => serves && isUp);
    const together = up.filter(({ serves }) => serves!.lineage === 1);
    const leads = together.length >= quorumOf(this.trouble.size);
    return new Map(
      up.map(({ name, serves }) => {
        const { log, revision } = serves!;
        const leader = leads || serves!.lineage > 1 ? { leaderId: '0a' } : {};
        // A member tells how far its log is committed, and not where it ends.
        const index = serves!.lineage === 1 ? this.#applied(serves!) : log.length;
        return [
          name,
          { memberId: name, ...leader, isLearner: false, revision, index, appliedIndex: index, members: listOf('c') },
        ] as unknown as [string, MemberStatus];
      }),
    );
  }

  look(): RecoveryObserved {
    const isHolder = this.status.operation?.holder === holderName(this.recovery);
    const questions = isHolder ? questionsOf(this.recovery) : undefined;
    const isNew = this.#isNew;
    this.#isNew = false;
    if (isNew) this.#begun = this.seconds;
    const answers = isNew ? new Map() : this.#answers();
    const members = this.members.map(({ name, pod, serves, isUp }) => ({
      name,
      lineage: pod,
      ...(serves && isUp && !isNew
        ? {
            status: {
              memberId: name,
              revision: serves.revision,
              isShut: serves.lineage > 1,
              voters: serves.lineage > 1 ? 1 : this.trouble.size,
              listed: serves.lineage > 1 ? 1 : this.trouble.size,
              hasLeader: answers.get(name)?.leaderId !== undefined,
            },
            ...(questions?.endsLeases && { endedKeys: 0 }),
            ...(questions?.revision !== undefined && { data: { content: contentOf(serves) } }),
          }
        : {}),
    }));
    const best = this.recovery.status?.best;
    const known = answers.has(best ?? '') ? this.members.find(({ name }) => name === best)?.serves : undefined;
    return {
      recovery: this.recovery,
      cluster: this.cluster,
      pods: this.members.map((member) => this.#podOf(member)),
      answers,
      hash: known && contentOf({ ...known, log: known.log.slice(0, this.#applied(known)) }),
      replaced: {
        members: questions ? members : [],
        pollingMs: (this.seconds - this.#begun) * 1000,
        takesWrites: questions?.move === 'Opening' && members.some(({ status }) => status?.isShut),
      },
    };
  }

  /** The cluster's own controller: it gives the members new pods, and these their data. */
  #control(): void {
    const views = { recoveries: { get: () => this.recovery } } as never;
    const wanted = replacementOf(this.cluster, views)?.lineage;
    if (wanted && wanted.number > (this.status.lineage ?? 1)) this.status = { ...this.status, lineage: wanted.number };
    const lineage = wanted ?? this.#last;
    if (lineage === undefined) return;
    this.#last = lineage;
    for (const member of this.members) if (member.isUp && member.pod < lineage.number) this.#start(member, lineage);
    if (this.status.operation === undefined) this.#join(lineage);
  }
  #last: WantedData['lineage'];

  #start(member: Member, lineage: NonNullable<WantedData['lineage']>): void {
    const { name, data, isDamaged } = member;
    const { number, members, origin, revision } = lineage;
    Object.assign(member, { pod: number, serves: undefined, words: 'its cluster is being recovered' });
    if (!data || !members?.includes(name)) {
      if (data) member.words = `it ended. ${formatLastWords({ old: data })}`;
      return;
    }
    if (isDamaged && origin?.aside === undefined) {
      member.words = formatLastWords({ damage: { file: 'wal/1', at: 7, why: 'its checksum is wrong' } });
      return;
    }
    if (origin?.logEnd) {
      const { term } = data.log.at(-1)!;
      member.words = formatLastWords({ logEnd: { lineage: data.lineage, term, index: data.log.length } });
      return;
    }
    member.words = undefined;
    const own = data.revision + (data.lineage === 1 ? data.log.length - this.#applied(data) : 0);
    const raised =
      revision !== undefined && origin?.survivor !== undefined ? survivorRevision(revision, own) : revision;
    member.data = { lineage: number, log: data.log, revision: raised ?? own };
    member.kept.push(member.data);
    member.serves = member.data;
  }

  #applied = ({ log }: Data) => log.filter((entry) => entry.at !== undefined).length;

  /** Members that come back join the recovered one, with its data. */
  #join({ number }: NonNullable<WantedData['lineage']>): void {
    const serving = this.members.find(({ serves }) => serves?.lineage === number)?.serves;
    if (!serving || this.recovery.status?.state !== 'Growing') return;
    const all = this.served.get(number) ?? new Set();
    this.served.set(number, all.add(contentOf(serving)));
    for (const member of this.members) {
      if (!member.isUp || member.pod < number) continue;
      member.data = serving;
      member.serves = serving;
    }
    const readyReplicas = this.members.filter(({ serves }) => serves === serving).length;
    this.status = {
      ...this.status,
      readyReplicas,
      conditions: [condition('Ready', readyReplicas === this.trouble.size ? 'True' : 'False', 'Serves')],
    };
  }

  #happens(): void {
    const { back = [], away, slow = 5 } = this.trouble;
    const second = this.seconds - LAST;
    const lost = this.members.filter(({ name }) => !this.isSurvivor(name));
    for (const one of back) {
      const member = lost[one.member % lost.length]!;
      // A pod that ran before starts again, with what its cluster wants by now.
      if (one.at === second && !member.isUp)
        Object.assign(member, { isUp: true, serves: member.pod === 1 && !this.#last ? member.data : undefined });
    }
    const left = this.members.filter(({ name }) => this.isSurvivor(name));
    const goes = away && left[away.member % left.length];
    if (goes && second === away.from) Object.assign(goes, { isUp: false });
    if (goes && second === away.from + away.forSeconds) Object.assign(goes, { isUp: true });
    const { state, acknowledge, mayLose } = this.recovery.status ?? {};
    if (state !== 'NeedsAcknowledgement' || this.recovery.spec.acknowledge === acknowledge) this.#shownAt = second;
    // The user reads, thinks, and copies what the status said at first.
    else if (second - this.#shownAt >= slow) {
      this.recovery = { ...this.recovery, spec: { ...this.recovery.spec, acknowledge: acknowledge! } };
      this.accepted.push(mayLose === 'unknown' ? LAST : Number(/\d+/.exec(mayLose!)![0]));
    }
  }

  tick(): void {
    this.#happens();
    const { endsAfter, conflicts = 0 } = this.trouble;
    for (const action of planRecovery(this.look(), at(this.seconds)).actions) {
      if (this.#chance.below(10) < conflicts) break;
      if (action.kind === 'status') this.recovery = { ...this.recovery, status: action.status };
      else if (action.kind === 'lock') {
        const { operation: _, ...rest } = this.status;
        this.status = action.operation ? { ...rest, operation: action.operation } : rest;
      }
      if (endsAfter === undefined || ++this.#actions % endsAfter !== 0 || this.#actions > 30 * endsAfter) continue;
      this.#isNew = true;
      break;
    }
    if (this.recovery.status?.completionTime !== undefined) {
      const { operation: _, ...rest } = this.status;
      this.status = rest;
    }
    this.#control();
    this.seconds += 1;
  }

  /** Until it has ended, or nothing happens any more. */
  run(seconds = 2_000): this {
    const last = this.seconds + seconds;
    const isOver = () => this.state === 'Growing' && !this.status.operation && this.seconds > LAST + 150;
    while (this.recovery.status?.completionTime === undefined && this.seconds < last && !isOver()) this.tick();
    return this;
  }

  get state() {
    return this.recovery.status?.state;
  }

  get message(): string {
    return this.recovery.status?.conditions?.find(({ type }) => type === 'Complete')?.message ?? '';
  }

  /** The data that clients get in the end. */
  get serving(): Data | undefined {
    return this.members.find(({ serves }) => serves && serves.lineage === (this.status.lineage ?? 1))?.serves;
  }
}

const contentOf = ({ log }: Data): string => log.map(({ term, at: second }) => `${term}.${second ?? 'x'}`).join(' ');

const whole = { lacks: 0, stale: 0 };
const simple: Trouble = { size: 3, engine: 'Etcd', logs: [whole, whole, whole], first: 0, more: 0 };

describe.each(['Etcd', 'Embedded'] as const)('a cluster of %s that has lost a majority', (engine) => {
  test('goes on with all that the member that is left has, and with all its members once they are back', () => {
    const back = [0, 1].map((member) => ({ member, at: 60 }));
    const world = new World({ ...simple, engine, back }).run();
    expect([world.state, world.recovery.status?.best]).toEqual(['Complete', 'c-2']);
    expect(world.serving!.log).toEqual(written);
    expect(world.serving!.revision).toBeGreaterThan(LAST + revisionStep / 2);
    expect(world.accepted).toEqual([1]);
    expect(world.recovery.status?.returned).toEqual(
      ['c-0', 'c-1'].map((member) => ({ member, lineage: 1, revision: LAST, lacking: 0 })),
    );
  });

  test('goes on with writes that are in the log of the member that is left, and that it did not know as committed', () => {
    const back = [0, 1].map((member) => ({ member, at: 60 }));
    const world = new World({ ...simple, engine, back, logs: [whole, whole, { lacks: 0, stale: 2 }] }).run();
    expect(world.state).toBe('Complete');
    expect(world.serving!.log).toHaveLength(ELECTED + 2);
    expect(world.recovery.status?.replacement?.before.revision).toBe(ELECTED + 2);
    // The others have other writes at these two revisions.
    expect(world.recovery.status?.returned).toMatchObject([{ lacking: LAST - ELECTED }, { lacking: LAST - ELECTED }]);
  });

  test('serves one state, at whichever step a lost member comes back', () => {
    const steps = new Set<string | undefined>();
    for (let second = 0; second < 20; second++) {
      // With five members, one that comes back makes no majority yet.
      const logs = Array.from({ length: 5 }, () => whole);
      const back = [0, 1].map((member) => ({ member, at: member === 0 ? second : 60 }));
      const world = new World({ ...simple, engine, size: 5, logs, more: 1, back });
      while (world.seconds < LAST + second) world.tick();
      steps.add(world.state);
      world.run();
      expect([second, world.state, world.serving?.log]).toEqual([second, 'Growing', written]);
      expect([...world.served.values()].map(({ size }) => size)).toEqual([1]);
    }
    const applying = engine === 'Etcd' ? ['Applying'] : [];
    expect([...steps]).toEqual([undefined, 'NeedsAcknowledgement', ...applying, 'Renewing', 'Opening', 'Growing']);
  });

  test('goes on with the member whose log ends in the newest term, not with the longest log', () => {
    const logs = [whole, whole, whole, { lacks: 20, stale: 40 }, { lacks: 10, stale: 0 }];
    const world = new World({ ...simple, engine, size: 5, logs }).run(200);
    expect([world.state, world.recovery.status?.best, world.accepted]).toEqual(['Growing', 'c-4', [10]]);
    expect(world.serving!.log).toHaveLength(LAST - 10);
  });

  test('asks again if the best log is damaged, as more may be lost then', () => {
    const logs = [whole, whole, whole, { lacks: 4, stale: 0 }, { lacks: 15, stale: 0 }];
    const world = new World({ ...simple, engine, size: 5, logs, damaged: [3] }).run(300);
    expect([world.state, world.recovery.status?.best, world.accepted]).toEqual(['Growing', 'c-4', [4, 15]]);
  });

  test('says where the only log is damaged, and what is left to do', () => {
    const world = new World({ ...simple, engine, damaged: [2] }).run(300);
    expect([world.state, world.accepted]).toEqual(['Choosing', [1]]);
    expect(world.message).toMatch(
      /^the log of c-2 is damaged \(wal\/1, at byte 7: its checksum is wrong\).*RaftRestore/,
    );
  });
});

const troubles: fc.Arbitrary<Trouble> = fc.record(
  {
    size: fc.constantFrom(3, 5),
    engine: fc.constantFrom('Embedded', 'Etcd'),
    logs: fc.array(fc.record({ lacks: fc.nat(30), stale: fc.constantFrom(0, 0, 1, 50) }), {
      minLength: 5,
      maxLength: 5,
    }),
    first: fc.nat(4),
    more: fc.nat(1),
    back: fc.array(fc.record({ member: fc.nat(4), at: fc.nat(120) }), { maxLength: 4 }),
    damaged: fc.array(fc.nat(4), { maxLength: 1 }),
    away: fc.record({ member: fc.nat(1), from: fc.nat(60), forSeconds: fc.constantFrom(3, 30, 900) }),
    slow: fc.nat(60),
    endsAfter: fc.integer({ min: 1, max: 4 }),
    conflicts: fc.integer({ min: 1, max: 6 }),
  },
  { requiredKeys: ['size', 'engine', 'logs', 'first', 'more'] },
);

test('whatever happens, one state is served, and it lacks no more than the user has accepted', async () => {
  const ends = new Map<string, number>();
  await fc.assert(
    fc.property(troubles, (trouble) => {
      const world = new World(trouble).run();
      const { state } = world;
      ends.set(state!, (ends.get(state!) ?? 0) + 1);
      expect(world.message).not.toContain('differ from what they were');
      if (state === 'NotNeeded') {
        // Nothing was touched.
        expect(world.status.lineage).toBeUndefined();
        expect(world.status.operation).toBeUndefined();
        return;
      }
      // All that ever was on a disk is still there.
      for (const { kept } of world.members) expect(kept[0]?.lineage).toBe(1);
      if (state !== 'Complete' && state !== 'Growing') return;
      expect(world.status.operation).toBeUndefined();
      expect([...world.served.values()].map(({ size }) => size)).toEqual([1]);
      const has = new Set(world.serving!.log.map((entry) => entry.at));
      const lacking = written.filter((entry) => !has.has(entry.at));
      const oldest = lacking[0]?.at ?? LAST;
      expect(LAST - oldest).toBeLessThanOrEqual(Math.max(...world.accepted));
      expect(world.serving!.revision).toBeGreaterThan(LAST + revisionStep / 2);
    }),
    { seed: 35, numRuns: 300 },
  );
  expect([...ends.keys()].sort()).toEqual(expect.arrayContaining(['Complete', 'Growing', 'NotNeeded']));
});

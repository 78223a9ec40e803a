/**
 * A restore into an existing cluster, from its plans alone: a small world carries them out as the operator, the members
 * and their disks would, with whatever may go wrong at each moment.
 */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { RaftCluster, RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { RaftRestore, RaftRestoreStatus, Replacement } from '../../../../src/api/restore.ts';
import { quorumOf } from '../../../../src/engines/engine.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { replacementOf } from '../../../../src/operator/resources/replacement/lock.ts';
import { decodeRestoreState } from '../../../../src/operator/resources/replacement/restore-state.ts';
import { mayOpen } from '../../../../src/operator/restores/in-place/letting-clients-in.ts';
import type { ReplacedMember } from '../../../../src/operator/restores/replacement/replaced-members.ts';
import type { AnyRestoreObserved } from '../../../../src/operator/restores/restore-plan.ts';
import { planRestore } from '../../../../src/operator/restores/restore-plan.ts';
import { Chance } from '../../../stress/soak/random.ts';
import { clusterOf, condition, formedStatus, now, restoreOf, settings } from '../../resources/objects.ts';

/** What the folder of one lineage holds: which history, and up to which revision. */
interface Data {
  readonly history: string;
  readonly revision: number;
}

interface Member {
  readonly name: string;
  lineage: number;
  readonly folders: Map<number, Data>;
  isShut: boolean;
  /** Until this moment it does not answer. */
  awayUntil: number;
}

interface Trouble {
  /** A member that does not answer, from and until these seconds. */
  readonly away?: { readonly member: number; readonly from: number; readonly forSeconds: number };
  /** A member whose new data are not what the others have. */
  readonly wrong?: number;
  /** A member that has another hash for the same data. */
  readonly odd?: number;
  /** The members' history before the restored revision is compacted as clients are kept out. */
  readonly compacts?: boolean;
  /** The cluster's own controller cannot give the members new pods. */
  readonly stuck?: boolean;
  /** The seconds from when the cluster's controller reads what to do until it writes. */
  readonly late?: number;
  /** The operator ends after so many actions, thirty times. The next one knows no answer of a member at first. */
  readonly endsAfter?: number;
  /** So many writes out of ten are refused, because another client has written. */
  readonly conflicts?: number;
  /** A client ends the alarm as soon as the operator has raised it. */
  readonly disarms?: boolean;
  readonly size?: number;
}

const found = { revision: 700, keys: 3, hash: 'h' };
const verified: RaftRestoreStatus = { conditions: [condition('Verified', 'True', 'Found')], archive: found };

class World {
  readonly trouble: Trouble;
  readonly members: Member[];
  restore: Live<RaftRestore>;
  status: RaftClusterStatus = {
    ...formedStatus,
    revision: 900,
    conditions: [condition('Ready', 'True', 'MembersReady'), condition('Available', 'True', 'QuorumServes')],
  };
  seconds = 0;
  /** The highest revision that a client has seen. */
  seen = 900;
  readonly #chance = new Chance(7);
  /** Counts the writes to the RaftCluster. */
  #version = 0;
  #actions = 0;
  /** The operator has just begun. */
  #isNew = false;
  #begun = 0;
  /** What the cluster's controller has read, and when it writes. */
  #read?: { readonly version: number; readonly lineage: NonNullable<Replacement['lineage']>; readonly at: number };

  constructor(trouble: Trouble, status: RaftRestoreStatus = verified) {
    this.trouble = trouble;
    const { metadata, ...rest } = restoreOf({ snapshotName: 'n' }, status);
    const target = { cluster: { name: 'c' } };
    const created = { ...metadata, creationTimestamp: now.toISOString() };
    this.restore = { ...rest, metadata: created, spec: { ...rest.spec, target } } as Live<RaftRestore>;
    this.members = [0, 1, 2].slice(0, trouble.size).map((ordinal) => ({
      name: `c-${ordinal}`,
      lineage: 1,
      folders: new Map([[1, { history: 'first', revision: 900 }]]),
      isShut: false,
      awayUntil: 0,
    }));
  }

  get clock(): Date {
    return new Date(now.getTime() + this.seconds * 1000);
  }

  isAway({ awayUntil }: Member): boolean {
    return this.seconds < awayUntil;
  }

  /** What the member answers to a question for its hash at this revision. */
  #dataOf(member: Member, at: number | undefined): ReplacedMember['data'] {
    const { replacement } = this.restore.status ?? {};
    if (at === undefined || this.isAway(member)) return undefined;
    if (replacement?.step === 'Shutting' && this.trouble.compacts)
      return { code: 'ENGINE_REVISION_UNAVAILABLE', error: 'compacted' };
    const { history, revision } = member.folders.get(member.lineage)!;
    const isWrong = this.trouble.wrong === Number(member.name.slice(2)) && history.includes('@');
    const isOdd = this.trouble.odd === Number(member.name.slice(2));
    const text = `${history} ${Math.min(revision, at)} ${isWrong} ${isOdd}`;
    const content = isWrong ? 'w' : history.includes('@') ? 'h' : 'f';
    return {
      content,
      hash: [...text].reduce((sum, one) => (sum * 31 + one.charCodeAt(0)) % 1_000_003, 7),
    };
  }

  look(): AnyRestoreObserved {
    const { replacement, archive } = this.restore.status ?? {};
    const holds = this.status.operation !== undefined;
    const at = replacement?.step === 'Opening' ? undefined : (replacement?.lineage?.revision ?? archive?.revision);
    const opens = holds && replacement?.step === 'Opening';
    const there = this.members.filter((member) => !this.isAway(member));
    const [size, isNew] = [this.members.length, this.#isNew];
    const agree = !isNew && there.length >= quorumOf(size);
    if (holds && replacement?.step === 'Shutting' && agree) for (const one of there) one.isShut = !this.trouble.disarms;
    const mayLetIn = opens && mayOpen(decodeRestoreState(replacement), this.status);
    if (mayLetIn && agree) for (const one of this.members) one.isShut = false;
    this.#isNew = false;
    if (isNew) this.#begun = this.seconds;
    const pollingMs = (this.seconds - this.#begun) * 1000;
    const members = this.members.map((member): ReplacedMember => {
      const { name, lineage, isShut, folders } = member;
      const { revision } = folders.get(lineage)!;
      const data = this.#dataOf(member, at);
      const counts = lineage === (replacement?.lineage?.number ?? lineage);
      return {
        name,
        lineage,
        ...(this.isAway(member) || isNew
          ? {}
          : { status: { memberId: name, revision, isShut, voters: size, listed: size, hasLeader: true } }),
        ...(data && counts && !isNew ? { data } : {}),
      };
    });
    return {
      restore: this.restore,
      target: clusterOf('c', {}, this.status) as Live<RaftCluster>,
      replaced: {
        members: holds && replacement ? members : [],
        shutCall: {},
        pollingMs,
        takesWrites: mayLetIn && agree,
      },
      jobs: [],
      pods: [],
      disks: [],
      inherited: [],
      fingerprints: new Map(),
      settings,
    };
  }

  /** The cluster's own controller, and the members' start. */
  #replace(): void {
    const cluster = clusterOf('c', {}, this.status) as Live<RaftCluster>;
    const wanted = replacementOf(cluster, { restores: { get: () => this.restore } } as never)?.lineage;
    if (wanted && wanted.number > (this.status.lineage ?? 1) && !this.trouble.stuck)
      this.#read ??= { version: this.#version, lineage: wanted, at: this.seconds + (this.trouble.late ?? 0) };
    if (this.#read === undefined || this.seconds < this.#read.at) return;
    const { version, lineage } = this.#read;
    this.#read = undefined as never;
    if (version === this.#version) this.#takeUp(lineage);
  }

  #takeUp(lineage: NonNullable<Replacement['lineage']>): void {
    // What clients have written since would be gone.
    expect(this.members.some(({ isShut }) => isShut)).toBe(true);
    this.#version++;
    this.status = { ...this.status, lineage: lineage.number };
    for (const member of this.members) {
      const { aside, until } = lineage.origin!;
      const old = member.folders.get(aside!);
      if (!old || !lineage.members?.includes(member.name)) continue;
      expect(old.revision).toBeGreaterThanOrEqual(until!);
      expect(lineage.revision).toBeGreaterThan(this.seen);
      const history = until === old.revision ? old.history : `${old.history}@${until}`;
      member.folders.set(lineage.number, { history, revision: lineage.revision! });
      member.lineage = lineage.number;
      member.isShut = true;
    }
    this.seen = Math.max(this.seen, lineage.revision!);
  }

  tick(): void {
    const { away } = this.trouble;
    if (away && this.seconds === away.from)
      this.members[away.member % this.members.length]!.awayUntil = away.from + away.forSeconds;
    const { endsAfter, conflicts = 0 } = this.trouble;
    for (const action of planRestore(this.look(), this.clock).actions) {
      if (this.#chance.below(10) < conflicts) break;
      if (action.kind === 'status') this.restore = { ...this.restore, status: action.status };
      else if (action.kind === 'lock') {
        this.#version++;
        this.status = { ...this.status, operation: action.operation! };
      }
      if (endsAfter === undefined || ++this.#actions % endsAfter !== 0 || this.#actions > 30 * endsAfter) continue;
      this.#isNew = true;
      this.#read = undefined as never;
      break;
    }
    // The cluster's own controller releases the lock of a restore that has ended.
    if (this.restore.status?.completionTime !== undefined) this.status = { ...this.status, operation: undefined! };
    if (this.status.operation === undefined) delete (this.status as { operation?: unknown }).operation;
    this.#replace();
    this.seconds += 1;
  }

  run(): this {
    while (this.restore.status?.completionTime === undefined && this.seconds < 5_000) this.tick();
    return this;
  }

  get reason(): string | undefined {
    return this.restore.status?.conditions?.find(({ type }) => type === 'Complete')?.reason;
  }

  get outcome(): string {
    return this.restore.status?.conditions?.find(({ type }) => type === 'Complete')?.message ?? '';
  }

  get holds(): string[] {
    return [...new Set(this.members.map(({ folders, lineage }) => folders.get(lineage)!.history))];
  }
}

describe('the data of an existing cluster are replaced', () => {
  test('by an earlier state of their own, and what was there stays on the disks', () => {
    const world = new World({}).run();
    expect(world.outcome).toMatch(
      /^Restored 3 keys. All 3 members of RaftCluster "c" hold the data of revision 700, and take writes/,
    );
    expect(world.holds).toEqual(['first@700']);
    expect(world.restore.status?.replacement).toMatchObject({
      before: { lineage: 1, revision: 900 },
      lineage: { number: 2, revision: 1_000_000_700 },
      undoUntil: expect.stringMatching(/^2026-11-23T/),
    });
  });

  test.each<[string, Trouble, RegExp]>([
    ['their history was compacted meanwhile', { compacts: true }, /compacted meanwhile.*Its data are as they were/],
    ['a script ends the alarm', { disarms: true }, /a client has ended the alarm.*etcdctl alarm disarm/],
    ['the cluster cannot have new pods', { stuck: true }, /did not take up its new data.*/],
  ])('not if %s: clients are let in again', (_, trouble, words) => {
    const world = new World(trouble).run();
    expect(world.outcome).toMatch(words);
    expect(world.holds).toEqual(['first']);
  });

  test('and given back if the members come to hold different data', () => {
    const world = new World({ wrong: 1 }).run();
    expect(world.outcome).toMatch(/^the data of c-\d.* differ .* It has the data again that it had before/);
    expect(world.holds).toEqual(['first']);
    expect(world.status.lineage).toBe(3);
  });

  test('and given back if the only member differs from an archive that has no quick digest', () => {
    const world = new World({ size: 1, wrong: 0 }).run();
    expect(world.outcome).toMatch(/^the data of c-0 differ from what was verified.* It has the data again/);
    expect(world.holds).toEqual(['first']);
  });

  const troubles = fc.record(
    {
      away: fc.record({ member: fc.nat(2), from: fc.nat(40), forSeconds: fc.constantFrom(3, 20, 90, 100_000) }),
      wrong: fc.nat(2),
      odd: fc.nat(2),
      compacts: fc.boolean(),
      stuck: fc.boolean(),
      late: fc.integer({ min: 1, max: 70 }),
      endsAfter: fc.integer({ min: 1, max: 4 }),
      conflicts: fc.integer({ min: 1, max: 6 }),
      size: fc.constantFrom(1, 3),
    },
    { requiredKeys: [] },
  );

  test('whatever happens, clients are let in again in the end, to one state that all members share', async () => {
    await fc.assert(
      fc.property(troubles, (trouble) => {
        // The only member is needed.
        fc.pre(trouble.size !== 1 || (trouble.away?.forSeconds ?? 0) < 100);
        const world = new World(trouble).run();
        expect(world.restore.status?.completionTime).toBeDefined();
        expect(world.status.operation).toBeUndefined();
        expect(world.members.filter(({ isShut }) => isShut)).toEqual([]);
        const { replacement } = world.restore.status ?? {};
        const begun = world.members.filter(({ name }) => replacement?.lineage?.members?.includes(name) ?? true);
        const histories = new Set(begun.map(({ folders, lineage }) => folders.get(lineage)!.history));
        expect([...histories]).toEqual([world.reason === 'Succeeded' ? 'first@700' : 'first']);
      }),
      { seed: 34, numRuns: 600 },
    );
  });

  test('which count as equal if only the hashes of their records differ', () => {
    const world = new World({ odd: 1 }).run();
    expect([world.reason, world.holds]).toEqual(['Succeeded', ['first@700']]);
  });

  test('an operator that begins while the members are compared waits for their answers', () => {
    const world = new World({ wrong: 1, endsAfter: 1 }).run();
    expect(world.outcome).toMatch(/^the data of c-\d.* differ .* It has the data again that it had before/);
  });

  test('if the cluster’s controller takes them up just as they are given up, the cluster gets its old data back', () => {
    for (let late = 50; late < 75; late++) {
      const world = new World({ late }).run();
      expect([late, world.holds]).toEqual([late, [world.reason === 'Succeeded' ? 'first@700' : 'first']]);
    }
  });

  test('another operation keeps its lock, whatever was planned before', () => {
    const world = new World({});
    while (world.restore.status?.replacement === undefined) world.tick();
    const operation = { type: 'Restore', holder: 'RaftRestore/other', since: '2026-11-22T02:14:00Z' } as const;
    for (let tick = 0; tick < 20; tick++) {
      world.status = { ...world.status, operation };
      world.tick();
      expect(world.status.operation).toEqual(operation);
    }
    expect(world.outcome).toMatch(/^RaftRestore\/other is in progress/);
  });
});

import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../../../src/api/policy.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { copyManifest, copyName, planCopies } from '../../../../src/operator/backups/policy/copies-plan.ts';
import type { ObservedCopies, Refused, Step } from '../../../../src/operator/backups/policy/policy-types.ts';
import { condition, now, policyOf, snapshotOf } from '../../resources/objects.ts';

type Snapshot = Live<RaftSnapshot>;
const hourMs = 3_600_000;
const at = (hoursAgo: number) => new Date(now.getTime() - hoursAgo * hourMs).toISOString();
const ended = (hoursAgo: number, status: 'True' | 'False' = 'True'): RaftSnapshotStatus => ({
  completionTime: at(hoursAgo),
  conditions: [condition('Complete', status, status === 'True' ? 'Succeeded' : 'Failed', 'the store is full')],
});

const away = { storeName: 'away', retention: { last: 3 } };
const policyWith = (copies: readonly object[] = [away], status?: RaftSnapshotPolicyStatus) =>
  policyOf({ copies }, status);
const taken = (name: string, hoursAgo: number, status = ended(hoursAgo)) => snapshotOf(name, {}, status);
/** A copy as the controller creates it, with this status. */
function copied(first: Snapshot, status?: RaftSnapshotStatus, more: object = {}): Snapshot {
  const { metadata, spec } = copyManifest(policyWith(), first, policyWith().spec.copies![0]!);
  const made = status?.completionTime ?? at(0);
  return snapshotOf(metadata.name, spec as object, status, { ...metadata, creationTimestamp: made, ...more });
}

interface Seen extends Partial<ObservedCopies<RaftSnapshot>> {
  readonly policy?: Live<RaftSnapshotPolicy>;
  readonly taken?: readonly Snapshot[];
  readonly needed?: ReadonlySet<string>;
  readonly refused?: Refused;
  readonly expired?: readonly string[];
}

/** The part of the policy's plan that is about copies. */
function look({ policy = policyWith(), taken = [], needed, refused, expired = [], ...copies }: Seen): Step {
  const seen = { made: [], obstacles: new Map(), readySince: new Map(), ...copies };
  return planCopies({ policy, runs: taken, needed, refused, copies: seen }, new Set(expired), now);
}
const created = ({ actions = [] }: Step) =>
  actions.flatMap((action) => (action.kind === 'copy' ? [action.run.metadata.name] : []));
const deleted = ({ actions = [] }: Step) =>
  actions.flatMap((action) => (action.kind === 'delete' ? [action.name] : []));
const said = ({ status }: Step) => findCondition((status as RaftSnapshotPolicyStatus)?.conditions, 'Copied');

const firsts = [5, 4, 3, 2, 1].map((hoursAgo) => taken(`p-${hoursAgo}`, hoursAgo));

describe('the copied snapshots', () => {
  test('one after the other, the newest first, and no more than retention would keep', () => {
    const copies: Snapshot[] = [];
    const order: string[] = [];
    for (;;) {
      const plan = look({ taken: firsts, made: copies });
      const [name] = created(plan);
      if (name === undefined) break;
      order.push(name);
      const first = firsts.find(({ metadata }) => copyName(metadata.name, 'away') === name)!;
      expect(created(look({ taken: firsts, made: [...copies, copied(first)] }))).toEqual([]);
      copies.push(copied(first, ended(0)));
      expect(deleted(plan)).toEqual([]);
    }
    expect(order).toEqual(['p-1-away', 'p-2-away', 'p-3-away']);
  });

  test('for each store on its own', () => {
    const policy = policyWith([away, { storeName: 'farther' }]);
    expect(created(look({ policy, taken: firsts }))).toEqual(['p-1-away', 'p-1-farther']);
  });

  test('only good snapshots that are not being deleted', () => {
    const spoilt = ended(1);
    const list = [
      taken('failed', 1, ended(1, 'False')),
      snapshotOf('running'),
      snapshotOf('going', {}, ended(1), { deletionTimestamp: at(0) }),
      taken('spoilt', 1, { ...spoilt, conditions: [...spoilt.conditions!, condition('Verified', 'False', 'Changed')] }),
    ];
    expect(created(look({ taken: list }))).toEqual([]);
  });
});

test('a snapshot that the same plan deletes is not copied', () => {
  expect(created(look({ taken: firsts, expired: ['p-1'] }))).toEqual(['p-2-away']);
});

test('a copy that Kubernetes refuses is tried again, and the policy gives the reason', () => {
  const refused = look({ taken: firsts, refused: { copy: 'exceeded quota' } });
  expect(created(refused)).toEqual(['p-1-away']);
  expect(said(refused)).toMatchObject({
    status: 'False',
    reason: 'CopiesFail',
    message: 'RaftSnapshot "p-1-away" cannot be created, and the operator tries again: exceeded quota',
  });
});

describe('a failed copy', () => {
  const [first] = [taken('p-2', 2)];
  const failed = (hoursAgo: number) => copied(first, ended(hoursAgo, 'False'));

  test('is tried again under its name, after as long as it has been failing', () => {
    const young = look({ taken: [first], made: [failed(0.5)] });
    expect([deleted(young), created(young)]).toEqual([[], []]);
    expect(young.again?.getTime()).toBe(Date.parse(at(0.5)) + 1.5 * hourMs);
    expect(deleted(look({ taken: [first], made: [failed(1.5)] }))).toEqual(['p-2-away']);
    expect(created(look({ taken: [first], made: [] }))).toEqual(['p-2-away']);
  });

  test('is tried again at once when its store works again', () => {
    const readySince = new Map([['away', at(0.1)]]);
    expect(deleted(look({ taken: [first], made: [failed(0.5)], readySince }))).toEqual(['p-2-away']);
  });

  test('is reported by the policy until a copy succeeds, and a later snapshot is copied meanwhile', () => {
    const plan = look({ taken: [first, taken('p-1', 1)], made: [failed(0.5)] });
    expect(created(plan)).toEqual(['p-1-away']);
    const trouble = said(plan)!;
    expect(trouble).toMatchObject({
      status: 'False',
      reason: 'CopiesFail',
      message: 'RaftSnapshot "p-2-away": the store is full',
    });
    const policy = policyWith([away], { conditions: [trouble] });
    expect(said(look({ policy, taken: [first] }))).toBeUndefined();
    const done = look({ policy, taken: [first], made: [copied(first, ended(0))] });
    expect(said(done)).toMatchObject({ status: 'True', reason: 'AllCopied' });
  });
});

describe('the condition for copies', () => {
  test('is Unknown while there is no snapshot to copy', () => {
    expect(said(look({}))).toMatchObject({ status: 'Unknown', reason: 'NoSnapshotYet' });
    const failed = taken('p-1', 1, ended(1, 'False'));
    expect(said(look({ taken: [failed] }))).toMatchObject({ status: 'Unknown' });
  });

  test('names a store that does not exist, before there is anything to copy, and copying begins once it exists', () => {
    const obstacles = new Map([['away', { reason: 'StoreNotFound', message: 'there is none' } as const]]);
    const trouble = said(look({ obstacles }))!;
    expect(trouble).toMatchObject({ status: 'False', reason: 'StoreNotFound', message: 'there is none' });
    const policy = policyWith([away], { conditions: [trouble] });
    expect(said(look({ policy, taken: firsts }))).toMatchObject({
      status: 'Unknown',
      reason: 'Copying',
    });
  });
});

describe('retention of copies', () => {
  const all = firsts.map((first, index) => copied(first, ended(index / 10)));

  test('goes by the age of their data, however late they were made', () => {
    // The oldest data were copied last.
    expect(deleted(look({ made: all }))).toEqual(['p-5-away', 'p-4-away']);
  });

  test('never deletes the last good copy, nor one for a snapshot that is not copied yet', () => {
    const policy = policyWith([{ ...away, retention: { last: 1 } }]);
    const copies = [copied(firsts[0]!, ended(0))];
    const plan = look({ policy, taken: firsts, made: copies });
    expect([created(plan), deleted(plan)]).toEqual([['p-1-away'], []]);
  });

  test('keeps copies that are being read or locked', () => {
    const locked = copied(firsts[1]!, { ...ended(0), lockedUntil: at(-1) });
    const copies = [all[0]!, locked, ...all.slice(2)];
    expect(deleted(look({ made: copies, needed: new Set(['p-5-away']) }))).toEqual([]);
  });
});

test('a policy without copies has no condition for them, and drops an earlier one', () => {
  expect(look({ policy: policyWith([]), taken: firsts })).toEqual({});
  const policy = policyWith([], { conditions: [condition('Copied', 'False', 'CopiesFail')] });
  expect(look({ policy })).toEqual({ status: { conditions: [] } });
});

test('a name that would be too long, or contains a dot, ends in a digest', () => {
  expect(copyName('p-29432123', 'away')).toBe('p-29432123-away');
  const names = [copyName('p'.repeat(52), 'away'), copyName('p'.repeat(52), 'near'), copyName('p', 'away.example')];
  expect(new Set(names).size).toBe(3);
  for (const name of names) expect(name).toMatch(/^[a-z0-9-]{1,52}$/);
});

/** The plan for users, played against members that are a few facts. */
import { describe, expect, test } from '@jest/globals';
import { admitUnless, type UsersReport, waitsFor } from '../../../src/operator/resources/clients/users-state.ts';
import type { Turn } from '../../../src/operator/resources/replacement/users-turn.ts';
import type { RootSecret } from '../../../src/operator/users/users-messages.ts';
import {
  type Found,
  type Identity,
  planUsers,
  type UsersObserved,
  type Work,
} from '../../../src/operator/users/users-plan.ts';
import { clusterOf, condition, formedStatus } from '../resources/objects.ts';

interface Case {
  readonly turn: Turn;
  readonly wanted: boolean | undefined;
  readonly identity: Identity;
  readonly cluster: 'running' | 'paused' | 'forming';
  /** `locked`: the operator can enter. `barred`: only a person can let it in. */
  readonly members: 'accepting' | 'locked' | 'barred' | NonNullable<Found['failure']>;
  readonly areOn: boolean;
  readonly secret: RootSecret;
  /** `used`: an annotation has set the Secret's password before. */
  readonly annotation: 'none' | 'new' | 'used';
  /** `staleSecret`: root's Secret was wrong before the restore. `unwatched`: the operator does not know that. */
  readonly data: 'same' | 'restored' | 'staleSecret' | 'unwatched';
  readonly past: 'none' | 'reported' | 'servedWithoutUsers';
}

const values: { readonly [K in keyof Case]: readonly Case[K][] } = {
  turn: ['free', 'leaving', 'waiting', 'arriving', 'opening'],
  wanted: [true, false, undefined],
  identity: ['certificate', 'password', 'pending', 'nameless'],
  cluster: ['running', 'paused', 'forming'],
  members: ['accepting', 'locked', 'barred', 'silence', 'refusal'],
  areOn: [true, false],
  secret: ['holds', 'missing', 'wrong'],
  annotation: ['none', 'new', 'used'],
  data: ['same', 'restored', 'staleSecret', 'unwatched'],
  past: ['none', 'reported', 'servedWithoutUsers'],
};
const usual = Object.fromEntries(Object.entries(values).map(([name, [first]]) => [name, first])) as unknown as Case;
const shutOut: UsersReport = { status: 'False', reason: 'AuthenticationRequired', message: '' };
const base = clusterOf('c', {}, formedStatus);

function observe({ turn, wanted, identity, cluster, data, past }: Case): UsersObserved {
  const spec = {
    ...base.spec,
    paused: cluster === 'paused',
    engine: { ...base.spec.engine, embedded: wanted === undefined ? {} : { users: { enabled: wanted } } },
  };
  const status = {
    formed: cluster !== 'forming',
    servedWithoutUsers: past === 'servedWithoutUsers',
    conditions: past === 'none' ? [] : [condition('UsersReady', 'True', 'Enabled')],
  };
  return {
    cluster: { ...base, spec, status } as UsersObserved['cluster'],
    turn,
    members: 'present',
    identity: () => identity,
    isRenewed: data !== 'same',
    secretBefore: ({ same: 'unknown', restored: 'holds', staleSecret: 'wrong', unwatched: 'unknown' } as const)[data],
    before: { report: undefined, admission: admitUnless({ users: true, authentication: true }) },
    found: {},
  };
}

function answer(step: Work, given: Case, found: Found): Found {
  const { members, areOn, secret, annotation } = given;
  if (members === 'silence' || members === 'refusal') return { failure: members };
  const access = members === 'accepting' || found.entry === 'entered' ? 'accepted' : 'forbidden';
  const answers: Record<Work, Found> = {
    noteRoster: access === 'accepted' ? { isRosterRead: true } : { access },
    greet: { access },
    enter: members === 'locked' ? { entry: 'entered', access: undefined } : { entry: shutOut },
    renewPassword: { isPasswordRenewed: true },
    askWhetherOn: { areOn },
    readPassword: { hasPassword: secret !== 'missing' },
    choosePassword: { hasPassword: true },
    turnOn: { areOn: true },
    turnOff: { areOn: false },
    readRootSecret: {
      isSecretRead: true,
      written: { exists: secret !== 'missing', password: 'p', isAnnotated: annotation !== 'none' },
    },
    lookUpPassword: { use: annotation === 'used' ? 'recorded' : 'new' },
    setPassword: { rootSecret: 'holds' },
    recordPassword: { use: 'recorded' },
    checkRootSecret: { rootSecret: secret },
    fitRoot: { rootSecret: 'holds', isRootFitted: true },
    followClients: { areClientsFollowed: true },
    compareRosters: { isRosterRead: true },
  };
  return answers[step];
}

/** One reconcile. `plans`: all of them, of which the last one rests. */
function play(given: Case, more: Partial<UsersObserved> = {}) {
  const observed = { ...observe(given), ...more };
  const [steps, plans] = [[] as Work[], [] as ReturnType<typeof planUsers>[]];
  for (let { found } = observed; steps.length < 20;) {
    const plan = planUsers({ ...observed, found });
    plans.push(plan);
    if (plan.step.kind === 'rest') return { ...plan, pace: plan.step.pace, steps, plans, found };
    steps.push(plan.step.kind);
    found = { ...found, ...answer(plan.step.kind, given, found) };
  }
  throw new Error(`the plan does not end: ${JSON.stringify(given)}`);
}

type Played = ReturnType<typeof play>;

/** `steps | reason | what clients wait for | pace`. */
const tell = ({ steps, report, admission, pace }: Played): string =>
  [steps.join(' '), report?.reason ?? '-', admission.kind === 'admit' ? 'admit' : admission.why.join('+'), pace].join(
    ' | ',
  );

const end = 'followClients compareRosters';
const check = 'readRootSecret checkRootSecret';
const enabled = `${end} | Enabled | authentication | calmly`;
const on = `${check} ${enabled}`;
const plain = { identity: 'password' } as const;
const off = { areOn: false, secret: 'missing' } as const;

test.each<[Partial<Case>, string]>([
  [{}, `greet askWhetherOn ${on}`],
  [off, `greet askWhetherOn choosePassword turnOn ${on}`],
  [{ wanted: false }, `greet askWhetherOn turnOff ${end} | Disabled | authentication | calmly`],
  [{ wanted: undefined }, `greet ${end} | - | authentication | calmly`],
  [
    { wanted: undefined, past: 'reported' },
    `greet askWhetherOn ${check} ${end} | LeftAsTheyAre | authentication | calmly`,
  ],
  [{ members: 'locked' }, `greet enter greet askWhetherOn ${on}`],
  [{ members: 'locked', cluster: 'paused' }, 'greet enter greet | LeftAsTheyAre | users+authentication | soon'],
  [
    { members: 'locked', cluster: 'forming', wanted: false },
    'greet enter greet | LeftAsTheyAre | authentication | soon',
  ],
  [{ cluster: 'forming', areOn: false }, `greet askWhetherOn choosePassword turnOn ${on}`],
  [{ members: 'barred' }, 'greet enter | AuthenticationRequired | admit | backOff'],
  [{ members: 'barred', identity: 'nameless' }, 'greet | AuthenticationRequired | admit | backOff'],
  [{ ...off, identity: 'nameless' }, 'greet | CertificateNameless | authentication | backOff'],
  [{ ...off, identity: 'pending' }, 'greet | - | authentication | soon'],
  [{ ...off, cluster: 'paused' }, 'greet | - | users+authentication | soon'],
  [
    { ...off, ...plain, past: 'servedWithoutUsers' },
    'greet askWhetherOn readPassword compareRosters | RootSecretRequired | admit | backOff',
  ],
  [{ ...plain, areOn: false, past: 'servedWithoutUsers' }, `greet askWhetherOn readPassword turnOn ${on}`],
  [{ turn: 'leaving' }, 'noteRoster | - | users+authentication | soon'],
  [{ turn: 'waiting', past: 'reported' }, ' | Restoring | users+authentication | soon'],
  [{ turn: 'arriving', past: 'reported' }, 'greet askWhetherOn | Restoring | users+authentication | soon'],
  [{ turn: 'arriving', members: 'locked' }, 'greet enter greet askWhetherOn | Restoring | users+authentication | soon'],
  [{ turn: 'arriving', members: 'barred' }, 'greet enter | AuthenticationRequired | users | soon'],
  [{ turn: 'opening', members: 'silence' }, 'greet | - | users+authentication | atOnce'],
  [{ turn: 'opening', members: 'refusal' }, 'greet | - | authentication | inASecond'],
  [
    { turn: 'opening', data: 'restored', secret: 'wrong' },
    `greet askWhetherOn ${check} fitRoot ${end} | Enabled | authentication | calmly`,
  ],
  [{ turn: 'opening', data: 'staleSecret', secret: 'wrong' }, `greet askWhetherOn ${check} lookUpPassword ${enabled}`],
  [
    { secret: 'wrong', annotation: 'new' },
    `greet askWhetherOn ${check} lookUpPassword setPassword recordPassword ${enabled}`,
  ],
  [{ secret: 'wrong', annotation: 'used' }, `greet askWhetherOn ${check} lookUpPassword ${enabled}`],
  [{ annotation: 'new' }, `greet askWhetherOn ${check} lookUpPassword recordPassword ${enabled}`],
  [{ turn: 'opening', data: 'restored', ...plain }, `greet renewPassword askWhetherOn ${on}`],
])('%j: %s', (given, expected) => {
  expect(tell(play({ ...usual, ...given }))).toBe(expected);
});

test('members that have confirmed the spec lately are not asked again', () => {
  const played = play(usual, { found: { areOn: true, rootSecret: 'holds' } });
  expect(tell(played)).toBe(`greet readRootSecret ${enabled}`);
});

test('a restore that is given up keeps the consent to serve without users', () => {
  const before = { report: undefined, admission: admitUnless({ users: false, authentication: false }) };
  expect(play({ ...usual, turn: 'waiting' }, { before }).admission).toEqual({ kind: 'wait', why: ['users'] });
});

describe('in every combination', () => {
  const cases = Object.entries(values).reduce(
    (all, [name, some]) => all.flatMap((one) => some.map((value) => ({ ...one, [name]: value }))),
    [usual],
  );
  // The plan cannot see the other facts of members that tell it nothing.
  const isDistinct = ({ members, areOn, secret, annotation }: Case) =>
    members === 'accepting' || members === 'locked' || (areOn && secret === 'holds' && annotation === 'none');
  const all = cases.filter(isDistinct).map((given) => [given, play(given)] as const);
  const changes: readonly Work[] = [
    'renewPassword',
    'choosePassword',
    'turnOn',
    'turnOff',
    'fitRoot',
    'setPassword',
    'recordPassword',
    'followClients',
  ];
  const changesUsers = (_: Case, { steps }: Played) => steps.some((step) => changes.includes(step));
  const does =
    (step: Work) =>
    (_: Case, { steps }: Played) =>
      steps.includes(step);
  const isFree = ({ turn }: Case) => turn === 'free' || turn === 'opening';
  const canWork = (given: Case) =>
    isFree(given) &&
    (given.cluster === 'running' || (given.cluster === 'forming' && given.wanted === true)) &&
    ['accepting', 'locked'].includes(given.members) &&
    ['certificate', 'password'].includes(given.identity);
  const lacksConsent = ({ identity, past, secret, areOn }: Case) =>
    identity === 'password' && past === 'servedWithoutUsers' && secret === 'missing' && !areOn;
  type Check = (given: Case, played: Played) => unknown;

  test.each<[string, Check, Check]>([
    [
      'users change only in their turn, and never in a paused cluster',
      changesUsers,
      (given) => isFree(given) && given.cluster !== 'paused',
    ],
    [
      'members between two lineages are not asked',
      ({ turn }) => turn === 'waiting',
      (_, { steps }) => steps.length === 0,
    ],
    [
      'turning users on never shuts the operator out',
      does('turnOn'),
      (given, { found }) => given.wanted === true && canWork(given) && found.hasPassword,
    ],
    ['only spec turns users off', does('turnOff'), ({ wanted }) => wanted === false],
    [
      'a cluster that has served without users waits for a person',
      lacksConsent,
      (_, { steps }) => !steps.includes('turnOn') && !steps.includes('choosePassword'),
    ],
    [
      'root gets the password of its Secret back only after a restore, and if the Secret was right before',
      does('fitRoot'),
      ({ data, secret, annotation }) =>
        secret === 'wrong' && (data === 'restored' || (data === 'unwatched' && annotation === 'none')),
    ],
    [
      'otherwise only an annotation sets it, to a new value, which is then recorded',
      does('setPassword'),
      ({ annotation }, { found }) => annotation === 'new' && found.areOn && found.use === 'recorded',
    ],
    [
      'an annotation with a new value always sets it',
      (given) => canWork(given) && given.wanted && given.secret === 'wrong' && given.annotation === 'new',
      (_, { found }) => found.rootSecret === 'holds' && found.use === 'recorded',
    ],
    [
      'RaftClients get users only once authentication is on',
      (given, played) => given.wanted && does('followClients')(given, played),
      (_, { found }) => found.areOn,
    ],
    [
      'clients wait until the last step',
      () => true,
      (_, { plans }) =>
        plans.slice(0, -1).every(({ admission }) => admission.kind === 'wait' && admission.why.length === 2),
    ],
    [
      'clients enter without a proof of authentication only if it is on, or was off before',
      (_, { admission }) => !waitsFor(admission, 'authentication'),
      ({ past }, { found, report }) =>
        found.access === 'forbidden' || (past === 'servedWithoutUsers' && report?.status === 'False'),
    ],
    [
      'clients wait for users while the data are not final',
      (given) => !isFree(given),
      (_, { admission }) => waitsFor(admission, 'users'),
    ],
    [
      'members that answer end as spec says, and clients no longer wait for users',
      (given) => canWork(given) && given.wanted !== undefined && !(given.wanted && lacksConsent(given)),
      ({ wanted }, { found, report, admission }) =>
        found.areOn === wanted &&
        found.areClientsFollowed &&
        report?.reason === (wanted ? 'Enabled' : 'Disabled') &&
        !waitsFor(admission, 'users'),
    ],
  ])('%s', (_, applies, holds) => {
    const some = all.filter(([given, played]) => applies(given, played));
    expect(some.length).toBeGreaterThan(0);
    expect(some.find(([given, played]) => !holds(given, played))?.[0]).toBeUndefined();
  });
});

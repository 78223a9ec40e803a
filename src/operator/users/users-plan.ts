/**
 * What to do next about the users of a cluster, what `UsersReady` says, and whether clients may enter.
 *
 * Most questions cost the members an entry in their log, so the plan orders them as steps too. The controller performs
 * one step, adds the result to `found`, and plans again, until the step is `rest`.
 */
import { hibernates, type RaftCluster } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import { isRestored } from '../resources/backups/cluster-backups.ts';
import {
  type Admission,
  admitUnless,
  notSeenYet,
  staysOff,
  type UsersReport,
  waitsFor,
  wantsUsers,
} from '../resources/clients/users-state.ts';
import { isLasting } from '../resources/labels.ts';
import type { Turn } from '../resources/replacement/users-turn.ts';
import { secretsOf } from '../resources/tls/certificates.ts';
import {
  asTheyAre,
  describeRoot,
  foundOn,
  nameless,
  type RootSecret,
  type RootState,
  rootSecretRequired,
  turnedOff,
  turnedOn,
} from './users-messages.ts';

/**
 * How members know the operator. `pending`: it does not have its own certificate yet. `nameless`: its certificate has
 * no common name.
 */
export type Identity = 'password' | 'certificate' | 'pending' | 'nameless';

/** Root's Secret, as a user or the operator has written it. */
export interface WrittenSecret {
  readonly exists: boolean;
  readonly password: string | undefined;
  /** It asks that root gets this password. */
  readonly isAnnotated: boolean;
}

/** Whether an annotation has set a password before. `halfRecorded`: it has, and one of the two records lacks that. */
export type PasswordUse = 'new' | 'halfRecorded' | 'recorded';

/** What the steps of one reconcile have found and done. An absent field: its step has not run. */
export interface Found {
  /** The last step has failed. */
  readonly failure?: 'silence' | 'refusal';
  readonly access?: 'accepted' | 'forbidden';
  /** The result of `enter`. The report says what a person has to do. */
  readonly entry?: 'entered' | UsersReport;
  readonly isPasswordRenewed?: true;
  /** Whether authentication is on. */
  readonly areOn?: boolean;
  /** Whether the operator has a password for root, with which it can turn authentication on. */
  readonly hasPassword?: boolean;
  readonly isSecretRead?: true;
  /** The next three are about this content of the Secret. */
  readonly written?: WrittenSecret;
  readonly rootSecret?: RootSecret;
  readonly use?: PasswordUse;
  readonly isPasswordRefused?: true;
  readonly isRootFitted?: true;
  readonly areClientsFollowed?: true;
  /** `noteRoster` or `compareRosters` has run. */
  readonly isRosterRead?: true;
}

export interface UsersObserved {
  readonly cluster: RaftCluster;
  readonly turn: Turn;
  /** `unknown`: the operator does not know yet how to connect to them. */
  readonly members: 'unknown' | 'absent' | 'present';
  /** A function, because it parses a certificate, and a cluster without users does not need it. */
  readonly identity: () => Identity;
  /** A restore has replaced the data, and the operator has not brought their users to what spec says yet. */
  readonly isRenewed: boolean;
  /** Whether root's Secret had root's password when that restore began. */
  readonly secretBefore: 'holds' | 'wrong' | 'unknown';
  /** That restore has kept the users, so root has the password that it had. */
  readonly hasKeptUsers?: boolean;
  /** The result of the reconcile before. */
  readonly before: Verdict;
  readonly found: Found;
}

/** When to look again. `backOff`: the longer a person has not acted, the later. */
export type Pace = 'whenWoken' | 'atOnce' | 'inASecond' | 'soon' | 'backOff' | 'calmly';

export type Work =
  | 'noteRoster'
  | 'greet'
  | 'enter'
  | 'renewPassword'
  | 'askWhetherOn'
  | 'readPassword'
  | 'choosePassword'
  | 'turnOn'
  | 'turnOff'
  | 'readRootSecret'
  | 'checkRootSecret'
  | 'fitRoot'
  | 'lookUpPassword'
  | 'setPassword'
  | 'recordPassword'
  | 'followClients'
  | 'compareRosters';

export interface Verdict {
  /** The condition `UsersReady`. Undefined: there is nothing to report. */
  readonly report: UsersReport | undefined;
  readonly admission: Admission;
}

export interface UsersPlan extends Verdict {
  readonly step: { readonly kind: Work } | { readonly kind: 'rest'; readonly pace: Pace };
}

export function planUsers(observed: UsersObserved): UsersPlan {
  const { cluster, turn, members, found } = observed;
  // The controller of certificates wakes this one once it knows how to connect to members.
  if (members === 'unknown') return wait(observed, 'whenWoken');
  if (turn === 'waiting') return wait(observed, 'soon');
  // A cluster that hibernates wakes by a change of spec, which wakes this controller as well.
  if (members === 'absent') return wait(observed, hibernates(cluster) ? 'whenWoken' : retryPace(turn));
  if (turn === 'leaving') {
    const wasTried = found.isRosterRead || found.failure || found.access === 'forbidden';
    return wasTried ? wait(observed, 'soon') : work(observed, 'noteRoster');
  }
  if (found.failure) return planAfterFailure(observed);
  if (found.access === 'forbidden') return planEntry(observed);
  if (found.access === undefined) return work(observed, 'greet');
  if (turn !== 'arriving') return planFromSpec(observed);
  // Members let every user read who has a right to the key of the greeting. Only root may compare their data.
  if (found.areOn === undefined) return work(observed, 'askWhetherOn');
  return conclude(observed, hasReported(observed) ? notSeenYet : undefined);
}

/**
 * Whether the members have confirmed what spec says about authentication, so that they need not be asked again for a
 * while.
 */
export const isConfirmed = (cluster: RaftCluster, { areOn, rootSecret }: Found): boolean =>
  areOn !== undefined && areOn === (wantsUsers(cluster) ?? areOn) && (!areOn || rootSecret !== undefined);

function planAfterFailure(observed: UsersObserved): UsersPlan {
  const { turn, found } = observed;
  const report = lastReport(observed);
  if (found.failure === 'silence' || turn === 'arriving') return { ...wait(observed, retryPace(turn)), report };
  // Clients gain nothing by waiting for a change that the members refuse.
  const admission = admitUnless({ users: false, authentication: true });
  return { step: { kind: 'rest', pace: turn === 'opening' ? 'inASecond' : 'soon' }, report, admission };
}

/**
 * The members refuse the operator. It also enters before new data are compared, since it cannot compare them otherwise.
 */
function planEntry(observed: UsersObserved): UsersPlan {
  const { cluster, turn, identity, found } = observed;
  // Only this reason tells other controllers that authentication is on.
  if (identity() === 'nameless')
    return conclude(observed, { ...nameless(secretsOf(cluster).operator), reason: 'AuthenticationRequired' });
  if (found.entry === undefined) return work(observed, 'enter');
  if (found.entry !== 'entered') return conclude(observed, found.entry);
  return { ...wait(observed, retryPace(turn)), report: lastReport(observed) };
}

function planFromSpec(observed: UsersObserved): UsersPlan {
  const { cluster, identity, isRenewed, found } = observed;
  const wanted = wantsUsers(cluster);
  // Clients of a new cluster wait for its users (client-gate.ts), and one member may never start.
  const mayChange = (cluster.status?.formed === true || wanted === true) && !cluster.spec.paused;
  if (wanted && identity() === 'nameless') return conclude(observed, nameless(secretsOf(cluster).operator));
  // To turn users on without its own certificate would shut the operator out.
  if ((wanted !== undefined && !mayChange) || (wanted && identity() === 'pending'))
    return conclude(observed, lastReport(observed));
  if (isRenewed && identity() === 'password' && !cluster.spec.paused && !found.isPasswordRenewed)
    return work(observed, 'renewPassword');
  const next = wanted === undefined ? planAsTheyAre(observed, mayChange) : planAuthentication(observed, wanted);
  if (typeof next === 'string') return work(observed, next);
  if (mayChange && next?.status !== 'False' && !found.areClientsFollowed) return work(observed, 'followClients');
  return found.isRosterRead ? conclude(observed, next) : work(observed, 'compareRosters');
}

/** Spec leaves users as they are. Where they may be on, root's Secret still counts. */
function planAsTheyAre(observed: UsersObserved, mayChange: boolean): Work | UsersReport | undefined {
  const { cluster, found } = observed;
  const usual = hasReported(observed) ? asTheyAre : undefined;
  if (!mayChange || !isLasting(cluster) || !(usual || isRestored(cluster))) return usual;
  if (found.areOn === undefined) return 'askWhetherOn';
  return found.areOn ? (planRoot(observed) ?? foundOn(describeRoot(cluster, rootStateOf(found)))) : usual;
}

/** The next step towards `users.enabled`, or the report if none is left. */
function planAuthentication(observed: UsersObserved, wanted: boolean): Work | UsersReport {
  const { cluster, identity, found } = observed;
  if (found.areOn === undefined) return 'askWhetherOn';
  if (!wanted) return found.areOn ? 'turnOff' : turnedOff;
  if (!found.areOn) {
    const isPlain = identity() === 'password';
    if (found.hasPassword === undefined) return isPlain && awaitsConsent(cluster) ? 'readPassword' : 'choosePassword';
    return isPlain && !found.hasPassword ? rootSecretRequired(cluster) : 'turnOn';
  }
  return planRoot(observed) ?? turnedOn(describeRoot(cluster, rootStateOf(found)));
}

/** The next step for root's password. Authentication is on. */
function planRoot(observed: UsersObserved): Work | undefined {
  const { isSecretRead, written, rootSecret, use, isRootFitted, isPasswordRefused } = observed.found;
  // Users' Secrets are in no cache.
  if (!isSecretRead) return 'readRootSecret';
  if (rootSecret === undefined) return 'checkRootSecret';
  if (rootSecret === 'wrong' && !isRootFitted && keepsPassword(observed)) return 'fitRoot';
  if (rootSecret === 'missing' || (rootSecret === 'holds' && !written?.isAnnotated)) return undefined;
  // Also without the annotation, since the advice depends on it.
  if (use === undefined) return 'lookUpPassword';
  if (!written?.isAnnotated || use === 'recorded' || isPasswordRefused) return undefined;
  return rootSecret === 'wrong' && use === 'new' ? 'setPassword' : 'recordPassword';
}

/**
 * Whether root keeps the password of its Secret through a restore. If the Secret was out of date before, root's clients
 * do not use that password. In doubt an annotated Secret counts as out of date, since it promises to set each password
 * once.
 */
function keepsPassword({ cluster, isRenewed, secretBefore, hasKeptUsers, found }: UsersObserved): boolean {
  if (!isRenewed || hasKeptUsers || wantsUsers(cluster) !== true) return false;
  return found.written?.isAnnotated ? secretBefore === 'holds' : secretBefore !== 'wrong';
}

function rootStateOf({ written, rootSecret, use, isPasswordRefused }: Found): RootState {
  if (rootSecret === 'holds') return 'holds';
  if (rootSecret !== 'wrong') return written?.exists ? 'empty' : 'missing';
  if (isPasswordRefused) return 'refused';
  return use === 'new' ? 'wrong' : 'used';
}

/**
 * Clients of a cluster that has served without users in spite of its spec may have no passwords. A person has to agree.
 */
const awaitsConsent = ({ status }: RaftCluster): boolean => status?.servedWithoutUsers === true;

/** The operator has done all that it can. */
function conclude({ cluster, turn, found }: UsersObserved, report: UsersReport | undefined): UsersPlan {
  // Members that refuse the operator have authentication on, and would not answer the question.
  const isOn = report?.reason === 'AuthenticationRequired';
  const mayStayOff = staysOff(report) && cluster.status?.servedWithoutUsers === true;
  const admission = admitUnless({
    // In a paused cluster the users are only read.
    users: turn === 'arriving' || cluster.spec.paused === true,
    authentication: !isOn && !mayStayOff,
  });
  const isDone = wantsUsers(cluster) === undefined || isConfirmed(cluster, found);
  const pace = report?.status === 'False' ? 'backOff' : isDone ? 'calmly' : 'soon';
  return { step: { kind: 'rest', pace: turn === 'arriving' ? 'soon' : pace }, report, admission };
}

const work = (observed: UsersObserved, kind: Work): UsersPlan => ({ step: { kind }, ...meanwhile(observed) });

const wait = (observed: UsersObserved, pace: Pace): UsersPlan => ({
  step: { kind: 'rest', pace },
  ...meanwhile(observed),
});

const retryPace = (turn: Turn): Pace => (turn === 'opening' ? 'atOnce' : 'soon');

/** The verdict while nothing new is known. */
function meanwhile({ cluster, turn, before }: UsersObserved): Verdict {
  if (turn !== 'waiting' && turn !== 'arriving') return before;
  // An operator that has just started finds a condition of the lineage before.
  const isStale = before.report === undefined ? hasCondition(cluster) : turn === 'waiting';
  return {
    report: isStale ? notSeenYet : before.report,
    admission: admitUnless({ users: true, authentication: waitsFor(before.admission, 'authentication') }),
  };
}

/** The last report, unless it says that the operator is shut out, and the operator has just entered. */
function lastReport(observed: UsersObserved): UsersReport | undefined {
  const { report } = meanwhile(observed);
  if (observed.found.entry !== 'entered' || report?.status === 'True') return report;
  return observed.turn === 'arriving' ? notSeenYet : asTheyAre;
}

const hasCondition = ({ status }: RaftCluster): boolean =>
  findCondition(status?.conditions, 'UsersReady') !== undefined;

/**
 * A cluster that never had users gets no condition. Without TLS, the condition tells the next operator to read root's
 * Secret first.
 */
const hasReported = ({ cluster, before, found }: UsersObserved): boolean =>
  before.report !== undefined || hasCondition(cluster) || found.entry === 'entered';

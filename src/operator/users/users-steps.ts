/** Performs the steps that `planUsers` orders, for one reconcile of one cluster. */
import { EngineError } from '../../base/engine-error.ts';
import type { Endpoint } from '../../engines/engine.ts';
import { keyOf } from '../../kube/objects.ts';
import { wantsUsers } from '../resources/clients/users-state.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { type Turn, turnOf } from '../resources/replacement/users-turn.ts';
import { same } from '../runtime/manifests.ts';
import type { DeclaredUsers } from './clients/declared-users.ts';
import {
  fitRootToSecret,
  lookUpPassword,
  readWrittenSecret,
  recordPasswords,
  renewRootPassword,
  setPassword,
} from './root-password.ts';
import {
  askRoot,
  asRoot,
  checkRootSecret,
  chooseRootPassword,
  findRootPassword,
  readRootSecret,
  turnOff,
  turnOn,
  type UsersTarget,
  useRootPassword,
} from './users-actions.ts';
import { describeUserChanges, type Roster, shutOutInPlainText } from './users-messages.ts';
import { type Memory, operatorUserOf } from './users-observe.ts';
import type { Found, Work } from './users-plan.ts';

export class UsersSteps implements Record<Work, (found: Found) => Promise<Found>> {
  readonly #deps: Dependencies;
  readonly #declared: DeclaredUsers;
  readonly #memory: Memory;
  readonly #turn: Turn;
  #given: UsersTarget;
  /** The words with which a member has refused the operator. */
  #refusal = '';
  /** For `turnOn`. */
  #password: string | undefined;

  constructor(deps: Dependencies, declared: DeclaredUsers, memory: Memory, turn: Turn, target: UsersTarget) {
    this.#deps = deps;
    this.#declared = declared;
    this.#memory = memory;
    this.#turn = turn;
    this.#given = target;
  }

  /** Returns all that is known after the step. */
  async perform(step: Work, found: Found): Promise<Found> {
    try {
      return { ...found, ...(await this[step](found)) };
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (error.code !== 'ENGINE_FORBIDDEN' || error.reason === 'tls' || step === 'enter')
        return { ...found, failure: failureOf(error) };
      this.#refusal = error.message;
      // A person has changed the users, so earlier answers no longer hold.
      return { access: 'forbidden', entry: found.entry };
    }
  }

  /** Reads the users that a restore is about to give up. */
  async noteRoster(): Promise<Found> {
    await this.greet();
    const target = this.#usersTarget;
    const roster = await readRoster(target);
    this.#memory.roster = roster;
    if (roster.areOn && wantsUsers(target.cluster))
      this.#memory.rootSecret = await checkRootSecret(target, await readRootSecret(this.#deps, target));
    return { isRosterRead: true };
  }

  async greet(): Promise<Found> {
    this.#given = { ...this.#given, endpoints: await findAnswering(this.#usersTarget) };
    return { access: 'accepted' };
  }

  async enter(): Promise<Found> {
    const target = this.#usersTarget;
    const entered = { entry: 'entered', access: undefined } as const;
    const name = operatorUserOf(target.cluster, this.#deps.certificates.of(target.cluster));
    if (name === undefined) {
      const signIn = await findRootPassword(this.#deps, target, this.#memory.passwords);
      if (signIn === 'accepted') return entered;
      return { entry: shutOutInPlainText(target.cluster, signIn === 'refused', target.isRenewed) };
    }
    // New data that are not compared yet may get this user: no member makes other data out of them.
    this.#expectTurn([this.#turn]);
    const report = await askRoot(this.#deps, target, name, this.#refusal);
    return report.status === 'True' ? entered : { entry: report };
  }

  async renewPassword(): Promise<Found> {
    this.#expectTurn();
    await renewRootPassword(this.#deps, this.#usersTarget);
    return { isPasswordRenewed: true };
  }

  async askWhetherOn(): Promise<Found> {
    const { users, endpoints, options } = this.#usersTarget;
    return { areOn: await users.areOn(endpoints, options) };
  }

  async readPassword(): Promise<Found> {
    this.#password = await readRootSecret(this.#deps, this.#usersTarget);
    return { hasPassword: this.#password !== undefined };
  }

  async choosePassword(): Promise<Found> {
    this.#expectTurn();
    this.#password = await chooseRootPassword(this.#deps, this.#usersTarget);
    return { hasPassword: this.#password !== undefined };
  }

  async turnOn(): Promise<Found> {
    const { cluster } = this.#given;
    this.#expectTurn();
    if (this.#isPlain) useRootPassword(this.#deps, cluster, this.#password);
    const name = operatorUserOf(cluster, this.#deps.certificates.of(cluster));
    await turnOn(this.#deps, this.#usersTarget, name, this.#password);
    return { areOn: true };
  }

  async turnOff(): Promise<Found> {
    this.#expectTurn();
    await turnOff(this.#deps, this.#usersTarget);
    return { areOn: false };
  }

  async readRootSecret(found: Found): Promise<Found> {
    const written = await readWrittenSecret(this.#deps, this.#usersTarget);
    if (same(written, found.written)) return { isSecretRead: true };
    return { isSecretRead: true, written, rootSecret: undefined, use: undefined, isPasswordRefused: undefined };
  }

  async checkRootSecret({ written }: Found): Promise<Found> {
    return { rootSecret: await checkRootSecret(this.#usersTarget, written?.password) };
  }

  async lookUpPassword({ written }: Found): Promise<Found> {
    return { use: await lookUpPassword(this.#deps, this.#usersTarget, written!.password!) };
  }

  async setPassword({ written }: Found): Promise<Found> {
    const password = written!.password!;
    this.#expectTurn();
    if (!(await setPassword(this.#deps, this.#usersTarget, password))) return { isPasswordRefused: true };
    if (this.#isPlain) useRootPassword(this.#deps, this.#given.cluster, password);
    return { rootSecret: 'holds' };
  }

  async recordPassword({ written }: Found): Promise<Found> {
    this.#expectTurn();
    // A saved Secret may have an earlier password, and `kubectl apply` keeps the annotation of the Secret that exists.
    await recordPasswords(this.#deps, this.#usersTarget, [...this.#memory.held, written!.password!]);
    return { use: 'recorded' };
  }

  async fitRoot(): Promise<Found> {
    this.#expectTurn();
    return { rootSecret: await fitRootToSecret(this.#deps, this.#usersTarget), isRootFitted: true };
  }

  async followClients(): Promise<Found> {
    await this.#declared.follow(this.#usersTarget, () => this.#expectTurn());
    return { areClientsFollowed: true };
  }

  /** Tells a restore what it has done to the users. After this, the lineage inherits nothing more. */
  async compareRosters(): Promise<Found> {
    const memory = this.#memory;
    const target = this.#usersTarget;
    const before = memory.inherited?.roster;
    if (before)
      this.#deps.users.set(target.cluster, { changes: describeUserChanges(before, await readRoster(target)) });
    memory.inherited = memory.roster = undefined;
    return { isRosterRead: true };
  }

  get #isPlain(): boolean {
    return this.#given.cluster.spec.tls.mode === 'Disabled';
  }

  /** The password may have changed since the members were first asked. */
  get #usersTarget(): UsersTarget {
    return this.#isPlain ? asRoot(this.#deps, this.#given) : this.#given;
  }

  /** A restore may have taken the lock while the operator waited for the members. */
  #expectTurn(allowed: readonly Turn[] = ['free', 'opening']): void {
    const { views } = this.#deps;
    const { cluster } = this.#given;
    if (!allowed.includes(turnOf(views.clusters.get(keyOf(cluster)) ?? cluster, views)))
      throw new EngineError('ENGINE_BUSY', 'users are not changed while the data of the cluster are replaced');
  }
}

const failureOf = ({ code }: EngineError): Found['failure'] => (code === 'ENGINE_REFUSED' ? 'refusal' : 'silence');

async function readRoster({ users, endpoints, options }: UsersTarget): Promise<Roster> {
  const [areOn, names] = await Promise.all([users.areOn(endpoints, options), users.names(endpoints, options)]);
  return { areOn, names };
}

/** The members, beginning with one that answers: a member that hangs would take all the time. */
async function findAnswering({ users, endpoints: members, options }: UsersTarget): Promise<readonly Endpoint[]> {
  let silence: unknown;
  for (const member of members) {
    try {
      await users.greet([member], { ...options, timeoutMs: options.timeoutMs / members.length });
      return [member, ...members.filter((other) => other !== member)];
    } catch (error) {
      if (!(error instanceof EngineError) || error.code !== 'ENGINE_UNAVAILABLE') throw error;
      silence = error;
    }
  }
  throw silence;
}

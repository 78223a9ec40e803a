/** All that a member needs to know which user calls: users, passwords and tokens. */
import { randomBytes } from 'node:crypto';
import type { Log } from '../../../base/log.ts';
import { EtcdError, etcdError } from '../../../etcd/errors.ts';
import type { Caller, Route } from '../../../etcd/routes.ts';
import { status } from '../../../etcd/status.ts';
import { type Jwt, revisionIn } from '../../flags/jwt.ts';
import type { TokenKind } from '../../flags/token-options.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { KeyValues } from '../../state/kv.ts';
import { useEntry } from '../../state/users/user-changes.ts';
import { afterArrival } from '../delayed-calls.ts';
import { type Access, bare, createUserAccess, type Tokens } from '../user-access.ts';
import { authRoutes } from './auth-service.ts';
import { denialLog } from './denial-log.ts';
import { Passwords } from './passwords.ts';
import { madeAt, SimpleTokens } from './simple-tokens.ts';

export interface AuthOptions {
  /** The cost of bcrypt, 4 to 31. */
  readonly bcryptCost: number;
  readonly token: TokenKind;
  /** How long a simple token lives without being used, in seconds. */
  readonly tokenTtl: number;
  /** Clients need a certificate of a trusted CA: its common name is the user. */
  readonly byCertificate: boolean;
}

/** Issues tokens of one kind, and tells whose they are. */
interface Issuer extends Tokens {
  /**
   * For a user who gave the right password, as of this revision of the users; rejects with `ETCD_AUTH_OLD_REVISION`.
   */
  issue(user: string, revision: number): Promise<string>;
  /** Whether the token was issued after a change that this member has not applied yet. */
  isAhead(token: string): boolean;
  onCaughtUp?(): void;
  stop?(): void;
}

export class Auth {
  readonly access: Access;
  readonly routes: readonly Route[];
  readonly #keyValues: KeyValues;
  readonly #driver: MemberDriver;
  readonly #passwords: Passwords;
  readonly #tokens: Issuer;

  constructor(keyValues: KeyValues, driver: MemberDriver, options: AuthOptions, log: Log) {
    this.#keyValues = keyValues;
    this.#driver = driver;
    this.#passwords = new Passwords(options.bcryptCost);
    const tokens = issuerOf(keyValues, driver, options);
    this.#tokens = tokens;
    this.access = createUserAccess({
      keyValues,
      tokens,
      byCertificate: options.byCertificate,
      onDenied: denialLog(log),
    });
    this.routes = authRoutes({
      keyValues,
      driver,
      access: this.access,
      passwords: this.#passwords,
      issue: tokens.issue,
    });
  }

  /** The same routes, whose calls wait while their token is still on its way here. */
  knowing(routes: readonly Route[]): Route[] {
    return routes.map((route) => afterArrival(route, (caller) => this.#arrival(caller)));
  }

  onCaughtUp(): void {
    this.#tokens.onCaughtUp?.();
  }

  stop(): void {
    this.#tokens.stop?.();
    this.#passwords.stop();
  }

  #arrival(caller: Caller): Promise<void> | undefined {
    if (!this.#keyValues.users.isEnabled) return undefined;
    const { token } = caller;
    // The client got the token when all that it refers to was committed. So a read from now on comes after that.
    return token !== undefined && this.#tokens.isAhead(bare(token)) ? this.#driver.linearize() : undefined;
  }
}

function issuerOf(keyValues: KeyValues, driver: MemberDriver, { token, tokenTtl }: AuthOptions): Issuer {
  switch (token.kind) {
    case 'none':
      return {
        identityOf: () => undefined,
        issue: () => Promise.reject(etcdError('ETCD_AUTH_FAILED')),
        isAhead: () => false,
      };
    case 'simple':
      return simpleIssuer(keyValues, driver, tokenTtl);
    case 'jwt':
      return jwtIssuer(keyValues, token.jwt);
  }
}

/** Uses of tokens are gathered for this long, and go into one entry. */
const gatherUsesMs = 250;

/** Every member learns of these tokens from the log. */
function simpleIssuer(keyValues: KeyValues, driver: MemberDriver, ttl: number): Issuer {
  let sharing: NodeJS.Timeout | undefined;
  let isStopped = false;
  const shareSoon = (): void => {
    if (!isStopped) sharing ??= setTimeout(() => void share(), gatherUsesMs).unref();
  };
  const share = async (): Promise<void> => {
    const used = { revision: keyValues.users.revision, tokens: tokens.takeUses() };
    const isDue = used.tokens.length > 0;
    // No client waits for this entry. If it fails, the next use of a token makes another.
    if (isDue) await keyValues.signIn(driver, useEntry(used, Date.now())).catch(() => {});
    sharing = undefined;
    if (isDue) shareSoon();
  };
  const tokens = new SimpleTokens({
    ttlMs: ttl * 1000,
    startedAt: driver.status().lastIndex,
    now: () => performance.now(),
    date: Date.now,
    onUnshared: shareSoon,
  });
  keyValues.watchSignIns(tokens, driver.clusterId);
  return {
    identityOf: (token) => {
      const user = tokens.userOf(token);
      return user === undefined ? undefined : { user, revision: keyValues.users.revision };
    },
    issue: (user, revision) =>
      keyValues.signIn(driver, { user, revision, secret: randomBytes(16).toString('hex'), at: Date.now() }),
    isAhead: (token) => (madeAt(token) ?? 0) > keyValues.appliedIndex,
    onCaughtUp: () => tokens.onCaughtUp(),
    stop: () => {
      isStopped = true;
      clearTimeout(sharing);
    },
  };
}

function jwtIssuer(keyValues: KeyValues, jwt: Jwt): Issuer {
  return {
    identityOf: (token) => jwt.identityOf(token),
    issue: async (user, revision) => {
      if (revision !== keyValues.users.revision) throw etcdError('ETCD_AUTH_OLD_REVISION');
      const token = jwt.issue({ user, revision });
      if (token !== undefined) return token;
      throw new EtcdError('ETCD_OTHER', status.UNKNOWN, 'auth: token signing attempted with verify-only key');
    },
    isAhead: (token) => revisionIn(token) > keyValues.users.revision,
  };
}

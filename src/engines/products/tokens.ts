/** The token for the servers of a product: one that users have given, or one that Vault issues at a login. */
import { readFile } from 'node:fs/promises';
import { EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { objectIn, textIn, unexpected } from './connections.ts';
import { audience, type CallServer, type Dialect, type Places, type ProductIdentity } from './product.ts';

/** Requests to one server, with this token or with none. */
export type Calls = (token: string | undefined) => CallServer;

export const notAllowed = (words: string): NotAllowedError =>
  new NotAllowedError(new EngineError('ENGINE_FORBIDDEN', words), words);

export class Tokens {
  readonly #dialect: Dialect;
  readonly #identities: readonly ProductIdentity[];
  readonly #places: Places;
  #cached: { readonly token: string; readonly identity: ProductIdentity } | undefined;

  constructor(dialect: Dialect, identities: readonly ProductIdentity[], places: Places) {
    this.#dialect = dialect;
    this.#identities = identities;
    this.#places = places;
  }

  get areGiven(): boolean {
    return this.#identities.length > 0;
  }

  /**
   * That of the first identity that the servers accept. A restore changes which one that is: it brings back the tokens
   * of the archive's day, and no others. Undefined without an identity.
   */
  async get(calls: Calls): Promise<string | undefined> {
    for (const identity of this.#cached ? [] : this.#identities) {
      const isLast = identity === this.#identities.at(-1);
      try {
        const token = 'token' in identity ? this.#checked(identity.token) : await logIn(calls(undefined), identity);
        if (!isLast && 'token' in identity && !(await this.#dialect.knows(calls(token)))) continue;
        this.#cached = { token, identity };
        break;
      } catch (error) {
        if (isLast || !(error instanceof NotAllowedError)) throw error;
      }
    }
    return this.#cached?.token;
  }

  #checked(token: string): string {
    if (/^[\x21-\x7e]+$/.test(token)) return token;
    throw notAllowed(`${this.#places.token} has blanks or several lines: put only the token there`);
  }

  /** Drops the token if the servers do not know it any more. Resolves to whether they do. */
  async areKnown(calls: Calls): Promise<boolean> {
    if (await this.#dialect.knows(calls(this.#cached?.token))) return true;
    this.#cached = undefined;
    return false;
  }

  /** For people: whose token it is. */
  get bearer(): string {
    const identity = this.#cached?.identity;
    if (identity === undefined || 'token' in identity) return 'the token';
    return 'role' in identity ? `role "${identity.role}" of auth/${identity.path}` : 'the AppRole';
  }

  /** Ends a token that a login has issued. If that fails, it ends with its time. */
  async revoke(calls: Calls): Promise<void> {
    const cached = this.#cached;
    this.#cached = undefined;
    if (cached && !('token' in cached.identity))
      await calls(cached.token)('POST', 'auth/token/revoke-self').catch(() => {});
  }
}

async function logIn(call: CallServer, identity: Exclude<ProductIdentity, { token: string }>): Promise<string> {
  const path = identity.path.replace(/^auth\/|\/$/g, '');
  const jwt = 'role' in identity ? (await readFile(identity.tokenFile, 'utf8')).trim() : '';
  const body =
    'role' in identity ? { role: identity.role, jwt } : { role_id: identity.roleId, secret_id: identity.secretId };
  const reply = await call('POST', `auth/${path}/login`, body);
  const token = textIn(objectIn(objectIn(reply.json)['auth'])['client_token'], 8192);
  if (token !== undefined) return token;
  if (reply.status < 400 || reply.status > 500 || reply.status === 429) throw unexpected(reply);
  const cure =
    'role' in identity
      ? `auth/${path}/role/${identity.role} must name ${accountIn(jwt)} and the audience ${audience}, and auth/${path}/config must let the server review tokens`
      : 'correct role_id and secret_id in the Secret, since a secret_id may have expired';
  throw notAllowed(
    `the server refuses the login at auth/${path} (${reply.words}): ${cure}. If the auth method has another path, set spec.external.login.path`,
  );
}

function accountIn(jwt: string): string {
  const claims = Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString();
  const [, namespace, name] = /"system:serviceaccount:([\w.-]+):([\w.-]+)"/.exec(claims) ?? [];
  return name === undefined ? 'the ServiceAccount of the Job' : `ServiceAccount ${name}, namespace ${namespace}`;
}

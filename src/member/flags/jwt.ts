/** Tokens that name their user and are signed by a member (RFC 7519), so that no member has to remember them. */

import {
  constants,
  createHmac,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  sign,
  timingSafeEqual,
  verify,
} from 'node:crypto';
import { parseFields } from '../../base/parse-json.ts';

/** What a token says: the user, and the revision of the users at which it was issued. */
interface Claims {
  readonly user: string;
  readonly revision: number;
}

const { RSA_PKCS1_PSS_PADDING: padding, RSA_PSS_SALTLEN_DIGEST, RSA_PSS_SALTLEN_AUTO } = constants;

const dsaEncoding = 'ieee-p1363';
const pss = { padding, saltLength: RSA_PSS_SALTLEN_DIGEST };

/** Which keys a method takes, and how they sign. */
const kinds = {
  HS: { type: undefined, how: {} },
  RS: { type: 'rsa', how: {} },
  PS: { type: 'rsa', how: pss },
  ES: { type: 'ec', how: { dsaEncoding } },
  Ed: { type: 'ed25519', how: {} },
} as const;
const curves: Partial<Record<JwtMethod, string>> = { ES256: 'prime256v1', ES384: 'secp384r1', ES512: 'secp521r1' };

const lengths = ['256', '384', '512'] as const;
export type JwtMethod = `${'HS' | 'RS' | 'PS' | 'ES'}${(typeof lengths)[number]}` | 'EdDSA';
export const jwtMethods: readonly JwtMethod[] = [
  ...(['RS', 'PS', 'ES', 'HS'] as const).flatMap((kind) => lengths.map((length) => `${kind}${length}` as const)),
  'EdDSA',
];

export interface JwtOptions {
  readonly method: JwtMethod;
  /** In PEM, or for HS… the secret itself. Without one, this member accepts tokens but issues none. */
  readonly privateKey: Uint8Array | undefined;
  /** In PEM. Default: the one that belongs to the private key. */
  readonly publicKey: Uint8Array | undefined;
  readonly ttlSeconds: number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

export class Jwt {
  readonly #options: JwtOptions;
  readonly #head: string;
  readonly #digest: string | null;
  readonly #kind: (typeof kinds)[keyof typeof kinds];
  readonly #private: KeyObject | undefined;
  readonly #public: KeyObject | undefined;

  /** Throws an Error that says what is wrong with the keys. */
  constructor(options: JwtOptions) {
    const { method, privateKey, publicKey } = options;
    this.#options = options;
    this.#head = encode({ alg: method, typ: 'JWT' });
    this.#digest = method === 'EdDSA' ? null : `sha${method.slice(2)}`;
    this.#kind = kinds[method.slice(0, 2) as keyof typeof kinds];
    if (this.#kind.type === undefined) {
      if (!privateKey?.length) throw new Error(`${method} needs a secret: priv-key`);
      return;
    }
    this.#private = privateKey && this.#fitting(createPrivateKey(Buffer.from(privateKey)));
    const derived = this.#private && createPublicKey(this.#private);
    this.#public = publicKey ? this.#fitting(createPublicKey(Buffer.from(publicKey))) : derived;
    if (this.#public === undefined) throw new Error(`${method} needs a key: priv-key, or pub-key to know tokens only`);
    if (derived && !derived.equals(this.#public)) throw new Error('pub-key does not belong to priv-key');
  }

  /** Undefined if this member has no key to sign with. */
  issue({ user, revision }: Claims): string | undefined {
    const exp = Math.floor(this.#options.now() / 1000 + this.#options.ttlSeconds);
    const signed = `${this.#head}.${encode({ username: user, revision, exp })}`;
    const signature = this.#sign(signed);
    return signature && `${signed}.${signature.toString('base64url')}`;
  }

  /** Undefined for a token that was not signed with our key, or that is not valid now. */
  identityOf(token: string): Claims | undefined {
    const [head = '', claims = '', signature = '', ...more] = token.split('.');
    if (more.length > 0 || decode(head)['alg'] !== this.#options.method) return undefined;
    if (!this.#isSigned(`${head}.${claims}`, Buffer.from(signature, 'base64url'))) return undefined;
    const { username, revision, exp, nbf } = decode(claims);
    const now = this.#options.now() / 1000;
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
    if (!((exp === undefined || (exp as number) > now) && (nbf === undefined || (nbf as number) <= now)))
      return undefined;
    return { user: username, revision };
  }

  #fitting(key: KeyObject): KeyObject {
    const { method } = this.#options;
    const curve = curves[method];
    const fits = key.asymmetricKeyType === this.#kind.type && key.asymmetricKeyDetails?.namedCurve === curve;
    if (!fits)
      throw new Error(`${method} takes no ${key.asymmetricKeyType} key${curve ? ` but one for ${curve}` : ''}`);
    return key;
  }

  #sign(text: string): Buffer | undefined {
    if (this.#kind.type === undefined) return this.#authenticated(text);
    return this.#private && sign(this.#digest, Buffer.from(text), { key: this.#private, ...this.#kind.how });
  }

  #isSigned(text: string, signature: Buffer): boolean {
    if (this.#kind.type === undefined) {
      const right = this.#authenticated(text);
      return right.length === signature.length && timingSafeEqual(right, signature);
    }
    const how = this.#kind.how === pss ? { padding, saltLength: RSA_PSS_SALTLEN_AUTO } : this.#kind.how;
    return verify(this.#digest, Buffer.from(text), { key: this.#public!, ...how }, signature);
  }

  #authenticated(text: string): Buffer {
    return createHmac(this.#digest!, this.#options.privateKey!).update(text).digest();
  }
}

/** The revision of the users that a token names, without any proof; 0 if it names none. */
export function revisionIn(token: string): number {
  const { revision } = decode(token.split('.')[1] ?? '');
  return typeof revision === 'number' ? revision : 0;
}

const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Empty if the text is not JSON. */
const decode = (part: string) => parseFields(Buffer.from(part, 'base64url').toString());

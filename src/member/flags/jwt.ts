/** Tokens that name their user and are signed by a member (RFC 7519), so that no member has to remember them. */
import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { createDecoder, createSigner, createVerifier } from 'fast-jwt';

/** What a token says: the user, and the revision of the users at which it was issued. */
interface Claims {
  readonly user: string;
  readonly revision: number;
}

export type JwtMethod = `${'HS' | 'RS' | 'PS' | 'ES'}${256 | 384 | 512}` | 'EdDSA';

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

const keyTypes: Readonly<Record<string, string>> = { RS: 'rsa', PS: 'rsa', ES: 'ec', Ed: 'ed25519' };
const curves: Partial<Record<JwtMethod, string>> = { ES256: 'prime256v1', ES384: 'secp384r1', ES512: 'secp521r1' };
const decode = createDecoder();

export class Jwt {
  readonly #options: JwtOptions;
  readonly #sign: ((claims: object) => string) | undefined;
  readonly #verify: (token: string) => Record<string, unknown>;

  /** Throws an Error that says what is wrong with the keys. */
  constructor(options: JwtOptions) {
    const { method } = options;
    const [signing, verifying] = readKeys(options);
    this.#options = options;
    this.#sign = signing && createSigner({ key: signing, algorithm: method, noTimestamp: true });
    // The library would still accept a token at the time of its expiry, which RFC 7519 forbids.
    this.#verify = createVerifier({ key: verifying, algorithms: [method], ignoreExpiration: true });
  }

  /** Undefined if this member has no key to sign with. */
  issue({ user, revision }: Claims): string | undefined {
    const exp = Math.floor(this.#options.now() / 1000 + this.#options.ttlSeconds);
    return this.#sign?.({ username: user, revision, exp });
  }

  /** Undefined for a token that was not signed with our key, or that is not valid now. */
  identityOf(token: string): Claims | undefined {
    const { username, revision, exp } = readClaims(this.#verify, token);
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
    return exp === undefined || Number(exp) > this.#options.now() / 1000 ? { user: username, revision } : undefined;
  }

  /** The revision of the users that a token names, without any proof; 0 if it names none. */
  revisionIn(token: string): number {
    const { revision } = readClaims(decode, token);
    return typeof revision === 'number' ? revision : 0;
  }
}

/** Empty if the token is refused. */
function readClaims(read: (token: string) => Record<string, unknown>, token: string): Record<string, unknown> {
  try {
    return read(token);
  } catch {
    return {};
  }
}

/** The library reads fewer forms of PEM than Node does, and does not compare the two keys. */
function readKeys({ method, privateKey, publicKey }: JwtOptions): [signing: Buffer | undefined, verifying: Buffer] {
  const type = keyTypes[method.slice(0, 2)];
  if (type === undefined) {
    if (!privateKey?.length) throw new Error(`${method} needs a secret: priv-key`);
    return [Buffer.from(privateKey), Buffer.from(privateKey)];
  }
  const curve = curves[method];
  const fitting = (key: KeyObject): KeyObject => {
    if (key.asymmetricKeyType === type && key.asymmetricKeyDetails?.namedCurve === curve) return key;
    throw new Error(`${method} takes no ${key.asymmetricKeyType} key${curve ? ` but one for ${curve}` : ''}`);
  };
  const signing = privateKey && fitting(createPrivateKey(Buffer.from(privateKey)));
  const derived = signing && createPublicKey(signing);
  const verifying = publicKey ? fitting(createPublicKey(Buffer.from(publicKey))) : derived;
  if (verifying === undefined) throw new Error(`${method} needs a key: priv-key, or pub-key to know tokens only`);
  if (derived && !derived.equals(verifying)) throw new Error('pub-key does not belong to priv-key');
  return [
    signing && Buffer.from(signing.export({ type: 'pkcs8', format: 'pem' })),
    Buffer.from(verifying.export({ type: 'spki', format: 'pem' })),
  ];
}

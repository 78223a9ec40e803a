import type { S3Spec } from '../../../api/store.ts';
import { cureWords } from '../../../base/cure-words.ts';
import { isPassing } from '../http-exchange.ts';
import { StoreError, type StoreErrorCode } from '../store.ts';
import { type Attempt, operationError, type StoreOperation } from '../store-operation.ts';
import { isBusy, isLasting, parseRetryAfter, silence } from '../store-transfer.ts';
import { busy, denied, full, locked, type Meaning, meanings, policy } from './s3-answers.ts';
import { comeBack } from './s3-exchange.ts';

/** The fields of the SDK's errors that are used here. */
export interface S3Failure {
  readonly name?: string;
  readonly message?: string;
  readonly code?: string;
  /** Present if no address was found for this host. */
  readonly hostname?: string;
  /** The region of the bucket, if S3 names it. */
  readonly Region?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
}

/** What AWS calls the right that each verb needs. */
const rights: Readonly<Record<StoreOperation['verb'], string>> = {
  reach: 's3:ListBucket, and s3:PutObject to take snapshots',
  list: 's3:ListBucket',
  'look up': 's3:GetObject',
  read: 's3:GetObject',
  write: 's3:PutObject',
  delete: 's3:DeleteObject, and that no lock protects the archive',
};

/** `lock`: what is known of the lock that holds the archive. */
export function translateS3(cause: unknown, attempt: Attempt<S3Spec>, lock = ''): StoreError {
  if (cause instanceof StoreError) return cause;
  const failed = cause as S3Failure;
  const { verb, spec, locks } = attempt;
  const meaning = meaningOf(failed, attempt);
  const { code, advice } = meaning;
  // AWS names the missing right. It can concern something else, such as a KMS key.
  const right =
    /not authorized to perform: ([a-z0-9-]+:\w+)/.exec(failed.message ?? '')?.[1] ??
    `${rights[verb]}${locks ? ' and s3:PutObjectRetention' : ''}`;
  const demand = verb === 'write' && spec.encryption === undefined && right.startsWith(rights.write);
  const values: Readonly<Record<string, unknown>> = {
    ...cureWords(),
    server: serverOf(spec),
    bucket: spec.bucket,
    region: spec.region,
    lock,
    right: demand ? `${right}, or the store spec.s3.encryption where the policy of the bucket demands it` : right,
  };
  const filledAdvice = advice.replace(/\{(\w+)\}/g, (_, name: string) => String(values[name] ?? ''));
  const { $metadata, $response } = failed;
  const isAsked = meaning === busy || isBusy($metadata?.httpStatusCode);
  const retryAfterMs = isAsked ? parseRetryAfter($response?.headers?.[comeBack]) : undefined;
  const serverMessage = describeFailure(failed);
  const { lasting } = meaning;
  return operationError(
    code,
    attempt,
    { advice: filledAdvice, serverMessage },
    { cause, lacksRight: meaning === denied || meaning === policy, retryAfterMs, lasting },
  );
}

/** Whether a lock of the bucket is the reason. */
export function isLocked(cause: unknown, attempt: Attempt<S3Spec>): boolean {
  return !(cause instanceof StoreError) && meaningOf(cause as S3Failure, attempt) === locked;
}

/**
 * A server that refuses the credentials may close the connection while a part is being sent, and its answer is lost.
 * And an answer to HEAD has no body, so an expired token is a bare 400 at AWS, and a bare 401 at R2.
 */
export function mayHideRefusal(cause: unknown, attempt: Attempt<S3Spec>): boolean {
  if (attempt.verb === 'write') return isBroken(cause, attempt);
  const status = (cause as S3Failure).$metadata?.httpStatusCode;
  return attempt.verb === 'look up' && (status === 400 || status === 401);
}

/** Whether the connection broke, and not whether there was none. */
function isBroken(cause: unknown, { spec }: Attempt<S3Spec>): boolean {
  return connectionMeaning(cause as S3Failure, spec)?.isBroken === true;
}

/** How AWS reports a refusal by the bucket's own policy, in contrast to a missing right. */
const byPolicy = /explicit deny in a resource-based policy/i;

/** AWS and others report a lock only in the message. The code is that of a missing right or a bad request. */
const lockWords = /protected by object lock|WORM protected/i;

/** So does Garage with the quota of a bucket. */
const quotaWords = /Bucket size quota is reached|Object quota is reached/;

function describeFailure({ name, code, message: given, $metadata }: S3Failure): string {
  // A list where the answer has several messages.
  const message = given === undefined ? undefined : String(given);
  // The SDK uses this name for a broken connection as well.
  if (name === 'TimeoutError' && code !== 'ECONNRESET' && code !== 'EPIPE') return silence;
  // This message only repeats that there are no credentials.
  if (message?.startsWith('Could not load credentials from any provider')) return '';
  const status = $metadata?.httpStatusCode ?? 0;
  // The SDK's message for an answer without one.
  if (status >= 300 && /^Unknown/.test(message ?? 'Unknown')) return `it answers with status ${status}`;
  return [name === 'TimeoutError' ? code : name, message]
    .filter((part) => part !== undefined && part !== '' && part !== 'Error')
    .join(': ');
}

function meaningOf(failure: S3Failure, { verb, key, spec }: Attempt<S3Spec>): Meaning {
  const known =
    connectionMeaning(failure, spec) ??
    (verb === 'write' && byPolicy.test(failure.message ?? '') ? policy : undefined) ??
    (lockWords.test(failure.message ?? '') ? locked : undefined) ??
    (quotaWords.test(failure.message ?? '') ? full : undefined) ??
    meanings[failure.name ?? ''] ??
    statusMeaning(failure, key);
  if (known.code === 'STORE_REDIRECTED' && /^[A-Za-z0-9-]{1,64}$/.test(failure.Region ?? ''))
    return { ...known, advice: `the bucket is in region ${failure.Region}: set spec.s3.region` };
  const misplaced = placeless.has(known.code) ? bucketInEndpoint(spec) : undefined;
  if (misplaced !== undefined && (key === '' || known.code !== 'STORE_KEY_MISSING'))
    return { ...known, advice: misplaced };
  // Only a list was requested, so no object can be missing.
  if (verb === 'reach' && known.code === 'STORE_KEY_MISSING')
    return { code: 'STORE_BUCKET_MISSING', advice: '{server} takes the bucket for an archive: check spec.s3.endpoint' };
  return known;
}

/** Errors that can mean that the endpoint contains the bucket by mistake. */
const placeless = new Set<StoreErrorCode>(['STORE_BUCKET_MISSING', 'STORE_KEY_MISSING', 'STORE_UNREACHABLE']);

function bucketInEndpoint({ endpoint, bucket }: S3Spec): string | undefined {
  const { hostname = '', pathname = '' } = URL.parse(endpoint ?? '') ?? {};
  const isIn = hostname.startsWith(`${bucket.toLowerCase()}.`) || pathname.split('/')[1] === bucket;
  return isIn ? `spec.s3.endpoint has the bucket "${bucket}" in it: leave it out there` : undefined;
}

function statusMeaning({ $metadata }: S3Failure, key: string): Meaning {
  const status = $metadata?.httpStatusCode;
  const like = (name: string) => meanings[name] as Meaning;
  if (status === 401 || status === 403) return denied;
  if (status === 404) return like(key === '' ? 'NoSuchBucket' : 'NoSuchKey');
  if (status === 413) return like('EntityTooLarge');
  if (status === 429) return like('SlowDown');
  if (status === 507) return like('InsufficientStorage');
  if (status !== undefined && isPassing(status)) return like('ServiceUnavailable');
  return { code: 'STORE_FAILED', advice: '' };
}

const untrusted = 'the certificate of {server} is signed by a CA that is not trusted here: name that CA in spec.s3.ca';
const plain = '{server} does not speak https there: check the port of spec.s3.endpoint, or let it begin with http://';
const broken = '{server} broke the connection; check spec.s3.endpoint and the network';
const away =
  '{server} does not answer; check spec.s3.endpoint, the network and whether a proxy is needed (spec.s3.proxy)';

/** OpenSSL's messages: some errors have no code. */
const untrustedWords = /self[- ]signed certificate|unable to (verify the first|get (local )?issuer) certificate/i;

/** Node's codes if no answer came. */
const connections: Readonly<Record<string, string>> = {
  ENOTFOUND: 'there is no host of this name: check spec.s3.endpoint',
  ECONNREFUSED:
    'no server listens at {server}: check host and port in spec.s3.endpoint, and that no {refuser} forbids the connection',
  ECONNRESET: broken,
  ECONNABORTED: broken,
  EPIPE: broken,
  ERR_STREAM_PREMATURE_CLOSE: broken,
  EHOSTUNREACH: away,
  ENETUNREACH: away,
  ETIMEDOUT: away,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  UNABLE_TO_GET_ISSUER_CERT: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
  CERT_HAS_EXPIRED: 'the certificate of {server}, or that of its CA, has expired: renew it',
  CERT_NOT_YET_VALID: 'the certificate of {server} is not valid yet: check the clocks',
  ERR_SSL_WRONG_VERSION_NUMBER: plain,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: plain,
  EPROTO: plain,
};

function connectionMeaning(failure: S3Failure, spec: S3Spec): Meaning | undefined {
  // With a status, the server has answered, so the network is not the reason.
  if (failure.$metadata?.httpStatusCode !== undefined) return undefined;
  const { name = '', message = '', hostname = '' } = failure;
  // The SDK wraps errors that it does not know. The code is then only in the message.
  const codeInMessage = /\bE[A-Z_]{4,}\b/.exec(message)?.[0];
  const code = failure.code ?? codeInMessage ?? (message.endsWith('socket hang up') ? 'ECONNRESET' : '');
  const meaning = (advice: string): Meaning => ({ code: 'STORE_UNREACHABLE', advice, lasting: isLasting(code) });
  const { endpoint, bucket, forcePathStyle, proxy } = spec;
  if (code.startsWith('ERR_PROXY_'))
    return meaning('the proxy blocks this: check spec.s3.proxy, or HTTPS_PROXY where that is used');
  if (proxy !== undefined && hostname !== '' && URL.parse(proxy.url)?.hostname === hostname)
    return meaning(`there is no host of the name of the proxy ${proxyName(proxy.url)}: check spec.s3.proxy.url`);
  const inHost = endpoint !== undefined && !forcePathStyle;
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    const unnamed = code === 'EAI_AGAIN' ? `no DNS server answers for ${hostname}` : `there is no host ${hostname}`;
    if (inHost && hostname.startsWith(`${bucket}.`))
      return meaning(`${unnamed}: set spec.s3.forcePathStyle to true, or check spec.s3.endpoint`);
    if (code === 'EAI_AGAIN') return meaning(`${unnamed}: check {ownDns}, and spec.s3.endpoint`);
  }
  if (code === 'ENOTFOUND' && endpoint === undefined)
    return meaning('there is no region {region}: check spec.s3.region');
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return meaning(
      forcePathStyle
        ? 'the certificate of {server} is for another name: check spec.s3.endpoint'
        : 'the certificate of {server} does not cover the bucket as part of the host: set spec.s3.forcePathStyle to true',
    );
  const advice = connections[code] ?? connections[name] ?? (untrustedWords.test(message) ? untrusted : undefined);
  if (advice !== broken) return advice === undefined ? undefined : meaning(advice);
  const overTls = endpoint?.startsWith('http://')
    ? '; if it speaks https alone, let the endpoint begin with https://'
    : '';
  return { ...meaning(`${broken}${overTls}`), isBroken: true };
}

/** The server's name for messages. */
export function serverOf({ endpoint, region }: S3Spec): string {
  return endpoint ?? `AWS in ${region}`;
}

/** The proxy's name for messages, without the credentials that its URL may have. */
function proxyName(url: string): string {
  return URL.parse(url)?.host ?? 'the proxy';
}

import { createHash } from 'node:crypto';
import { Agent as HttpAgent, type ProxyEnv } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { S3Client } from '@aws-sdk/client-s3';
import type { S3Spec } from '../../../api/store.ts';
import { proxyFrom } from '../../../base/proxy.ts';
import { findAuthoritiesSource, makeSecureContext, readAuthorities } from '../authorities.ts';
import type { S3Credentials } from '../store.ts';
import { attempts } from '../store-transfer.ts';
import { serverOf } from './s3-errors.ts';
import { guardExchanges, type SilenceLimits } from './s3-exchange.ts';

const connectionTimeoutMs = 5_000;

export type Sdk = typeof import('./s3-sdk.ts');

export interface S3ClientOptions {
  readonly credentials?: S3Credentials;
  /**
   * Reads the certificates that `spec.ca` names. Undefined if they do not exist. Without this option, only public CAs
   * are trusted.
   */
  readonly authorities?: () => Promise<Uint8Array | undefined>;
  readonly patience: SilenceLimits;
}

/** Directory buckets belong to S3 Express One Zone. */
export const isDirectory = (bucket: string) => bucket.endsWith('--x-s3');

/** The prefix to list for all keys that begin with `prefix`. Directory buckets list whole folders only, in no order. */
export function listable(bucket: string, prefix: string): string {
  return isDirectory(bucket) ? prefix.slice(0, prefix.lastIndexOf('/') + 1) : prefix;
}

/** The SDK is loaded here: it costs memory that a process without S3 should not pay. */
export async function openClient(
  spec: S3Spec,
  { credentials, authorities, patience }: S3ClientOptions,
): Promise<{ sdk: Sdk; client: S3Client }> {
  const { bucket, endpoint, region, forcePathStyle, ca, proxy } = spec;
  const trusted = ca && authorities && readAuthorities(await authorities(), findAuthoritiesSource(ca));
  const sdk = await import('./s3-sdk.ts');
  const identity = credentials ?? (await import('./s3-identity.ts')).podIdentity();
  const client = new sdk.S3Client({
    // Regions of AWS have no capitals. Those of other servers may.
    region: endpoint === undefined ? region.toLowerCase() : region,
    forcePathStyle,
    endpoint,
    credentials: identity,
    // The SDK's own checksums come as trailers, which many servers do not know.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    maxAttempts: attempts,
    // The SDK also uses this handler to get the credentials of a cloud identity.
    requestHandler: {
      connectionTimeout: connectionTimeoutMs,
      throwOnRequestTimeout: true,
      ...agentsFor(proxyFrom(proxy, process.env, endpoint), trusted),
    },
  });
  // Directory buckets have no object lock, and accept no MD5.
  if (!isDirectory(bucket)) addDigests(client);
  guardExchanges(client, serverOf(spec), patience);
  return { sdk, client };
}

/**
 * Sets agents only if they are needed. Without them, the SDK waits for the server's consent before it sends a large
 * part, and so learns why the server refuses it.
 */
function agentsFor(proxyEnv: ProxyEnv | undefined, authorities: readonly string[] | undefined) {
  if (proxyEnv === undefined && authorities === undefined) return {};
  const options = { keepAlive: true, proxyEnv };
  const secureContext = authorities && makeSecureContext(authorities);
  return { httpAgent: new HttpAgent(options), httpsAgent: new HttpsAgent({ ...options, secureContext }) };
}

/**
 * A bucket with object lock accepts nothing without a checksum. MD5 is the one that every server has always known. It
 * makes an upload a fifth slower, so it is sent only after a lock was requested, or an upload refused.
 */
function addDigests(client: S3Client): void {
  let isWanted = false;
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const request = args.request as { readonly headers: Record<string, string>; readonly body?: unknown };
        isWanted ||= 'x-amz-object-lock-mode' in request.headers;
        if (commandName !== 'PutObjectCommand' && commandName !== 'UploadPartCommand') return next(args);
        if (!isWanted) {
          try {
            return await next(args);
          } catch (error) {
            // Servers have different codes for a missing checksum, but the same status.
            if ((error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode !== 400) throw error;
            isWanted = true;
          }
        }
        const bytes = request.body instanceof Uint8Array ? request.body : '';
        request.headers['content-md5'] = createHash('md5').update(bytes).digest('base64');
        return next(args);
      },
    // Before the request is signed.
    { step: 'build', priority: 'low', name: 'raftsmanDigest' },
  );
}

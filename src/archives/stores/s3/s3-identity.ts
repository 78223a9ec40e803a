/**
 * Finds the pod's identity for S3 if its store names no Secret. The SDK does the work. If that fails, the messages here
 * say why, and what to do.
 */

import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { fromHttp } from '@aws-sdk/credential-provider-http';
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { fromInstanceMetadata } from '@smithy/credential-provider-imds';
import { cureWords } from '../../../base/cure-words.ts';
import { isPassing } from '../http-exchange.ts';
import { type Environment, StoreError } from '../store.ts';
import { isLasting } from '../store-transfer.ts';
import { describeLacking, loadCredentialsFile } from './s3-credentials-file.ts';

type Provider = Extract<S3ClientConfig['credentials'], (...given: never) => unknown>;

/** What gives a pod its credentials. */
interface Source {
  /** What is wrong if it does not answer. */
  readonly away: string;
  /** What to do if it refuses. */
  readonly cure: string;
  /** Asks it directly, because the SDK hides its answer. */
  readonly ask?: () => ReturnType<Provider>;
}

const describeNone = (lacking: string) => `there are no credentials${lacking}${cureWords().giveS3Identity}`;

/** Undefined if there is nothing left to ask. */
function sourceIn(env: Environment, lacking: string): Source | undefined {
  const { AWS_ROLE_ARN: role, AWS_CONTAINER_CREDENTIALS_FULL_URI: url, AWS_EC2_METADATA_DISABLED: disabled } = env;
  if (role && env['AWS_WEB_IDENTITY_TOKEN_FILE'])
    return {
      away: 'AWS STS, which gives this pod its role, cannot answer',
      cure: `it does not give the role ${role} to this pod: check that the role exists, and that its trust policy names the ServiceAccount of the pod and the OIDC provider of this Kubernetes`,
    };
  if (url || env['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'])
    return {
      away: `the agent at ${URL.parse(url ?? '')?.host ?? '169.254.170.2'}, which gives this pod its role, cannot answer`,
      cure: 'it gives this pod no role: check the Pod Identity association of its ServiceAccount, and the trust policy of the role',
      ask: fromHttp({ maxRetries: 0 }),
    };
  if (disabled && disabled !== 'false') return undefined;
  const nameless = describeNone(lacking);
  return {
    away: `${nameless}; the metadata service of this machine, which may give them one, does not answer`,
    cure: nameless,
    ask: fromInstanceMetadata(),
  };
}

/**
 * Follows the SDK's order: variables, files, the token of a ServiceAccount, then the services that give credentials to
 * pods and machines.
 */
export function podIdentity(): Provider {
  // No tries here: `attempt` in remote-store.ts tries again, and for longer.
  const first = defaultProvider({ maxRetries: 0 });
  return async (options) => {
    const file = await loadCredentialsFile(process.env);
    try {
      return await first(options);
    } catch (error) {
      const lacking = file === undefined ? '' : await describeLacking(file);
      const source = sourceIn(process.env, lacking);
      if (source === undefined)
        throw lacking ? new StoreError('STORE_ACCESS_DENIED', describeNone(lacking), { cause: error }) : error;
      if (source.ask === undefined) throw translateFailure(error as Failure, source);
      return await source.ask().catch((failure: Failure) => {
        throw translateFailure(failure, source);
      });
    }
  };
}

interface Failure {
  readonly name?: string;
  readonly message?: string;
  readonly code?: string;
  readonly statusCode?: number;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** How STS refuses while it cannot reach the issuer of the token. */
const notYet = /IDPCommunicationError|retrieve verification key/;

function translateFailure(failure: Failure, { away, cure }: Source): StoreError {
  const { message = '', code, $metadata } = failure;
  const status = failure.statusCode ?? $metadata?.httpStatusCode ?? Number(/status: (\d{3})$/.exec(message)?.[1] ?? 0);
  // A text that cannot be parsed may contain half a key, so it is not shown.
  const reason = failure.name === 'SyntaxError' ? 'its answer was cut' : message.split('\n')[0]?.slice(0, 300);
  const refuses =
    code === 'ENOENT' || (status >= 400 && !isPassing(status) && !notYet.test(`${failure.name} ${message}`));
  if (refuses) return new StoreError('STORE_ACCESS_DENIED', `${cure}: ${reason}`, { cause: failure });
  return new StoreError('STORE_UNREACHABLE', `${away}: ${reason}`, { cause: failure, lasting: isLasting(code) });
}

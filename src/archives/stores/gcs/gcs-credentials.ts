/**
 * Access tokens for Google Cloud Storage: from a file with credentials, or from the workload identity that GKE gives
 * the pod.
 */

import { createPrivateKey } from 'node:crypto';
import { bareText } from '../../../base/bare-text.ts';
import { cureWords } from '../../../base/cure-words.ts';
import { findPasteFault } from '../../../base/paste-faults.ts';
import { askForToken, deniedError, readCredentials, type TokenSource, tokenIn } from '../access-token.ts';
import { askLibrary } from '../library-token.ts';
import { type Environment, StoreError } from '../store.ts';
import { credentialsIn } from '../store-secret.ts';
import { type ExternalAccount, federated } from './gcs-federation.ts';
import type { AccountKey } from './google-tokens.ts';

const advice = 'give the whole JSON key file of a service account';

/**
 * `GOOGLE_CREDENTIALS` has the text of a key file, `GOOGLE_APPLICATION_CREDENTIALS` the path of a file with
 * credentials. Without either, the token comes from the machine's metadata server.
 */
export function googleTokens(env: Environment): TokenSource {
  if (env['GOOGLE_CREDENTIALS'] !== undefined)
    return async (options) => {
      const file = parse(credentialsIn(env, ['GOOGLE_CREDENTIALS']).GOOGLE_CREDENTIALS ?? '');
      // These credentials name files to read and servers to ask. The operator must not do either because a Secret says
      // so.
      if (file['type'] === 'external_account')
        throw deniedError(
          `the credentials are of type external_account, which only the pods can use that have its token: leave out spec.gcs.credentialsSecret, and name the file in GOOGLE_APPLICATION_CREDENTIALS${cureWords().inPodEnv}`,
        );
      return serviceAccount(file)(options);
    };
  const path = bareText(env['GOOGLE_APPLICATION_CREDENTIALS']);
  if (path)
    return async (options) => {
      const file = parse(await readCredentials(path, 'the file that GOOGLE_APPLICATION_CREDENTIALS names'));
      const source = file['type'] === 'external_account' ? federated(file as ExternalAccount) : serviceAccount(file);
      return source(options);
    };
  return metadataServer(env['GCE_METADATA_HOST'] || 'metadata.google.internal');
}

function parse(text: string): Readonly<Record<string, unknown>> {
  try {
    return (JSON.parse(text) as Record<string, unknown> | null) ?? {};
  } catch (error) {
    // The rest of the parser's message may quote the key.
    const line = /\((line \d+) column/.exec((error as Error).message)?.[1];
    const fault = text === '' ? 'they are empty' : (findPasteFault(text) ?? (line && `see ${line}`));
    throw deniedError(`the credentials are not JSON: ${advice}${fault ? ` (${fault})` : ''}`);
  }
}

function serviceAccount(file: Readonly<Record<string, unknown>>): TokenSource {
  return async (options = {}) => {
    const key = keyIn(file);
    const words = {
      name: key.server,
      field: 'token_uri of the key file',
      kind: 'token server of Google',
      refusal: `Google gives ${key.account} no token; check that the account and its key still exist, and the clock of this machine`,
    };
    const { accountToken } = await import('./google-tokens.ts');
    return askLibrary(words, options, (send) => accountToken(key, send));
  };
}

/**
 * The metadata server of GKE, Compute Engine or a replacement. That of GKE may not answer in the first seconds of a
 * pod. Google's library cannot send this request through our exchange.
 */
export function metadataServer(host: string): TokenSource {
  return async (options) => {
    const url = new URL(`http://${host}/computeMetadata/v1/instance/service-accounts/default/token`);
    const answer = await askForToken(
      { name: `the metadata server ${host}`, field: 'GCE_METADATA_HOST' },
      { method: 'GET', url, headers: { 'metadata-flavor': 'Google' } },
      { ...options, idleMs: 3_000, direct: true },
    ).catch((error: unknown) => {
      // Only Google's machines can resolve this name.
      throw error instanceof StoreError && error.lasting
        ? deniedError(`${nameless()}: ${error.message}`, error)
        : error;
    });
    if (answer.status === 404) throw deniedError(`${nameless()}: the metadata server ${host} knows none`);
    return tokenIn(
      answer,
      'Google gives this pod no token; check that the Google service account of its ServiceAccount exists, and grants it the role Workload Identity User',
    );
  };
}

const nameless = () => `there are no credentials${cureWords().giveGcsIdentity}`;

function keyIn(file: Readonly<Record<string, unknown>>): AccountKey {
  const { type, client_email: account, private_key: key, token_uri: server } = file;
  if (type !== 'service_account') throw deniedError(`the credentials are of type ${String(type)}: ${advice}`);
  if (typeof account !== 'string' || typeof key !== 'string')
    throw deniedError(`the credentials lack client_email or private_key: ${advice}`);
  try {
    createPrivateKey(key);
    return { account, key, server: typeof server === 'string' ? server : 'https://oauth2.googleapis.com/token' };
  } catch (cause) {
    throw deniedError(`the private_key of the credentials cannot be read: ${advice}`, cause);
  }
}

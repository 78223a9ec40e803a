/** Finds endpoint and credentials of a store in Azure: in its spec, a Secret, or the pod's workload identity. */

import type { AzureSpec } from '../../../api/store-azure.ts';
import { bareText } from '../../../base/bare-text.ts';
import { cureWords } from '../../../base/cure-words.ts';
import { deniedError, KeptToken, readCredentials, type TokenSource } from '../access-token.ts';
import type { StoreRequest } from '../http-exchange.ts';
import { askLibrary } from '../library-token.ts';
import { type Environment, type StoreCallOptions, StoreError } from '../store.ts';
import { azureKeys, credentialsIn } from '../store-secret.ts';

export interface AzureAccess {
  /** Of the Blob service, without a slash at its end. */
  readonly endpoint: string;
  /** The library signs each request with it. */
  readonly sharedKey?: { readonly account: string; readonly key: string };
  /** Adds a token of either kind to a request of the library. */
  authorize(outgoing: StoreRequest, options?: StoreCallOptions): Promise<StoreRequest>;
  /** Forgets credentials that the server refused. Present if there may be newer ones. */
  readonly renew?: () => void;
}

/** `tokens` replaces the pod's workload identity. */
export function azureAccess(spec: AzureSpec, env: Environment, tokens?: TokenSource): AzureAccess {
  const given = credentialsIn(env, azureKeys);
  const connection = parseConnection(given.AZURE_STORAGE_CONNECTION_STRING ?? '');
  const account =
    spec.account ??
    (bareText(env['AZURE_STORAGE_ACCOUNT']) || connection.get('accountname') || accountIn(spec.endpoint));
  const endpoint = (spec.endpoint ?? connection.get('blobendpoint') ?? endpointOf(connection, account)).replace(
    /\/+$/,
    '',
  );
  const key = given.AZURE_STORAGE_KEY ?? connection.get('accountkey');
  const sas = given.AZURE_STORAGE_SAS_TOKEN ?? connection.get('sharedaccesssignature');
  if (key)
    return {
      endpoint,
      sharedKey: checkSharedKey(account ?? accountIn(endpoint), key),
      authorize: async (signed) => signed,
    };
  if (sas) return { endpoint, authorize: addSignature(sas) };
  const token = new KeptToken(tokens ?? workloadIdentity(env));
  return { endpoint, renew: token.forget, authorize: (outgoing, options) => token.authorize(outgoing, options) };
}

function parseConnection(text: string): ReadonlyMap<string, string> {
  const pairs = text
    .split(';')
    .map((pair) => pair.trim())
    .filter((pair) => pair !== '');
  return new Map(
    pairs.map((pair) => {
      const at = pair.indexOf('=');
      if (at > 0) return [pair.slice(0, at).toLowerCase(), pair.slice(at + 1)];
      throw deniedError(
        'AZURE_STORAGE_CONNECTION_STRING is not a connection string, which is made of parts such as AccountName=…;AccountKey=…: copy it from "Access keys" of the storage account',
      );
    }),
  );
}

function endpointOf(connection: ReadonlyMap<string, string>, account: string | undefined): string {
  if (account === undefined)
    throw new StoreError(
      'STORE_SPEC_INVALID',
      'spec.azure.account is missing: name the storage account, or its endpoint in spec.azure.endpoint',
    );
  const { https, suffix } = {
    https: connection.get('defaultendpointsprotocol') ?? 'https',
    suffix: connection.get('endpointsuffix') ?? 'core.windows.net',
  };
  return `${https}://${account}.blob.${suffix}`;
}

/** The account is the first part of the host name. Emulators have it as the first part of the path. */
function accountIn(endpoint: string | undefined): string | undefined {
  const url = URL.parse(endpoint ?? '');
  const [first] = url?.pathname.split('/').filter((name) => name !== '') ?? [];
  return first ?? /^([a-z0-9]+)\.blob\./.exec(url?.hostname ?? '')?.[1];
}

function checkSharedKey(account: string | undefined, key: string): AzureAccess['sharedKey'] {
  if (account === undefined)
    throw new StoreError('STORE_SPEC_INVALID', 'spec.azure.account is missing: name the storage account of the key');
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(key))
    throw deniedError(
      'AZURE_STORAGE_KEY is not the key of a storage account, which is Base64: copy it from "Access keys"',
    );
  return { account, key };
}

/** A shared access signature is made of parameters of the URL. People also copy the URL that it comes with. */
function addSignature(sas: string): AzureAccess['authorize'] {
  const parameters = new URLSearchParams(sas.slice(sas.indexOf('?') + 1).replaceAll('+', '%2B'));
  if (!parameters.has('sig'))
    throw deniedError(
      'AZURE_STORAGE_SAS_TOKEN is not a shared access signature, which has the parameter sig: copy the whole "SAS token"',
    );
  return async (outgoing) => {
    const url = new URL(outgoing.url);
    for (const [name, value] of parameters) url.searchParams.set(name, value);
    return { ...outgoing, url };
  };
}

/** Uses the variables and the file that the webhook of Azure's workload identity adds to a pod. */
function workloadIdentity(env: Environment): TokenSource {
  return async (options = {}) => {
    const { AZURE_CLIENT_ID: client, AZURE_TENANT_ID: tenant, AZURE_FEDERATED_TOKEN_FILE: file } = env;
    if (!client || !tenant || !file) throw deniedError(`there are no credentials${cureWords().giveAzureIdentity}`);
    const host = (env['AZURE_AUTHORITY_HOST'] || 'https://login.microsoftonline.com').replace(/\/+$/, '');
    const assertion = await readCredentials(file, 'the token that AZURE_FEDERATED_TOKEN_FILE names');
    const words = {
      name: host,
      field: 'AZURE_AUTHORITY_HOST',
      kind: 'server of Microsoft Entra',
      refusal: `the identity ${client} gets no token for this pod; check its federated credential`,
    };
    const { workloadToken } = await import('./azure-tokens.ts');
    return askLibrary(words, options, (send) => workloadToken({ host, tenant, client, assertion }, send));
  };
}

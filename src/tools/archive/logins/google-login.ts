/** Tokens for the login of `gcloud auth application-default login`. */
import {
  type AuthClient,
  ExternalAccountAuthorizedUserClient,
  type ExternalAccountAuthorizedUserClientOptions,
  ExternalAccountClient,
  type ExternalAccountClientOptions,
  Impersonated,
  JWT,
  type OAuth2ClientOptions,
  UserRefreshClient,
} from 'google-auth-library';
import type { Token } from '../../../archives/stores/access-token.ts';
import { googleTransport } from '../../../archives/stores/gcs/google-transport.ts';
import type { Send } from '../../../archives/stores/library-call.ts';
import { askLibrary } from '../../../archives/stores/library-token.ts';
import type { StoreCallOptions } from '../../../archives/stores/store.ts';
import { isObject } from '../../../base/is-object.ts';

type Json = Readonly<Record<string, unknown>>;

const scopes = ['https://www.googleapis.com/auth/cloud-platform'];

export function askGoogle(file: Json, path: string, options: StoreCallOptions = {}): Promise<Token> {
  const refusal = `the login in ${path} gets no token; run "gcloud auth application-default login" again`;
  return askLibrary({ field: path, refusal }, options, async (send) => {
    const client = clientFor(file, send);
    const { token, res } = await client.getAccessToken();
    // The client for workforce identities does not publish when its token expires.
    const expiresAt = client.credentials.expiry_date ?? Date.now() + Number(res?.data?.expires_in) * 1000;
    return { value: token, expiresAt };
  });
}

/** For a login that acts as itself. */
function directClient(file: Json, options: OAuth2ClientOptions): AuthClient {
  if (file['type'] === 'external_account_authorized_user')
    return new ExternalAccountAuthorizedUserClient({
      ...file,
      ...options,
    } as ExternalAccountAuthorizedUserClientOptions);
  const external = ExternalAccountClient.fromJSON({ ...file, ...options, scopes } as ExternalAccountClientOptions);
  if (external) return external;
  const client = file['type'] === 'authorized_user' ? new UserRefreshClient(options) : new JWT({ ...options, scopes });
  client.fromJSON(file);
  return client;
}

function clientFor(file: Json, send: Send): AuthClient {
  const { type, token_uri: server, source_credentials: source, service_account_impersonation_url: url } = file;
  const options: OAuth2ClientOptions = {
    ...(typeof server === 'string' && { endpoints: { oauth2TokenUrl: server } }),
    ...googleTransport(send),
  };
  if (type !== 'impersonated_service_account') return directClient(file, options);
  const [, endpoint, targetPrincipal] = /^(.+?)\/v1\/.*\/([^/]+):generateAccessToken$/.exec(String(url)) ?? [];
  if (!isObject(source) || endpoint === undefined)
    throw new Error('it lacks source_credentials or service_account_impersonation_url');
  return new Impersonated({
    ...options,
    sourceClient: clientFor(source, send),
    endpoint,
    targetPrincipal,
    delegates: file['delegates'] as string[] | undefined,
    targetScopes: scopes,
  });
}

/** Tokens for the login of `gcloud auth application-default login`. */
import { type AuthClient, GoogleAuth, Impersonated, type OAuth2ClientOptions } from 'google-auth-library';
import type { Token } from '../../../archives/stores/access-token.ts';
import type { StoreCallOptions } from '../../../archives/stores/store.ts';
import { isObject } from '../../../base/is-object.ts';
import { askLibrary, type Send } from './library-token.ts';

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

function clientFor(file: Json, send: Send): AuthClient {
  const { type, token_uri: server, source_credentials: source, service_account_impersonation_url: url } = file;
  const options: OAuth2ClientOptions = {
    ...(typeof server === 'string' && { endpoints: { oauth2TokenUrl: server } }),
    transporterOptions: {
      // `send` has already tried again.
      retryConfig: { retry: 0 },
      fetchImplementation: async (to, init) => {
        const { status, body } = await send(new Request(to, init));
        return new Response(body.toString(), { status, headers: { 'content-type': 'application/json' } });
      },
    },
  };
  if (type !== 'impersonated_service_account') return new GoogleAuth({ scopes }).fromJSON(file, options);
  // For this type, `fromJSON` drops the options.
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

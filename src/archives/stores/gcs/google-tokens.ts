/**
 * Tokens from Google's library for logins. Import this file lazily. The library gets single fields, never a whole file,
 * which could make it run a program or read other files.
 */
import { IdentityPoolClient, type IdentityPoolClientOptions, JWT } from 'google-auth-library';
import type { Send } from '../library-call.ts';
import type { LibraryToken } from '../library-token.ts';
import { googleTransport } from './google-transport.ts';

const scopes = ['https://www.googleapis.com/auth/devstorage.read_write'];

export interface AccountKey {
  readonly account: string;
  /** As PEM. */
  readonly key: string;
  /** Where tokens come from. */
  readonly server: string;
}

export async function accountToken({ account, key, server }: AccountKey, send: Send): Promise<LibraryToken> {
  // The library ignores the server that a key file names, such as one of Private Service Connect.
  const transport = googleTransport((request) => send({ ...request, url: new URL(server) }));
  const client = new JWT({ email: account, key, scopes, additionalClaims: { aud: server }, ...transport });
  const { token } = await client.getAccessToken();
  return { value: token, expiresAt: client.credentials.expiry_date };
}

/** The fields of an "external_account" that describe the exchange. */
export interface Federation {
  readonly audience?: string;
  readonly subject_token_type?: string;
  readonly token_url?: string;
  readonly workforce_pool_user_project?: string;
  readonly service_account_impersonation_url?: string;
  readonly service_account_impersonation?: { readonly token_lifetime_seconds?: number };
}

class FederatedClient extends IdentityPoolClient {
  constructor(options: IdentityPoolClientOptions) {
    super(options);
    // The library does not pass its HTTP client on to the part that exchanges tokens.
    Object.assign(this.stsCredential, { transporter: this.transporter });
  }
}

/** `given`: the pod's own token. */
export async function federatedToken(file: Federation, given: string, send: Send): Promise<LibraryToken> {
  const seconds = file.service_account_impersonation?.token_lifetime_seconds ?? 3600;
  const client = new FederatedClient({
    audience: file.audience ?? '',
    subject_token_type: file.subject_token_type ?? '',
    token_url: file.token_url,
    workforce_pool_user_project: file.workforce_pool_user_project,
    service_account_impersonation_url: file.service_account_impersonation_url,
    service_account_impersonation: { token_lifetime_seconds: seconds },
    subject_token_supplier: { getSubjectToken: async () => given },
    scopes,
    ...googleTransport(send),
  });
  const { token } = await client.getAccessToken();
  // A service account's token ends at a time of Google's clock, and this machine's may be wrong.
  const expiresAt = file.service_account_impersonation_url
    ? Date.now() + seconds * 1000
    : client.credentials.expiry_date;
  return { value: token, expiresAt };
}

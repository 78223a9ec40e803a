/**
 * Google's workload identity federation: exchanges a token that the pod has from elsewhere, such as its Kubernetes cluster, for one of
 * Google's. A file that gcloud makes ("external_account") says where that token is and which server exchanges it. The file holds no secret.
 */

import {
  askForToken,
  deniedError,
  encodeForm,
  readCredentials,
  refusalError,
  type Token,
  type TokenSource,
  tokenIn,
} from '../access-token.ts';
import { jsonOf } from '../parse-answers.ts';

export interface ExternalAccount {
  readonly audience?: string;
  readonly subject_token_type?: string;
  readonly token_url?: string;
  readonly workforce_pool_user_project?: string;
  readonly service_account_impersonation_url?: string;
  readonly service_account_impersonation?: { readonly token_lifetime_seconds?: number };
  readonly credential_source?: {
    readonly file?: string;
    readonly url?: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly format?: { readonly type?: string; readonly subject_token_field_name?: string };
  };
}

const everything = 'https://www.googleapis.com/auth/cloud-platform';

/** `scope`: what the token allows. */
export function federated(account: ExternalAccount, scope: string): TokenSource {
  const { service_account_impersonation_url: impersonated, workforce_pool_user_project: userProject } = account;
  const server = account.token_url ?? 'https://sts.googleapis.com/v1/token';
  return async (options) => {
    const asked = {
      grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
      requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
      audience: account.audience ?? '',
      subject_token_type: account.subject_token_type ?? '',
      subject_token: await givenToken(account, options),
      scope: impersonated ? everything : scope,
      ...(userProject ? { options: JSON.stringify({ userProject }) } : {}),
    };
    const answer = await askForToken(
      { name: server, field: 'token_url of the credentials', kind: 'token server of Google' },
      encodeForm(server, asked),
      options,
    );
    const token = tokenIn(
      answer,
      `Google accepts no token of this pod for ${account.audience}; check the issuer and the audiences of that provider`,
    );
    return impersonated ? impersonate(account, token, scope, options) : token;
  };
}

/** The token that is exchanged. */
async function givenToken(
  { credential_source: source = {} }: ExternalAccount,
  options: Parameters<TokenSource>[0],
): Promise<string> {
  const { file, url, headers, format } = source;
  const text = file
    ? await readCredentials(file, `the token ${file}, which the credentials name and spec.podTemplate should mount,`)
    : url
      ? await tokenAt(url, headers, options)
      : undefined;
  if (text === undefined)
    throw deniedError(
      `the credentials name neither a file nor a url for the token in credential_source (${Object.keys(source).join(', ') || 'nothing'}): a store runs no programs and takes no keys of AWS; have gcloud make them with --credential-source-file`,
    );
  if (format?.type !== 'json') return text;
  const name = format.subject_token_field_name ?? '';
  const value = jsonOf(Buffer.from(text))[name];
  if (typeof value === 'string') return value;
  throw deniedError(
    `what ${file ?? url} holds has no token under "${name}", as credential_source.format of the credentials says`,
  );
}

async function tokenAt(
  url: string,
  headers: Readonly<Record<string, string>> | undefined,
  options: Parameters<TokenSource>[0],
): Promise<string> {
  const server = { name: url.split('?')[0] ?? url, field: 'credential_source.url of the credentials' };
  const answer = await askForToken(server, { method: 'GET', url: new URL(url), headers }, options);
  if (answer.status !== 200)
    throw refusalError(answer, `${server.name} gives this pod no token; check ${server.field}`);
  return answer.body.toString('utf8').trim();
}

/** Returns a token with the rights of a service account instead of the pod's own. */
async function impersonate(
  { service_account_impersonation_url: url = '', service_account_impersonation: settings }: ExternalAccount,
  { value }: Token,
  scope: string,
  options: Parameters<TokenSource>[0],
): Promise<Token> {
  const lifetime = settings?.token_lifetime_seconds ?? 3600;
  const answer = await askForToken(
    {
      name: new URL(url).origin,
      field: 'service_account_impersonation_url of the credentials',
      kind: 'server of Google',
    },
    {
      method: 'POST',
      url: new URL(url),
      headers: { 'content-type': 'application/json', authorization: `Bearer ${value}` },
      body: [Buffer.from(JSON.stringify({ lifetime: `${lifetime}s`, scope: [scope] }))],
    },
    options,
  );
  const { accessToken } = jsonOf(answer.body);
  if (answer.status === 200 && typeof accessToken === 'string') return { value: accessToken, lifetime };
  const account = /serviceAccounts\/([^/:]+)/.exec(url)?.[1] ?? url;
  throw refusalError(
    answer,
    `this pod may not act as ${account}; give it the role Workload Identity User on that service account`,
  );
}

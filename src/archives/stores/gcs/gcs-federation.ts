/**
 * Google's workload identity federation: exchanges a token that the pod has from elsewhere, such as its Kubernetes
 * cluster, for one of Google's. A file that gcloud makes ("external_account") says where that token is and which server
 * exchanges it. The file holds no secret.
 */

import { cureWords } from '../../../base/cure-words.ts';
import { askForToken, deniedError, readCredentials, refusalError, type TokenSource } from '../access-token.ts';
import { askLibrary, type TokenWords } from '../library-token.ts';
import { jsonOf } from '../parse-answers.ts';
import type { Federation } from './google-tokens.ts';

export interface ExternalAccount extends Federation {
  readonly credential_source?: {
    readonly file?: string;
    readonly url?: string;
    readonly headers?: Readonly<Record<string, string>>;
    readonly format?: { readonly type?: string; readonly subject_token_field_name?: string };
  };
}

export function federated(account: ExternalAccount): TokenSource {
  const words = {
    name: account.token_url ?? 'https://sts.googleapis.com/v1/token',
    field: 'token_url of the credentials',
    kind: 'token server of Google',
    refusal: `Google accepts no token of this pod for ${account.audience}; check the issuer and the audiences of that provider`,
    next: describeImpersonation(account),
  };
  return async (options = {}) => {
    const given = await givenToken(account, options);
    const { federatedToken } = await import('./google-tokens.ts');
    return askLibrary(words, options, (send) => federatedToken(account, given, send));
  };
}

/** The token that is exchanged. */
async function givenToken(
  { credential_source: source = {} }: ExternalAccount,
  options: Parameters<TokenSource>[0],
): Promise<string> {
  const { file, url, headers, format } = source;
  const text = file
    ? await readCredentials(file, `the token ${file}, which the credentials name${cureWords().andMount},`)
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

/** For the second request, which asks for the rights of a service account instead of the pod's own. */
function describeImpersonation({ service_account_impersonation_url: url = '' }: ExternalAccount): TokenWords {
  const account = /serviceAccounts\/([^/:]+)/.exec(url)?.[1] ?? url;
  return {
    field: 'service_account_impersonation_url of the credentials',
    kind: 'server of Google',
    refusal: `this pod may not act as ${account}; give it the role Workload Identity User on that service account`,
  };
}

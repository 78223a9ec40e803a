/**
 * The cloud logins of a person or a machine. Only `raftsman archive` uses them, and loads their libraries when it needs
 * a token.
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { deniedError, type TokenSource } from '../../../archives/stores/access-token.ts';
import { googleTokens } from '../../../archives/stores/gcs/gcs-credentials.ts';
import { jsonOf } from '../../../archives/stores/parse-answers.ts';
import type { Environment, StoreSpec } from '../../../archives/stores/store.ts';
import { bareText } from '../../../base/bare-text.ts';
import type { FindLogin } from '../terminal.ts';
import { firstThatWorks } from './first-that-works.ts';

const googleHosts = /^storage(\.[a-z0-9-]+\.rep|-[a-z0-9]+\.p)?\.googleapis\.com$/;
const azureHosts = /\.blob\.(core\.(windows\.net|chinacloudapi\.cn|usgovcloudapi\.net)|storage\.azure\.net)$/;

/** The files that `gcloud auth application-default login` writes. The store reads all other types itself. */
const gcloudTypes: readonly unknown[] = [
  'authorized_user',
  'external_account_authorized_user',
  'impersonated_service_account',
];

export const findLogin: FindLogin = async (spec, env, note) => {
  if (spec.gcs) return findGoogleLogin(whyWithheld(spec, env), env, note);
  // The store uses a pod's workload identity by itself, and asks for no token if it has a key.
  if (!spec.azure || env['AZURE_FEDERATED_TOKEN_FILE']) return undefined;
  const withheld = whyWithheld(spec, env);
  let tokens: TokenSource | undefined;
  return async (options) => {
    if (withheld !== undefined) throw deniedError(`there are no credentials, and ${withheld}`);
    const { azureLogin } = await import('./azure-login.ts');
    tokens ??= azureLogin(env, note);
    return tokens(options);
  };
};

/**
 * A login opens far more than one bucket, and another person may have written the manifest. Undefined if the store may
 * get its token.
 */
export function whyWithheld({ gcs, azure }: StoreSpec, env: Environment): string | undefined {
  const { endpoint } = gcs ?? azure ?? {};
  const url = URL.parse(endpoint ?? '');
  const allowed = bareText(env['RAFTSMAN_LOGIN_ENDPOINT']);
  if (allowed)
    return url && url.origin === URL.parse(allowed)?.origin
      ? undefined
      : `no login is used for this store, because RAFTSMAN_LOGIN_ENDPOINT is "${allowed}"`;
  const [cloud, hosts] = gcs ? ['Google', googleHosts] : ['Azure', azureHosts];
  if (endpoint === undefined || (url?.protocol === 'https:' && hosts.test(url.hostname))) return undefined;
  return `no login is sent to ${endpoint}, which is not an https address of ${cloud}. If you trust that server, set RAFTSMAN_LOGIN_ENDPOINT to its URL`;
}

/** In the order of Google's own tools: the file that a variable names, that of gcloud, and the machine's identity. */
async function findGoogleLogin(
  withheld: string | undefined,
  env: Environment,
  note: (text: string) => void,
): Promise<TokenSource | undefined> {
  if (env['GOOGLE_CREDENTIALS'] !== undefined) return undefined;
  const named = bareText(env['GOOGLE_APPLICATION_CREDENTIALS']);
  const folder = env['CLOUDSDK_CONFIG'] || (env['HOME'] && join(env['HOME'], '.config/gcloud'));
  const path = named || (folder && join(folder, 'application_default_credentials.json'));
  const file = path ? await readFile(path).then(jsonOf, () => undefined) : undefined;
  const isOfGcloud = gcloudTypes.includes(file?.['type']);
  if (named && !isOfGcloud) return undefined;
  const login: TokenSource = async (options) => {
    if (!path || !file) throw deniedError('there is no login: run "gcloud auth application-default login"');
    if (withheld !== undefined) throw deniedError(withheld);
    if (isOfGcloud) return (await import('./google-login.ts')).askGoogle(file, path, options);
    return googleTokens({ GOOGLE_APPLICATION_CREDENTIALS: path })(options);
  };
  if (named) return login;
  return firstThatWorks([
    { name: 'gcloud', tokens: login, onChosen: () => note(`using the login of gcloud in ${path}`) },
    {
      name: "This machine's identity",
      tokens: googleTokens(env),
      onChosen: (why) => file && note(`using this machine's identity. ${why}`),
    },
  ]);
}

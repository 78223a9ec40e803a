/** A kubeconfig's `auth-provider`, the older way to log in. */
import { parseFields } from '../base/parse-json.ts';
import { choose, formatKubectlFlags, type KubeconfigOptions } from './kubeconfig-choice.ts';
import { type Login, type LoginRun, loginFailed, runForLogin } from './login-program.ts';

/** kubectl renews a token this long before its end. */
const EARLY_MS = 10_000;

export async function askAuthProvider(options: KubeconfigOptions, run: LoginRun): Promise<Login> {
  const readProvider = () => choose(options).user['auth-provider'];
  const authProvider = readProvider();
  if (authProvider?.name !== 'oidc')
    throw loginFailed(`auth-provider ${authProvider?.name} is not supported: use exec with a login program`);
  const kept = findValidToken(authProvider.config?.['id-token']);
  if (kept) return kept;
  // A refresh token may work only once. kubectl writes the next one into the kubeconfig, with the new id-token.
  const args = [...formatKubectlFlags(options), 'get', '--raw=/version'];
  const installHint = 'It renews the expired id-token of auth-provider oidc';
  await runForLogin({ command: 'kubectl', args, installHint }, false, run);
  const renewed = findValidToken(readProvider()?.config?.['id-token']);
  if (renewed) return renewed;
  throw loginFailed('the id-token of auth-provider oidc has expired, and kubectl has not renewed it: log in again');
}

function findValidToken(token: unknown): Login | undefined {
  const { exp } = parseFields(Buffer.from(String(token).split('.')[1] ?? '', 'base64url').toString());
  const expires = Number(exp) * 1000 - EARLY_MS;
  return expires > Date.now() ? { token: String(token), expires } : undefined;
}

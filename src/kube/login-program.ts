/** A kubeconfig's `exec`: the program that logs the user in, run by Kubernetes' protocol for credential plugins. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { isatty } from 'node:tty';
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { systemClock } from '../base/clock.ts';
import { ConfigurationError } from './errors.ts';
import { homeFile } from './kubeconfig-choice.ts';
import { type Cluster, type Exec, readSettings } from './kubeconfig-files.ts';

/** For a program that cannot ask anything. It may still wait for a person at a browser. */
const LOGIN_TIMEOUT_MS = 300_000;

type Variables = Readonly<Record<string, string | undefined>>;

const text = Type.Optional(Type.String());
const credential = Type.Object({
  apiVersion: text,
  status: Type.Object({ token: text, clientCertificateData: text, clientKeyData: text, expirationTimestamp: text }),
});
const kuberc = Type.Object({
  credentialPluginPolicy: text,
  credentialPluginAllowlist: Type.Optional(Type.Array(Type.Object({ name: text, command: text }))),
});

export interface Login {
  readonly token?: string;
  readonly cert?: string;
  readonly key?: string;
  /** By the wall clock, in milliseconds. Absent: until the server refuses it. */
  readonly expires?: number;
}

export interface LoginRun {
  readonly env: Variables;
  /** Ends the program. */
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}

export const loginFailed = (reason: string, cause?: unknown): ConfigurationError =>
  new ConfigurationError(`the user of the kubeconfig cannot be authenticated: ${reason}`, cause);

/** `authority`: the cluster's CA, from its file or its data. */
export async function runLoginProgram(
  exec: Exec,
  cluster: Cluster,
  authority: Buffer | undefined,
  run: LoginRun,
): Promise<Login> {
  const { command, apiVersion } = exec;
  const mode = exec.interactiveMode || 'IfAvailable';
  if (!command || !apiVersion) throw loginFailed(`exec.${command ? 'apiVersion' : 'command'} is missing`);
  if (!['Never', 'IfAvailable', 'Always'].includes(mode))
    throw loginFailed(`exec.interactiveMode is ${mode}: use Never, IfAvailable or Always`);
  expectAllowed(command, run.env);
  const interactive = mode !== 'Never' && isatty(0);
  if (mode === 'Always' && !interactive)
    throw loginFailed(`${command} needs a terminal (exec.interactiveMode is Always), and standard input is none`);
  const spec = { interactive, ...(exec.provideClusterInfo && { cluster: describeCluster(cluster, authority) }) };
  const env = {
    ...run.env,
    ...Object.fromEntries(exec.env?.map(({ name, value = '' }) => [name, value]) ?? []),
    KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion, spec }),
  };
  const printed = await runForLogin({ ...exec, command }, interactive, { ...run, env });
  return parseCredential(printed, command, apiVersion);
}

function describeCluster(cluster: Cluster, authority: Buffer | undefined) {
  return {
    server: cluster.server,
    'tls-server-name': cluster['tls-server-name'] || undefined,
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'] || undefined,
    'certificate-authority-data': authority?.toString('base64'),
    'proxy-url': cluster['proxy-url'] || undefined,
    'disable-compression': cluster['disable-compression'] || undefined,
    config: cluster.extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension ?? null,
  };
}

/** Since 1.35, kubectl's own settings can forbid login programs. */
function expectAllowed(command: string, env: Variables): void {
  const path = env['KUBERC'] || homeFile(env, 'kuberc');
  if (path === 'off' || env['KUBECTL_KUBERC'] === 'false' || !existsSync(path)) return;
  const { credentialPluginPolicy: policy, credentialPluginAllowlist: list = [] } = readSettings(path, 'kuberc', kuberc);
  const locate = (program: string) =>
    (env['PATH'] ?? '')
      .split(delimiter)
      .map((folder) => resolve(folder, program))
      .find((file) => existsSync(file)) ?? program;
  const isListed = list.some((entry) => locate(entry.command || entry.name || '') === locate(command));
  if (policy && policy !== 'AllowAll' && !(policy === 'Allowlist' && isListed))
    throw loginFailed(`credentialPluginPolicy in ${path} does not allow ${command}`);
}

/** Resolves to the program's standard output. The user reads its standard error, where it prints prompts and links. */
export function runForLogin(
  { command, args = [], installHint }: Exec & { readonly command: string },
  interactive: boolean,
  { env, signal, timeoutMs = LOGIN_TIMEOUT_MS }: LoginRun,
): Promise<string> {
  return new Promise((done, reject) => {
    const child = spawn(command, args, { env, stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'] });
    const release = (): void => {
      cancel?.();
      signal.removeEventListener('abort', interrupted);
    };
    const fail = (reason: string): void => {
      release();
      // Neither a program that ignores the signal nor its children may keep this process waiting.
      child.kill();
      child.stdout.destroy();
      child.unref();
      reject(loginFailed(`${command} ${reason}`));
    };
    const interrupted = () => fail('was interrupted');
    const late = () =>
      fail(`has not ended within ${timeoutMs / 1000} s. Run it in a terminal to see what it waits for`);
    const cancel = interactive ? undefined : systemClock.after(timeoutMs, late);
    signal.addEventListener('abort', interrupted);
    let printed = '';
    child.stdout.setEncoding('utf8').on('data', (chunk) => (printed += chunk));
    child.on('error', ({ code }: NodeJS.ErrnoException) =>
      fail(code === 'ENOENT' ? `is not installed${installHint ? `. ${installHint}` : ''}` : `cannot be run (${code})`),
    );
    child.once('close', (status, by) => {
      if (status !== 0) return fail(by ? `was ended by ${by}` : `has failed with exit status ${status}`);
      release();
      done(printed);
    });
    if (signal.aborted) interrupted();
  });
}

/** No message repeats the output, which may be a secret. */
function parseCredential(printed: string, command: string, apiVersion: string): Login {
  let answer: unknown;
  try {
    answer = JSON.parse(printed, (_, value) => value ?? undefined);
  } catch {
    // Refused below.
  }
  if (!Check(credential, answer)) throw loginFailed(`${command} has printed no ExecCredential in JSON`);
  if (answer.apiVersion && answer.apiVersion !== apiVersion)
    throw loginFailed(`${command} answers in ${answer.apiVersion}, but exec.apiVersion is ${apiVersion}`);
  const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp = '' } = answer.status;
  if (!cert !== !key || !(token || cert))
    throw loginFailed(`${command} has printed neither a token nor a certificate with its key`);
  const expires = Date.parse(expirationTimestamp);
  // If it has expired already, this machine's clock may be wrong. The server decides, or each request would log in
  // again.
  return { token, ...(cert && { cert, key }), ...(expires > Date.now() && { expires }) };
}

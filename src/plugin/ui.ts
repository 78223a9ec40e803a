/**
 * `ui`: serves the operator's page on this machine, through the API server's proxy to its Service. That proxy does not tell the operator
 * who the user is. So each request gets a short-lived token of a ServiceAccount, and the user's own credentials never reach the operator.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { pathOf } from '../kube/client.ts';
import { isNotFound } from '../kube/errors.ts';
import { pods, services } from '../kube/kinds.ts';
import type { Named } from '../overview/shown.ts';
import { type Refusal, TOKEN_HEADER } from '../page/answers.ts';
import { type PluginCommand, wholeNumber } from './plugin-flags.ts';
import { Failure, isForbidden, operatorOf, patiently, type Session } from './session.ts';
import { UsageError } from './usage.ts';

/** The shortest time that Kubernetes gives a token. It is renewed after half of that. */
const TOKEN_SECONDS = 600;
const PASSED_ON = [
  'content-type',
  'content-security-policy',
  'x-content-type-options',
  'referrer-policy',
  'cache-control',
];

export async function ui(session: Session, { flags }: PluginCommand): Promise<void> {
  const { screen, transport, signal } = session;
  const port = wholeNumber('port', flags.port ?? '0', 65_535);
  const operator = await operatorFor(session);
  const proxy = pathOf(services, { ...operator, name: `${operator.name}-page:http` }, 'proxy');
  const call = { method: 'GET', ...patiently, signal } as const;
  const advice = `The Role ${operator.name}-page in namespace ${operator.namespace} has the rights for the page`;
  try {
    (await transport.stream({ ...call, path: `${proxy}/` })).resume();
  } catch (error) {
    if (isForbidden(error))
      throw new Failure(`you may not use the proxy to the page's Service. ${advice}: ask for a RoleBinding to it`);
    if (!isNotFound(error)) throw error;
    throw new Failure(
      `operator ${operator.namespace}/${operator.name} serves no page: it is older than 0.3.0, or its chart has page.enabled=false`,
    );
  }
  const token = tokensOf(
    session,
    flags.account === undefined ? { ...operator, name: `${operator.name}-reader` } : session.ref(flags.account),
  );
  await token().catch((error) => {
    if (!isForbidden(error) || flags.account !== undefined) throw error;
    throw new Failure(
      `you may not see all namespaces. ${advice}. To see your own namespace, name a ServiceAccount of it in --account`,
    );
  });
  // Other users of this machine, and other sites in the browser, can reach the port, but do not know this path.
  const root = `/${randomBytes(16).toString('base64url')}`;
  const server = createServer(async ({ method, url = '' }, response) => {
    const path = url.slice(root.length);
    // Nothing else of the API server can be reached with the user's credentials.
    if (method !== 'GET' || !url.startsWith(root) || !/^\/([a-z]+\.(js|css)|api(\/[\w-]+)+)?(\?|$)/.test(path))
      return refuse(response, 404, 'There is no such page. Open the address that kubectl raftsman ui has printed.');
    try {
      const answer = await transport.relay({
        ...call,
        path: `${proxy}${path}`,
        headers: { [TOKEN_HEADER]: await token() },
      });
      // Without the operator's own header, this is the API server's word that it cannot reach the operator.
      if (answer.headers['content-security-policy'] === undefined)
        throw new Error(`status ${answer.resume().statusCode}`);
      response.writeHead(
        answer.statusCode ?? 502,
        Object.fromEntries(PASSED_ON.map((name) => [name, answer.headers[name] ?? ''])),
      );
      await pipeline(answer, response);
    } catch {
      if (!response.headersSent) refuse(response, 502, 'The operator does not answer.');
    }
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${root}/`;
  if (session.wantsJson) screen.json({ url }, 0);
  else screen.print([url]);
  screen.tell('The page is at this address until you press Ctrl-C.');
  if (screen.isTerminal && !flags['no-browser'])
    spawn(process.platform === 'darwin' ? 'open' : 'xdg-open', [url], { stdio: 'ignore', detached: true })
      .on('error', () => {})
      .unref();
  if (!signal.aborted) await once(signal, 'abort');
  server.close().closeAllConnections();
}

function refuse(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify({ message } satisfies Refusal));
}

async function operatorFor(session: Session): Promise<Named> {
  const { operator: given } = session.flags;
  const [namespace, name] = given?.split('/') ?? [];
  if (namespace && name) return { namespace, name };
  if (given !== undefined)
    throw new UsageError(`--operator is "${given}": use NAMESPACE/NAME, such as raftsman-system/raftsman`);
  const [managing] = (
    await session.clusters().catch((error) => (isForbidden(error) ? [] : Promise.reject(error)))
  ).flatMap((cluster) => operatorOf(cluster) ?? []);
  if (managing) return managing;
  const [pod] = await session.visible(pods, { namespace: undefined, labelSelector: 'raftsman.dev/operator' });
  if (pod)
    return { namespace: pod.metadata.namespace ?? '', name: pod.metadata.labels?.['raftsman.dev/operator'] ?? '' };
  throw new Failure(`no operator is found for namespace ${session.namespace}: name it in --operator NAMESPACE/NAME`);
}

/** Each call resolves to a token that is still good for some minutes. */
export function tokensOf(
  { transport }: Pick<Session, 'transport'>,
  { namespace, name }: Named,
  now = Date.now,
): () => Promise<string> {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/serviceaccounts/${encodeURIComponent(name)}/token`;
  const body = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec: { expirationSeconds: TOKEN_SECONDS },
  };
  // By the wall clock, which goes on while a laptop sleeps.
  let known = { token: '', until: 0 };
  return async () => {
    if (now() >= known.until) {
      const { status } = (await transport.json({
        method: 'POST',
        path,
        body,
        ...patiently,
      })) as { status: { token: string } };
      known = { token: status.token, until: now() + (TOKEN_SECONDS * 1000) / 2 };
    }
    return known.token;
  };
}

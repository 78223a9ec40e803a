/**
 * `ui`: serves the operator's page on this machine, through the API server's proxy to its Service. That proxy does not
 * tell the operator who the user is. So each request gets a short-lived token of a ServiceAccount, and the user's own
 * credentials never reach the operator. Where the API server cannot reach pods, a port-forward takes the proxy's place.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { systemClock } from '../../../base/clock.ts';
import { type ApiCall, createTransport } from '../../../kube/api-transport.ts';
import { pathOf } from '../../../kube/client.ts';
import { ApiError, isNotFound, TransportError } from '../../../kube/errors.ts';
import { pods, services } from '../../../kube/kinds.ts';
import type { TokenRequest } from '../../../kube/shapes.ts';
import type { Named } from '../../../operator/health/shown.ts';
import { CONTEXT_HEADER, type ErrorBody, TOKEN_HEADER } from '../../../operator/screens/web-ui-answers.ts';
import { UsageError } from '../flags/flag.ts';
import { type PluginCommand, wholeNumber } from '../flags/plugin-flags.ts';
import { forwardPort } from '../port-forward.ts';
import { Failure, isForbidden, operatorOf, patiently, type Session } from '../session.ts';
import { fillEvents } from './ui-events.ts';

/** The shortest time that Kubernetes gives a token. It is renewed after half of that. */
const TOKEN_SECONDS = 600;
/** A firewall between the API server and pods drops packets, so the proxy would wait for half a minute. */
const PROXY_TIMEOUT_MS = 5_000;
const PASSED_ON = [
  'content-type',
  'content-security-policy',
  'x-content-type-options',
  'referrer-policy',
  'cache-control',
];

export async function ui(session: Session, { flags }: PluginCommand): Promise<void> {
  const { signal } = session;
  const port = wholeNumber('port', flags.port ?? '0', 65_535);
  const operator = await operatorFor(session);
  const proxy = await tryProxy(session, operator);
  const token = tokensOf(
    session,
    flags.account === undefined ? { ...operator, name: `${operator.name}-reader` } : session.ref(flags.account),
  );
  await token().catch((error) => {
    throw isForbidden(error) ? explainForbiddenToken(session, operator) : error;
  });
  const done = new AbortController();
  try {
    const relay = proxy ?? (await openForward(session, operator, AbortSignal.any([signal, done.signal])));
    const context = { [CONTEXT_HEADER]: encodeURIComponent(session.contextName ?? '') };
    await serve(session, port, async (path) =>
      relay({ method: 'GET', ...patiently, signal, path, headers: { ...context, [TOKEN_HEADER]: await token() } }),
    );
  } finally {
    done.abort();
  }
}

/** Sends a request to the operator's page. */
type Relay = (call: ApiCall) => Promise<IncomingMessage>;

/** Undefined if the API server cannot reach the operator. */
async function tryProxy({ transport, signal }: Session, operator: Named): Promise<Relay | undefined> {
  const { namespace, name } = operator;
  const proxy = pathOf(services, { namespace, name: `${name}-page:http` }, 'proxy');
  try {
    const call = { method: 'GET', path: `${proxy}/`, timeoutMs: PROXY_TIMEOUT_MS, repeatable: true, signal } as const;
    (await transport.stream(call)).resume();
    return (call) => transport.relay({ ...call, path: `${proxy}${call.path}` });
  } catch (error) {
    signal.throwIfAborted();
    if (isForbidden(error))
      throw new Failure(
        `you may not use the proxy to the web UI's Service. To see your own namespace, ask for the RoleBinding below, and name a ServiceAccount of that namespace in --account. ${describeWideRole(operator)}`,
        formatBinding(namespace, `${name}-page-narrow`),
      );
    if (isNotFound(error))
      throw new Failure(`operator ${namespace}/${name} serves no page: its chart has page.enabled=false`);
    if (error instanceof TransportError || (error instanceof ApiError && error.status >= 500)) return undefined;
    throw error;
  }
}

const describeWideRole = ({ namespace, name }: Named) =>
  `The Role ${name}-page in namespace ${namespace} shows all namespaces.`;

const formatBinding = (namespace: string, role: string) =>
  `kubectl create rolebinding ${role}-USER -n ${namespace} --role=${role} --user=USER`;

function explainForbiddenToken({ flags: { account }, namespace }: Session, operator: Named): Failure {
  if (account === undefined)
    return new Failure(
      `you may not see all namespaces. To see your own, name a ServiceAccount of it in --account. ${describeWideRole(operator)}`,
    );
  return new Failure(
    `you may not get a token of ServiceAccount ${account}. An administrator of namespace ${namespace} can allow that:`,
    `kubectl create role ${account}-token -n ${namespace} --verb=create --resource=serviceaccounts/token --resource-name=${account}`,
    formatBinding(namespace, `${account}-token`),
  );
}

/** If the operator's pod goes, the next request forwards a port to another one. */
async function openForward(session: Session, { namespace, name }: Named, signal: AbortSignal): Promise<Relay> {
  let current: Promise<Relay> | undefined;
  const open = async (): Promise<Relay> => {
    const target = { namespace, kind: 'service', name: `${name}-page`, ports: ':http' } as const;
    const { port, ended } = await forwardPort(session, { verb: 'ui', ...target, signal }).catch((error) => {
      current = undefined;
      throw error;
    });
    const server = new URL(`http://127.0.0.1:${port}`);
    const credentials = async () => ({ headers: {}, tls: {} });
    const transport = createTransport({ server, namespace, credentials, forget() {} }, systemClock);
    void ended.then(() => {
      current = undefined;
      transport.close();
    });
    return transport.relay;
  };
  session.screen.tell('The API server does not reach the operator, so the web UI comes through a port-forward.');
  current = open();
  await current.catch((error) => {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(
      `${error.message}. Check that the operator runs. The Role ${name}-page-forward has the rights for a port-forward:`,
      `kubectl get deployment ${name} -n ${namespace}`,
      formatBinding(namespace, `${name}-page-forward`),
    );
  });
  return async (call) => {
    current ??= open();
    return (await current)(call);
  };
}

/** Resolves when the user ends the command. */
async function serve(session: Session, port: number, get: (path: string) => Promise<IncomingMessage>): Promise<void> {
  const { screen, signal, flags } = session;
  // Other users of this machine, and other sites in the browser, can reach the port, but do not know this path.
  const root = `/${randomBytes(16).toString('base64url')}`;
  const server = createServer(async ({ method, url = '' }, response) => {
    const path = url.slice(root.length);
    // Nothing else of the API server can be reached with the user's credentials.
    if (method !== 'GET' || !url.startsWith(root) || !/^\/([a-z]+\.(js|css)|api(\/[\w-]+)+)?(\?|$)/.test(path))
      return refuse(response, 404, 'There is no such page. Open the address that kubectl raftsman ui has printed.');
    try {
      const answer = await get(path);
      // Without the operator's own header, this is the API server's word that it cannot reach the operator.
      if (answer.headers['content-security-policy'] === undefined)
        throw new Error(`status ${answer.resume().statusCode}`);
      const [, namespace, name] = /^\/api\/events\/([\w-]+)\/([\w-]+)$/.exec(path) ?? [];
      const events =
        namespace &&
        name &&
        answer.statusCode === 200 &&
        (await fillEvents(session, { namespace, name }, JSON.parse(await text(answer))));
      response.writeHead(
        answer.statusCode ?? 502,
        Object.fromEntries(PASSED_ON.map((name) => [name, answer.headers[name] ?? ''])),
      );
      if (events) response.end(JSON.stringify(events));
      else await pipeline(answer, response);
    } catch {
      if (!response.headersSent) refuse(response, 502, 'The operator does not answer.');
    }
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${root}/`;
  if (flags.output) screen.item({ url }, flags.output);
  else screen.print([url]);
  screen.tell('The web UI is at this address until you press Ctrl-C.');
  if (screen.isTerminal && !flags['no-browser'])
    spawn(process.platform === 'darwin' ? 'open' : 'xdg-open', [url], { stdio: 'ignore', detached: true })
      .on('error', () => {})
      .unref();
  if (!signal.aborted) await once(signal, 'abort');
  server.close().closeAllConnections();
}

function refuse(response: ServerResponse, status: number, message: string): void {
  response
    .writeHead(status, { 'content-type': 'application/json' })
    .end(JSON.stringify({ message } satisfies ErrorBody));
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
  const body: TokenRequest = {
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

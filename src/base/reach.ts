/** Finds the step at which a server is out of reach: the lookup, the connection or TLS. It sends no request. */

import { connect, isIP, type Socket } from 'node:net';
import { keepAliveClock, pause } from './clock.ts';
import { cureWords } from './cure-words.ts';

/**
 * For this long, a new pod keeps trying servers that it has never reached. A network plugin admits a pod some seconds
 * after its start, and a service mesh or a cloud identity may be late too. Another pod would meet the same.
 */
export const NEW_POD_MS = 60_000;

type Step = 'lookup' | 'connection' | 'TLS';

export interface KnockOptions {
  /** For each step. */
  readonly stepMs?: number;
  /** Also waits for the first answer of a TLS handshake, if the URL has https. */
  readonly triesTls?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** What has failed, for people. Undefined if the server takes a connection. */
export async function probeServer(url: string, options: KnockOptions = {}): Promise<string | undefined> {
  const { stepMs = 4_000, triesTls = false, signal } = options;
  const { hostname, port: given, protocol } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, '');
  const port = Number(given || (protocol === 'https:' ? 443 : 80));
  const tls = triesTls && protocol === 'https:' ? await import('node:tls') : undefined;
  let step: Step = isIP(host) ? 'connection' : 'lookup';
  return new Promise((resolve) => {
    let socket: Socket = connect({ host, port });
    const end = (failed?: string) => {
      signal?.removeEventListener('abort', giveUp);
      clearTimeout(timer);
      socket.destroy();
      resolve(failed);
    };
    const fail = (code?: string) => end(describe(step, host, `${hostname}:${port}`, code));
    const giveUp = () => fail();
    const timer = setTimeout(giveUp, stepMs);
    signal?.addEventListener('abort', giveUp);
    const begin = (next: Step) => {
      step = next;
      timer.refresh();
    };
    socket.on('error', ({ code }: NodeJS.ErrnoException) => fail(code));
    socket.once('lookup', (error) => error || begin('connection'));
    socket.once('connect', () => {
      if (tls === undefined) return end();
      begin('TLS');
      // A refused certificate is an answer too, and the real request names it better.
      socket = tls.connect({ socket, servername: isIP(host) ? undefined : host }, () => end()).on('error', () => end());
    });
  });
}

function describe(step: Step, host: string, address: string, code: string | undefined): string {
  if (step === 'TLS') return `${address} takes the connection, but does not finish the TLS handshake`;
  if (step === 'lookup')
    return code === 'ENOTFOUND'
      ? `the DNS does not know the name ${host}`
      : `the name ${host} was not resolved in time: ${cureWords().checkDns}`;
  return code === 'ECONNREFUSED'
    ? `the connection to ${address} was refused: no process listens there, or a ${cureWords().refuser} forbids it`
    : `the connection to ${address} got no answer: the host is down, or a ${cureWords().dropper} drops it`;
}

const PAUSE_MS = 500;
/** A pod's search list makes several questions of one name. */
const SLOW_DNS_MS = 10_000;
/** Each node admits a pod at its own time. But a member that is down must not delay the work for long. */
const FOR_OTHERS_MS = 3_000;

/** Waits until most of these servers take connections. Resolves to the reason if none has by the end. */
export async function awaitServers(
  urls: readonly string[],
  { withinMs = NEW_POD_MS, signal }: Pick<KnockOptions, 'signal'> & { readonly withinMs?: number } = {},
): Promise<string | undefined> {
  const done = new AbortController();
  const ended = AbortSignal.any([done.signal, ...(signal ? [signal] : [])]);
  const endAfter = (milliseconds: number) => void pause(keepAliveClock, milliseconds, ended).then(() => done.abort());
  const failures = new Map<string, string>();
  let reached = 0;
  endAfter(withinMs);
  const awaitOne = async (url: string) => {
    while (!ended.aborted) {
      const failed = await probeServer(url, { stepMs: SLOW_DNS_MS, signal: ended });
      if (failed === undefined) return endAfter(++reached > urls.length / 2 ? 0 : FOR_OTHERS_MS);
      if (!ended.aborted) failures.set(url, failed);
      await pause(keepAliveClock, PAUSE_MS, ended);
    }
  };
  await Promise.all(urls.map(awaitOne));
  done.abort();
  return reached > 0 ? undefined : failures.get(urls[0] ?? '');
}

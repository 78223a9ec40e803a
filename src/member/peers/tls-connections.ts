/**
 * Connections over TLS, in both directions. A connection is passed on only if the other side has shown what was
 * required of it. Any other is closed, and the reason reported once.
 */
import { connect, isIP, type LookupFunction, type Server, type Socket } from 'node:net';
import { connect as connectSecurely, createServer, type SecureContext, type TLSSocket } from 'node:tls';
import { hostAndPort, isSecure } from '../flags/urls.ts';
import type { ReloadingCertificates } from './member-certificates.ts';

const handshakeWithinMs = 5000;

/** One side does not accept the other's certificate, or only one speaks TLS. */
export class InsecureError extends Error {
  override readonly name = 'InsecureError';
  readonly code = 'PEER_NOT_SECURE';
}

export interface Dialled {
  readonly socket: Socket;
  /** Calls back when the connection is established, and secured if the URL asks for that. */
  readonly onReady: (act: () => void) => void;
  /** The connection's error in words, when it is about security; otherwise the error itself. */
  readonly explain: (error: Error) => Error;
}

/**
 * With https, the other side's certificate must be for the host of the URL, and this member shows its own when it is
 * asked. `addresses`: those of the host, if they have been looked up.
 */
export function dialUrl(
  url: string,
  certificates: ReloadingCertificates | undefined,
  addresses?: readonly string[],
): Dialled {
  const { host, port } = hostAndPort(url);
  const lookup = addresses && answerWith(addresses);
  if (!isSecure(url)) {
    const socket = connect({ host, port, lookup });
    return { socket, onReady: (act) => void socket.once('connect', act), explain: explainPlain };
  }
  const socket = connectSecurely({
    host,
    port,
    lookup,
    // An IP address may not be sent as a server name (RFC 6066 §3). The certificate must hold it all the same.
    servername: isIP(host) === 0 ? host : undefined,
    secureContext: certificates?.context,
    rejectUnauthorized: certificates?.areSelfSigned !== true,
  });
  let isSecured = false;
  const onReady = (act: () => void): void => {
    socket.once('secureConnect', () => {
      isSecured = true;
      const objection = certificates?.objection(socket);
      if (objection === undefined) act();
      else socket.destroy(new InsecureError(objection));
    });
  };
  return { socket, onReady, explain: (error) => explainSecure(error, isSecured) };
}

function answerWith(addresses: readonly string[]): LookupFunction {
  const found = addresses.map((address) => ({ address, family: isIP(address) }));
  // Called back later, as by a real lookup: a connection can fail at once, before its socket is set up.
  return (_host, { all }, callback) =>
    process.nextTick(() => (all ? callback(null, found) : callback(null, found[0]!.address, found[0]!.family)));
}

function explainPlain(error: Error): Error {
  const { code } = error as NodeJS.ErrnoException;
  if (code !== 'ECONNRESET') return error;
  const message = `${error.message}: if it listens with TLS, its URL must begin with https`;
  return Object.assign(new Error(message, { cause: error }), { code });
}

function explainSecure(error: Error, isSecured: boolean): Error {
  // For a name with several addresses, none of which could be connected to. The error has the first one's code.
  if (error instanceof AggregateError) return error;
  const { code = '', syscall } = error as NodeJS.ErrnoException;
  // In TLS 1.3, the other side checks this member's certificate only after this side has finished its part.
  const isRefusal = code === 'ECONNRESET' || code === 'EPIPE' || code.startsWith('ERR_SSL');
  // An error without a code, or of a system call, is the network's: no process listens, no route, no answer in time.
  const isHandshake = !isSecured && code !== '' && syscall === undefined;
  return isRefusal || isHandshake ? new InsecureError(reasonOf(error), { cause: error }) : error;
}

export interface SecureServerOptions {
  readonly certificates: ReloadingCertificates;
  readonly onConnection: (socket: TLSSocket) => void;
  /**
   * A connection was refused before it was secured. `hasCertificate`: the other side showed one, which probes and scans
   * do not.
   */
  readonly onRefused: (address: string, reason: string, hasCertificate: boolean) => void;
  /** Protocols inside TLS (RFC 7301), the best first. A client that offers only others is refused. */
  readonly protocols?: string[];
}

/** Not listening yet. `close` also ends connections that are still being secured. */
export function secureServer({ certificates, onConnection, onRefused, protocols }: SecureServerOptions): Server {
  const server = createServer({
    requestCert: certificates.areRequired,
    rejectUnauthorized: certificates.areRequired,
    handshakeTimeout: handshakeWithinMs,
    ALPNProtocols: protocols,
  });
  // Every connection gets the newest context. `setSecureContext` is meant for that, but loses `allowPartialTrustChain`.
  Object.defineProperty(server, '_sharedCreds', { get: () => certificates.context });
  const unsecured = new Set<Socket>();
  /**
   * Addresses of the sockets below TLS. They are noted on arrival, because a refused socket does not know its own any
   * more.
   */
  const addresses = new WeakMap<Socket, string>();
  const contexts = new WeakMap<Socket, SecureContext>();
  const rawOf = (socket: TLSSocket): Socket => (socket as unknown as { readonly _parent: Socket })._parent;
  const addressOf = (socket: TLSSocket): string => addresses.get(rawOf(socket)) ?? 'unknown';
  const objectionTo = (socket: TLSSocket): string | undefined => {
    // An authority may have been removed during the handshake.
    const isStale = contexts.get(rawOf(socket)) !== certificates.context && !certificates.trusts(socket);
    return isStale ? 'the CA of its certificate is no longer trusted' : certificates.objection(socket);
  };
  server.prependListener('connection', (socket: Socket) => {
    addresses.set(socket, String(socket.remoteAddress));
    contexts.set(socket, certificates.context);
    unsecured.add(socket);
    socket.once('close', () => unsecured.delete(socket));
  });
  server.on('secureConnection', (socket) => {
    unsecured.delete(rawOf(socket));
    const objection = certificates.areRequired ? objectionTo(socket) : undefined;
    if (objection === undefined) return onConnection(socket);
    onRefused(addressOf(socket), objection, true);
    socket.on('error', () => {});
    socket.destroy();
  });
  server.on('tlsClientError', (error, socket) => {
    const { authorizationError } = socket;
    // Node leaves a connection open whose handshake takes too long.
    socket.destroy();
    // Not worth a warning: ports are probed, and members stop, at any moment.
    if (!authorizationError && (error as NodeJS.ErrnoException).code === 'ECONNRESET') return;
    const reason = authorizationError ? untrusted(String(authorizationError)) : reasonOf(error);
    onRefused(addressOf(socket), reason, Boolean(authorizationError));
  });
  const close = server.close.bind(server);
  server.close = (callback) => {
    close(callback);
    for (const socket of unsecured) socket.destroy();
    return server;
  };
  return server;
}

const untrusted = (code: string): string =>
  `its certificate is not accepted (${code}): ${code === 'CERT_HAS_EXPIRED' ? 'have it read a renewed one' : 'check that it is from a CA that is trusted here'}`;

/** Puts errors of OpenSSL and Node into words. */
function reasonOf(error: Error): string {
  const { code = '', reason } = error as NodeJS.ErrnoException & { reason?: string };
  switch (code) {
    case 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE':
      return 'it shows no certificate';
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
    case 'ERR_SSL_HTTP_REQUEST':
    case 'ERR_SSL_BAD_RECORD_TYPE':
      return 'it does not speak TLS: check that its URL for this member begins with https';
    case 'ERR_TLS_HANDSHAKE_TIMEOUT':
      return `it did not finish the handshake within ${handshakeWithinMs} ms`;
    case 'ECONNRESET':
    case 'EPIPE':
      return `it ended the connection (${error.message}): it may not speak TLS, or not accept the certificate of this member`;
    default:
      return reason ?? (code === '' || error.message.includes(code) ? error.message : `${error.message} (${code})`);
  }
}

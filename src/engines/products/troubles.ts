/** What keeps the servers of a product from serving us, and what helps. */
import type { Product } from '../../api/external.ts';
import { EngineError } from '../../base/engine-error.ts';
import {
  CERTIFICATE_REFUSED,
  CERTIFICATES_UNUSABLE,
  findCode,
  HANDSHAKE_REFUSED,
  isBroken,
  type Reply,
  unexpected,
} from './connections.ts';
import type { Places, Right, ServerState } from './product.ts';

/** What one address has answered. */
export type Answered = { readonly url: string } & (
  | { readonly state: ServerState; readonly error?: undefined }
  | { readonly state?: undefined; readonly error: EngineError }
);

/** The servers that a message is about. */
export interface Subject {
  readonly product: Product;
  /** What people call them: OpenBao has a name of its own. */
  readonly name: Product | 'OpenBao';
  readonly urls: readonly string[];
  readonly places: Places;
}

export const serves = (state: ServerState | undefined): boolean =>
  state?.role === 'Leader' || state?.role === 'Follower';

/** Another server, or the same one a moment later, may do. */
export const notLeading = (message: string): EngineError =>
  new EngineError('ENGINE_UNAVAILABLE', message, { reason: 'noLeader' });

const advise = ({ code, message, cause, reason }: EngineError, advice: string) =>
  new EngineError(code, `${message}. ${advice}`, { cause, reason });

const commandFor = ({ name }: Subject) => (name === 'OpenBao' ? 'bao' : 'vault');

/** Why an address is of no use now, and what helps. Undefined if a server there serves. */
export function explainAnswer(subject: Subject, { url, state, error }: Answered): EngineError | undefined {
  if (state === undefined) return explainSilence(subject, error);
  const { product, name } = subject;
  const server = `${name} at ${url}`;
  if (state.unfit !== undefined) return new EngineError('ENGINE_MISTAKEN', `${server} ${state.unfit}`);
  if (state.isRemoved)
    return notLeading(
      `${server} was removed from its cluster, and no key unseals it. Move its data folder aside, restart it, and let it join again. If a restore has removed all servers, block their way to the ${name} that wrote the archive, initialize them again, and repeat the restore`,
    );
  if (state.role === 'Sealed')
    return notLeading(`${server} is sealed: unseal it (${commandFor(subject)} operator unseal)`);
  if (state.role === 'Uninitialized') return notLeading(`${server} is not initialized, and has joined no cluster`);
  if (state.role !== 'NoLeader') return undefined;
  const stale = `. To keep the data that it has, run raftsman archive save --engine ${product} --stale`;
  return notLeading(`${server} knows no leader${product === 'Vault' ? '' : stale}`);
}

function explainSilence(subject: Subject, error: EngineError): EngineError {
  const { product, urls, places } = subject;
  const code = findCode(error);
  const certificate = `put a client certificate that they trust into ${places.certificate}`;
  if (code === CERTIFICATES_UNUSABLE) return advise(error, `Check ${places.ca}, and ${places.certificate}`);
  if (code === CERTIFICATE_REFUSED) return advise(error, `The servers verify their clients: ${certificate}`);
  if (code === HANDSHAKE_REFUSED) {
    const settings = product === 'Vault' ? ' (tls_max_version and tls_cipher_suites of the listener)' : '';
    return advise(
      error,
      `If the servers verify their clients, ${certificate}. Otherwise allow TLS 1.2 or later${settings}`,
    );
  }
  if (error.reason === 'tls')
    return advise(
      error,
      `Put the CA of the servers into ${places.ca}. If their certificates are for another name, set ${places.serverName}`,
    );
  if (product !== 'Vault') return error;
  if (isBroken(code))
    return advise(
      error,
      'If this lasts, check the listener: proxy_protocol_behavior or tls_require_and_verify_client_cert may shut this client out',
    );
  if (urls.length > 1 || !['refused', 'unreachable'].includes(error.reason ?? '')) return error;
  return advise(
    error,
    `The Service NAME-active of the Helm chart leads nowhere while no server is active, as when all are sealed. Run ${commandFor(subject)} status in each pod, and unseal those that are sealed`,
  );
}

const tooSlow =
  'The listener allows 30 s for a whole request by default. Raise http_read_timeout in the listener of each server, restart them, and restore again';

/** For an answer to a transfer that is neither a success nor a refusal of the token. */
export function explainReply({ product, places }: Subject, reply: Reply): EngineError {
  const error = unexpected(reply);
  if (product !== 'Vault') return error;
  // The server passes these errors of Go on, all with status 500.
  if (/i\/o timeout/.test(reply.words) && /read/.test(reply.words)) return advise(error, tooSlow);
  if (reply.status === 413 || /request body too large/.test(reply.words))
    return advise(
      error,
      'Raise max_request_size in the listener of each server, and the limit of any proxy on the way',
    );
  if (reply.status !== 404) return error;
  const cure = places.namespace ? `unset ${places.namespace}` : 'use a listener without chroot_namespace';
  return advise(error, `Only the root namespace has snapshots: ${cure}`);
}

/** For a transfer that has ended without a whole answer. */
export function explainBreak({ product }: Subject, right: Right, error: EngineError): EngineError {
  if (product !== 'Vault' || !isBroken(findCode(error))) return error;
  return right === 'save'
    ? advise(error, 'If this happens again, raise http_write_timeout of the listener, or the time limit of a proxy')
    : advise(error, `A time limit may have ended it. ${tooSlow}`);
}

/** With the address, unless the message has it. */
export function at(url: string, error: EngineError): EngineError {
  if (error.message.includes(new URL(url).host)) return error;
  return new EngineError(error.code, `${url}: ${error.message}`, { cause: error, reason: error.reason });
}

/** One error for all addresses. A wrong product says more than an address that cannot be reached. */
export function oneOf(errors: readonly EngineError[]): EngineError {
  const cause = errors.find(({ code }) => code !== 'ENGINE_UNAVAILABLE') ?? errors[0]!;
  return new EngineError(cause.code, errors.map(({ message }) => message).join('; '), { cause, reason: cause.reason });
}

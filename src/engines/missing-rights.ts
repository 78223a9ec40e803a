/** Explains why members with users refuse a request, and names the command that grants the right. */
import { X509Certificate } from 'node:crypto';
import { EngineError, NotAllowedError } from '../base/engine-error.ts';
import { quoteWord } from '../base/quote-word.ts';
import { EtcdError } from '../etcd/errors.ts';
import type { Access } from './connection-credentials.ts';

/** The user that members see in this certificate. Undefined when it has no common name. */
export function commonNameOf(certificate: string | Uint8Array): string | undefined {
  const { CN } = new X509Certificate(certificate).toLegacyObject().subject as { readonly CN?: string | string[] };
  // Go, and so etcd, takes the last of several.
  return (Array.isArray(CN) ? CN.at(-1) : CN) || undefined;
}

/** For a user that exists. */
export const grantingRoot = (user: string): string => `etcdctl user grant-role ${quoteWord(user)} root`;

/** The command with which root creates the user for certificates with this common name. */
export const lettingIn = (user: string): string =>
  `etcdctl user add ${quoteWord(user)} --no-password && ${grantingRoot(user)}`;

const SECRETS = 'a Secret of spec.external.secretNames';

/**
 * Explains to people why the members refused us. Returns any other error unchanged. `what`: what was to be done, such
 * as `take snapshots`.
 */
export function whoIsRefused(error: unknown, what: string, { tls, user }: Access = {}): unknown {
  if (!(error instanceof EngineError) || error.code !== 'ENGINE_FORBIDDEN' || error instanceof NotAllowedError)
    return error;
  const no = (words: string) => new NotAllowedError(error, words);
  const detail = `(${error.message})`;
  if (error.reason === 'tls')
    return no(
      `the members do not accept the client certificate ${detail}: put tls.crt and tls.key of a client that they trust into ${SECRETS}`,
    );
  const code = error.cause instanceof EtcdError ? error.cause.code : undefined;
  if (code === 'ETCD_AUTH_FAILED')
    return no(
      `user ${user?.name} is unknown, or has another password ${detail}: correct username and password in ${SECRETS}`,
    );
  const bearer = user || !tls?.cert ? undefined : commonNameOf(tls.cert);
  if (!user && (bearer === undefined || code === 'ETCD_USER_EMPTY'))
    return no(
      `to ${what}, the operator must be an etcd user, but no user is named ${detail}: put username and password of one with the role root into ${SECRETS}`,
    );
  return user
    ? no(
        `user ${user.name} may not ${what} ${detail}: that needs the role root. As root run: ${grantingRoot(user.name)}`,
      )
    : no(
        `user ${bearer}, named by the certificate, may not ${what} ${detail}: that needs the role root. As root run: ${lettingIn(bearer!)}`,
      );
}

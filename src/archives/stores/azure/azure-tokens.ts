/** Tokens from Azure's library for logins. Import this file lazily. */
import { AzureAuthorityHosts, ClientAssertionCredential, type TokenCredential } from '@azure/identity';
import { type Send, sendTo } from '../library-call.ts';
import type { LibraryToken } from '../library-token.ts';
import { azureTransport } from './azure-transport.ts';

export async function tokenOf(credential: TokenCredential): Promise<LibraryToken> {
  const token = await credential.getToken('https://storage.azure.com/.default');
  return { value: token?.token, expiresAt: token?.expiresOnTimestamp };
}

interface Workload {
  /** The URL of Microsoft Entra. */
  readonly host: string;
  readonly tenant: string;
  readonly client: string;
  /** The token of the pod's ServiceAccount. */
  readonly assertion: string;
}

export function workloadToken({ host, tenant, client, assertion }: Workload, send: Send): Promise<LibraryToken> {
  // The library knows the paths of the public cloud, so it sends a single request, and only `host` gets it.
  const options = { ...azureTransport(sendTo(host, send)), authorityHost: AzureAuthorityHosts.AzurePublicCloud };
  return tokenOf(new ClientAssertionCredential(tenant.trim(), client.trim(), async () => assertion, options));
}

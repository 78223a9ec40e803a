/** Tokens for a client secret, for `az login`, or for the machine's managed identity. */

import { AzureCliCredential, ClientSecretCredential, ManagedIdentityCredential } from '@azure/identity';
import { deniedError, type TokenSource } from '../../../archives/stores/access-token.ts';
import { tokenOf } from '../../../archives/stores/azure/azure-tokens.ts';
import { azureTransport } from '../../../archives/stores/azure/azure-transport.ts';
import { askLibrary } from '../../../archives/stores/library-token.ts';
import type { Environment } from '../../../archives/stores/store.ts';
import { bareText } from '../../../base/bare-text.ts';
import { firstThatWorks } from './first-that-works.ts';

/** The library also reads the variables of this process, for the addresses of its servers. */
export function azureLogin(env: Environment, note: (text: string) => void): TokenSource {
  const [tenantId, clientId, secret] = ['AZURE_TENANT_ID', 'AZURE_CLIENT_ID', 'AZURE_CLIENT_SECRET'].map(
    (name) => bareText(env[name]) || undefined,
  );
  if (env['AZURE_CLIENT_SECRET'] !== undefined) return clientSecret(tenantId, clientId, secret);
  return firstThatWorks([
    { name: 'az', tokens: azLogin(tenantId), onChosen: () => note('using the login of az') },
    {
      name: 'Managed identity',
      tokens: managedIdentity(clientId),
      onChosen: () => note("using this machine's managed identity"),
    },
  ]);
}

function clientSecret(tenantId?: string, clientId?: string, secret?: string): TokenSource {
  if (!tenantId || !clientId || !secret)
    throw deniedError('a client secret needs AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET: set all three');
  const refusal = `the application ${clientId} gets no token; check AZURE_CLIENT_SECRET, and whether it has expired`;
  return (options = {}) =>
    askLibrary({ field: 'AZURE_AUTHORITY_HOST', refusal }, options, (send) =>
      // Discovery would ask Microsoft's public cloud about the server that the user has named.
      tokenOf(
        new ClientSecretCredential(tenantId, clientId, secret, {
          ...azureTransport(send),
          disableInstanceDiscovery: true,
        }),
      ),
    );
}

function azLogin(tenantId: string | undefined): TokenSource {
  return (options = {}) =>
    askLibrary({ field: 'az', refusal: 'it gives no token' }, options, () =>
      tokenOf(new AzureCliCredential({ tenantId, processTimeoutInMs: 30_000 })),
    );
}

/**
 * Outside of Azure nothing answers, so the wait is short. It gets no signal, because the library keeps its first client
 * for all later calls.
 */
function managedIdentity(clientId: string | undefined): TokenSource {
  const words = { field: 'that this machine runs in Azure', refusal: 'this machine gets no token' };
  return () =>
    askLibrary(words, { direct: true, idleMs: 1_000 }, (send) =>
      tokenOf(new ManagedIdentityCredential({ ...azureTransport(send), clientId })),
    );
}

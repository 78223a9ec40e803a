/** The Secret that a store names, and the variables through which a process that opens the store gets its content. */

import { byPlace, type RaftSnapshotStoreSpec } from '../../api/store.ts';
import { bareText } from '../../base/bare-text.ts';
import { type Environment, StoreError } from './store.ts';

export interface StoreSecret {
  readonly name: string;
  /** The key in the Secret for each variable. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** For each variable, the field of the spec in which users can name another key of the Secret. */
  readonly fields?: Readonly<Record<string, string>>;
  /**
   * One of these keys is enough, and all others may be missing. Without this list, the Secret must have every key that
   * is named.
   */
  readonly oneOf?: readonly string[];
  /**
   * No server that the store's spec names gets the credentials, or a token made with them. So the Secret needs no
   * label, whatever its keys are called.
   */
  readonly sealed?: boolean;
}

export function secretOf(spec: RaftSnapshotStoreSpec): StoreSecret | undefined {
  return byPlace(spec, {
    volume: (): StoreSecret | undefined => undefined,
    s3: ({ credentialsSecret: secret }) =>
      secret && {
        name: secret.name,
        variables: {
          AWS_ACCESS_KEY_ID: secret.accessKeyIdKey,
          AWS_SECRET_ACCESS_KEY: secret.secretAccessKeyKey,
          AWS_SESSION_TOKEN: secret.sessionTokenKey,
        },
        fields: {
          AWS_ACCESS_KEY_ID: 'accessKeyIdKey',
          AWS_SECRET_ACCESS_KEY: 'secretAccessKeyKey',
          AWS_SESSION_TOKEN: 'sessionTokenKey',
        },
      },
    azure: ({ credentialsSecret: secret }) =>
      secret && {
        name: secret.name,
        variables: Object.fromEntries(['AZURE_STORAGE_ACCOUNT', ...azureKeys].map((key) => [key, key])),
        oneOf: azureKeys,
      },
    gcs: ({ credentialsSecret: secret, endpoint }) =>
      // Without an endpoint in the spec, only Google's own servers get the tokens.
      secret && {
        name: secret.name,
        variables: { GOOGLE_CREDENTIALS: secret.key },
        fields: { GOOGLE_CREDENTIALS: 'key' },
        sealed: endpoint === undefined,
      },
  });
}

/** The names that Azure's own tools know. */
export const azureKeys = ['AZURE_STORAGE_KEY', 'AZURE_STORAGE_SAS_TOKEN', 'AZURE_STORAGE_CONNECTION_STRING'] as const;

/**
 * The values of these variables. If all that are set are empty, that is a mistake in a Secret. Then this throws, and
 * the identity of this process is not used instead.
 */
export function credentialsIn<Name extends string>(
  environment: Environment,
  names: readonly Name[],
): { readonly [N in Name]?: string } {
  const given = names.filter((name) => environment[name] !== undefined);
  const present = given.filter((name) => bareText(environment[name]) !== '');
  if (given.length > 0 && present.length === 0)
    throw new StoreError(
      'STORE_ACCESS_DENIED',
      `${given.join(' and ')} ${given.length === 1 ? 'is' : 'are'} empty: put the credentials into the Secret that the store names`,
    );
  return Object.fromEntries(present.map((name) => [name, bareText(environment[name])])) as {
    readonly [N in Name]?: string;
  };
}

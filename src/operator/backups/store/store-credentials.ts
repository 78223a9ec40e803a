/**
 * Which Secrets a store may take its credentials from. There have to be limits, since the author of a store decides
 * where the credentials are sent.
 */

import type { Environment } from '../../../archives/stores/store.ts';
import type { StoreSecret } from '../../../archives/stores/store-secret.ts';
import { bareText } from '../../../base/bare-text.ts';
import type { Secret } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { MANAGED_BY } from '../../resources/labels.ts';

/** Label of a Secret: `"true"` says that its keys are the credentials of a store, whatever their names. */
export const STORE_CREDENTIALS = 'raftsman.dev/store-credentials';

/** Whether a store that names keys of its own may use any Secret, or only those with the label. */
export type StoreSecrets = 'Any' | 'Labelled';

export type SecretVerdict =
  | { readonly kind: 'credentials'; readonly environment: Environment; readonly unlabelled: boolean }
  /** `field`: where the store can name another key. Undefined if any of several keys would do. */
  | {
      readonly kind: 'secretKeyMissing';
      readonly secret: string;
      readonly keys: readonly string[];
      readonly field?: string | undefined;
    }
  /** `label`: whether the label on the Secret would allow it. */
  | { readonly kind: 'secretRefused'; readonly secret: string; readonly why: string; readonly label: boolean };

/** Types that never hold the credentials of a store, whatever a label says. */
const foreign = new Set([
  'kubernetes.io/service-account-token',
  'kubernetes.io/tls',
  'kubernetes.io/dockercfg',
  'kubernetes.io/dockerconfigjson',
  'bootstrap.kubernetes.io/token',
  'helm.sh/release.v1',
]);
/** Types for another use, unless the label says otherwise. */
const foreignTypes = new Set(['kubernetes.io/basic-auth', 'kubernetes.io/ssh-auth']);

export function judgeSecret(wanted: StoreSecret, secret: Live<Secret>, allowed: StoreSecrets): SecretVerdict {
  const { name, variables, fields = {}, oneOf, sealed = false } = wanted;
  const { type = 'Opaque', metadata, data = {} } = secret;
  const refuse = (why: string, label = false) => ({ kind: 'secretRefused', secret: name, why, label }) as const;
  if (foreign.has(type)) return refuse(`its type is ${type}`);
  if (metadata.labels?.[MANAGED_BY] === 'raftsman') return refuse('it holds certificates or passwords of Raftsman');
  const labelled = metadata.labels?.[STORE_CREDENTIALS] === 'true';
  if (!labelled && foreignTypes.has(type)) return refuse(`its type is ${type}`, true);
  const named = Object.entries(variables).flatMap(([variable, key]) => (key === undefined ? [] : [{ variable, key }]));
  // Some values are sent as they are, such as the ID of a key. Then only the usual names of the keys show that the
  // Secret is meant for a store.
  const usual = sealed || named.every(({ variable, key }) => key === variable);
  const unlabelled = !usual && !labelled;
  if (unlabelled && allowed === 'Labelled')
    return refuse('the store names keys of its own, but the Secret lacks the label that allows this', true);
  const textOf = (key: string) => bareText(Buffer.from(data[key] ?? '', 'base64').toString('utf8')) ?? '';
  const isMissing = (key: string) => textOf(key) === '';
  if (oneOf?.every(isMissing)) return { kind: 'secretKeyMissing', secret: name, keys: oneOf };
  const missing = oneOf ? undefined : named.find(({ key }) => isMissing(key));
  if (missing) return { kind: 'secretKeyMissing', secret: name, keys: [missing.key], field: fields[missing.variable] };
  return {
    kind: 'credentials',
    environment: Object.fromEntries(
      named.filter(({ key }) => !isMissing(key)).map(({ variable, key }) => [variable, textOf(key)]),
    ),
    unlabelled,
  };
}

/** The command that allows the use of a Secret. */
export function labelLine(secret: string, namespace: string): string {
  return `kubectl label secret ${secret} --namespace ${namespace} ${STORE_CREDENTIALS}=true`;
}

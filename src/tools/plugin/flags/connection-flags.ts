/** kubectl's flags that say which Kubernetes is meant, and who asks. Every command takes them. */
import type { Overrides } from '../../../kube/kubeconfig-choice.ts';
import { type Flag, UsageError } from './flag.ts';

/** Those that replace a part of the kubeconfig. */
const overriding = {
  as: { value: 'USER', help: 'act as this user' },
  'as-group': { value: 'GROUP', multiple: true, help: 'act as a member of this group; may be repeated' },
  'as-uid': { value: 'UID', help: 'act with this UID' },
  cluster: { value: 'NAME', help: 'the Kubernetes cluster of the kubeconfig' },
  user: { value: 'NAME', help: 'the user of the kubeconfig' },
  server: { short: 's', value: 'URL', help: 'the address of the API server' },
  token: { value: 'TOKEN', help: 'the token for the API server' },
  'client-certificate': { value: 'FILE', help: 'your certificate for the API server' },
  'client-key': { value: 'FILE', help: 'the key of that certificate' },
  'certificate-authority': { value: 'FILE', help: 'the CA of the API server' },
  'tls-server-name': { value: 'NAME', help: "the name in the API server's certificate" },
  'insecure-skip-tls-verify': { help: "do not check the API server's certificate" },
} as const satisfies Record<keyof Overrides, Flag>;

export const connectionFlags = {
  namespace: { short: 'n', value: 'NAME', help: 'the namespace (default: that of the context)' },
  context: { value: 'NAME', help: 'the context of the kubeconfig' },
  kubeconfig: { value: 'FILE', help: 'the kubeconfig' },
  'request-timeout': { value: 'TIME', help: 'how long one request may take, such as 5s; 0: no limit (default: 30s)' },
  ...overriding,
} as const satisfies Record<string, Flag>;

export const pickOverrides = (flags: Overrides): Overrides =>
  Object.fromEntries(Object.entries(flags).filter(([name]) => Object.hasOwn(overriding, name)));

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/** In milliseconds. As in kubectl, a bare number is seconds, and 0 is no limit. */
export function parseRequestTimeout(text: string): number {
  const spelled = /^\d+$/.test(text) ? `${text}s` : text;
  const parts = [...spelled.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ms|s|m|h)/g)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== spelled)
    throw new UsageError(`--request-timeout is "${text}": use a time such as 5s or 2m, or 0 for no limit`);
  const total = parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit!]!, 0);
  return total || Number.POSITIVE_INFINITY;
}

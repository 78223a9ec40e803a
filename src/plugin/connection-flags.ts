/** kubectl's flags that say which Kubernetes is meant, and who asks. Every command takes them. */
import type { Flag } from './usage.ts';

export const connectionFlags = {
  namespace: { short: 'n', value: 'NAME', help: 'the namespace (default: that of the context)' },
  context: { value: 'NAME', help: 'the context of the kubeconfig' },
  kubeconfig: { value: 'FILE', help: 'the kubeconfig' },
} as const satisfies Record<string, Flag>;

/** Records which rights of the chart's role an operator uses, from the requests of its client. */
import type { KubeClient } from '../../../src/kube/contract.ts';
import type { ResourceType } from '../../../src/kube/objects.ts';

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** The verbs that Kubernetes checks for each method. Applying an object may create it. */
const verbs: Readonly<Record<string, readonly string[]>> = {
  get: ['get'],
  find: ['get'],
  list: ['list'],
  listAll: ['list'],
  watch: ['watch'],
  create: ['create'],
  replace: ['update'],
  patch: ['patch'],
  apply: ['patch', 'create'],
  delete: ['delete'],
};

/** The same client, which adds `verb resource.group` to `used`. */
export function noting(client: KubeClient, used: Set<string>): KubeClient {
  return new Proxy(client, {
    get(target, name: keyof KubeClient & string) {
      const member = target[name];
      if (typeof member !== 'function') return member;
      const call = member as (...args: unknown[]) => unknown;
      return (...args: unknown[]) => {
        const answer = call.apply(target, args);
        if (name === 'fenced') return noting(answer as KubeClient, used);
        const { group, plural } = (args[0] ?? {}) as ResourceType;
        const { subresource } = (args.at(-1) ?? {}) as { subresource?: string };
        const resource = `${plural}${subresource === undefined ? '' : `/${subresource}`}.${group}`;
        for (const verb of verbs[name] ?? []) used.add(`${verb} ${resource}`);
        return answer;
      };
    },
  });
}

/**
 * Each right on its own, written as in `used`. Rights on finalizers are left out: Kubernetes checks them when an object
 * names an owner, so no request shows them.
 */
export const rightsIn = (rules: readonly Rule[]): string[] =>
  rules
    .filter(({ resources }) => !resources.some((one) => one.endsWith('/finalizers')))
    .flatMap(({ apiGroups, resources, verbs: all }) =>
      apiGroups.flatMap((group) => resources.flatMap((one) => all.map((verb) => `${verb} ${one}.${group}`))),
    )
    .sort();

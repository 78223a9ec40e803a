/**
 * Accounts, rights and objects in a real API server, for tests in which no controller of ours runs. The tests write
 * each status.
 */
import { apiVersion } from '../../../src/api/meta.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { createTransport } from '../../../src/kube/api-transport.ts';
import { apiVersionOf, type KubeObject, type ResourceType } from '../../../src/kube/objects.ts';
import type { ApiServer } from '../../kube/api-server.ts';
import { until } from '../../setup/until.ts';

const RBAC = 'rbac.authorization.k8s.io';
const typeOf = (group: string, kind: string, namespaced = true): ResourceType => ({
  group,
  version: 'v1',
  kind,
  plural: `${kind.toLowerCase()}s`,
  namespaced,
});
const serviceAccounts = typeOf('', 'ServiceAccount');
const [roles, bindings] = [typeOf(RBAC, 'Role'), typeOf(RBAC, 'RoleBinding')];
const reviews = typeOf('authorization.k8s.io', 'SubjectAccessReview', false);

export const LONG_AGO = '2020-01-01T00:00:00Z';

/** The spec of a cluster whose members never run. */
export const small = { storage: { size: '64Mi' }, tls: { mode: 'Disabled' } };

export const condition = (type: string, status: string, reason: string, message = '') => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: LONG_AGO,
});

export interface Account {
  readonly namespace: string;
  readonly name: string;
  /** As Kubernetes calls it. */
  readonly user: string;
  readonly token: string;
}

export interface Right {
  readonly resources: readonly string[];
  readonly verbs?: readonly string[];
  readonly group?: string;
}

export class Place {
  readonly server: ApiServer;
  readonly namespace: string;
  #grants = 0;

  static async in(server: ApiServer, name: string): Promise<Place> {
    return new Place(server, await server.namespace(name));
  }

  constructor(server: ApiServer, namespace: string) {
    this.server = server;
    this.namespace = namespace;
  }

  ref(name: string) {
    return { namespace: this.namespace, name };
  }

  /** `fields`: all beside the kind and the name. */
  create(type: ResourceType, name: string, { metadata, ...fields }: { metadata?: object; [field: string]: unknown }) {
    const object = { apiVersion: apiVersionOf(type), kind: type.kind, metadata: { ...this.ref(name), ...metadata } };
    return this.server.client.create(type, { ...object, ...fields } as KubeObject);
  }

  async put(type: ResourceType, name: string, spec: object, status?: object, metadata: object = {}): Promise<void> {
    await this.create(type, name, { metadata, spec });
    if (status) await this.setStatus(type, name, status);
  }

  async setStatus(type: ResourceType, name: string, status: object): Promise<void> {
    await this.server.client.patch(type, this.ref(name), { status }, { subresource: 'status' });
  }

  /** One without any right. */
  async account(name: string): Promise<Account> {
    await this.create(serviceAccounts, name, {});
    const transport = createTransport(this.server.connection, systemClock);
    const path = `/api/v1/namespaces/${this.namespace}/serviceaccounts/${name}/token`;
    const answer = await transport
      .json({ method: 'POST', path, body: {}, timeoutMs: 60_000, repeatable: true })
      .finally(() => transport.close());
    const { token } = (answer as { status: { token: string } }).status;
    return { ...this.ref(name), user: `system:serviceaccount:${this.namespace}:${name}`, token };
  }

  /**
   * Gives a right in this namespace, and resolves to a function that takes it away. Both wait until the API server
   * decides so.
   */
  async allow(account: Account, right: Right): Promise<() => Promise<void>> {
    const { resources, verbs = ['list'], group = apiVersion.split('/')[0] } = right;
    const name = `grant-${++this.#grants}`;
    await this.create(roles, name, { rules: [{ apiGroups: [group], resources, verbs }] });
    await this.create(bindings, name, {
      roleRef: { apiGroup: RBAC, kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: account.name, namespace: account.namespace }],
    });
    const [resource, subresource] = resources[0]!.split('/');
    const resourceAttributes = { namespace: this.namespace, group, resource, subresource, verb: verbs[0] };
    const review = {
      apiVersion: apiVersionOf(reviews),
      kind: reviews.kind,
      metadata: { name: '' },
      spec: { user: account.user, resourceAttributes },
    };
    const decided = (allowed: boolean) =>
      until(`the right of ${account.name} to be ${allowed}`, async () => {
        const { status } = (await this.server.client.create(reviews, review)) as { status?: { allowed: boolean } };
        return status?.allowed === allowed;
      });
    await decided(true);
    return async () => {
      await this.server.client.delete(bindings, this.ref(name));
      await decided(false);
    };
  }
}

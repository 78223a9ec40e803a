/** One server of Vault, Nomad or Consul in a namespace, with the names that the charts of Vault and Consul give. */

import { basename } from 'node:path';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { productImage } from '../../../hack/kubernetes/products.ts';
import { toStderr } from '../../../hack/kubernetes/progress.ts';
import type { Product } from '../../../src/api/external.ts';
import { dialects } from '../../../src/engines/products/servers.ts';
import { Admin, argumentsOf, configOf } from '../../engines/products/real-servers.ts';
import type { Kubectl } from '../kubectl.ts';
import { kubeconfig } from '../namespace.ts';
import { localNode } from './local.ts';

const serviceOf: Readonly<Record<Product, string>> = {
  Vault: 'vault-active',
  Nomad: 'nomad',
  Consul: 'consul-consul-server',
};

const TLS_PORT = 8443;

export class ProductPod {
  /** The certificate of the present cluster's CA. */
  ca = '';
  readonly #product: Product;
  readonly #kubectl: Kubectl;
  readonly #name: string;

  constructor(product: Product, kubectl: Kubectl) {
    this.#product = product;
    this.#kubectl = kubectl;
    this.#name = product.toLowerCase();
  }

  /** Its address for pods. */
  get url(): string {
    const port = this.#product === 'Consul' ? 8501 : dialects[this.#product].port;
    return `${this.hasTls ? 'https' : 'http'}://${serviceOf[this.#product]}.${this.#kubectl.namespace}.svc:${port}`;
  }

  /** Whether its Service offers only TLS. The administrator uses the pod's plain port. */
  get hasTls(): boolean {
    return this.#product !== 'Nomad';
  }

  /** Each new cluster has another CA. */
  async #configure(): Promise<void> {
    const { port } = dialects[this.#product];
    const usual = configOf(this.#product, '/data', '0.0.0.0', [port, port + 1, port + 2]) as Record<string, object>;
    const forVault = {
      address: `0.0.0.0:${TLS_PORT}`,
      tls_cert_file: '/config/tls.crt',
      tls_key_file: '/config/tls.key',
    };
    const withTls = {
      Vault: { listener: [usual['listener'], { tcp: forVault }] },
      Consul: {
        ports: { ...usual['ports'], https: TLS_PORT },
        cert_file: '/config/tls.crt',
        key_file: '/config/tls.key',
      },
      Nomad: {},
    }[this.#product];
    const authority = newAuthority(`${this.#name}-ca`);
    const { certificate, key } = issue(authority, { commonName: this.#name, hosts: [new URL(this.url).hostname] });
    this.ca = authority.certificate;
    const data = { 'server.json': JSON.stringify({ ...usual, ...withTls }), 'tls.crt': certificate, 'tls.key': key };
    await this.#kubectl.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: this.#name }, data }),
    );
  }

  async install(): Promise<void> {
    const [product, name, { namespace }] = [this.#product, this.#name, this.#kubectl];
    const image = await productImage(basename(localNode(kubeconfig()).folder), product, toStderr());
    const { port } = dialects[product];
    const labels = { 'app.kubernetes.io/name': name };
    const container = {
      name,
      image,
      args: [...argumentsOf[product], '/config/server.json'],
      env: [
        { name: 'HOME', value: '/data' },
        { name: 'TMPDIR', value: '/data' },
        { name: 'VAULT_ADDR', value: `http://127.0.0.1:${port}` },
      ],
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      readinessProbe: { tcpSocket: { port }, periodSeconds: 1 },
      volumeMounts: ['config', 'data'].map((one) => ({ name: one, mountPath: `/${one}` })),
    };
    const spec = {
      serviceAccountName: name,
      terminationGracePeriodSeconds: 1,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 100,
        fsGroup: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [container],
      // The data end with the pod.
      volumes: [
        { name: 'config', configMap: { name } },
        { name: 'data', emptyDir: {} },
      ],
    };
    const items = [
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: serviceOf[product] },
        spec: {
          selector: labels,
          ports: [{ port: Number(new URL(this.url).port), targetPort: this.hasTls ? TLS_PORT : port }],
        },
      },
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name },
        spec: {
          replicas: 0,
          serviceName: name,
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec },
        },
      },
      // With this, Vault's chart lets it review tokens.
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRoleBinding',
        metadata: { name: `${namespace}-server-binding` },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:auth-delegator' },
        subjects: [{ kind: 'ServiceAccount', name, namespace }],
      },
    ];
    await this.#kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  /** Starts the server without data, and makes a new cluster of it. */
  async begin(): Promise<Admin> {
    const kubectl = this.#kubectl;
    await this.#configure();
    await kubectl.run(['scale', `statefulset/${this.#name}`, '--replicas=1']);
    const address = await kubectl.until(
      `${this.#name} to listen`,
      300_000,
      async () => {
        const status = (await kubectl.get('pod', `${this.#name}-0`))?.status;
        const [container] = (status?.['containerStatuses'] ?? []) as { readonly ready: boolean }[];
        return container?.ready === true && (status!['podIP'] as string);
      },
      () => kubectl.run(['logs', `${this.#name}-0`, '--tail=20']),
    );
    const admin = new Admin(this.#product, `http://${address}:${dialects[this.#product].port}`);
    await admin.begin();
    return admin;
  }

  /** The server and its data are gone. */
  async burn(): Promise<void> {
    await this.#kubectl.run(['scale', `statefulset/${this.#name}`, '--replicas=0']);
    await this.#kubectl.run(['delete', 'pod', `${this.#name}-0`, '--ignore-not-found']);
  }
}

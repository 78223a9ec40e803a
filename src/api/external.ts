/** `spec.external` of a RaftCluster: an etcd, Vault, Nomad or Consul that users already run, and where it is. */
import * as Type from 'typebox';
import { choice, flag, listOf, nameOf, rules, spelled } from './schema.ts';

/** The label of Secrets whose credentials the operator may send to members. */
export const CLUSTER_CREDENTIALS = 'raftsman.dev/cluster-credentials';

/** Engines whose servers the operator never runs, and which send and take whole archives. OpenBao counts as Vault. */
export const products = ['Vault', 'Nomad', 'Consul'] as const;
export type Product = (typeof products)[number];

export const isProduct = (engine: string | undefined): engine is Product =>
  products.some((product) => product === engine);

const OPENBAO = '+openbao';

/**
 * A version in `status.version` of a RaftCluster. OpenBao is marked with build metadata, as Vault Enterprise marks
 * itself with `+ent`.
 */
export const markOpenBao = (version: string): string => `${version}${OPENBAO}`;

/** The version as the product itself states it, and as the tags of its images have it. */
export const unmarkVersion = (version: string): string => version.replaceAll(OPENBAO, '');

/**
 * Whether the servers of a RaftCluster are OpenBao, by its status: `version` is `2.6.2+openbao`, also while no server
 * answers. With the status of one of its RaftSnapshots: whether OpenBao wrote that archive. Its `engineVersion` has no
 * mark, since it is stored as the tag of an image. OpenBao began with 2.0, so an archive of 1.x is from the Vault that
 * the cluster was before.
 */
export function isOpenBao(
  cluster: { readonly version?: string | undefined } | undefined,
  snapshot?: { readonly engineVersion?: string | undefined },
): boolean {
  return cluster?.version?.includes(OPENBAO) === true && !/^[01]\./.test(snapshot?.engineVersion ?? '');
}

const login = Type.Object(
  {
    kubernetesRole: Type.Optional(
      Type.String({
        description:
          "The role of Vault's Kubernetes auth method with which Jobs log in. They send a token of their ServiceAccount, with the audience raftsman. Default: they use only the Secrets.",
        minLength: 1,
        maxLength: 253,
        ...spelled('^[-.\\w]+$', 'must be the name of a role: letters, digits, "-", "_" and "."'),
      }),
    ),
    path: Type.Optional(
      Type.String({
        description:
          'The path of the auth method below auth/. Default: kubernetes with kubernetesRole, and otherwise approle.',
        minLength: 1,
        maxLength: 253,
        ...spelled(
          '^\\w[-.\\w]*(/\\w[-.\\w]*)*/?$',
          'must be a path as vault auth list prints it, such as kubernetes-eu/',
        ),
      }),
    ),
  },
  { description: 'How to log in to Vault, without a token in a Secret.' },
);

const verification = Type.Object(
  {
    image: Type.Optional(
      Type.String({
        description:
          'The image of the server. If it has no tag, it gets the version that wrote the archive. Default: hashicorp/vault, openbao/openbao, hashicorp/nomad or hashicorp/consul.',
        minLength: 1,
        maxLength: 512,
        ...spelled('^[^\\s]+$', 'must be the name of an image, without spaces'),
      }),
    ),
    unsealSecretName: Type.Optional(
      nameOf(
        'A Secret with what unseals Vault: unseal-keys, with one key a line, or seal.hcl, with the seal block of an auto-unseal. For Nomad: seal.hcl, with its keyring blocks. Default: the server takes the archive, and stays sealed.',
      ),
    ),
  },
  { description: 'The server that is started for a restore test of Vault, Nomad or Consul.' },
);

const endpoint = Type.String({
  description: 'The URL of a member, or of a Service or load balancer in front of members.',
  minLength: 8,
  maxLength: 512,
  ...spelled(
    '^https?://[^\\s/?#@,]+/?$',
    'must be a URL that begins with https:// or http://, such as https://etcd.default.svc:2379: one URL for each item, without a path',
  ),
});

export const external = Type.Object(
  {
    engine: choice(
      ['Etcd', 'Embedded', ...products],
      "The engine of the members. Etcd: etcd 3.4 or newer. Embedded: members of Raftsman's own engine that were started with raftsman node. Vault: Vault or OpenBao on integrated storage. Nomad, Consul: their servers.",
      {
        default: 'Etcd',
      },
    ),
    endpoints: {
      ...listOf(endpoint, {
        description:
          'The URLs of the members, such as https://etcd.default.svc:2379. One is enough if the members announce addresses that the operator can reach. A URL can also be that of a Service or load balancer.',
        maxItems: 32,
        set: true,
      }),
      minItems: 1,
    },
    serverName: Type.Optional(
      Type.String({
        description: "The name in the members' certificates. Default: the host name in the endpoint.",
        minLength: 1,
        maxLength: 253,
      }),
    ),
    secretNames: Type.Optional(
      listOf(nameOf('The name of a Secret.'), {
        description: `The Secrets with the credentials for the members, in this namespace. Supported keys: ca.crt, the CA of the members' certificates; tls.crt and tls.key, a client certificate; username and password, a user of etcd; token, a token of Vault, Nomad or Consul; role_id and secret_id, an AppRole of Vault. If several Secrets have the same key, the first one wins. Each Secret needs the label ${CLUSTER_CREDENTIALS}: "true".`,
        maxItems: 8,
      }),
    ),
    login: Type.Optional(login),
    verification: Type.Optional(verification),
    allowPutBack: Type.Optional(
      flag(
        'Whether a RaftRestore with spec.target.keys or spec.target.objects may write into this etcd. For the etcd of a Kubernetes, that equals the rights of cluster-admin there. Default: false.',
      ),
    ),
  },
  {
    ...rules(
      {
        rule: "!has(self.login) || self.engine == 'Vault'",
        message:
          'spec.external.login is only for spec.external.engine Vault: give others their credentials in spec.external.secretNames',
        fieldPath: '.login',
      },
      {
        rule: "!has(self.verification) || !(self.engine in ['Etcd', 'Embedded'])",
        message: 'spec.external.verification is only for spec.external.engine Vault, Nomad and Consul: remove it',
        fieldPath: '.verification',
      },
      {
        rule: "!has(self.allowPutBack) || !self.allowPutBack || self.engine in ['Etcd', 'Embedded']",
        message:
          'spec.external.allowPutBack is only for spec.external.engine Etcd and Embedded: Vault, Nomad and Consul take only whole archives',
        fieldPath: '.allowPutBack',
      },
    ),
    description:
      'An etcd, Vault, Nomad or Consul that you already run. The operator takes snapshots of it and compacts an etcd, but never creates, changes, restarts or removes its members. Deleting this RaftCluster does not affect them. Of the other fields in spec, only podTemplate and paused have an effect.',
  },
);

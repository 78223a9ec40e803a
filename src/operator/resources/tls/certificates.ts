/** The Secrets that hold a cluster's certificates, and how pods mount them. */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { MemberTls } from '../../../engines/profile.ts';
import type { Volume, VolumeMount, VolumeProjection } from '../../../kube/shapes.ts';
import { memberHost, memberNames } from '../names.ts';

/**
 * Who shows the certificate. server: members to clients. peer: members to each other. client: users to members.
 * operator: the operator and its Jobs to members.
 */
export type Role = 'server' | 'peer' | 'client' | 'operator';
export const roles: readonly Role[] = ['server', 'peer', 'client', 'operator'];

/** The Secrets of a cluster that Raftsman or cert-manager writes. */
export const secretNames = {
  authority: (cluster: string) => `${cluster}-ca`,
  server: (cluster: string) => `${cluster}-server-tls`,
  peer: (cluster: string) => `${cluster}-peer-tls`,
  client: (cluster: string) => `${cluster}-client-tls`,
  operator: (cluster: string) => `${cluster}-operator-tls`,
  /** The copy of the CAs that outlives the cluster: see `ca-seed.ts`. */
  seed: (cluster: string) => `${cluster}-ca-seed`,
} as const;

/** The operator's copy of another issuer's certificates: see `operator/tls/carry-plan.ts`. */
export const carriedSecretName = (cluster: string): string => `${cluster}-carried-tls`;

const CARRIED = '-carried';
/** The annotation for pods that mount that copy. So a member restarts for the copy, and again to leave it. */
export const carriedTrust = (hash: string): string => hash + CARRIED;

/** The Secret with the password of etcd's user root. */
export const rootSecretName = (cluster: string): string => `${cluster}-root`;

/**
 * The Secret with hashes of the passwords that root has got by an annotation. No cluster and no RaftClient can have a
 * Secret of this name.
 */
export const usedPasswordsName = (cluster: string): string => `${cluster}.used-root`;

/** The Secret of each role, whether Raftsman, cert-manager or a user writes it. */
export function secretsOf({ metadata, spec }: RaftCluster): Readonly<Record<Role, string>> {
  const { name } = metadata;
  const { secrets } = spec.tls;
  if (secrets) return { ...secrets, operator: secrets.operator ?? secrets.client };
  return {
    server: secretNames.server(name),
    peer: secretNames.peer(name),
    client: secretNames.client(name),
    operator: secretNames.operator(name),
  };
}

/** Where pods find certificates: a folder with tls.crt, tls.key and ca.crt for each role. */
const CERTIFICATES = '/etc/raftsman/tls';
const certificatesAt = (role: Role) => `${CERTIFICATES}/${role}`;
/** The roles whose certificate a Job can use to connect to members. It uses the first that exists. */
export const jobRoles: readonly Role[] = ['operator', 'client'];

const VOLUME = 'certificates';

/**
 * One volume for all roles of a pod, so that the kubelet replaces all files at once. If a member shows its new
 * certificate for one role, it has the new ones for the others too.
 */
export function certificatesVolume(cluster: RaftCluster, roles: readonly Role[], trust = ''): Volume {
  const names = secretsOf(cluster);
  const isCarried = trust.endsWith(CARRIED);
  const items = ['tls.crt', 'tls.key', 'ca.crt'];
  return {
    name: VOLUME,
    projected: {
      // Readable by the pod's own group alone.
      defaultMode: 0o440,
      sources: roles.map(
        (role): VolumeProjection => ({
          secret: {
            name: isCarried ? carriedSecretName(cluster.metadata.name) : names[role],
            items: items.map((key) => ({ key: isCarried ? `${role}.${key}` : key, path: `${role}/${key}` })),
            // In a cluster that is older than the operator's own certificate, this Secret appears later than the
            // others.
            ...(role === 'operator' ? { optional: true } : {}),
          },
        }),
      ),
    },
  };
}

/**
 * Mounts Secrets that users provide, with whichever of the known keys they have. Each gets its own folder, in their
 * order, since Kubernetes refuses two files with the same path. The kubelet renews all folders at once.
 */
export function givenVolume(
  names: readonly string[],
  keys: readonly string[],
  more: readonly VolumeProjection[] = [],
): Volume {
  const sources = names.map(
    (name, at): VolumeProjection => ({
      secret: { name, optional: true, items: keys.map((key) => ({ key, path: `${at}/${key}` })) },
    }),
  );
  return { name: VOLUME, projected: { defaultMode: 0o440, sources: [...sources, ...more] } };
}
/** Undefined: plain text. */
export function memberTls({ metadata, spec }: RaftCluster): MemberTls | undefined {
  const { mode } = spec.tls;
  if (mode === 'Disabled') return undefined;
  const [first] = memberNames(metadata.name, 1);
  // Issuers other than Raftsman may issue certificates to programs outside the cluster too. So peers must show the
  // first member's name, which every member's certificate contains.
  const isOurs = mode !== 'CertManager' && mode !== 'Secrets';
  return {
    server: certificatesAt('server'),
    peer: certificatesAt('peer'),
    peerHost: isOurs ? undefined : memberHost(metadata.name, metadata.namespace ?? 'default', first!),
  };
}

export const certificatesMount: VolumeMount = { name: VOLUME, mountPath: CERTIFICATES, readOnly: true };

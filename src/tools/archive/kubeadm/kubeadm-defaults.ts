/**
 * The flags and volumes that kubeadm 1.30 to 1.35 writes by itself. A flag of a later kubeadm is only carried over
 * without need.
 */
import type { JsonObject } from '../../../archives/kubernetes/object-json.ts';
import { KUBERNETES_FOLDER } from '../kubeadm-flags.ts';
import { type PodName, textAt } from './static-pods.ts';

/** They name the old machine or the old members, or would start another etcd than the restored one. */
export const flagsOfMachine: Readonly<Record<PodName, readonly string[]>> = {
  etcd: [
    ...['name', 'data-dir', 'advertise-client-urls', 'listen-client-urls', 'listen-peer-urls'],
    ...['initial-advertise-peer-urls', 'initial-cluster', 'initial-cluster-state', 'force-new-cluster'],
  ],
  'kube-apiserver': ['advertise-address', 'secure-port', 'etcd-servers'],
  'kube-controller-manager': [],
  'kube-scheduler': [],
};

export const isOwnVolume = (name: string): boolean =>
  /^(etcd-(data|certs)|k8s-certs|kubeconfig|flexvolume-dir|ca-certs|etc-pki.*|(etc|usr-.*)-ca-certificates)$/.test(
    name,
  );

/** In `/etc/kubernetes`. */
export const ownKubeconfigs = ['admin', 'super-admin', 'kubelet', 'controller-manager', 'scheduler'].map(
  (name) => `${name}.conf`,
);

export const pkiFolderOf = (configuration: JsonObject | undefined): string =>
  textAt(configuration, 'certificatesDir') ?? `${KUBERNETES_FOLDER}/pki`;

/** The value of each flag that kubeadm writes for this ClusterConfiguration. */
export function listDefaults(
  configuration: JsonObject | undefined,
): Readonly<Record<PodName, Readonly<Record<string, string | undefined>>>> {
  const pki = pkiFolderOf(configuration);
  const [services, pods, domain] = ['serviceSubnet', 'podSubnet', 'dnsDomain'].map((field) =>
    textAt(configuration, 'networking', field),
  );
  const controller = (kubeconfig: string) => ({
    kubeconfig,
    'authentication-kubeconfig': kubeconfig,
    'authorization-kubeconfig': kubeconfig,
    'bind-address': '127.0.0.1',
    'leader-elect': 'true',
  });
  const authorities = {
    'client-ca-file': `${pki}/ca.crt`,
    'requestheader-client-ca-file': `${pki}/front-proxy-ca.crt`,
  };
  return {
    etcd: {
      'cert-file': `${pki}/etcd/server.crt`,
      'key-file': `${pki}/etcd/server.key`,
      'trusted-ca-file': `${pki}/etcd/ca.crt`,
      'client-cert-auth': 'true',
      'peer-cert-file': `${pki}/etcd/peer.crt`,
      'peer-key-file': `${pki}/etcd/peer.key`,
      'peer-trusted-ca-file': `${pki}/etcd/ca.crt`,
      'peer-client-cert-auth': 'true',
      'listen-metrics-urls': 'http://127.0.0.1:2381',
      'snapshot-count': '10000',
      'feature-gates': 'InitialCorruptCheck=true',
      'watch-progress-notify-interval': '5s',
      'experimental-initial-corrupt-check': 'true',
      'experimental-watch-progress-notify-interval': '5s',
    },
    'kube-apiserver': {
      ...authorities,
      'allow-privileged': 'true',
      'authorization-mode': 'Node,RBAC',
      'enable-admission-plugins': 'NodeRestriction',
      'enable-bootstrap-token-auth': 'true',
      'etcd-cafile': `${pki}/etcd/ca.crt`,
      'etcd-certfile': `${pki}/apiserver-etcd-client.crt`,
      'etcd-keyfile': `${pki}/apiserver-etcd-client.key`,
      'kubelet-client-certificate': `${pki}/apiserver-kubelet-client.crt`,
      'kubelet-client-key': `${pki}/apiserver-kubelet-client.key`,
      'kubelet-preferred-address-types': 'InternalIP,ExternalIP,Hostname',
      'proxy-client-cert-file': `${pki}/front-proxy-client.crt`,
      'proxy-client-key-file': `${pki}/front-proxy-client.key`,
      'requestheader-allowed-names': 'front-proxy-client',
      'requestheader-extra-headers-prefix': 'X-Remote-Extra-',
      'requestheader-group-headers': 'X-Remote-Group',
      'requestheader-username-headers': 'X-Remote-User',
      'service-account-issuer': `https://kubernetes.default.svc.${domain ?? 'cluster.local'}`,
      'service-account-key-file': `${pki}/sa.pub`,
      'service-account-signing-key-file': `${pki}/sa.key`,
      'service-cluster-ip-range': services,
      'tls-cert-file': `${pki}/apiserver.crt`,
      'tls-private-key-file': `${pki}/apiserver.key`,
    },
    'kube-controller-manager': {
      ...controller(`${KUBERNETES_FOLDER}/controller-manager.conf`),
      ...authorities,
      ...(pods && { 'allocate-node-cidrs': 'true', 'cluster-cidr': pods, 'service-cluster-ip-range': services }),
      'cluster-name': textAt(configuration, 'clusterName'),
      'cluster-signing-cert-file': `${pki}/ca.crt`,
      'cluster-signing-key-file': `${pki}/ca.key`,
      controllers: '*,bootstrapsigner,tokencleaner',
      'root-ca-file': `${pki}/ca.crt`,
      'service-account-private-key-file': `${pki}/sa.key`,
      'use-service-account-credentials': 'true',
    },
    'kube-scheduler': controller(`${KUBERNETES_FOLDER}/scheduler.conf`),
  };
}

/** The resources that kube-apiserver stores by itself: what people call them, and where their keys are. */

/** What people may type for a kind. */
export interface KindNames {
  readonly kind: string;
  readonly plural: string;
  /** Empty for the core group. */
  readonly group: string;
  /** Its short names, and a singular that differs from the kind. */
  readonly aliases: readonly string[];
}

/** By group: each kind with its short names. */
const kinds: Readonly<Record<string, readonly string[]>> = {
  '': [
    'ConfigMap cm',
    'Endpoints ep',
    'Event ev',
    'LimitRange limits',
    'Namespace ns',
    'Node no',
    'PersistentVolume pv',
    'PersistentVolumeClaim pvc',
    'Pod po',
    'PodTemplate',
    'ReplicationController rc',
    'ResourceQuota quota',
    'Secret',
    'Service svc',
    'ServiceAccount sa',
  ],
  'admissionregistration.k8s.io': [
    'MutatingAdmissionPolicy',
    'MutatingAdmissionPolicyBinding',
    'MutatingWebhookConfiguration',
    'ValidatingAdmissionPolicy',
    'ValidatingAdmissionPolicyBinding',
    'ValidatingWebhookConfiguration',
  ],
  'apiextensions.k8s.io': ['CustomResourceDefinition crd crds'],
  'apiregistration.k8s.io': ['APIService'],
  apps: ['ControllerRevision', 'DaemonSet ds', 'Deployment deploy', 'ReplicaSet rs', 'StatefulSet sts'],
  autoscaling: ['HorizontalPodAutoscaler hpa'],
  batch: ['CronJob cj', 'Job'],
  'certificates.k8s.io': ['CertificateSigningRequest csr', 'ClusterTrustBundle', 'PodCertificateRequest'],
  'coordination.k8s.io': ['Lease', 'LeaseCandidate'],
  'discovery.k8s.io': ['EndpointSlice'],
  'flowcontrol.apiserver.k8s.io': ['FlowSchema', 'PriorityLevelConfiguration'],
  'networking.k8s.io': ['IPAddress ip', 'Ingress ing', 'IngressClass', 'NetworkPolicy netpol', 'ServiceCIDR'],
  'node.k8s.io': ['RuntimeClass'],
  policy: ['PodDisruptionBudget pdb'],
  'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding'],
  'resource.k8s.io': ['DeviceClass', 'DeviceTaintRule', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourceSlice'],
  'scheduling.k8s.io': ['PriorityClass pc'],
  'storage.k8s.io': [
    'CSIDriver',
    'CSINode',
    'CSIStorageCapacity',
    'StorageClass sc',
    'VolumeAttachment',
    'VolumeAttributesClass vac',
  ],
};

/** The keys of every other kind are below its plural. */
const irregularPaths: Readonly<Record<string, string>> = {
  APIService: 'apiregistration.k8s.io/apiservices',
  CustomResourceDefinition: 'apiextensions.k8s.io/customresourcedefinitions',
  Endpoints: 'services/endpoints',
  Ingress: 'ingress',
  Node: 'minions',
  ReplicationController: 'controllers',
  Service: 'services/specs',
};

/** As Kubernetes guesses it from a kind. */
export function pluralize(kind: string): string {
  const singular = kind.toLowerCase();
  if (singular === 'endpoints') return singular;
  if (/(s|x|ch|sh)$/.test(singular)) return `${singular}es`;
  return /[^aeiou]y$/.test(singular) ? `${singular.slice(0, -1)}ies` : `${singular}s`;
}

/** By the path of their keys. */
export const builtInResources: ReadonlyMap<string, KindNames> = new Map(
  Object.entries(kinds).flatMap(([group, lines]) =>
    lines.map((line) => {
      const [kind = '', ...aliases] = line.split(' ');
      const plural = pluralize(kind);
      return [irregularPaths[kind] ?? plural, { kind, plural, group, aliases }] as const;
    }),
  ),
);

/**
 * The manifests of the Jobs that carry bytes between members and stores. Snapshot bytes never pass through the
 * operator: it creates the Job, asks for its progress, and reads its result.
 */

import { type AnyCluster, isExternal, type NewClusterSpec } from '../../../api/cluster.ts';
import type { RevisionSample } from '../../../api/compaction.ts';
import { isProduct } from '../../../api/external.ts';
import type { PodTemplate } from '../../../api/pod.ts';
import type { RaftSnapshotStoreSpec } from '../../../api/store.ts';
import {
  formatRequest,
  type JobRequest,
  type MemberAccess,
  type Verb,
} from '../../../archives/contract/job-requests.ts';
import { jobVerbs, KUBERNETES_CA_VARIABLE, needsTime, writesStore } from '../../../archives/contract/job-verbs.ts';
import { encodeTimes } from '../../../base/revision-times.ts';
import { credentialKeys, productKeys } from '../../../engines/connection-credentials.ts';
import { literal, progressPort } from '../../../engines/member-containers.ts';
import { audience } from '../../../engines/products/product.ts';
import type { OwnerReference } from '../../../kube/objects.ts';
import { quantity } from '../../../kube/quantity.ts';
import type {
  Container,
  EnvVar,
  JobManifest,
  JobSpec,
  PodFailurePolicyRule,
  PodSpec,
  PodTemplateSpec,
  Probe,
  TopologySpreadConstraint,
  Volume,
  VolumeMount,
  VolumeProjection,
} from '../../../kube/shapes.ts';
import { hashOf } from '../../runtime/manifests.ts';
import {
  type Component,
  type Labels,
  NEXT_RESOURCES,
  NOT_BACKED_UP,
  objectLabels,
  podLabels,
  STORE,
  TEMPLATE,
} from '../labels.ts';
import { ASIDE_VOLUME } from '../names.ts';
import { listBulkVariables } from '../pods/bulk-variables.ts';
import { withNamespaceGuard } from '../pods/guarded-container.ts';
import { mergeInherited, withInherited } from '../pods/inheritance.ts';
import { podFields, withTemplateSettings } from '../pods/pod-fields.ts';
import { jobResources, listNextResources } from '../pods/pod-resources.ts';
import { jobPods, memberPods } from '../pods/pod-template-merge.ts';
import { JOB_CONTAINER } from '../pods/pods.ts';
import { containerSecurityContext, type PodSettings } from '../pods/restricted.ts';
import { storeEnvironment, storeMounts, storeVolumes } from '../stores/store-access.ts';
import { certificatesMount, certificatesVolume, givenVolume, jobRoles, rootSecretName } from '../tls/certificates.ts';
import { POINTLESS } from './job-state.ts';
import {
  listStoreMounts,
  listStoreVariables,
  listStoreVolumes,
  mergeStoreTemplates,
  type Stores,
} from './several-stores.ts';

const FOLDER = '/tmp';
const BULK_VERBS: readonly Verb[] = ['save', 'verify', 'find', 'moment'];
const LOGIN_TOKEN = 'login-token';
/** Where a Job has the program of a server, and what unseals it. */
export const PROGRAM = `${FOLDER}/server`;
const UNSEAL = '/unseal';
/** Where a Job has the volume of a member. */
const ASIDE = '/member';

/** Kubernetes publishes it in every namespace. */
const kubernetesCa: EnvVar = {
  name: KUBERNETES_CA_VARIABLE,
  valueFrom: { configMapKeyRef: { name: 'kube-root-ca.crt', key: 'ca.crt', optional: true } },
};

type Resources = NonNullable<PodTemplate['resources']>;

export interface JobInput {
  readonly name: string;
  readonly namespace: string;
  readonly owner: OwnerReference;
  readonly cluster: string;
  readonly component: Component;
  /** Labels by which the owner's controller finds the Job and its pods. */
  readonly labels: Labels;
  /** What follows from `speaksWith`, `server` and `aside` is added to it. */
  readonly request: JobRequest;
  /** Absent if the Job only connects to members. */
  readonly store?: RaftSnapshotStoreSpec;
  /** The name of the store, for messages. */
  readonly storeName?: string;
  /** Another store that the Job reads from. */
  readonly source?: RaftSnapshotStoreSpec;
  /** Further stores that `follow` writes to. */
  readonly copies?: readonly RaftSnapshotStoreSpec[];
  /** Adds to the settings that the pod has from the operator, the cluster and the stores. */
  readonly adapt?: (template: PodTemplate) => PodTemplate;
  /**
   * The spec of the cluster that the Job works for, unless that is deleted. Its pod gets the same settings as the
   * cluster's pods.
   */
  readonly worksFor?: Pick<NewClusterSpec, 'podTemplate' | 'inheritedMetadata'>;
  /** See `jobResources`. */
  readonly isUrgent?: boolean | undefined;
  /** The cluster whose members the Job connects to, if it does. */
  readonly speaksWith?: AnyCluster;
  /** A server of Vault, Nomad or Consul that the Job starts. */
  readonly server?: JobServer;
  /** For `moment`: earlier lineages to look in, too. */
  readonly aside?: JobAside | undefined;
  readonly settings: PodSettings;
}

/** The data of earlier lineages on the volume of one member. */
interface JobAside {
  /** The newest first. At least one. */
  readonly lineages: readonly number[];
  readonly claim: string;
  /** The node of that member's pod: a volume can be mounted only there. */
  readonly nodeName: string;
}

export interface JobServer {
  readonly image: string;
  /** The names that its program may have in the image. */
  readonly programs: readonly string[];
  readonly unsealSecretName?: string | undefined;
  readonly resources: PodTemplate['resources'];
}

/**
 * For a Job that no deadline ends. A request is open at all times, so a process that gets any turn within two minutes
 * passes, however busy it is. The answer depends on neither store nor members.
 */
const isNotFrozen: Probe = {
  httpGet: { path: '/progress', port: 'progress' },
  periodSeconds: 10,
  timeoutSeconds: 10,
  failureThreshold: 12,
};

export function jobManifest(input: JobInput): JobManifest {
  const { request, store, storeName, source, worksFor, speaksWith, server, aside, settings } = input;
  const { verb } = request;
  const { copies = [], adapt = (given) => given } = input;
  const several = listSeveralStores(input);
  const merged = store && several ? { ...store, podTemplate: mergeStoreTemplates(several) } : store;
  const template = adapt(jobPods(settings, worksFor, merged, source, ...copies));
  const members = worksFor && (memberPods(settings, worksFor).resources ?? {});
  const {
    affinity,
    topologySpreadConstraints: spread,
    volumes = [],
    metadata: { labels, annotations } = {},
  } = template;
  const ownLabels = { ...podLabels(input.cluster, input.component), ...input.labels };
  // If a user mounts a folder for temporary files, it replaces the one on the node.
  const hasFolder = template.volumeMounts?.some(({ mountPath }) => mountPath === FOLDER) ?? false;
  const credentials = speaksWith && memberCredentials(speaksWith);
  const unseals = server?.unsealSecretName !== undefined;
  const { deadlineSeconds } = jobVerbs[verb];
  const access = describeAccess(input, several);
  const given = server?.resources ?? template.resources;
  const resources = jobResources(given, members, input.isUrgent);
  const next = listNextResources(resources, given, members);
  const container = withTemplateSettings<Container>(
    {
      name: JOB_CONTAINER,
      image: settings.image,
      imagePullPolicy: settings.imagePullPolicy,
      args: [],
      env: [
        ...access.env,
        ...(BULK_VERBS.includes(verb) ? listBulkVariables(template, FOLDER) : []),
        ...(needsTime(request) ? [kubernetesCa] : []),
      ],
      ports: [{ name: 'progress', containerPort: progressPort }],
      ...(deadlineSeconds === undefined && { livenessProbe: isNotFrozen }),
      terminationMessagePolicy: 'File',
      resources: aside ? withMemoryOfMember(resources, members) : resources,
      securityContext: containerSecurityContext,
      volumeMounts: [
        ...(hasFolder ? [] : [{ name: 'job-tmp', mountPath: FOLDER }]),
        ...(credentials?.volume ? [certificatesMount] : []),
        ...(unseals ? [{ name: 'job-unseal', mountPath: UNSEAL, readOnly: true } satisfies VolumeMount] : []),
        ...(aside ? [{ name: ASIDE_VOLUME, mountPath: ASIDE, readOnly: true } satisfies VolumeMount] : []),
        ...access.mounts,
      ],
    },
    template,
  );
  const allAnnotations = { ...keepNode(verb), ...annotations };
  const inherited = mergeInherited(worksFor, source, ...copies, store);
  const marks = {
    labels: { ...labels, ...ownLabels, ...NOT_BACKED_UP },
    ...(Object.keys(allAnnotations).length > 0 && { annotations: allAnnotations }),
  };
  const metadata: PodTemplateSpec['metadata'] = withInherited(marks, inherited);
  const pod: PodSpec = {
    ...podFields(settings, template),
    ...(affinity === undefined ? {} : { affinity }),
    ...(spread &&
      ({
        topologySpreadConstraints: spread.map(
          (constraint): TopologySpreadConstraint => ({ labelSelector: { matchLabels: ownLabels }, ...constraint }),
        ),
      } satisfies Partial<PodSpec>)),
    // The scheduler is left out: it would refuse a cordoned node, on which the member still runs.
    ...(aside && ({ nodeName: aside.nodeName } satisfies Partial<PodSpec>)),
    // The files of a container that has crashed stay for the next one.
    restartPolicy: deadlineSeconds === undefined ? 'OnFailure' : 'Never',
    ...(server && ({ initContainers: [copyingProgram(server, container)] } satisfies Partial<PodSpec>)),
    containers: [container],
    volumes: [
      ...(hasFolder ? [] : [{ name: 'job-tmp', emptyDir: {} } satisfies Volume]),
      ...(credentials?.volume ? [credentials.volume] : []),
      ...(unseals ? [unsealVolume(server.unsealSecretName)] : []),
      ...(aside ? [{ name: ASIDE_VOLUME, persistentVolumeClaim: { claimName: aside.claim } } satisfies Volume] : []),
      ...access.volumes,
      ...volumes,
    ],
  };
  const whole = {
    ...request,
    ...credentials?.access,
    ...(aside && { aside: { lineages: aside.lineages, volume: ASIDE } }),
    ...(unseals && { unsealDir: UNSEAL }),
  };
  const args = ['job', ...formatRequest(whole).map(literal)];
  const head = {
    name: input.name,
    namespace: input.namespace,
    labels: { ...objectLabels(input.cluster, input.component), ...input.labels, ...NOT_BACKED_UP },
    // The hash leaves out the arguments: Kubernetes accepts, schedules and starts a pod whatever they are.
    annotations: {
      ...(storeName === undefined ? {} : { [STORE]: storeName }),
      [NEXT_RESOURCES]: JSON.stringify(next),
      [TEMPLATE]: hashOf({ metadata, pod, next }),
    },
    ownerReferences: [input.owner],
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: withInherited(head, inherited),
    spec: {
      ...limitTries(verb),
      template: {
        metadata,
        spec: { ...pod, containers: [withNamespaceGuard({ ...container, args }, input.namespace)] },
      },
    },
  };
}

/** What the pod needs to reach its stores. */
function describeAccess({ request, store }: JobInput, several: Stores | undefined) {
  if (several)
    return { env: listStoreVariables(several), mounts: listStoreMounts(several), volumes: listStoreVolumes(several) };
  if (!store) return { env: [], mounts: [], volumes: [] };
  const isReadOnly = store.readOnly === true || !writesStore(request);
  return {
    env: storeEnvironment(store),
    mounts: storeMounts(store, isReadOnly),
    volumes: storeVolumes(store),
  };
}

/** Undefined if the Job has one store at most. */
function listSeveralStores({ store, source, copies = [] }: JobInput): Stores | undefined {
  const others: Stores = source ? [['source', source]] : copies.map((copy, at) => [`copy${at + 1}`, copy]);
  return store && others.length > 0 ? [...others, ['target', store]] : undefined;
}

/** Asks autoscalers not to evict the pod to save a node. A Job that never ends would keep its node for ever. */
function keepNode(verb: Verb): Labels {
  const { runsOnce, deadlineSeconds } = jobVerbs[verb];
  if (deadlineSeconds === undefined) return {};
  return {
    'karpenter.sh/do-not-disrupt': 'true',
    // GKE Autopilot raises the request of such a pod to half a CPU. That is worth it only if the Job cannot start
    // again.
    ...(runsOnce && { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }),
  };
}

function limitTries(verb: Verb): Omit<JobSpec, 'template'> {
  const { runsOnce = false, deadlineSeconds } = jobVerbs[verb];
  // A Job that runs until it is stopped never gives up.
  if (deadlineSeconds === undefined) return { backoffLimit: 2 ** 31 - 1 };
  return {
    backoffLimit: runsOnce ? 0 : 2,
    activeDeadlineSeconds: deadlineSeconds,
    podFailurePolicy: {
      rules: [
        {
          action: 'FailJob',
          onExitCodes: { containerName: JOB_CONTAINER, operator: 'In', values: POINTLESS },
        },
        // It is not the Job's failure if its node is drained.
        ...(runsOnce
          ? []
          : [
              {
                action: 'Ignore',
                onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }],
              } satisfies PodFailurePolicyRule,
            ]),
      ],
    },
  };
}

/**
 * To read the data of an embedded member, a Job holds their keys in memory as the member does. So it has no lower limit
 * than members have.
 */
function withMemoryOfMember(own: Resources, members: Resources | undefined): Resources {
  const { memory, ...others } = own.limits ?? {};
  const wanted = members?.limits?.['memory'];
  if (wanted === undefined) return { ...own, limits: others };
  return (quantity(wanted) ?? 0) > (quantity(memory) ?? 0) ? { ...own, limits: { ...others, memory: wanted } } : own;
}

/** The Job runs the program itself, since it has to stop a Vault and start it again. */
function copyingProgram({ image, programs }: JobServer, job: Container): Container {
  const find = programs.map((name) => `command -v ${name}`).join(' || ');
  return {
    name: 'server',
    image,
    command: [
      'sh',
      '-ec',
      literal(
        `program=$(${find}) || { echo 'the image has no ${programs.join(' or ')}'; exit 1; }; cp "$program" ${PROGRAM}`,
      ),
    ],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: job.resources,
    securityContext: containerSecurityContext,
    volumeMounts: job.volumeMounts?.filter(({ mountPath }) => mountPath === FOLDER),
  };
}

/** Optional, so that the Job can say what is missing. */
const unsealVolume = (secretName: string): Volume => ({
  name: 'job-unseal',
  secret: {
    secretName,
    optional: true,
    defaultMode: 0o440,
    items: ['unseal-keys', 'seal.hcl'].map((key) => ({ key, path: key })),
  },
});

/** Tells a Job when revisions were reached. */
export function packTimes(samples: readonly RevisionSample[] = []): number[] | undefined {
  const times = samples.map(({ time, revision }) => ({ time: Date.parse(time), revision }));
  return times.length === 0 ? undefined : encodeTimes(times);
}

/** With which a Job connects to the members of a cluster, and the volume that has it. */
interface MemberCredentials {
  readonly access: Omit<MemberAccess, 'endpoints'>;
  readonly volume?: Volume;
}

/** `root`: where the pod mounts the volume. */
export function memberCredentials(cluster: AnyCluster, root = certificatesMount.mountPath): MemberCredentials {
  if (isExternal(cluster)) {
    const { secretNames = [], serverName, engine, login } = cluster.spec.external;
    const { kubernetesRole: role, path: loginPath } = login ?? {};
    const token: VolumeProjection[] =
      role === undefined ? [] : [{ serviceAccountToken: { audience, path: LOGIN_TOKEN } }];
    const keys = isProduct(engine) ? productKeys : credentialKeys;
    return {
      access: {
        credentialsDirs: secretNames.length === 0 ? undefined : secretNames.map((_, at) => `${root}/${at}`),
        serverName,
        login: role === undefined ? undefined : { role, tokenFile: `${root}/${LOGIN_TOKEN}` },
        loginPath,
      },
      volume: secretNames.length + token.length === 0 ? undefined : givenVolume(secretNames, keys, token),
    };
  }
  if (cluster.spec.tls.mode === 'Disabled') {
    // Also while users are off, since a person may turn them on at any time. The Secret need not exist.
    const volume = givenVolume([rootSecretName(cluster.metadata.name)], ['password']);
    return { access: { rootPasswordFile: `${root}/0/password` }, volume };
  }
  return {
    access: { tlsDirs: jobRoles.map((role) => `${root}/${role}`) },
    volume: certificatesVolume(cluster, jobRoles),
  };
}

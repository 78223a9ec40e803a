/** Pod settings. Members and Jobs share them, and several layers are merged. The shapes are Kubernetes' own. */
import * as Type from 'typebox';
import { env, envFrom, volumeMounts, volumes } from './environment.ts';
import { affinity, toleration, topologySpreadConstraint } from './placement.ts';
import { choice, integer, listOf, mapOf, nameOf, quantity, text } from './schema.ts';
import { labelValue } from './selector.ts';

const quantities = (description: string) =>
  Type.Optional(mapOf(quantity('An amount, such as 500m or 512Mi.'), { description, maxProperties: 16 }));

export const resources = Type.Object(
  {
    requests: quantities('The resources that are reserved for each pod, by name, such as cpu: 500m and memory: 512Mi.'),
    limits: quantities('The most resources that each pod may use, by name, such as cpu: 500m and memory: 512Mi.'),
  },
  {
    description:
      'CPU and memory of the main container. Init containers get the same. Jobs do not use the values of their cluster. The exception is the CPU limit of the members, which most Jobs get up to 500m.',
  },
);

const id = (description: string, minimum = 0) =>
  integer(description, { minimum, maximum: 2 ** 31 - 1, format: 'int64' });

/** The users, groups and security profiles that pods run with, as far as Pod Security `restricted` leaves a choice. */
const securityContext = Type.Object(
  {
    runAsUser: Type.Optional(id('The ID of the user that the containers run as. Not 0, which is root.', 1)),
    runAsGroup: Type.Optional(id('The ID of the primary group of the containers.')),
    fsGroup: Type.Optional(id('The ID of the group that owns the files in volumes.')),
    fsGroupChangePolicy: Type.Optional(
      choice(
        ['OnRootMismatch', 'Always'],
        'When the owner of files in volumes is changed to fsGroup. Always: whenever a pod starts. OnRootMismatch: only if the root folder has another group. Default: OnRootMismatch.',
      ),
    ),
    supplementalGroups: Type.Optional(
      listOf(id('The ID of a group.'), { description: 'The IDs of further groups of the user.', maxItems: 32 }),
    ),
    supplementalGroupsPolicy: Type.Optional(
      choice(
        ['Merge', 'Strict'],
        'Whether groups that the image defines for the user are added. Merge: they are. Strict: they are not. Needs Kubernetes 1.33. Default: Merge.',
      ),
    ),
    seLinuxOptions: Type.Optional(
      Type.Object(
        {
          level: Type.Optional(text('The SELinux level, such as s0:c123,c456.', 256)),
          type: Type.Optional(
            choice(
              ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'],
              'The SELinux type: one that the Pod Security Standard restricted allows.',
            ),
          ),
        },
        { description: 'The SELinux context of the containers. Default: that of the container runtime.' },
      ),
    ),
    seccompProfile: Type.Optional(
      Type.Object(
        {
          type: choice(
            ['RuntimeDefault', 'Localhost'],
            'The source of the profile. RuntimeDefault: the container runtime. Localhost: a file on the node.',
          ),
          localhostProfile: Type.Optional(text('The path of the profile on the node, with type Localhost.', 1024)),
        },
        { description: 'The seccomp profile of the containers. Default: RuntimeDefault.' },
      ),
    ),
  },
  {
    description:
      'The user, groups and security profiles of the containers. Default: user, group and fsGroup 65532, or the IDs that the platform assigns if the chart was installed with userIds: assigned. Containers never run as root, cannot gain privileges, and can write only to volumes.',
  },
);

const fields = {
  metadata: Type.Optional(
    Type.Object(
      {
        labels: Type.Optional(
          mapOf(labelValue, {
            description: "Labels for every pod. They cannot replace the operator's own labels.",
            maxProperties: 32,
          }),
        ),
        annotations: Type.Optional(
          mapOf(text('A value.', 16384), { description: 'Annotations for every pod.', maxProperties: 32 }),
        ),
      },
      { description: 'Labels and annotations of the pods. Jobs do not use those of their cluster.' },
    ),
  ),
  resources: Type.Optional(resources),
  nodeSelector: Type.Optional(
    mapOf(labelValue, {
      description:
        'Labels that a node must have to run the pods. Jobs for a store on a volume do not use those of their cluster, nor its nodeAffinity.',
      maxProperties: 32,
    }),
  ),
  tolerations: Type.Optional(
    listOf(toleration, { description: 'Taints of nodes that the pods tolerate.', maxItems: 32 }),
  ),
  affinity: Type.Optional(affinity),
  topologySpreadConstraints: Type.Optional(
    listOf(topologySpreadConstraint, {
      description:
        'Rules for how members are spread over zones, nodes or other topology domains. Default: evenly over zones if possible. Jobs take only the rules of their RaftSnapshotStore. An empty list removes the default.',
      maxItems: 16,
      keys: ['topologyKey', 'whenUnsatisfiable'],
    }),
  ),
  priorityClassName: Type.Optional(
    nameOf('The PriorityClass of the pods. Default: the default PriorityClass of the Kubernetes cluster.'),
  ),
  runtimeClassName: Type.Optional(nameOf('The RuntimeClass of the pods.')),
  schedulerName: Type.Optional(nameOf('The scheduler for the pods. Default: the default scheduler.')),
  imagePullSecrets: Type.Optional(
    listOf(
      Type.Object(
        { name: nameOf('The name of the Secret.') },
        { description: 'A Secret with credentials for a registry.' },
      ),
      {
        description: 'Secrets in this namespace with credentials for image registries.',
        maxItems: 16,
        keys: ['name'],
      },
    ),
  ),
  serviceAccountName: Type.Optional(
    nameOf(
      "The ServiceAccount of the pods. Default: default. Pods get no API token, so you need another one only for a cloud identity or for its image pull secrets. Jobs for a store without credentials use the ServiceAccount in the store's podTemplate.",
    ),
  ),
  securityContext: Type.Optional(securityContext),
  env: Type.Optional(env),
  envFrom: Type.Optional(envFrom),
  volumes: Type.Optional(volumes),
  volumeMounts: Type.Optional(volumeMounts),
};

/** `description`: whose pods they are. */
export const podTemplate = (description: string) => Type.Object(fields, { description });

export type PodTemplate = Type.Static<ReturnType<typeof podTemplate>>;

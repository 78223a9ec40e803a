/** Where pods run. The shapes are Kubernetes' own. */
import * as Type from 'typebox';
import { choice, integer, listOf, text } from './schema.ts';
import { expressions, labelKey, labelSelector } from './selector.ts';

const nodeOperators = ['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'];

const nodeSelectorTerm = (description: string) =>
  Type.Object(
    {
      matchExpressions: expressions('Requirements on the labels of a node. All of them must be met.', nodeOperators),
      matchFields: expressions('Requirements on the fields of a node. All of them must be met.', nodeOperators),
    },
    { description },
  );

const weight = integer('The weight of this preference, from 1 to 100.', { minimum: 1, maximum: 100 });

const nodeAffinity = Type.Object(
  {
    requiredDuringSchedulingIgnoredDuringExecution: Type.Optional(
      Type.Object(
        {
          nodeSelectorTerms: listOf(nodeSelectorTerm('A set of requirements on a node.'), {
            description: 'Sets of requirements on a node. At least one of them must be met.',
            maxItems: 16,
          }),
        },
        { description: 'Requirements that a node must meet to run a pod.' },
      ),
    ),
    preferredDuringSchedulingIgnoredDuringExecution: Type.Optional(
      listOf(
        Type.Object(
          { weight, preference: nodeSelectorTerm('The preferred labels and fields of a node.') },
          { description: 'A preference and its weight.' },
        ),
        {
          description: 'Preferences for nodes. The scheduler prefers the node with the highest sum of weights.',
          maxItems: 16,
        },
      ),
    ),
  },
  { description: 'Rules for the nodes that pods run on. They also apply to Jobs.' },
);

const podAffinityTerm = (description: string) =>
  Type.Object(
    {
      topologyKey: labelKey(
        'The node label that defines a topology domain: nodes with the same value belong to the same domain.',
      ),
      labelSelector: labelSelector('The pods that this rule is about, by their labels.'),
      namespaceSelector: labelSelector('The namespaces of these pods, by their labels.'),
      namespaces: Type.Optional(
        listOf(text('A namespace.', 63), {
          description: 'The namespaces of these pods, by name.',
          maxItems: 32,
          set: true,
        }),
      ),
      matchLabelKeys: Type.Optional(
        listOf(labelKey('A label key.'), {
          description: 'Label keys. Only pods with the same values as the new pod count. Needs Kubernetes 1.31.',
          maxItems: 16,
          set: true,
        }),
      ),
      mismatchLabelKeys: Type.Optional(
        listOf(labelKey('A label key.'), {
          description: 'Label keys. Only pods with other values than the new pod count. Needs Kubernetes 1.31.',
          maxItems: 16,
          set: true,
        }),
      ),
    },
    { description },
  );

const podAffinity = (description: string, required: string, preferred: string) =>
  Type.Object(
    {
      requiredDuringSchedulingIgnoredDuringExecution: Type.Optional(
        listOf(podAffinityTerm('A set of pods, and a topology domain.'), {
          description: required,
          maxItems: 16,
        }),
      ),
      preferredDuringSchedulingIgnoredDuringExecution: Type.Optional(
        listOf(
          Type.Object(
            { weight, podAffinityTerm: podAffinityTerm('A set of pods, and a topology domain.') },
            { description: 'A preference and its weight.' },
          ),
          { description: preferred, maxItems: 16 },
        ),
      ),
    },
    { description },
  );

export const affinity = Type.Object(
  {
    nodeAffinity: Type.Optional(nodeAffinity),
    podAffinity: Type.Optional(
      podAffinity(
        'Pods that members should run close to. This does not apply to Jobs.',
        'Members run only in topology domains that already have such pods.',
        'Topology domains that already have such pods are preferred.',
      ),
    ),
    podAntiAffinity: Type.Optional(
      podAffinity(
        'Pods that members should run away from. This does not apply to Jobs.',
        'Members never run in topology domains that have such pods.',
        'Topology domains without such pods are preferred.',
      ),
    ),
  },
  {
    description:
      'Scheduling rules for the pods. Default: members run on different nodes if possible. podAntiAffinity replaces that rule, and {} removes it.',
  },
);

export const toleration = Type.Object(
  {
    key: Type.Optional(text('The key of the taint. Empty, with operator Exists: all taints.', 317)),
    operator: Type.Optional(
      choice(
        ['Exists', 'Equal'],
        'How the value is compared. Exists: any value is tolerated. Equal: only value. Default: Equal.',
      ),
    ),
    value: Type.Optional(text('The value of the taint, with operator Equal.', 63)),
    effect: Type.Optional(
      choice(['NoSchedule', 'PreferNoSchedule', 'NoExecute'], 'The effect of the taint. Default: all effects.'),
    ),
    tolerationSeconds: Type.Optional(
      integer('How long a pod stays on a node with the taint, in seconds, with effect NoExecute. Default: for ever.', {
        minimum: 0,
        maximum: 2 ** 31 - 1,
        format: 'int64',
      }),
    ),
  },
  { description: 'A taint that the pods tolerate.' },
);

const nodePolicies = ['Honor', 'Ignore'] as const;

export const topologySpreadConstraint = Type.Object(
  {
    maxSkew: integer('The largest allowed difference in the number of pods between two topology domains.', {
      minimum: 1,
      maximum: 100,
    }),
    topologyKey: labelKey(
      'The node label that defines a topology domain: nodes with the same value belong to the same domain.',
    ),
    whenUnsatisfiable: choice(
      ['DoNotSchedule', 'ScheduleAnyway'],
      'What to do with a pod that would exceed maxSkew. DoNotSchedule: it stays pending. ScheduleAnyway: it is scheduled where it exceeds maxSkew least.',
    ),
    labelSelector: labelSelector('The pods that are counted, by their labels. Default: the members of this cluster.'),
    minDomains: Type.Optional(
      integer('The smallest number of topology domains, with DoNotSchedule.', { minimum: 1, maximum: 1000 }),
    ),
    nodeAffinityPolicy: Type.Optional(
      choice(
        nodePolicies,
        "Whether nodes are counted that the pods' node selector and node affinity exclude. Honor: they are not. Ignore: they are. Default: Honor.",
      ),
    ),
    nodeTaintsPolicy: Type.Optional(
      choice(
        nodePolicies,
        'Whether nodes are counted whose taints the pods do not tolerate. Honor: they are not. Ignore: they are. Default: Ignore.',
      ),
    ),
    matchLabelKeys: Type.Optional(
      listOf(labelKey('A label key.'), {
        description: 'Label keys. Only pods with the same values as the new pod count.',
        maxItems: 16,
        set: true,
      }),
    ),
  },
  { description: 'A rule for how members are spread over topology domains.' },
);

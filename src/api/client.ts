/** RaftClient: the user and the Secret of one application. */
import * as Type from 'typebox';
import { conditions } from './conditions.ts';
import type { Resource } from './meta.ts';
import { DOMAIN, plainNamePattern } from './names.ts';
import { choice, count, flag, immutable, listOf, mapOf, nameOf, rules, spelled, text, time } from './schema.ts';

const namespaceName = (description: string) =>
  Type.String({
    description,
    minLength: 1,
    maxLength: 63,
    ...spelled(plainNamePattern, 'must be the name of one namespace: lower-case letters, digits and "-"'),
  });

const right = {
  prefix: Type.String({
    description:
      'The text that the keys begin with, such as /shop/. Without its last slash, that would include /shopping.',
    minLength: 1,
    maxLength: 1024,
  }),
  permission: choice(['Read', 'ReadWrite'], 'What a client may do with these keys.'),
};

export const allowedClients = listOf(
  Type.Object(
    { namespace: namespaceName('The namespace of the RaftClients.'), ...right },
    { description: 'The most that RaftClients of one namespace get below one prefix.' },
  ),
  {
    description:
      'What RaftClients of other namespaces may ask for. The NetworkPolicy admits all pods of these namespaces. Default: only this namespace has RaftClients.',
    maxItems: 256,
    keys: ['namespace', 'prefix'],
  },
);

/** Kubernetes would refuse the whole Secret for one wrong key, and with it each renewal. */
const keyRules = (field: string) =>
  rules(
    {
      rule: "self.all(key, key != 'app.kubernetes.io/managed-by' && !key.matches('^([^/]*[.])?raftsman[.]dev/'))",
      message: `spec.secretTemplate.${field} must not have the operator's own keys: app.kubernetes.io/managed-by, and those of raftsman.dev`,
    },
    {
      rule: `self.all(key, !key.matches('^[^/]{254}') && key.matches('^(${DOMAIN}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))`,
      message: `spec.secretTemplate.${field} must have keys such as team or example.org/team, with at most 253 characters before the slash and 63 after it`,
    },
  );

const labelValue = Type.String({
  description: 'The value of the label.',
  maxLength: 63,
  ...spelled(
    '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$',
    'must be the value of a label: letters and digits, with "-", "_" or "." between them',
  ),
});

const secretTemplate = Type.Object(
  {
    labels: Type.Optional({
      ...mapOf(labelValue, { description: 'Labels for the Secret.', maxProperties: 32 }),
      ...keyRules('labels'),
    }),
    annotations: Type.Optional({
      ...mapOf(text('A value.', 4096), { description: 'Annotations for the Secret.', maxProperties: 32 }),
      ...keyRules('annotations'),
    }),
  },
  {
    description:
      'Labels and annotations of the Secret. An entry that you remove here is removed from the Secret. You need the right to get and update that Secret.',
  },
);

export const clientSpec = Type.Object(
  {
    cluster: Type.Object(
      {
        name: nameOf('The name of the RaftCluster.'),
        namespace: Type.Optional(namespaceName('Its namespace. Default: that of the RaftClient.')),
      },
      {
        description: 'The cluster that the application uses.',
        ...rules(immutable('spec.cluster', 'delete this RaftClient, and create it again')),
      },
    ),
    access: {
      ...listOf(Type.Object(right, { description: 'A right to the keys with one prefix.' }), {
        description:
          "The keys that the application may use. In another namespace than its cluster's, it gets the part that the cluster's spec.allowedClients allows. A prefix is plain text, not a pattern. Rights that root adds by hand stay until this field changes or the operator restarts.",
        maxItems: 32,
        keys: ['prefix'],
      }),
      minItems: 1,
    },
    authentication: choice(
      ['Certificate', 'Password'],
      'How members recognize the application. Clients of the JSON API, such as Patroni, need Password. So do all clients of a cluster whose spec.tls.mode is not Managed. With Password, the certificate alone opens no key.',
      { default: 'Certificate' },
    ),
    secretTemplate: Type.Optional(secretTemplate),
    restoreMarker: Type.Optional(
      flag(
        'Whether the Secret has the key restore-marker. Its value changes after each restore, undo or recovery of the cluster, and after keys below these prefixes are put back. It also changes if the cluster is created again without its disks, or a failed restore has returned to the earlier data. A tool such as Reloader can then restart the application. Default: false.',
      ),
    ),
  },
  { description: 'The cluster and the rights of the application.' },
);

export const clientStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The generation of the spec that this status describes.')),
    conditions,
    user: Type.Optional(text('The name of its user, and of its role, in the cluster.', 64)),
    certificateExpires: Type.Optional(
      time('The time when the certificate in the Secret expires. It is renewed before that.'),
    ),
    lastPutBack: Type.Optional(
      text(
        'The UID of the last RaftRestore that has put back keys below its prefixes. Only with spec.restoreMarker.',
        64,
      ),
    ),
  },
  { description: 'The state of the user and of the Secret.' },
);

export const MAX_LISTED_CLIENTS = 50;

export const clientList = Type.Object(
  {
    total: count('The number of RaftClients.'),
    ready: count('The number of those that are ready.'),
    listed: listOf(
      Type.Object(
        {
          namespace: text('The namespace of the RaftClient.', 63),
          name: text('Its name.', 253),
          reason: Type.Optional(text('Why it is not ready. Absent if it is ready.', 1024)),
        },
        { description: 'One RaftClient.' },
      ),
      {
        description: `At most ${MAX_LISTED_CLIENTS} of them. Those that are not ready come first.`,
        maxItems: MAX_LISTED_CLIENTS,
        keys: ['namespace', 'name'],
      },
    ),
    message: Type.Optional(text('Which namespaces in spec.allowedClients this operator does not manage.', 1024)),
  },
  { description: "The cluster's RaftClients in its own namespace and in those of spec.allowedClients." },
);

export type ClientList = Type.Static<typeof clientList>;
export type RaftClientStatus = Type.Static<typeof clientStatus>;
export type RaftClient = Resource<'RaftClient', Type.Static<typeof clientSpec>, RaftClientStatus>;

/** `namespace/name` of its cluster. */
export const clusterKeyOf = ({ metadata, spec: { cluster } }: RaftClient): string =>
  `${cluster.namespace ?? metadata.namespace ?? 'default'}/${cluster.name}`;

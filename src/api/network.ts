/** Who may connect to members: what a RaftCluster's NetworkPolicy is made from. The shapes are Kubernetes' own. */
import * as Type from 'typebox';
import { flag, listOf, rules, spelled } from './schema.ts';
import { labelSelector } from './selector.ts';

const addresses = (description: string) =>
  Type.String({
    description,
    minLength: 1,
    maxLength: 64,
    ...spelled(
      '^[0-9a-fA-F:.]+/[0-9]{1,3}$',
      'must be an address range in CIDR notation, such as 10.0.0.0/8, or 10.0.0.1/32 for a single address',
    ),
  });

const peer = Type.Object(
  {
    podSelector: labelSelector('Pods, by their labels. Without namespaceSelector, only pods in this namespace.'),
    namespaceSelector: labelSelector('Namespaces, by their labels. {} selects all namespaces.'),
    ipBlock: Type.Optional(
      Type.Object(
        {
          cidr: addresses('An address range in CIDR notation, such as 10.0.0.0/8.'),
          except: Type.Optional(
            listOf(addresses('An address range within cidr.'), {
              description: 'Address ranges within cidr that may not connect, such as 10.1.0.0/16.',
              maxItems: 32,
              set: true,
            }),
          ),
        },
        { description: 'An address range, for clients that are not pods.' },
      ),
    ),
  },
  {
    description: 'Clients that may connect: either pods by their labels, or an address range.',
    ...rules({
      rule: 'has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))',
      message:
        'spec.networkPolicy.clients must each have either ipBlock, or podSelector, namespaceSelector or both of these',
    }),
  },
);

export const networkPolicy = Type.Object(
  {
    enabled: flag(
      'Whether the operator creates a NetworkPolicy for the members. It allows only members of this cluster to connect to port 2380, and only those in clients to connect to port 2379.',
      true,
    ),
    clients: Type.Optional(
      listOf(peer, {
        description:
          'The clients that may connect, in addition to the operator and the Jobs of this cluster. Default: all pods in this namespace. An empty list: no other clients.',
        maxItems: 32,
      }),
    ),
  },
  {
    description:
      'Network access to the members. It has an effect only if the network plugin enforces NetworkPolicies. The policy covers only ingress. Members listen on IPv4 and IPv6.',
    default: {},
  },
);

export type NetworkPolicySettings = Type.Static<typeof networkPolicy>;

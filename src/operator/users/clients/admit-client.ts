/** Whether a cluster gives a RaftClient what it asks for, and the name of its user. */
import { createHash } from 'node:crypto';
import { clusterKeyOf, type RaftClient } from '../../../api/client.ts';
import { allowedRights, grantedRights, type Right, refusedRights } from '../../../api/client-rights.ts';
import { type AnyCluster, isExternal, type RaftCluster } from '../../../api/cluster.ts';
import { type Explanation, upTo } from '../../../api/conditions.ts';
import { OPERATOR_USER } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import { wantsUsers } from '../../resources/clients/users-state.ts';

/** Two such lists leave room for the rest of a condition's message. */
const MAX_LIST_LENGTH = 1400;

/** Names the entries of `spec.access` that the cluster does not allow in full. Undefined if there are none. */
function findExcess(client: RaftClient, cluster: RaftCluster): Explanation | undefined {
  const allowed = allowedRights(client, cluster);
  const entries = (allowed ? refusedRights(client.spec.access, allowed) : []).map(
    ({ prefix, permission }) =>
      `{namespace: ${client.metadata.namespace}, prefix: ${JSON.stringify(prefix)}, permission: ${permission}}`,
  );
  if (entries.length === 0) return undefined;
  return {
    reason: 'NotAllowed',
    message: `spec.access asks for more than RaftCluster "${clusterKeyOf(client)}" allows. Ask for less, or have its owner add to its spec.allowedClients: ${upTo(MAX_LIST_LENGTH, entries.join(', '))}`,
  };
}

/**
 * Why the client gets neither a user nor a certificate. `users`: the names of the cluster's users, as far as they are
 * known.
 */
export function findRefusal(
  client: RaftClient,
  cluster: AnyCluster,
  users: readonly string[],
): Explanation | undefined {
  const { spec } = client;
  const named = `RaftCluster "${clusterKeyOf(client)}"`;
  if (isExternal(cluster))
    return {
      reason: 'ClusterIsExternal',
      message: `spec.cluster: ${named} is external, and the operator does not change its users. Create the user with that cluster's own tools`,
    };
  if (grantedRights(client, cluster).length === 0) return findExcess(client, cluster);
  const { engine, tls } = cluster.spec;
  if (wantsUsers(cluster) !== true)
    return {
      reason: 'UsersOff',
      message: `without users, a credential would open all keys: set spec.engine.${engine.type.toLowerCase()}.users.enabled of ${named} to true`,
    };
  if (spec.authentication === 'Certificate' && tls.mode !== 'Managed')
    return {
      reason: 'NeedsPassword',
      message: `set spec.authentication to Password: the operator issues no certificates for ${named}, whose spec.tls.mode is ${tls.mode}`,
    };
  const cure = ['root', OPERATOR_USER].includes(cluster.metadata.name)
    ? 'Use a certificate, or a cluster with another name'
    : 'Delete that user';
  // etcd passes JSON requests on with the server's certificate, which has the cluster's name.
  const hasGateway = engine.type === 'Etcd' && tls.mode !== 'Disabled' && spec.authentication === 'Password';
  if (hasGateway && users.includes(cluster.metadata.name))
    return {
      reason: 'UserNamedAsCluster',
      message: `etcd can give a JSON request without a token the rights of user "${cluster.metadata.name}", because that is the name of the cluster. ${cure}`,
    };
  return undefined;
}

/**
 * A warning if a prefix looks like a glob or a regular expression. It is not refused, since keys may have such
 * characters.
 */
export function findPattern({ spec }: RaftClient): string | undefined {
  const found = spec.access.find(({ prefix }) => /\*|^\^|\$$|\.\+|\[.+\]|\{.+,.+\}/.test(prefix));
  return (
    found &&
    `spec.access: the prefix ${JSON.stringify(found.prefix)} looks like a pattern, but it covers only keys that begin with exactly this text. Write /shop/ for all keys below /shop/`
  );
}

/** What becomes of a client's user and Secret. `stays`: it is neither created, changed nor removed. */
export interface Treatment {
  readonly user: 'follows' | 'stays' | 'goes';
  /**
   * A certificate opens all keys while users are off. A password opens none without its user, and the application still
   * has it later.
   */
  readonly secret: 'follows' | 'stays' | 'losesCertificate';
  /** Absent if both follow the spec. */
  readonly why?: Explanation;
  /** Both follow, but the client gets less than it asks for. */
  readonly shortfall?: Explanation;
  /** A user that stays loses each right beyond these. */
  readonly limit?: readonly Right[];
}

/** A field that was dropped, or is of a later version, may allow what is refused, or narrow what is asked for. */
export function treatClient(client: RaftClient, cluster: AnyCluster, users: readonly string[]): Treatment {
  const refusal = findRefusal(client, cluster, users);
  const unknown = cluster.metadata.unknownFields ?? client.metadata.unknownFields;
  const refused = { user: 'goes', secret: 'losesCertificate', why: refusal } as const;
  if (unknown === undefined) return refusal ? refused : follow(client, cluster);
  const stays = { user: 'stays', secret: 'stays', why: { reason: 'SpecNotKnown', message: unknown } } as const;
  if (cluster.metadata.unknownFields !== undefined || isExternal(cluster)) return stays;
  // A tenant can write the managedFields of its RaftClient. That must not keep the cluster's owner from ending its
  // rights.
  if (refusal?.reason === 'NotAllowed') return refused;
  const limit = allowedRights(client, cluster);
  const excess = findExcess(client, cluster);
  return {
    ...stays,
    ...(limit && { limit }),
    ...(excess && { why: { ...excess, message: `${excess.message}. It gets no new rights: ${unknown}` } }),
  };
}

function follow(client: RaftClient, cluster: AnyCluster): Treatment {
  const follows = { user: 'follows', secret: 'follows' } as const;
  if (isExternal(cluster)) return follows;
  const excess = findExcess(client, cluster);
  if (!excess) return follows;
  const granted = grantedRights(client, cluster).map(
    (right) => `${JSON.stringify(right.prefix)} (${right.permission})`,
  );
  const message = `${excess.message}. Until then it gets only ${upTo(MAX_LIST_LENGTH, granted.join(', '))}`;
  return { ...follows, shortfall: { ...excess, message } };
}

/** How much of a RaftClient's namespace and name is in the name of its user. */
const READABLE_LENGTH = 34;

/**
 * At most 64 characters, for a certificate. No name of a cluster, a member, root or the operator has a dot. Another
 * RaftClient or password gives another name, so a user that a restore brings back is either right or not wanted.
 */
export function userNameOf(
  { metadata: { namespace, name, uid } }: Live<RaftClient>,
  password: string | undefined,
): string {
  const hash = createHash('sha256')
    .update(`${uid} ${password ?? ''}`)
    .digest('hex');
  return `raftsman.${`${namespace}.${name}`.slice(0, READABLE_LENGTH)}.${hash.slice(0, 20)}`;
}

export const isDeclaredName = (user: string): boolean => /^raftsman\..+\.[0-9a-f]{20}$/.test(user);

/** The namespace of a declared user's RaftClient, as far as its name has it, unless that can be `namespace`. */
export function findOtherHome(user: string, namespace: string): string | undefined {
  const home = isDeclaredName(user) ? user.split('.')[1] : undefined;
  return home === namespace.slice(0, READABLE_LENGTH) ? undefined : home;
}

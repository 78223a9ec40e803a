/** Whether a cluster gives a RaftClient what it asks for, and the name of its user. Pure. */
import { createHash } from 'node:crypto';
import { clusterKeyOf, type RaftClient } from '../../../api/client.ts';
import { type AnyCluster, isExternal } from '../../../api/cluster.ts';
import type { Explanation } from '../../../api/conditions.ts';
import { OPERATOR_USER } from '../../../engines/engine.ts';
import type { Live } from '../../../kube/objects.ts';
import { wantsUsers } from '../../resources/users-state.ts';

/** Why the client gets neither a user nor a Secret. `users`: the names of the cluster's users, as far as they are known. */
export function findRefusal(
  client: RaftClient,
  cluster: AnyCluster,
  users: readonly string[],
): Explanation | undefined {
  const { metadata, spec } = client;
  const named = `RaftCluster "${clusterKeyOf(client)}"`;
  if (isExternal(cluster))
    return {
      reason: 'ClusterIsExternal',
      message: `spec.cluster: ${named} is external, and the operator does not change its users. Create the user with that cluster's own tools`,
    };
  const allowed = (cluster.spec.allowedClients ?? []).filter(({ namespace }) => namespace === metadata.namespace);
  const denied = spec.access.find(
    ({ prefix, permission }) =>
      !allowed.some(
        (one) => prefix.startsWith(one.prefix) && (one.permission === 'ReadWrite' || permission === 'Read'),
      ),
  );
  if (denied && metadata.namespace !== cluster.metadata.namespace) {
    const entry = `{namespace: ${metadata.namespace}, prefix: ${JSON.stringify(denied.prefix)}, permission: ${denied.permission}}`;
    return {
      reason: 'NotAllowed',
      message: `spec.access asks for more than ${named} allows. Ask for less, or have its owner add to its spec.allowedClients: ${entry}`,
    };
  }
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

/** A warning if a prefix looks like a glob or a regular expression. It is not refused, since keys may have such characters. */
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
  readonly secret: 'follows' | 'stays' | 'goes';
  /** Absent if both follow the spec. */
  readonly why?: Explanation;
}

/** A field that was dropped, or is of a later version, may allow what is refused, or narrow what is asked for. */
export function treatClient(client: RaftClient, cluster: AnyCluster, users: readonly string[]): Treatment {
  const refusal = findRefusal(client, cluster, users);
  const unknown = cluster.metadata.unknownFields ?? client.metadata.unknownFields;
  if (unknown === undefined)
    return refusal ? { user: 'goes', secret: 'goes', why: refusal } : { user: 'follows', secret: 'follows' };
  // A tenant can write the managedFields of its RaftClient. That must not keep the cluster's owner from ending its rights.
  if (refusal?.reason === 'NotAllowed' && cluster.metadata.unknownFields === undefined)
    return { user: 'goes', secret: 'stays', why: refusal };
  return { user: 'stays', secret: 'stays', why: { reason: 'SpecNotKnown', message: unknown } };
}

/** How much of a RaftClient's namespace and name is in the name of its user. */
const READABLE_LENGTH = 34;

/**
 * At most 64 characters, for a certificate. No name of a cluster, a member, root or the operator has a dot. Another RaftClient
 * or password gives another name, so a user that a restore brings back is either right or not wanted.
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

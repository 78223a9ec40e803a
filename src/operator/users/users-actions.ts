/** Turns the users of a cluster of etcd on and off, and makes the operator one of them. */

import { randomBytes } from 'node:crypto';
import { firstArchiveOf, type RaftCluster } from '../../api/cluster.ts';
import { findCondition } from '../../api/conditions.ts';
import { parsePassword } from '../../base/bare-text.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { CallOptions, Endpoint, EngineUsers, NewUser } from '../../engines/engine.ts';
import { isAlreadyExists } from '../../kube/errors.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { keyOf, type Live } from '../../kube/objects.ts';
import { ENABLED, needsRootSecret, type UsersReport } from '../resources/clients/users-state.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { isMember, KEPT, ownerlessLabels, SET_PASSWORD } from '../resources/labels.ts';
import { rootSecretName, secretNames, secretsOf } from '../resources/tls/certificates.ts';
import { endpointOf } from '../resources/tls/tls-state.ts';
import { messageOf, note, warning } from '../runtime/event-words.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { encode, lifetimeOf, readAuthority } from '../tls/authority.ts';
import { textAt } from '../tls/inspect-secret.ts';
import type { Pair } from '../tls/x509.ts';
import { asTheyAre, OLD_PASSWORD, type RootSecret, shutOut } from './users-messages.ts';

type Options = Required<CallOptions>;

/** Ten minutes: the certificate is used at once, and kept nowhere. */
const ROOT_DAYS = 1 / 144;

/** The cluster whose users are asked for or changed, and the members to ask. */
export interface UsersTarget {
  readonly cluster: Live<RaftCluster>;
  readonly users: EngineUsers;
  readonly endpoints: readonly Endpoint[];
  readonly options: Options;
  /** A restore has replaced the data, and the operator has not brought their users to what spec says yet. */
  readonly isRenewed: boolean;
}

/**
 * Makes the operator an etcd user. There are three ways: root's password, if a user has put it into the Secret; the
 * clients' certificate, if it has all rights (the operator used it before it had one of its own, so people may have
 * given rights to that name); and a certificate for root, in a cluster that was restored.
 */
export async function askRoot(
  deps: Dependencies,
  { cluster, users, endpoints, options, isRenewed }: UsersTarget,
  name: string,
  words: string,
): Promise<UsersReport> {
  const secretName = rootSecretName(cluster.metadata.name);
  const rootPassword = passwordIn(await findSecret(deps, cluster, secretName, options.signal));
  if (cluster.spec.paused) return shutOut(name, words, secretName, false);
  const letIn = async (by: string, as: readonly Endpoint[], given: NewUser): Promise<boolean> => {
    if (!(await isLetIn(users, as, given, options))) return false;
    deps.events.record(cluster, note('UserAdded', 'LetIn', `${name} is an etcd user now. The operator used ${by}`));
    return true;
  };
  if (
    rootPassword !== undefined &&
    (await letIn(`the password of root in Secret "${secretName}"`, endpoints, { name, rootPassword }))
  )
    return asTheyAre;
  if (cluster.spec.tls.mode !== 'Secrets') {
    const { client: clients } = secretsOf(cluster);
    const asClient = endpointsBy(pairIn(await findSecret(deps, cluster, clients, options.signal)), endpoints);
    if (asClient && (await letIn(`the rights of the certificate in Secret "${clients}"`, asClient, { name })))
      return asTheyAre;
  }
  const isRestored = isRenewed || (firstArchiveOf(cluster) ?? cluster.status?.restoredFrom) !== undefined;
  const byRoot = isRestored && endpointsBy(await rootOfArchive(deps, cluster, options.signal), endpoints);
  if (byRoot && (await letIn('a certificate for root, a user from the archive', byRoot, { name }))) return asTheyAre;
  return shutOut(name, words, secretName, rootPassword !== undefined);
}

/**
 * The password for root when users are turned on. It is stored before it is used: an operator that starts after an
 * interruption finds it. Undefined: root exists, as after a restore, and the operator does not know its password.
 */
export async function chooseRootPassword(deps: Dependencies, target: UsersTarget): Promise<string | undefined> {
  const { cluster, users, endpoints, options } = target;
  const given = await readRootSecret(deps, target);
  if (given !== undefined || (await users.has(endpoints, 'root', options))) return given;
  return passwordIn(await keepPassword(deps, cluster, rootSecretName(cluster.metadata.name), options.signal));
}

const TURNED_ON = note('UsersEnabled', 'TurnUsersOn', 'users are enabled: clients must be etcd users from now on');
const WERE_OFF = warning(
  'UsersWereDisabled',
  'TurnUsersOn',
  'users were disabled by hand, so every client could read and write all keys. They are enabled again. To disable them, set users.enabled to false',
);

/** `name`: the operator's user, which gets its rights first. Without one, the operator signs in as root. */
export async function turnOn(
  deps: Dependencies,
  target: UsersTarget,
  name: string | undefined,
  rootPassword = newPassword(),
): Promise<void> {
  const { cluster, users, endpoints, options } = target;
  await users.turnOn(endpoints, { name, rootPassword }, options);
  const wereOn = !target.isRenewed && findCondition(cluster.status?.conditions, 'UsersReady')?.reason === ENABLED;
  deps.events.record(cluster, wereOn ? WERE_OFF : TURNED_ON);
}

/** Users must be on. Changes nothing. */
export async function checkRootSecret(target: UsersTarget, password: string | undefined): Promise<RootSecret> {
  if (password === undefined) return 'missing';
  return (await target.users.isRootPassword(target.endpoints, password, target.options)) ? 'holds' : 'wrong';
}

export async function readRootSecret(
  deps: Dependencies,
  { cluster, options }: UsersTarget,
): Promise<string | undefined> {
  return (await readRootPasswords(deps, cluster, options.signal)).present;
}

/** The password in root's Secret. Creates the Secret if members are about to read it. */
export async function loadRootPassword(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { present } = await readRootPasswords(deps, cluster, signal);
  if (present !== undefined || !needsRootSecret(cluster)) return present;
  try {
    return passwordIn(await keepPassword(deps, cluster, rootSecretName(cluster.metadata.name), signal));
  } catch (error) {
    // The cluster has no status yet that could tell why it waits.
    if (isApiRefusal(error)) {
      const words = `members wait for root's Secret, which cannot be created: ${messageOf(error)}`;
      deps.events.record(cluster, warning('RootSecretRequired', 'SetRootPassword', words));
    }
    throw error;
  }
}

async function readRootPasswords(deps: Dependencies, cluster: Live<RaftCluster>, signal: AbortSignal) {
  const secret = await findSecret(deps, cluster, rootSecretName(cluster.metadata.name), signal);
  return { present: passwordIn(secret), old: passwordIn(secret, OLD_PASSWORD), isAnnotated: isAnnotated(secret) };
}

/**
 * Without TLS, members know users only by passwords. From now on, every call to the cluster's members signs in with
 * this one, or with none.
 */
export function useRootPassword(deps: Dependencies, cluster: Live<RaftCluster>, password: string | undefined): void {
  const otherUrls = () =>
    deps.views.pods
      .byIndex('cluster', keyOf(cluster))
      .filter(isMember)
      .flatMap((pod) => endpointOf(cluster, pod)?.url ?? []);
  deps.certificates.setRoot(cluster, password === undefined ? undefined : { name: 'root', password, otherUrls });
}

/** The same members, to be asked as the operator signs in now. */
export function asRoot(deps: Dependencies, target: UsersTarget): UsersTarget {
  const user = deps.certificates.rootOf(target.cluster);
  return { ...target, endpoints: target.endpoints.map(({ url }): Endpoint => ({ url, user })) };
}

/** `missing`: the Secret has no password. */
export type SignIn = 'accepted' | 'missing' | 'refused';

/**
 * Finds the password that the members accept, and uses it. Root may have an earlier one in restored data, or if the
 * Secret asks for a new one. `known` are those that the members have accepted before.
 */
export async function findRootPassword(
  deps: Dependencies,
  target: UsersTarget,
  known: readonly string[],
): Promise<SignIn> {
  const { cluster, users, endpoints, options } = target;
  const { present, old, isAnnotated } = await readRootPasswords(deps, cluster, options.signal);
  const nameless = endpoints.map(({ url }) => ({ url }));
  for (const password of new Set([present, ...(target.isRenewed || isAnnotated ? [old, ...known] : [])])) {
    if (password === undefined || !(await users.isRootPassword(nameless, password, options))) continue;
    useRootPassword(deps, cluster, password);
    return 'accepted';
  }
  // Each try of a wrong password costs a member some 100 ms of processor time, and polls are frequent.
  useRootPassword(deps, cluster, undefined);
  return present === undefined ? 'missing' : 'refused';
}

export async function turnOff(deps: Dependencies, { cluster, users, endpoints, options }: UsersTarget): Promise<void> {
  await users.turnOff(endpoints, options);
  deps.events.record(
    cluster,
    note('UsersDisabled', 'TurnUsersOff', 'users are disabled: clients no longer have to be etcd users'),
  );
}

async function isLetIn(
  users: EngineUsers,
  endpoints: readonly Endpoint[],
  given: NewUser,
  options: Options,
): Promise<boolean> {
  try {
    await users.letIn(endpoints, given, options);
    return true;
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'ENGINE_FORBIDDEN') throw error;
    return false;
  }
}

/** The same members, to be reached with this certificate. */
function endpointsBy(pair: Pair | undefined, endpoints: readonly Endpoint[]): readonly Endpoint[] | undefined {
  if (!pair) return undefined;
  const own = { cert: Buffer.from(pair.certificate), key: Buffer.from(pair.key) };
  return endpoints.map((endpoint) => ({ ...endpoint, tls: { ...endpoint.tls!, ...own } }));
}

function pairIn(secret: Secret | undefined): Pair | undefined {
  const [certificate, key] = ['tls.crt', 'tls.key'].map((item) => secret && textAt(secret, item));
  return certificate && key ? { certificate, key } : undefined;
}

/**
 * A certificate for root in a restored cluster. The users came with the archive, and their root may have no password,
 * or one that the operator does not know. But members trust the operator's CA to say who a client is.
 */
async function rootOfArchive(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<Pair | undefined> {
  if (cluster.spec.tls.mode !== 'Managed') return undefined;
  const secret = await findSecret(deps, cluster, secretNames.authority(cluster.metadata.name), signal);
  const authority = secret && readAuthority(secret).current.client;
  if (authority?.key === undefined) return undefined;
  const leaf = { commonName: 'root', hosts: [], usages: ['client'] } as const;
  const { issueLeaf } = await import('../tls/x509.ts');
  return issueLeaf({ ...authority, key: authority.key }, leaf, lifetimeOf(ROOT_DAYS, deps.clock.now()));
}

export function findSecret(
  { client }: Dependencies,
  { metadata }: Live<RaftCluster>,
  name: string,
  signal: AbortSignal,
): Promise<Live<Secret> | undefined> {
  const ref = { namespace: metadata.namespace ?? '', name };
  // A user may have created it without the operator's labels, so it is in no cache.
  return client.find<Secret>(secrets, ref, { signal });
}

/**
 * Creates the Secret with root's password. It has no owner, and outlives the cluster as the disks do: a new cluster of
 * the same name takes over the disks, and root's password with them.
 */
async function keepPassword(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  name: string,
  signal: AbortSignal,
): Promise<Live<Secret> | undefined> {
  const { namespace = 'default' } = cluster.metadata;
  const wanted: Secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace, labels: ownerlessLabels(cluster.metadata.name), annotations: KEPT },
    type: 'kubernetes.io/basic-auth',
    data: { username: encode('root'), password: encode(newPassword()) },
  };
  try {
    return await deps.client.create<Secret>(secrets, wanted);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return findSecret(deps, cluster, name, signal);
  }
}

export const passwordIn = (secret: Secret | undefined, key = 'password'): string | undefined =>
  parsePassword(Buffer.from(secret?.data?.[key] ?? '', 'base64')) || undefined;
export const isAnnotated = (secret: Secret | undefined): boolean =>
  secret?.metadata.annotations?.[SET_PASSWORD] === 'true';
export const newPassword = (): string => randomBytes(24).toString('base64url');

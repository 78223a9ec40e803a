/** Turns the users of a cluster of etcd on and off, and makes the operator one of them. */
import { randomBytes } from 'node:crypto';
import type { RaftCluster } from '../../api/cluster.ts';
import { secretNames, secretsOf } from '../../controllers/certificates.ts';
import type { Dependencies } from '../../controllers/dependencies.ts';
import { KEPT, ownerlessLabels } from '../../controllers/labels.ts';
import type { UsersReport } from '../../controllers/users-state.ts';
import { type CallOptions, type Endpoint, EngineError, type EngineUsers, type NewUser } from '../../engines/engine.ts';
import { isAlreadyExists } from '../../kube/errors.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { note } from '../../runtime/event-words.ts';
import { encode, lifetimeOf, readAuthority } from '../tls/authority.ts';
import { textAt } from '../tls/inspect-secret.ts';
import type { Pair } from '../tls/x509.ts';
import { asTheyAre, rootSecretName, shutOut, turnedOff } from './users-messages.ts';

type Options = Required<CallOptions>;

/** Ten minutes: the certificate is used at once, and kept nowhere. */
const ROOT_DAYS = 1 / 144;

/** The cluster whose users are asked for or changed, and the members to ask. */
export interface Asked {
  readonly cluster: Live<RaftCluster>;
  readonly users: EngineUsers;
  readonly endpoints: readonly Endpoint[];
  readonly options: Options;
  /** A restore has replaced the data, and the operator has not brought their users to what spec says yet. */
  readonly isRenewed: boolean;
}

/** Whether the Secret of root has root's password. */
export type RootSecret = 'holds' | 'missing' | 'wrong';

/**
 * Makes the operator an etcd user. There are three ways: root's password, if a user has put it into the Secret; the clients' certificate,
 * if it has all rights (the operator used it before it had one of its own, so people may have given rights to that name); and a certificate
 * for root, in a cluster that was restored.
 */
export async function askRoot(
  deps: Dependencies,
  { cluster, users, endpoints, options, isRenewed }: Asked,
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
  const isRestored = isRenewed || (cluster.spec.bootstrap?.restore ?? cluster.status?.restoredFrom) !== undefined;
  const asRoot = isRestored && endpointsBy(await rootOfArchive(deps, cluster, options.signal), endpoints);
  if (asRoot && (await letIn('a certificate for root, a user from the archive', asRoot, { name }))) return asTheyAre;
  return shutOut(name, words, secretName, rootPassword !== undefined);
}

/** `name`: the operator's user, which gets its rights first. `before`: the result of the last look. */
export async function turnOn(
  deps: Dependencies,
  asked: Asked,
  name: string,
  before: RootSecret | undefined,
): Promise<RootSecret> {
  const { cluster, users, endpoints, options } = asked;
  if (await users.areOn(endpoints, options)) return before ?? checkRootSecret(deps, asked);
  let rootPassword = await readRootSecret(deps, asked);
  // Stored before it is used: an operator that starts after an interruption finds it. If root came with an archive, the operator does not
  // know its password.
  if (rootPassword === undefined && !(await users.has(endpoints, 'root', options)))
    rootPassword = passwordIn(await keepPassword(deps, cluster, rootSecretName(cluster.metadata.name), options.signal));
  await users.turnOn(endpoints, { name, rootPassword: rootPassword ?? newPassword() }, options);
  deps.events.record(
    cluster,
    note('UsersEnabled', 'TurnUsersOn', 'users are enabled: clients must be etcd users from now on'),
  );
  return checkRootSecret(deps, asked);
}

/** Users must be on. Changes nothing. */
export async function checkRootSecret(deps: Dependencies, asked: Asked): Promise<RootSecret> {
  const password = await readRootSecret(deps, asked);
  if (password === undefined) return 'missing';
  return (await asked.users.isRootPassword(asked.endpoints, password, asked.options)) ? 'holds' : 'wrong';
}

/** Gives root the password in the Secret, after a restore has brought back another one. */
export async function fitRootToSecret(deps: Dependencies, asked: Asked): Promise<RootSecret> {
  const { cluster, users, endpoints, options } = asked;
  const password = await readRootSecret(deps, asked);
  if (password === undefined) return 'missing';
  await users.setRootPassword(endpoints, password, options);
  if (!(await users.isRootPassword(endpoints, password, options))) return 'wrong';
  const words = `root had another password in the restored data, and now has the one in Secret "${rootSecretName(cluster.metadata.name)}"`;
  deps.events.record(cluster, note('RootPasswordSet', 'SetRootPassword', words));
  return 'holds';
}

async function readRootSecret(deps: Dependencies, { cluster, options }: Asked): Promise<string | undefined> {
  return passwordIn(await findSecret(deps, cluster, rootSecretName(cluster.metadata.name), options.signal));
}

export async function turnOff(deps: Dependencies, { cluster, users, endpoints, options }: Asked): Promise<UsersReport> {
  if (await users.areOn(endpoints, options)) {
    await users.turnOff(endpoints, options);
    deps.events.record(
      cluster,
      note('UsersDisabled', 'TurnUsersOff', 'users are disabled: clients no longer have to be etcd users'),
    );
  }
  return turnedOff;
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
 * A certificate for root in a restored cluster. The users came with the archive, and their root may have no password, or one that the
 * operator does not know. But members trust the operator's CA to say who a client is.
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

function findSecret(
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
 * Creates the Secret with root's password. It has no owner, and outlives the cluster as the disks do: a new cluster of the same name takes
 * over the disks, and root's password with them.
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
  } as Secret;
  try {
    return await deps.client.create<Secret>(secrets, wanted);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return findSecret(deps, cluster, name, signal);
  }
}

const passwordIn = (secret: Secret | undefined): string | undefined => secret && textAt(secret, 'password');
const newPassword = (): string => randomBytes(24).toString('base64url');

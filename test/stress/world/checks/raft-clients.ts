/**
 * Whether members let in exactly the applications that RaftClients declare. It judges by Secrets and members, never by
 * the operator's rules.
 */
import { X509Certificate } from 'node:crypto';
import type { RaftClient } from '../../../../src/api/client.ts';
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { findCondition, isTrue } from '../../../../src/api/conditions.ts';
import { raftClient, raftCluster } from '../../../../src/api/kinds.ts';
import { OPERATOR_USER } from '../../../../src/engines/engine.ts';
import { commonNameOf } from '../../../../src/engines/missing-rights.ts';
import { pods, type Secret, secrets } from '../../../../src/kube/kinds.ts';
import { controllerOf } from '../../../../src/kube/objects.ts';
import { wantsUsers } from '../../../../src/operator/resources/clients/users-state.ts';
import { secretNames } from '../../../../src/operator/resources/tls/certificates.ts';
import { isEqual } from '../kubernetes/patches.ts';
import type { Users } from '../members/state.ts';
import type { Failure } from '../story.ts';
import { MINUTE } from '../time.ts';
import { CLUSTER, TENANT, type World } from '../world.ts';
import type { Orders } from './orders.ts';

function textIn(secret: Secret | undefined, key: string): string | undefined {
  const data = secret?.data?.[key];
  return data === undefined ? undefined : Buffer.from(data, 'base64').toString();
}

function userIn(secret: Secret): string | undefined {
  const certificate = textIn(secret, 'tls.crt');
  return textIn(secret, 'username') ?? (certificate === undefined ? undefined : commonNameOf(certificate));
}

const hasCertificate = (secret: Secret): boolean => ['tls.crt', 'tls.key'].some((key) => textIn(secret, key));

type Rights = Readonly<RaftClient['spec']['access']>;

/** One key for each range that the simulation's prefixes tell apart. */
const keys = ['/1', '/shop/1', '/shop/carts/1', '/shop/orders/1', '/bank/1'];

/** For each key: 0 for no right, 1 for reading, 2 for writing too. */
const levelsOf = (rights: Rights): number[] =>
  keys.map((key) =>
    Math.max(
      0,
      ...rights.filter(({ prefix }) => key.startsWith(prefix)).map((one) => (one.permission === 'Read' ? 1 : 2)),
    ),
  );

function dueLevels({ metadata: { namespace }, spec }: RaftClient, cluster: RaftCluster): number[] {
  if (namespace === cluster.metadata.namespace) return levelsOf(spec.access);
  const most = levelsOf(cluster.spec.allowedClients?.filter((one) => one.namespace === namespace) ?? []);
  return levelsOf(spec.access).map((level, at) => Math.min(level, most[at]!));
}

const isAdmitted = (client: RaftClient, cluster: RaftCluster): boolean =>
  wantsUsers(cluster) === true && dueLevels(client, cluster).some((level) => level > 0);

/** Whether a program with the first Secret accepts the certificate in the second. */
function trusts(verifier: Secret | undefined, holder: Secret | undefined, now: number): boolean {
  const [bundle = '', pem] = [textIn(verifier, 'ca.crt'), textIn(holder, 'tls.crt')];
  if (pem === undefined) return false;
  const leaf = new X509Certificate(pem);
  const authorities = bundle.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? [];
  return Date.parse(leaf.validTo) > now && authorities.some((one) => leaf.verify(new X509Certificate(one).publicKey));
}

/** Why an application with this Secret does not get exactly the allowed rights of its RaftClient. */
function findLockOut(world: World, client: RaftClient, users: Users): string | undefined {
  const { api, time } = world;
  const secret = api.find(secrets, client.metadata.name);
  if (!secret) return 'no Secret';
  const server = api.find(secrets, secretNames.server(CLUSTER));
  if (!trusts(secret, server, time.now())) return "it does not trust the members' certificate";
  if (!trusts(server, secret, time.now())) return 'members do not trust its certificate';
  const [user, password] = [users.declared[userIn(secret) ?? ''], textIn(secret, 'password')];
  if ((password !== undefined) !== (client.spec.authentication === 'Password')) return 'the wrong kind of credentials';
  if (!users.areOn) return 'users are off';
  if (!user) return 'no user';
  if (user.password !== password) return 'the wrong password';
  const due = dueLevels(client, world.cluster()!);
  if (!isEqual(levelsOf(user.access), due)) return 'other rights';
  const isReady = isTrue(client.status?.conditions, 'Ready');
  if (!isEqual(due, levelsOf(client.spec.access))) return isReady ? 'it lacks rights, and is Ready' : undefined;
  if (!isEqual(user.access, client.spec.access)) return 'other rights';
  return isReady ? undefined : 'it works, and is not Ready';
}

/** At rest. `users`: those of the members that serve. */
export function findWrongClient(world: World, users: Users): Failure | undefined {
  const { api } = world;
  const wanted = new Set(['root', OPERATOR_USER]);
  for (const client of api.all(raftClient)) {
    const { name } = client.metadata;
    const details = `${name}: ${findCondition(client.status?.conditions, 'Ready')?.message}`;
    const secret = api.find(secrets, name);
    if (isAdmitted(client, world.cluster()!)) {
      const cause = findLockOut(world, client, users);
      if (cause !== undefined) return { kind: 'client-locked-out', cause, details };
      wanted.add(userIn(secret!)!);
    } else if (isTrue(client.status?.conditions, 'Ready') || (secret && controllerOf(secret) && hasCertificate(secret)))
      return { kind: 'client-let-in', cause: 'a refused client is Ready, or has a certificate', details };
  }
  const left = users.names.find((name) => !wanted.has(name));
  return left === undefined ? undefined : { kind: 'client-let-in', cause: 'a user without a client', details: left };
}

/** The checks that hold all along. */
export function checkRaftClients(world: World, orders: Orders): void {
  const { api, members, story } = world;
  const openUsers = () => members.leaders().find(({ data }) => !data.state.isShut)?.data.state.users;
  /** The UID of the RaftClient for which each user was made. */
  const owners = new Map<string, string>();
  /** Users of deleted RaftClients, which the members no longer had. */
  const revoked = new Set<string>();
  /**
   * The clusters whose members have had users on. An answer of theirs may still be under way when users are turned off.
   */
  const hadUsers = new Set<string | undefined>();

  api.on(secrets, ({ type, object }) => {
    const owner = controllerOf(object);
    if (type === 'DELETED' || owner?.kind !== raftClient.kind) return;
    const user = userIn(object);
    if (user === undefined) return;
    if ((owners.get(user) ?? owner.uid) !== owner.uid)
      story.fail('client-let-in', 'a new client has the user of a deleted one', owner.name);
    if (!owners.has(user) && openUsers()?.areOn === false && !hadUsers.has(world.cluster()?.metadata.uid))
      story.fail('users-off', 'a client gets credentials that open all keys', owner.name);
    owners.set(user, owner.uid);
  });
  members.listeners.push(() => {
    if (members.leaders().some(({ data }) => data.state.users.areOn)) hadUsers.add(world.cluster()?.metadata.uid);
    const users = openUsers();
    if (!users) return;
    for (const [user, uid] of owners) {
      const isDeleted = api.all(raftClient).every(({ metadata }) => metadata.uid !== uid);
      if (isDeleted && !users.names.includes(user)) revoked.add(user);
      else if (revoked.has(user) && !orders.hasFault)
        story.fail('client-let-in', 'a restore lets clients in with the user of a deleted one', user);
    }
  });
}

/** An etcd serves the watches of a deleted user until it ends. The status must say so for as long as it runs. */
export function checkOpenWatches(world: World, orders: Orders): void {
  const { api, members, story, time } = world;
  api.on(raftClient, ({ type, object }) => {
    const watched = members.all().filter(({ data }) => data.engine === 'Etcd' && data.state.users.areOn);
    if (type !== 'DELETED' || watched.length === 0 || !isTrue(object.status?.conditions, 'Ready')) return;
    time.after(MINUTE, () => {
      if (orders.hasFault) return;
      const listed = world.cluster()?.status?.openWatches?.pods ?? [];
      const left = watched.filter((member) => members.all().includes(member));
      const unlisted = left.find(({ name }) => !listed.includes(api.find(pods, name)?.metadata.uid ?? ''));
      if (unlisted) story.fail('client-let-in', 'a deleted client still watches', unlisted.name);
      if (left.length === 0) story.reached.add('RaftCluster WatchesEnded');
    });
  });
}

/**
 * An application that reads its Secret once must go on working, whatever happens to the cluster. Only a change of its
 * RaftClient may give it other credentials, and a refusal takes only its certificate. Returns the function to call
 * before a user deletes a Secret.
 */
export function checkLastingCredentials({ api, story }: World): (client: string) => void {
  /** The UIDs of the RaftClients that may get others. */
  const excused = new Set<string | undefined>();
  /** Those that may lose their certificate. */
  const refused = new Set<string | undefined>();
  api.on(raftCluster, ({ object }) => {
    for (const client of api.all(raftClient))
      if (!isAdmitted(client, object as RaftCluster)) refused.add(client.metadata.uid);
  });
  api.on(secrets, ({ type, object, before }) => {
    const client = api.find(raftClient, object.metadata.name)?.metadata;
    if (!before || !client || controllerOf(before)?.uid !== client.uid || client.namespace !== TENANT) return;
    if (client.generation !== 1 || excused.has(client.uid)) return;
    const nameIn = (secret: Secret) => (refused.has(client.uid) ? textIn(secret, 'username') : userIn(secret));
    if (type === 'DELETED' || nameIn(object) !== nameIn(before))
      story.fail('client-locked-out', 'its credentials change for no reason', client.name);
  });
  return (name) => excused.add(api.find(raftClient, name)?.metadata.uid);
}

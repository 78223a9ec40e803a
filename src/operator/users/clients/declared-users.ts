/** Keeps the users of a cluster's RaftClients in its members, and knows which of them are there. */

import type { RaftClient } from '../../../api/client.ts';
import { commonRights, grantedRights, type Right, refusedRights } from '../../../api/client-rights.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { DeclaredUser } from '../../../engines/engine.ts';
import type { Secret } from '../../../kube/kinds.ts';
import { controllerOf, type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { isRestored } from '../../resources/backups/cluster-backups.ts';
import { lineageOfStatus, wantsUsers } from '../../resources/clients/users-state.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { isLasting } from '../../resources/labels.ts';
import { warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { textAt } from '../../tls/inspect-secret.ts';
import { newPassword, type UsersTarget } from '../users-actions.ts';
import { findOtherHome, isDeclaredName, treatClient, userNameOf } from './admit-client.ts';
import { keepsWatches, recordOpenWatches } from './open-watches.ts';

/** How often to look for a user that a person has deleted. Each list is an entry in the members' log. */
const LIST_MS = 300_000;

type Needed = Pick<Dependencies, 'client' | 'views' | 'clock' | 'isReadable' | 'events'>;

/** What one lineage of one cluster has. */
interface LineageUsers {
  readonly of: string;
  names: readonly string[];
  readonly declared: Map<string, DeclaredUser>;
  /** What the members have answered, by the name of each user that they refuse. */
  readonly refused: Map<string, string>;
  /** Absent while something is left to do. */
  done?: { readonly at: number; readonly wanted: Wanted } | undefined;
}

interface Wanted {
  readonly users: readonly { readonly client: Key; readonly user: DeclaredUser }[];
  /** The names of users that stay as they are, if they exist. */
  readonly spared: readonly string[];
  /** Spared users that may keep only the rights within `limit`. */
  readonly limited: readonly (Omit<DeclaredUser, 'access'> & { readonly limit: readonly Right[] })[];
}

/** Rejects if users must not change now. */
type BeforeChange = (endsReading: boolean) => Promise<void>;

const readsMore = (rights: readonly Right[], than: readonly Right[]): boolean =>
  rights.some(({ prefix }) => !than.some((other) => prefix.startsWith(other.prefix)));

/** The Job that archives changes notices this within a minute. */
export const hasSeenUsersChange = ({ status }: Pick<RaftSnapshotPolicy, 'status'>): boolean =>
  status?.changes?.wantsSnapshotFor === 'Users';

const dataOf = (cluster: Live<RaftCluster>): string => `${cluster.metadata.uid} ${lineageOfStatus(cluster)}`;

export class DeclaredUsers {
  readonly #deps: Needed;
  readonly #wake: (client: Key) => void;
  readonly #byCluster = new Map<Key, LineageUsers>();
  /** Passwords that are in no Secret yet, by client. */
  readonly #fresh = new Map<Key, { readonly uid: string; readonly password: string }>();

  /** `wake` is called with a RaftClient whose user may have changed. */
  constructor(deps: Needed, wake: (client: Key) => void) {
    this.#deps = deps;
    this.#wake = wake;
  }

  secretOf(client: Live<RaftClient>): Live<Secret> | undefined {
    const secret = this.#deps.views.secrets.get(keyOf(client));
    return secret && controllerOf(secret)?.uid === client.metadata.uid ? secret : undefined;
  }

  userOf(client: Live<RaftClient>, cluster: RaftCluster): DeclaredUser {
    const password = client.spec.authentication === 'Password' ? this.#passwordOf(client) : undefined;
    return { name: userNameOf(client, password), password, access: grantedRights(client, cluster) };
  }

  #storedPassword(client: Live<RaftClient>): string | undefined {
    const secret = this.secretOf(client);
    return secret && textAt(secret, 'password');
  }

  #passwordOf(client: Live<RaftClient>): string {
    const key = keyOf(client);
    const { uid } = client.metadata;
    const stored = this.#storedPassword(client);
    if (stored !== undefined) this.#fresh.delete(key);
    else if (this.#fresh.get(key)?.uid !== uid) this.#fresh.set(key, { uid, password: newPassword() });
    return stored ?? this.#fresh.get(key)!.password;
  }

  /** Undefined until the members have been asked. */
  in(cluster: Live<RaftCluster>): Pick<LineageUsers, 'names' | 'declared' | 'refused'> | undefined {
    const known = this.#byCluster.get(keyOf(cluster));
    return known?.of === dataOf(cluster) ? known : undefined;
  }

  /** Where spec turns users on, they must be on by now. `mayChange` throws once a restore has begun. */
  async follow(target: UsersTarget, mayChange: () => void): Promise<void> {
    const { cluster, users, endpoints, options } = target;
    const { views, clock } = this.#deps;
    const key = keyOf(cluster);
    const clients = views.clients.byIndex('cluster', key).filter(({ metadata }) => !metadata.deletionTimestamp);
    if (clients.length === 0 && !mayHaveDeclared(cluster)) return;
    const before = this.#byCluster.get(key);
    const known: LineageUsers =
      before?.of === dataOf(cluster)
        ? before
        : { of: dataOf(cluster), names: [], declared: new Map(), refused: new Map() };
    const listMs = views.policies.byIndex('cluster', key).some(hasSeenUsersChange) ? 0 : LIST_MS;
    const isRecent = known.done && (clients.length === 0 || clock.monotonic() - known.done.at < listMs);
    if (isRecent && same(known.done?.wanted, this.#listWanted(cluster, clients, known.names))) return;
    known.done = undefined;
    const hadNamesake = known.names.includes(cluster.metadata.name);
    known.names = await users.names(endpoints, options);
    this.#byCluster.set(key, known);
    if (hadNamesake !== known.names.includes(cluster.metadata.name))
      for (const client of clients) this.#wake(keyOf(client));
    const wanted = this.#listWanted(cluster, clients, known.names);
    this.#reportDeleted(cluster, known, wanted);
    const beforeChange: BeforeChange = async (endsReading) => {
      if (endsReading) await recordOpenWatches(this.#deps, target);
      mayChange();
    };
    await removeOthers(target, known, wanted, beforeChange);
    await enforceLimits(target, wanted, beforeChange);
    await this.#declare(target, known, wanted, beforeChange);
    if (known.refused.size === 0) known.done = { at: clock.monotonic(), wanted };
  }

  #reportDeleted(cluster: Live<RaftCluster>, { declared, names }: LineageUsers, { users }: Wanted): void {
    const present = new Set(names);
    for (const { client, user } of users.filter(({ user: { name } }) => declared.has(name) && !present.has(name))) {
      const message = `user "${user.name}" of RaftClient ${client} was deleted by hand, and is created again. To withdraw it, delete the RaftClient`;
      this.#deps.events.record(cluster, warning('UserWasDeleted', 'DeclareUser', message));
    }
  }

  #listWanted(cluster: Live<RaftCluster>, clients: readonly Live<RaftClient>[], names: readonly string[]): Wanted {
    const treated = clients.map((client) => ({ client, ...treatClient(client, cluster, names) }));
    const staying = treated
      .filter(({ user }) => user === 'stays')
      .flatMap(({ client, limit }) =>
        // Its `authentication` may be what the operator does not know.
        [...new Set([undefined, this.#storedPassword(client)])].map((password) => ({
          name: userNameOf(client, password),
          password,
          limit,
        })),
      );
    const allowed = (cluster.spec.allowedClients ?? []).map(({ namespace }) => namespace);
    const unread = allowed.filter((namespace) => !this.#deps.isReadable(namespace));
    return {
      users: treated
        .filter(({ user }) => user === 'follows')
        .map(({ client }) => ({ client: keyOf(client), user: this.userOf(client, cluster) })),
      limited: staying.flatMap(({ limit, ...user }) =>
        limit && names.includes(user.name) ? [{ ...user, limit }] : [],
      ),
      spared: [
        ...staying.map(({ name }) => name),
        // Their RaftClients may still exist.
        ...names.filter((name) => unread.some((namespace) => isDeclaredName(name) && !findOtherHome(name, namespace))),
      ],
    };
  }

  async #declare(target: UsersTarget, known: LineageUsers, wanted: Wanted, beforeChange: BeforeChange): Promise<void> {
    const { users, endpoints, options } = target;
    const present = new Set(known.names);
    // A restore keeps clients out only for a while, and new passwords take time. Users that exist may have too many
    // rights.
    const urgentFirst = wanted.users.toSorted(
      (a, b) => Number(present.has(b.user.name)) - Number(present.has(a.user.name)),
    );
    for (const { client, user } of urgentFirst) {
      if (same(known.declared.get(user.name), user)) continue;
      const mayWatch = present.has(user.name) && keepsWatches(target);
      await beforeChange(mayWatch && readsMore(await users.accessOf(endpoints, user.name, options), user.access));
      known.declared.delete(user.name);
      try {
        await users.declare(endpoints, user, options);
        known.declared.set(user.name, user);
        known.refused.delete(user.name);
      } catch (error) {
        if (!(error instanceof EngineError) || error.code !== 'ENGINE_REFUSED') throw error;
        known.refused.set(user.name, error.message);
      }
      this.#wake(client);
    }
  }

  forgetCluster(key: Key): void {
    this.#byCluster.delete(key);
  }

  forgetClient(key: Key): void {
    this.#fresh.delete(key);
  }
}

async function removeOthers(
  target: UsersTarget,
  known: LineageUsers,
  { users, spared }: Wanted,
  beforeChange: BeforeChange,
): Promise<void> {
  const wanted = new Set(users.map(({ user }) => user.name));
  const present = new Set(known.names);
  for (const name of known.declared.keys()) if (!wanted.has(name) || !present.has(name)) known.declared.delete(name);
  for (const name of known.refused.keys()) if (!wanted.has(name)) known.refused.delete(name);
  const kept = new Set([...wanted, ...spared]);
  for (const name of known.names.filter((known) => isDeclaredName(known) && !kept.has(known))) {
    await beforeChange(true);
    await target.users.remove(target.endpoints, name, target.options);
  }
}

/**
 * The members are asked for the present rights: the spec of such a client may have changed since its user last followed
 * it.
 */
async function enforceLimits(
  { users, endpoints, options }: UsersTarget,
  { limited }: Wanted,
  beforeChange: BeforeChange,
): Promise<void> {
  for (const { limit, ...user } of limited) {
    const present = await users.accessOf(endpoints, user.name, options);
    if (refusedRights(present, limit).length === 0) continue;
    await beforeChange(readsMore(present, limit));
    await users.declare(endpoints, { ...user, access: commonRights(present, limit) }, options);
  }
}

/** A restored cluster has the users of another, whatever its own spec says. */
const mayHaveDeclared = (cluster: RaftCluster): boolean =>
  isLasting(cluster) &&
  (wantsUsers(cluster) !== undefined ||
    isRestored(cluster) ||
    findCondition(cluster.status?.conditions, 'UsersReady') !== undefined);

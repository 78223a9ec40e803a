/**
 * Sets root's password from its Secret: after a restore in place, or if a user asks for that by an annotation, once for
 * each value.
 *
 * The operator cannot remove the annotation: the Secret may belong to another tool, which would put it back. So it
 * records the values that it has used, in two places. A Secret of its own outlives the RaftCluster and a restore of
 * older data. The members' data outlive the namespace.
 *
 * With a new password, the Secret's previous one is recorded too, so a saved Secret cannot bring it back. Unless the
 * operator had set that one, it knows it only from its memory, which a restart loses.
 */
import { scrypt } from 'node:crypto';
import { promisify } from 'node:util';
import type { RaftCluster } from '../../api/cluster.ts';
import { EngineError } from '../../base/engine-error.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { keyOf } from '../../kube/objects.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { KEPT, ownerlessLabels, SET_PASSWORD } from '../resources/labels.ts';
import { rootSecretName, usedPasswordsName } from '../resources/tls/certificates.ts';
import { messageOf, note, warning } from '../runtime/event-words.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { encode } from '../tls/authority.ts';
import { textAt } from '../tls/inspect-secret.ts';
import {
  findSecret,
  isAnnotated,
  passwordIn,
  readRootSecret,
  type UsersTarget,
  useRootPassword,
} from './users-actions.ts';
import type { RootSecret } from './users-messages.ts';
import type { PasswordUse, WrittenSecret } from './users-plan.ts';

/** The role that holds the record in the members. No user has it. */
const ROLE = 'raftsman.used-root-passwords';
const KEY = 'hashes';
const MAX_RECORDED = 100;

export async function readWrittenSecret(deps: Dependencies, { cluster, options }: UsersTarget): Promise<WrittenSecret> {
  const secret = await findSecret(deps, cluster, rootSecretName(cluster.metadata.name), options.signal);
  return {
    exists: secret !== undefined,
    password: passwordIn(secret),
    isAnnotated: isAnnotated(secret),
  };
}

export async function lookUpPassword(deps: Dependencies, target: UsersTarget, password: string): Promise<PasswordUse> {
  const { inMembers, inSecret } = await readRecords(deps, target);
  if (inMembers.length + inSecret.length === 0) return 'new';
  const hash = await hashOf(target.cluster, password);
  const places = [inMembers, inSecret].filter((hashes) => hashes.includes(hash));
  return (['new', 'halfRecorded', 'recorded'] as const)[places.length]!;
}

/** Returns false if the members do not take the password: it is too long, or root was created without one. */
export async function setPassword(deps: Dependencies, target: UsersTarget, password: string): Promise<boolean> {
  try {
    return await giveRoot(deps, target, password, `as its annotation ${SET_PASSWORD} asks`);
  } catch (error) {
    if (!isRefusedByMembers(error)) throw error;
    return false;
  }
}

/** Gives root the password in the Secret, after a restore has brought back another one. */
export async function fitRootToSecret(deps: Dependencies, target: UsersTarget): Promise<RootSecret> {
  const password = await readRootSecret(deps, target);
  if (password === undefined) return 'missing';
  return (await giveRoot(deps, target, password, 'since it had another one in the restored data')) ? 'holds' : 'wrong';
}

/**
 * After a restore: gives root the password in the Secret, if the operator has signed in with an earlier one. Jobs know
 * only that.
 */
export async function renewRootPassword(deps: Dependencies, target: UsersTarget): Promise<void> {
  const { cluster, users, endpoints, options } = target;
  const used = deps.certificates.rootOf(cluster)?.password;
  const present = used && (await readRootSecret(deps, target));
  if (!present || present === used) return;
  if (await users.areOn(endpoints, options)) await fitRootToSecret(deps, target);
  useRootPassword(deps, cluster, present);
}

/** Returns whether root has the password afterwards. `why` ends the event's message. */
async function giveRoot(deps: Dependencies, target: UsersTarget, password: string, why: string): Promise<boolean> {
  const { cluster, users, endpoints, options } = target;
  await users.setRootPassword(endpoints, password, options);
  // Without TLS, the endpoints still sign in with the password before.
  const nameless = endpoints.map(({ url, tls }) => ({ url, tls }));
  if (!(await users.isRootPassword(nameless, password, options))) return false;
  const words = `root now has the password in Secret "${rootSecretName(cluster.metadata.name)}", ${why}`;
  deps.events.record(cluster, note('RootPasswordSet', 'SetRootPassword', words));
  return true;
}

/**
 * `passwords`: the oldest first. A refusal is only reported: the users of RaftClients come next, and must not wait for
 * it.
 */
export async function recordPasswords(
  deps: Dependencies,
  target: UsersTarget,
  passwords: readonly string[],
): Promise<void> {
  const { cluster, users, endpoints, options } = target;
  const { inMembers, inSecret, secret } = await readRecords(deps, target);
  const added = await Promise.all([...new Set(passwords)].map((password) => hashOf(cluster, password)));
  // Only the Secret keeps the order, so the oldest come first.
  const earlier = [...inMembers.filter((known) => !inSecret.includes(known)), ...inSecret];
  const hashes = [...earlier.filter((known) => !added.includes(known)), ...added].slice(-MAX_RECORDED);
  const data = { [KEY]: encode(hashes.join('\n')) };
  const report = (error: unknown) => {
    if (!isApiRefusal(error) && !isRefusedByMembers(error)) throw error;
    const words = `the operator cannot record that it has set root's password, and may set it again. Remove the annotation ${SET_PASSWORD}: ${messageOf(error)}`;
    deps.events.record(cluster, warning('RootPasswordNotRecorded', 'SetRootPassword', words));
  };
  await users.setNotes(endpoints, ROLE, hashes, options).catch(report);
  const written = secret
    ? deps.client.replace<Secret>(secrets, { ...secret, data })
    : deps.client.create<Secret>(secrets, newRecord(cluster, data));
  await written.catch(report);
}

function newRecord({ metadata: { name, namespace } }: RaftCluster, data: Secret['data']): Secret {
  const metadata = { name: usedPasswordsName(name), namespace, labels: ownerlessLabels(name), annotations: KEPT };
  return { apiVersion: 'v1', kind: 'Secret', metadata, data };
}

async function readRecords(deps: Dependencies, { cluster, users, endpoints, options }: UsersTarget) {
  const secret = await findSecret(deps, cluster, usedPasswordsName(cluster.metadata.name), options.signal);
  const inSecret = (secret && textAt(secret, KEY)?.split('\n')) ?? [];
  return { secret, inSecret, inMembers: await users.notes(endpoints, ROLE, options) };
}

/** Slow, since archives hold it too. The salt lets a clone use a value that its original has used. */
async function hashOf(cluster: RaftCluster, password: string): Promise<string> {
  const hash = await promisify<string, string, number, Buffer>(scrypt)(password, `raftsman ${keyOf(cluster)}`, 16);
  return hash.toString('hex');
}

const isRefusedByMembers = (error: unknown): boolean => error instanceof EngineError && error.code === 'ENGINE_REFUSED';

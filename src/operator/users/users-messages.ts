/** Messages about users: how things are, and the command that corrects what is wrong. */

import { firstArchiveOf, type RaftCluster } from '../../api/cluster.ts';
import { upTo } from '../../api/conditions.ts';
import { lettingIn } from '../../engines/missing-rights.ts';
import { ENABLED, type UsersReport, wantsUsers } from '../resources/clients/users-state.ts';
import { type Advised, advise } from '../resources/conditions/advice.ts';
import { SET_PASSWORD } from '../resources/labels.ts';
import { rootSecretName } from '../resources/tls/certificates.ts';

/** The key of root's Secret for the password that root has in an older archive. */
export const OLD_PASSWORD = 'old-password';

const no = (reason: string, message: string): UsersReport => ({ status: 'False', reason, message });
const yes = (reason: string, message: string): UsersReport => ({ status: 'True', reason, message });

/**
 * `words`: the member's own. `secret`: may hold root's password. `isWrong`: the members did not accept the password in
 * it.
 */
export function shutOut(user: string, words: string, secret: string, isWrong: boolean): UsersReport {
  const password = isWrong
    ? `; the password in Secret "${secret}" is not root's`
    : `, or put root's password into Secret "${secret}" (username root, password)`;
  return no(
    'AuthenticationRequired',
    `clients must be etcd users, and the operator is not one with all rights (${words}): no snapshot is taken and no member is changed until it is. As root run: ${lettingIn(user)}${password}`,
  );
}

/** With the type of the operator's own Secret: a type cannot change, so a saved Secret would not apply over another. */
function formatCreateSecret({ metadata: { name, namespace = 'default' } }: RaftCluster, password = 'PASSWORD'): string {
  const keys = `--from-literal=username=root --from-literal=password=${password}`;
  return `kubectl create secret generic ${rootSecretName(name)} --namespace ${namespace} ${keys} --type=kubernetes.io/basic-auth`;
}

/** Without TLS, members know a user only by a password. `isRenewed`: other data have replaced the cluster's. */
export function shutOutInPlainText(cluster: RaftCluster, hasPassword: boolean, isRenewed: boolean): UsersReport {
  const secret = `Secret "${rootSecretName(cluster.metadata.name)}"`;
  const cure = !hasPassword
    ? `Give it root's password: ${formatCreateSecret(cluster)}`
    : isRenewed
      ? `Root has another password in the restored data than in ${secret}: add that password to the Secret under the key ${OLD_PASSWORD}`
      : `The password in ${secret} is not root's: correct it`;
  const isRestored = isRenewed || firstArchiveOf(cluster) !== undefined;
  const instead =
    isRestored && !wantsUsers(cluster)
      ? `If the archive's password is lost, restore again with spec.engine.${cluster.spec.engine.type.toLowerCase()}.users.enabled true. `
      : '';
  return no(
    'AuthenticationRequired',
    `clients must be etcd users, and with spec.tls.mode Disabled the operator signs in as root. Until it can, it takes no snapshot and changes no member. ${instead}${cure}`,
  );
}

export const rootSecretRequired = (cluster: RaftCluster): UsersReport =>
  no(
    'RootSecretRequired',
    `users.enabled is true, and users are still off. Give your clients users and passwords, and then choose root's password: ${formatCreateSecret(cluster)}`,
  );

export const nameless = (secret: string): UsersReport =>
  no(
    'CertificateNameless',
    `the certificate in Secret "${secret}" has no common name, by which etcd knows its users: issue one that has`,
  );

/** Whether the Secret of root has root's password. */
export type RootSecret = 'holds' | 'missing' | 'wrong';

/**
 * What root's Secret is good for. `used`: it is wrong, and has set this password before. `refused`: the members do not
 * take its password.
 */
export type RootState = RootSecret | 'empty' | 'used' | 'refused';

/** Ends with the commands that give root the password of its Secret, if there are any. */
export function describeRoot(cluster: RaftCluster, state: RootState): Advised {
  const { name, namespace = 'default' } = cluster.metadata;
  const secret = `Secret "${rootSecretName(name)}"`;
  const named = `${rootSecretName(name)} -n ${namespace}`;
  const random = '$(head -c 18 /dev/urandom | base64)';
  const annotate = `kubectl annotate secret ${named} --overwrite ${SET_PASSWORD}=true`;
  const create = formatCreateSecret(cluster, `"${random}"`);
  const patch = `kubectl patch secret ${named} --type=merge -p '{"stringData":{"password":"'"${random}"'"}}'`;
  const before = 'root has the password that it had before';
  const missing = `${before}, and no ${secret} holds it`;
  const wrong = `${before}, which is not the one in ${secret}`;
  const cure = (which: string) =>
    `If you know root's, put it into that Secret. Otherwise give root ${which}, which locks out clients that use the old one`;
  return {
    holds: advise(`the password of root is in ${secret}`),
    missing: advise(`${missing}. ${cure('a new one')}`, create, annotate),
    empty: advise(`${missing}. ${cure('a new one')}`, patch, annotate),
    wrong: advise(`${wrong}. ${cure("the Secret's")}`, annotate),
    used: advise(`${wrong}. The Secret sets each password only once. ${cure('a new one')}`, patch, annotate),
    refused: advise(
      `${wrong}, and the members do not take that one. Use at most 72 bytes. If root was created without a password, it can get none: turn users off, delete root, and turn them on again`,
    ),
  }[state];
}

/** `root`: from `describeRoot`. */
const withRoot = (report: UsersReport, root: Advised): UsersReport => ({
  ...report,
  ...root,
  message: `${report.message}; ${root.message}`,
});
export const turnedOn = (root: Advised): UsersReport => withRoot(yes(ENABLED, 'clients must be etcd users'), root);
export const foundOn = (root: Advised): UsersReport => withRoot(asTheyAre, root);

export const turnedOff = yes('Disabled', 'every client that can connect may read and write everything');
export const asTheyAre = yes('LeftAsTheyAre', 'the operator has the rights that it needs');

/** Whether users are on, and their names. */
export interface Roster {
  readonly areOn: boolean;
  readonly names: readonly string[];
}

/** A message names at most this many users, each with at most this many characters. */
const MAX_NAMED = 10;
const LONGEST_NAME = 64;

/** What a restore has done to the users, as phrases in which "it" is the restore. */
export function describeUserChanges(before: Roster, after: Roster): string[] {
  const had = new Set(before.names);
  const has = new Set(after.names);
  const back = after.names.filter((name) => !had.has(name));
  const gone = before.names.filter((name) => !has.has(name));
  return [
    ...(before.areOn === after.areOn ? [] : [`it turns authentication ${after.areOn ? 'on' : 'off'}`]),
    ...(back.length === 0 ? [] : [`it brings back ${nameUsers(back)}`]),
    ...(gone.length === 0 ? [] : [`it takes away ${nameUsers(gone)}`]),
  ];
}

function nameUsers(names: readonly string[]): string {
  const named = names.toSorted().slice(0, MAX_NAMED);
  const rest = names.length > named.length ? ` and ${names.length - named.length} more` : '';
  const quoted = named.map((name) => JSON.stringify(upTo(LONGEST_NAME, name)));
  return `${names.length === 1 ? 'user' : 'users'} ${quoted.join(', ')}${rest}`;
}

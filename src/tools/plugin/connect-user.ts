/** The user that `connect` acts as: root, a RaftClient's, or that of the cluster's client certificate. */
import { clusterKeyOf } from '../../api/client.ts';
import type { RaftCluster } from '../../api/cluster.ts';
import { raftClient } from '../../api/kinds.ts';
import { parsePassword } from '../../base/bare-text.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { isOwnedBy, keyOf } from '../../kube/objects.ts';
import { kubectlCommand, pluginCommand } from '../../operator/health/cluster-state.ts';
import type { Named } from '../../operator/health/shown.ts';
import { rootSecretName, secretsOf } from '../../operator/resources/tls/certificates.ts';
import { notFound } from '../../operator/resources/words/not-found.ts';
import { spellsKind } from './flags/object-names.ts';
import { Failure, type Session } from './session.ts';

export interface ConnectingUser {
  /** The Secret with its certificate. */
  readonly certificate: Named;
  readonly login?: { readonly name: string; readonly password: string };
}

const textIn = (secret: Secret | undefined, key: string) =>
  parsePassword(Buffer.from(secret?.data?.[key] ?? '', 'base64'));

export async function findUser(session: Session, cluster: RaftCluster): Promise<ConnectingUser> {
  const { root, client } = session.flags;
  const usual = { certificate: session.ref(secretsOf(cluster).client) };
  if (root) return { ...usual, login: await readRootLogin(session, cluster.metadata.name) };
  return { ...usual, ...(client !== undefined && (await readClient(session, cluster.metadata.name, client))) };
}

async function readRootLogin(session: Session, cluster: string) {
  const ref = session.ref(rootSecretName(cluster));
  const password = textIn(await session.client.find(secrets, ref), 'password');
  if (password !== '') return { name: 'root', password };
  throw new Failure(
    `there is no Secret ${ref.name} with root's password. If users are off, leave out --root. Otherwise this says how to set one:`,
    pluginCommand('status', session.ref(cluster)),
  );
}

async function readClient(session: Session, cluster: string, word: string): Promise<Partial<ConnectingUser>> {
  const [, before, name = ''] = /^(?:([^/]+)\/)?(.*)$/s.exec(word)!;
  const ref = { namespace: before === undefined || spellsKind(before, raftClient) ? session.namespace : before, name };
  const found = name === '' ? undefined : await session.client.find(raftClient, ref);
  if (!found)
    throw new Failure(notFound('RaftClient', ref, await session.visible(raftClient, { namespace: ref.namespace })));
  // Its password must not reach the members of another cluster.
  if (clusterKeyOf(found) !== keyOf(session.ref(cluster)))
    throw new Failure(`RaftClient ${name} is a client of ${clusterKeyOf(found)}, and not of ${cluster}`);
  const secret = await session.client.find(secrets, ref);
  if (!secret || !isOwnedBy(secret, found))
    throw new Failure(
      `RaftClient ${name} has no Secret yet. To see why:`,
      kubectlCommand('describe', 'RaftClient', ref),
    );
  const login = { name: textIn(secret, 'username'), password: textIn(secret, 'password') };
  return { ...(textIn(secret, 'tls.crt') && { certificate: ref }), ...(login.password && { login }) };
}

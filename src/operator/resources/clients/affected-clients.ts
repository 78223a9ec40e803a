/** Which applications a restore or a recovery may affect. One with a cache continues to serve what was undone. */
import type { ClientList, RaftClient } from '../../../api/client.ts';
import { grantedRights } from '../../../api/client-rights.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import type { RaftRestore } from '../../../api/restore.ts';

/** Enough for the longest name. The rest of a condition's message must fit too. */
const MAX_NAMES_LENGTH = 512;

export const CACHES_NEED_RESTART = 'Applications that cache the data need a restart';

/** Only the Job learns the prefix of a Kubernetes whose restore names none. */
const USUAL_ETCD_PREFIX = '/registry/';

/** Whether the target selects a key that the client may read. */
export function selectsKeysOf(
  { keys, objects }: RaftRestore['spec']['target'],
  client: RaftClient,
  cluster: RaftCluster | undefined,
): boolean {
  const selected = objects ? (objects.etcdPrefix ?? USUAL_ETCD_PREFIX) : keys?.prefix;
  // A cluster with unknown fields may have lost its allowedClients, and its users keep their rights.
  const rights =
    cluster && cluster.metadata.unknownFields === undefined ? grantedRights(client, cluster) : client.spec.access;
  return rights.some(({ prefix }) =>
    selected === undefined
      ? keys?.names?.some((name) => name.startsWith(prefix))
      : selected.startsWith(prefix) || prefix.startsWith(selected),
  );
}

/** Names as many as fit, and counts the others. Empty if there are none. */
export function nameClients(clients: ClientList | undefined): string {
  const { listed = [], total = 0 } = clients ?? {};
  const names = listed.map(({ namespace, name }) => `${namespace}/${name}`);
  while (names.join(', ').length > MAX_NAMES_LENGTH) names.pop();
  return `${names.join(', ')}${total > names.length ? ` and ${total - names.length} more` : ''}`;
}

/** `names`: from `nameClients`. The text lacks its last full stop. */
export function adviseRestart(names: string, when: 'now' | 'afterwards' = 'now'): string {
  return `${CACHES_NEED_RESTART} ${when}${names && `. These RaftClients may be affected: ${names}`}`;
}

/** For a put-back. kube-apiserver watches its keys, and so sees undeleted objects by itself. */
export const mayAffectCaches = ({ spec }: RaftRestore): boolean => spec.target.keys !== undefined;

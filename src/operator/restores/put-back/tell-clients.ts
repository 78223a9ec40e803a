/**
 * Records a put-back in the RaftClients whose keys it may have written. Their own controller then changes
 * `restore-marker`. The record comes before the end of the RaftRestore, so neither a restart of the operator nor the
 * deletion of that object loses it.
 */
import type { RaftClientStatus } from '../../../api/client.ts';
import { raftClient } from '../../../api/kinds.ts';
import { type RaftRestore, targetName } from '../../../api/restore.ts';
import { isNotFound } from '../../../kube/errors.ts';
import { keyBeside, type Live } from '../../../kube/objects.ts';
import { selectsKeysOf } from '../../resources/clients/affected-clients.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { writeStatus } from '../../runtime/writes.ts';

/**
 * `restore`: with the status that it is about to get. Does nothing unless that ends a put-back that may have written.
 */
export async function tellClients(
  { client: api, views }: Pick<Dependencies, 'client' | 'views'>,
  restore: Live<RaftRestore>,
): Promise<void> {
  const { metadata, spec, status } = restore;
  if (status?.completionTime === undefined || !status.putBack?.mayHaveWritten) return;
  const key = keyBeside(restore, targetName(restore));
  for (const client of views.clients.byIndex('cluster', key)) {
    if (!client.spec.restoreMarker || client.status?.lastPutBack === metadata.uid) continue;
    if (!selectsKeysOf(spec.target, client, views.clusters.get(key))) continue;
    const notified: RaftClientStatus = { ...client.status, lastPutBack: metadata.uid };
    await writeStatus(api, raftClient, views.clients, client, notified).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
  }
}

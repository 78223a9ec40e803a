/** What the operator has saved of which revision a cluster had at what time. */
import type { AnyCluster } from '../../api/cluster.ts';
import { configMaps } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { decodeRecord, type RevisionRecord, recordRefOf } from '../../operator/resources/space/revision-record.ts';
import type { Session } from './session.ts';

/** Undefined if the operator has saved nothing, or the user may not read it. The last minute may be missing. */
export async function readRevisionRecord(
  { client }: Session,
  cluster: Live<AnyCluster>,
): Promise<RevisionRecord | undefined> {
  return decodeRecord(cluster, await client.find(configMaps, recordRefOf(cluster)).catch(() => undefined));
}

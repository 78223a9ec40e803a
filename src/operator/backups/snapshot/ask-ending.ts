/**
 * Asks whether a RaftSnapshot is deleted together with its namespace or its CRD. Then no user has meant its archive,
 * which is the only way back. The operator has no rights over either, but both refuse new objects while they end.
 */
import { raftSnapshot } from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { definitionEnds, isInvalid, namespaceEnds } from '../../../kube/errors.ts';
import type { KubeObject } from '../../../kube/objects.ts';
import { messageOf } from '../../runtime/event-words.ts';

export type Ending = { readonly answer: 'no' } | { readonly answer: 'yes' | 'unclear'; readonly why: string };

/** Never rejects. */
export async function askEnding(
  client: KubeClient,
  namespace: string | undefined,
  signal?: AbortSignal,
): Promise<Ending> {
  // Invalid on purpose: the API server validates after it has checked both, and before a quota or a policy can refuse.
  const probe = { apiVersion, kind: raftSnapshot.kind, metadata: { name: 'raftsman-dry-run', namespace }, spec: {} };
  try {
    await client.create<KubeObject>(raftSnapshot, probe, { dryRun: true, signal });
    return { answer: 'no' };
  } catch (error) {
    if (isInvalid(error)) return { answer: 'no' };
    if (namespaceEnds(error)) return { answer: 'yes', why: 'the namespace is being deleted' };
    if (definitionEnds(error)) return { answer: 'yes', why: 'the CRD of RaftSnapshots is being deleted' };
    return {
      answer: 'unclear',
      why: `a dry run does not tell whether the namespace or the CRD is being deleted: ${messageOf(error)}`,
    };
  }
}

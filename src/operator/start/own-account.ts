/** Asks the API server who the operator is. Every account may do that. */
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../kube/contract.ts';
import type { KubeObject, ResourceType } from '../../kube/objects.ts';

interface Review extends KubeObject {
  readonly status?: { readonly userInfo?: { readonly username?: string; readonly uid?: string } };
}

const reviews: ResourceType<Review> = {
  group: 'authentication.k8s.io',
  version: 'v1',
  kind: 'SelfSubjectReview',
  plural: 'selfsubjectreviews',
  namespaced: false,
};
const TIMEOUT_MS = 10_000;

/**
 * The UID of its ServiceAccount. Undefined for any other user, who may have the same UID in several Kubernetes
 * clusters. Never rejects.
 */
export async function readAccountUid(client: KubeClient, log: Log): Promise<string | undefined> {
  const review = { apiVersion: `${reviews.group}/${reviews.version}`, kind: reviews.kind, metadata: { name: '' } };
  try {
    const { status } = await client.create<Review>(reviews, review, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return status?.userInfo?.username?.startsWith('system:serviceaccount:') ? status.userInfo.uid : undefined;
  } catch (error) {
    log.info('cannot tell which account this is: after a restore by Velero, retention will spare earlier archives', {
      error,
    });
    return undefined;
  }
}

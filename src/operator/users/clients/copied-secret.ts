/**
 * The Secret of a RaftClient that a tool such as Velero has created again in another namespace. It still has the
 * address and the valid credentials of the original, so the copy of the application would write there.
 */
import { clusterKeyOf, type RaftClient } from '../../../api/client.ts';
import { commonNameOf } from '../../../engines/missing-rights.ts';
import type { Secret } from '../../../kube/kinds.ts';
import { controllerOf, type KubeObject, type Live, refOf } from '../../../kube/objects.ts';
import { isFromVelero } from '../../resources/labels.ts';
import { textAt } from '../../tls/inspect-secret.ts';
import { findOtherHome } from './admit-client.ts';
import { isClientOrphan } from './client-secret.ts';

/** On a Secret that was emptied: the namespace that it came from. */
const COPIED_FROM = 'raftsman.dev/copied-from';

/**
 * Reflector, kubernetes-replicator, kubed and Kyverno mark the copies that users order from them. kubectl marks one
 * that a user has applied.
 */
const MIRROR_MARKS = [
  'reflector.v1.k8s.emberstack.com/reflects',
  'replicator.v1.mittwald.de/replicated-at',
  'kubed.appscode.com/origin',
  'generate.kyverno.io/policy-name',
  'kubectl.kubernetes.io/last-applied-configuration',
];

/**
 * The namespace that the Secret was issued for, if that is another one and the Secret is the operator's to change.
 * `client`: the RaftClient of its name. Velero creates that only after the pods that read the Secret.
 */
export function findOrigin(secret: Live<Secret>, client: Live<RaftClient> | undefined): string | undefined {
  if (!isOurs(secret, client)) return undefined;
  const user = userIn(secret);
  const other = user && findOtherHome(user, secret.metadata.namespace ?? '');
  if (other || !client || !isClientOrphan(secret)) return other;
  // The name of a user has only the beginning of a long namespace.
  const leadsTo = /\.([a-z0-9-]+)\.svc:\d+$/.exec(textAt(secret, 'endpoints') ?? '')?.[1];
  return leadsTo === refOf(clusterKeyOf(client)).namespace ? undefined : leadsTo;
}

/** Our label alone proves nothing: a user who hands the Secret to another namespace copies that too. */
function isOurs(secret: Live<Secret>, client: Live<RaftClient> | undefined): boolean {
  if (client) return isClientOrphan(secret) || controllerOf(secret)?.uid === client.metadata.uid;
  const marks = { ...secret.metadata.labels, ...secret.metadata.annotations };
  return isClientOrphan(secret) && isFromVelero(secret) && !MIRROR_MARKS.some((mark) => mark in marks);
}

function userIn(secret: Secret): string | undefined {
  try {
    return textAt(secret, 'username') ?? commonNameOf(textAt(secret, 'tls.crt') ?? '');
  } catch {
    return undefined;
  }
}

/** It is emptied, not deleted: the kubelet leaves the files of a deleted Secret in the pods that have mounted it. */
export function emptied(secret: Live<Secret>, origin: string): Live<Secret> {
  const annotations = { ...secret.metadata.annotations, [COPIED_FROM]: origin };
  return { ...secret, metadata: { ...secret.metadata, annotations }, data: {} };
}

/** A sentence for the RaftClient's status, while its Secret is empty for this reason. */
export function describeEmptied(secret: Secret | undefined): string | undefined {
  const origin = secret?.metadata.annotations?.[COPIED_FROM];
  if (origin === undefined || Object.keys(secret?.data ?? {}).length > 0) return undefined;
  return `Secret "${secret?.metadata.name}" was a duplicate from namespace "${origin}", with the original's credentials, so the operator has emptied it. Restart the pods that have read it`;
}

export function withoutOrigin<T extends KubeObject>(secret: T): T {
  const { [COPIED_FROM]: _, ...annotations } = secret.metadata.annotations ?? {};
  return { ...secret, metadata: { ...secret.metadata, annotations } };
}

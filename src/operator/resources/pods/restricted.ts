/** The fields with which a pod passes Pod Security `restricted`, for members and Jobs alike. */
import type { PodTemplate } from '../../../api/pod.ts';
import type { EngineSettings } from '../../../engines/profile.ts';
import type { PodSecurityContext, PodSpec, SecurityContext } from '../../../kube/shapes.ts';

/** The image's unprivileged user. */
const NOBODY = 65532;

/** The IDs that pods run with, unless the platform assigns them. */
const ids: PodSecurityContext = { runAsUser: NOBODY, runAsGroup: NOBODY, fsGroup: NOBODY };

export const containerSecurityContext: SecurityContext = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** The operator's settings for the pods that it creates. */
export interface PodSettings extends EngineSettings {
  /** The namespace of the operator; absent if it runs outside of Kubernetes. */
  readonly operatorNamespace?: string;
  /** The operator has its rights from a Role in each namespace, which is deleted with that namespace. */
  readonly hasRoles?: true;
  /**
   * This installation of the operator, as `namespace/release`, for users to read in a status; absent outside of
   * Kubernetes.
   */
  readonly operator?: string;
  /**
   * The UID of the operator's ServiceAccount. No other Kubernetes cluster has it, even if Velero has copied all objects
   * there.
   */
  readonly accountUid?: string | undefined;
  /** The defaults for all pods. Clusters and stores can override them. */
  readonly pods?: PodTemplate;
  /** Assigned: the platform assigns the user IDs of pods, as OpenShift does, and refuses all others. */
  readonly userIds?: 'Assigned';
  /** The domain of Kubernetes' DNS, which certificates hold. Absent: cluster.local. */
  readonly clusterDomain?: string;
}

/**
 * The fields of all pods that the operator creates. They get no service account token: members and Jobs never talk to
 * the API server.
 */
export function podBasics(
  { userIds }: PodSettings,
  securityContext: PodTemplate['securityContext'],
): Omit<PodSpec, 'containers'> {
  return {
    automountServiceAccountToken: false,
    // One environment variable per Service of the namespace is of no use to a pod, and slows its start where there are
    // many.
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      ...(userIds === 'Assigned' ? {} : ids),
      // Otherwise kubelet walks a large data directory at every start of a member.
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
      ...securityContext,
    },
  };
}

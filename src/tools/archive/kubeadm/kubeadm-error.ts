export type KubeadmErrorCode =
  /** The backup or the machine is not of a kubeadm cluster with its own etcd. */
  | 'KUBEADM_UNSUITED'
  /** kube-apiserver could not read the backup, or has another CA. */
  | 'KUBEADM_FILES_DIFFER'
  /** Another member of the old etcd runs, or may return. */
  | 'KUBEADM_OTHER_MEMBERS'
  /** The data folder has the record of an earlier run. */
  | 'KUBEADM_EARLIER_RESTORE'
  /** Ctrl-C has ended it before it replaced any data. */
  | 'KUBEADM_INTERRUPTED'
  /** The disk of the data folder has no room for etcd's log. */
  | 'KUBEADM_NO_ROOM'
  | 'KUBEADM_NOT_STOPPED'
  | 'KUBEADM_NOT_STARTED';

/** `details`: lines to print below the message. */
export class KubeadmError extends Error {
  override readonly name = 'KubeadmError';
  readonly code: KubeadmErrorCode;
  readonly details: readonly string[];
  constructor(code: KubeadmErrorCode, message: string, details: readonly string[] = []) {
    super(message);
    this.code = code;
    this.details = details;
  }
}

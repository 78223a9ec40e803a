/**
 * The gRPC metadata with which root changes users while the alarm `CORRUPT` is active. The embedded engine refuses such
 * changes without it. etcd ignores it, and always lets them pass.
 */
export const whileShutMetadata = 'raftsman-pass-door';

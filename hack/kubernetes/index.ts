/** The local Kubernetes for tests, demo and bench. */
export { findCluster, startCluster, stopCluster } from './cluster.ts';
export { etcdImage } from './etcd-image.ts';
export { tool } from './go-build.ts';

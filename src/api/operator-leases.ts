/** The Leases in which an operator records where it acts. Other operators and the plugin read them. */

/** The Lease in each namespace that an installation was told to watch. */
export const NAMESPACE_LEASE = 'raftsman-this-namespace';
/**
 * The Lease in `default`, which every Kubernetes cluster has. Its holder acts in all namespaces that no other
 * installation has claimed.
 */
export const EVERYWHERE_LEASE = { namespace: 'default', name: 'raftsman-all-namespaces' };

/** What the operator, `raftsman job serve` and the members that restore through it agree on. */

/**
 * The NetworkPolicies of the manual have always let members reach this port, for the API server. Their other open port,
 * 443, would need a privilege.
 */
export const SERVER_PORT = 6443;

/** The files in the folder `accessDir` of its request, and the keys of the Secret that has them. */
export const accessFiles = { certificate: 'tls.crt', key: 'tls.key', token: 'token' } as const;

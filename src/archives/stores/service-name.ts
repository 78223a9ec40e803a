/** `NAME.NAMESPACE`, if only the DNS of a Kubernetes knows this host. */
export const findServiceIn = (host: string): string | undefined => /([^.]+\.[^.]+)\.svc(\.|$)/.exec(host)?.[1];

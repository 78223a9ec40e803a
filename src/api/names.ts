/** The forms that Kubernetes demands of names. Patterns are text, since schemas and CEL rules hold them too. */

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
/** Labels with dots between them. */
export const DOMAIN = `${LABEL}([.]${LABEL})*`;

/** A name without dots, of any length. */
export const plainNamePattern = `^${LABEL}$`;
export const namespacePattern = '^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$';
/** The name of most objects, of any length. */
export const objectNamePattern = `^${DOMAIN}$`;
export const maxObjectName = 253;

export const isNamespaceName = (name: string): boolean => new RegExp(namespacePattern).test(name);

/** A domain has the same form. */
export const isObjectName = (name: string): boolean =>
  name.length <= maxObjectName && new RegExp(objectNamePattern).test(name);

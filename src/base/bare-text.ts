/** Removes what editors and shells leave around a value. */

/**
 * A password that the operator sets, without what editors and shells add. It is always read as UTF-8: members store its
 * hash, so another reading would lock its user out.
 */
export const parsePassword = (saved: Buffer): string => saved.toString().replace(/^\ufeff|[\r\n]+$/g, '');
